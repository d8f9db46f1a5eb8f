package org.mfsha.linux.net;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.mfsha.linux.Errno;
import org.mfsha.linux.LinuxException;

/**
 * Tests whether a standby's firewall would admit clients at the virtual IP, which that host does not have yet. The
 * leader sends a SYN from a reserved source port. On the standby, a routing rule delivers it locally, and two chains in
 * the {@link Firewall}'s table record it before and after the host's own rules. No other traffic matches. Without
 * CONFIG_IP_MULTIPLE_TABLES, the test finds nothing. Thread-safe.
 */
public final class FirewallProbe implements AutoCloseable {
    private static final int SOURCE_PORT = 510;

    private static final short RTM_NEWROUTE = 24;
    private static final short RTM_DELROUTE = 25;
    private static final short RTM_NEWRULE = 32;
    private static final short RTM_DELRULE = 33;
    private static final short REQUEST_ACK = 0x5;
    private static final short CREATE_EXCLUSIVE_ACK = 0x605;

    // Attributes of a rule (linux/fib_rules.h).
    private static final int FRA_DST = 1;
    private static final int FRA_SPORT_RANGE = 23;

    /** systemd-networkd deletes the rules and routes of any other origin when it starts. */
    private static final byte RTPROT_KERNEL = 2;

    private final Inet4Address address;
    private final String table;

    @GuardedBy("this")
    private boolean closed;

    /** Without the routing rule, every SYN would seem to be filtered. */
    private volatile boolean prepared;

    /** @param address the first virtual IP */
    public FirewallProbe(Inet4Address address) {
        this.address = address;
        this.table = Firewall.tableName(address);
    }

    /** Sends a SYN for a virtual IP to a standby on the same link, which has called {@link #prepare}. */
    public static void send(InetAddress source, InetAddress standby, InetSocketAddress target) throws IOException {
        TcpTickle.sendSyn(new InetSocketAddress(source, SOURCE_PORT), target, standby);
    }

    /** Adds whatever this host lacks to receive the SYN. Takes a few system calls if nothing is missing. */
    public synchronized void prepare() throws IOException {
        prepared = false;
        if (closed) {
            return;
        }
        // The rule comes first. A kernel without rules would put the route into its main table (net/ip_fib.h).
        changeRouting("could not add the routing rule", rule());
        changeRouting("could not add the local route", route(RTM_NEWROUTE, CREATE_EXCLUSIVE_ACK));
        if (!Nft.hasChain(table, "after_filter")) {
            Nft.apply(script());
        }
        prepared = true;
    }

    /**
     * Removes the route and all rules that lead to it, including those of an earlier agent. The chains
     * are deleted with the {@link Firewall}'s table.
     */
    @Override
    public synchronized void close() throws IOException {
        closed = true;
        prepared = false;
        byte[] anyRule = Netlink.message(
                RTM_DELRULE, REQUEST_ACK, new byte[] {2, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0}, routingTable());
        try {
            while (changeRouting("could not delete the routing rule", anyRule)) {
                // Each request deletes one rule that leads to the table.
            }
        } catch (LinuxException e) {
            if (e.errno() == Errno.EOPNOTSUPP || e.errno() == Errno.EAFNOSUPPORT) {
                return; // This kernel has no routing rules.
            }
            throw e;
        }
        changeRouting("could not delete the local route", route(RTM_DELROUTE, REQUEST_ACK));
    }

    private String script() {
        return """
                add table inet %1$s
                add set inet %1$s arrived { type inet_service; size 16; flags dynamic, timeout; timeout 8s; }
                add set inet %1$s admitted { type inet_service; size 16; flags dynamic, timeout; timeout 9s; }
                add chain inet %1$s before_filter { type filter hook prerouting priority -500; policy accept; }
                add chain inet %1$s after_filter { type filter hook input priority 1000000; policy accept; }
                add rule inet %1$s before_filter tcp sport %3$s ip daddr %2$s update @arrived { tcp dport }
                add rule inet %1$s after_filter tcp sport %3$s ip daddr %2$s update @admitted { tcp dport } drop
                """.formatted(table, address.getHostAddress(), SOURCE_PORT);
    }

    /**
     * Returns whether a recent SYN for a port arrived, but did not pass this host's firewall. A cloud's network does
     * not deliver such a segment at all.
     */
    public boolean isFiltered(int port) throws IOException {
        if (!prepared || !Nft.hasChain(table, "after_filter")) {
            return false;
        }
        String text = Nft.list(table);
        Predicate<String> inSet = set -> Pattern.compile("set " + set + " \\{[^}]*\\b" + port + " expires")
                .matcher(text)
                .find();
        return inSet.test("arrived") && !inSet.test("admitted") && !mayRequireLocalAddress();
    }

    /**
     * Returns whether the firewall may drop a packet merely because the virtual IP is not on this host yet, as ufw
     * does. The rules of iptables-legacy are not visible to nft.
     */
    private static boolean mayRequireLocalAddress() throws IOException {
        Path legacyTables = Path.of("/proc/thread-self/net/ip_tables_names");
        return (Files.exists(legacyTables) && Files.readString(legacyTables).contains("filter"))
                || Pattern.compile("(?i)fib daddr|addrtype")
                        .matcher(Nft.listRules())
                        .find();
    }

    /**
     * Builds the request for {@code local default dev lo table T} (linux/rtnetlink.h: struct rtmsg, RTA_TABLE,
     * RTA_OIF).
     */
    private byte[] route(short type, short flags) {
        // AF_INET, RT_SCOPE_HOST, RTN_LOCAL
        byte[] header = {2, 0, 0, 0, 0, RTPROT_KERNEL, (byte) 254, 2, 0, 0, 0, 0};
        return Netlink.message(type, flags, header, routingTable(), Netlink.attribute(4, nativeInt(1)));
    }

    /** Builds the request for {@code to ADDRESS ipproto tcp sport SOURCE_PORT lookup T priority 1}. */
    private byte[] rule() {
        return Netlink.message(
                RTM_NEWRULE,
                CREATE_EXCLUSIVE_ACK,
                new byte[] {2, 32, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0}, // AF_INET, dst_len, ..., FR_ACT_TO_TBL
                Netlink.attribute(FRA_DST, address.getAddress()),
                Netlink.attribute(6, nativeInt(1)), // FRA_PRIORITY
                routingTable(),
                Netlink.attribute(21, new byte[] {RTPROT_KERNEL}), // FRA_PROTOCOL
                Netlink.attribute(22, new byte[] {6}), // FRA_IP_PROTO
                Netlink.attribute(FRA_SPORT_RANGE, nativeInt(SOURCE_PORT << Short.SIZE | SOURCE_PORT)));
    }

    /** The table's number is the address, so the agents of several file systems on one host do not collide. */
    private byte[] routingTable() {
        return Netlink.attribute(
                15, nativeInt(ByteBuffer.wrap(address.getAddress()).getInt()));
    }

    private static byte[] nativeInt(int value) {
        return ByteBuffer.allocate(4)
                .order(ByteOrder.nativeOrder())
                .putInt(value)
                .array();
    }

    /** Sends a routing request. Returns false if the change is already in effect. */
    private static boolean changeRouting(String action, byte[] request) throws IOException {
        try (Netlink kernel = Netlink.open(Netlink.ROUTE)) {
            int errno = Netlink.errno(kernel.query(ByteBuffer.wrap(request)));
            if (errno != 0 && errno != Errno.EEXIST && errno != Errno.ENOENT && errno != Errno.ESRCH) {
                throw LinuxException.of(action, errno);
            }
            return errno == 0;
        }
    }
}
