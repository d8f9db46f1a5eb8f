package org.mfsha.linux.net;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.linux.Errno;
import org.mfsha.linux.LinuxException;

/**
 * Keeps the agent's connections to mfsmaster on this host, and unchanged, although they have clients' addresses.
 * Routing rules deliver their packets locally, and an nftables table exempts them from connection tracking, and thus
 * from masquerading. They also catch the segments with which the leader tests this host's firewall. No other traffic
 * matches. Needs CONFIG_IP_MULTIPLE_TABLES and CONFIG_NFT_CT. Thread-safe.
 */
final class ProxyRouting {
    private static final short RTM_NEWROUTE = 24;
    private static final short RTM_DELROUTE = 25;
    private static final short RTM_NEWRULE = 32;
    private static final short RTM_DELRULE = 33;
    private static final short REQUEST_ACK = 0x5;
    private static final short CREATE_EXCLUSIVE_ACK = 0x605;

    // Attributes of a rule (linux/fib_rules.h).
    private static final int FRA_DST = 1;
    private static final int FRA_SRC = 2;
    private static final int FRA_SPORT_RANGE = 23;
    private static final int FRA_DPORT_RANGE = 24;

    /** systemd-networkd deletes the rules and routes of any other origin when it starts. */
    private static final byte RTPROT_KERNEL = 2;

    private final Inet4Address address;
    private final Firewall.Ports ports;
    private final String table;

    ProxyRouting(Inet4Address address, Firewall.Ports ports) {
        this.address = address;
        this.ports = ports;
        this.table = "mfsha-proxy-" + address.getHostAddress();
    }

    /** Adds whatever is missing. Takes a few system calls if nothing is. */
    synchronized void install() throws IOException {
        changeRouting("could not add the local route", route(RTM_NEWROUTE, CREATE_EXCLUSIVE_ACK));
        for (byte[] rule : rules()) {
            changeRouting("could not add the routing rule", rule);
        }
        if (!Nft.hasChain(table, "untrack")) {
            Nft.apply(script());
        }
    }

    /** Removes whatever exists, including the rules of an earlier agent with other ports. */
    synchronized void remove() throws IOException {
        Nft.apply(Firewall.deleteTableScript("inet " + table));
        byte[] anyRule = Netlink.message(
                RTM_DELRULE, REQUEST_ACK, new byte[] {2, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0}, routingTable());
        while (changeRouting("could not delete the routing rule", anyRule)) {
            // Each request deletes one rule that leads to the table.
        }
        changeRouting("could not delete the local route", route(RTM_DELROUTE, REQUEST_ACK));
    }

    String script() {
        return """
                add table inet %1$s
                add chain inet %1$s untrack { type filter hook output priority -300; policy accept; }
                add rule inet %1$s untrack ip daddr %2$s tcp sport %6$s notrack
                add rule inet %1$s untrack oifname != lo accept
                add rule inet %1$s untrack ip daddr %2$s tcp dport %3$s notrack
                add rule inet %1$s untrack ip saddr %2$s tcp sport %3$s notrack
                add rule inet %1$s untrack ip daddr %2$s tcp dport %4$s tcp sport %5$s notrack
                add rule inet %1$s untrack ip saddr %2$s tcp sport %4$s tcp dport %5$s notrack
                add set inet %1$s arrived { type inet_service; size 16; flags dynamic, timeout; timeout 8s; }
                add set inet %1$s admitted { type inet_service; size 16; flags dynamic, timeout; timeout 9s; }
                add chain inet %1$s before_filter { type filter hook prerouting priority -500; policy accept; }
                add chain inet %1$s after_filter { type filter hook input priority 1000000; policy accept; }
                add rule inet %1$s before_filter tcp sport %6$s ip daddr %2$s update @arrived { tcp dport }
                add rule inet %1$s after_filter tcp sport %6$s ip daddr %2$s update @admitted { tcp dport } drop
                """.formatted(
                        table,
                        address.getHostAddress(),
                        ports.privateClients(),
                        ports.clients(),
                        TransparentProxy.AGENT_PORT,
                        TransparentProxy.FILTER_TEST_PORT);
    }

    /** Implements {@link TransparentProxy#isFiltered}. */
    boolean isFiltered(int port) throws IOException {
        if (!Nft.hasChain(table, "untrack")) {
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

    /**
     * The second rule matters while the address is on another host: in a rehearsal, and after the loss of the lease.
     */
    private List<byte[]> rules() {
        byte[] local = Netlink.attribute(3, "lo"); // FRA_IIFNAME
        return List.of(
                rule(FRA_SRC, local, port(FRA_SPORT_RANGE, ports.privateClients())),
                rule(FRA_DST, local, port(FRA_DPORT_RANGE, ports.privateClients())),
                rule(
                        FRA_SRC,
                        local,
                        port(FRA_SPORT_RANGE, ports.clients()),
                        port(FRA_DPORT_RANGE, TransparentProxy.AGENT_PORT)),
                rule(FRA_DST, port(FRA_SPORT_RANGE, TransparentProxy.FILTER_TEST_PORT)));
    }

    /** Builds the request for {@code from|to ADDRESS ipproto tcp SELECTORS lookup T priority 1}. */
    private byte[] rule(int direction, byte[]... selectors) {
        byte[] header = {2, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0}; // AF_INET, dst_len, src_len, ..., FR_ACT_TO_TBL
        header[direction == FRA_DST ? 1 : 2] = 32;
        Stream<byte[]> common = Stream.of(
                header,
                Netlink.attribute(direction, address.getAddress()),
                Netlink.attribute(6, nativeInt(1)), // FRA_PRIORITY
                routingTable(),
                Netlink.attribute(21, new byte[] {RTPROT_KERNEL}), // FRA_PROTOCOL
                Netlink.attribute(22, new byte[] {6})); // FRA_IP_PROTO
        return Netlink.message(
                RTM_NEWRULE,
                CREATE_EXCLUSIVE_ACK,
                Stream.concat(common, Stream.of(selectors)).toArray(byte[][]::new));
    }

    /** The table's number is the address, so the agents of several file systems on one host do not collide. */
    private byte[] routingTable() {
        return Netlink.attribute(
                15, nativeInt(ByteBuffer.wrap(address.getAddress()).getInt()));
    }

    private static byte[] port(int attribute, int port) {
        return Netlink.attribute(attribute, nativeInt(port << Short.SIZE | port)); // The first and the last port.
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
