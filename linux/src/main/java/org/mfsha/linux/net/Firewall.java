package org.mfsha.linux.net;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Manages the nftables rules that drop or refuse packets of the MooseFS ports at the virtual IPs. The rules are in a
 * dedicated table that is named after the first virtual IP, because a host may serve several file systems. A mount on
 * this host is treated like any other client, except that it sees mfsmaster close its connection. Requires
 * CAP_NET_ADMIN. Not thread-safe.
 */
public final class Firewall implements AutoCloseable {
    /** The optional filter rules. They can be combined freely. */
    public enum Rule {
        /**
         * Drops the segments that the kernel sends when mfsmaster dies (FIN, or RST with ACK). Clients must not notice
         * the failure before a new leader resets their connections. A plain RST, which is how a tickle resets a stale
         * connection, is allowed, except to the peers passed to {@link #suppressResetsTo}. Those peers are connected to
         * this host, and if its mfsmaster dies, the kernel would respond to their next segment with a plain RST.
         * The metalogger port is exempt, because a metalogger can wait forever for the end of its connection.
         *
         * <p>The rule also hides the refusal of a connection while this host has the virtual IP and mfsmaster does not
         * listen yet, even from a local mount. The mount's kernel repeats the SYN after one second, whereas a refused
         * mount sleeps for two (mastercomm.c, 3.0.117 and 4.59.2).
         */
        SUPPRESS_CLOSE,
        /**
         * Drops all packets to the client and chunkserver ports, on any local address, and drops outgoing FIN and RST
         * segments from these ports at the virtual IP. Metaloggers are not blocked, because they do not modify
         * metadata. The rule expires {@link #BLOCK_TIMEOUT} after the last {@link #apply}, so that the service stays
         * available if the agent dies.
         */
        BLOCK_INCOMING,
        /**
         * Resets connections to the client port at any address other than the virtual IPs. Needed if mfsmaster listens
         * on all addresses: such connections would bypass the other rules, and would not follow a takeover.
         */
        REFUSE_OTHER_ADDRESSES,
        /**
         * Resets connections to the metalogger port, on any local address, unless they come from this host or from a
         * source passed to {@link #allowMetaloggers}. mfsmaster sends all metadata to any peer on that port.
         */
        RESTRICT_METALOGGERS
    }

    /** The time after which {@link Rule#BLOCK_INCOMING} expires. */
    public static final Duration BLOCK_TIMEOUT = Duration.ofSeconds(5);

    /** Longer than a takeover, and than the 10 s after which a peer closes a silent connection itself. */
    private static final Duration ORPHAN_TIMEOUT = Duration.ofSeconds(60);

    private static final String PROBE_CHAIN =
            "add table inet mfsha-probe\nadd chain inet mfsha-probe incoming { type filter hook input priority 0; }\n";

    private static final String FAMILY = "inet ";

    /** The virtual IP, or the set of all virtual IPs, as an nft expression. */
    private final String virtualIp;

    /** The table name, prefixed with its family. */
    private final String name;

    private final Ports ports;
    private String connected = "";
    private String hosted = "";
    private List<String> metaloggers = List.of();
    private OptionalInt metadataUser = OptionalInt.empty();
    private boolean applyFailed;
    private boolean mayHaveHostedRules;
    private boolean hasOrphanRules;
    private String newOrphans = "";

    /** The ports on which mfsmaster listens at the virtual IP. */
    public record Ports(int metaloggers, int chunkservers, int clients) {}

    private Firewall(List<Inet4Address> virtualIps, Ports ports) {
        this.virtualIp = anyOf(virtualIps);
        this.name = FAMILY + tableName(virtualIps.getFirst());
        this.ports = ports;
    }

    /** Returns the nft expression that matches any of the addresses. */
    static String anyOf(List<Inet4Address> addresses) {
        String list = addresses.stream().map(Inet4Address::getHostAddress).collect(Collectors.joining(", "));
        return addresses.size() == 1 ? list : "{ " + list + " }";
    }

    /**
     * Creates an empty table for one or more virtual IPs, replacing any table left behind by a previous agent process.
     */
    public static Firewall open(List<Inet4Address> virtualIps, Ports ports) throws IOException {
        Firewall firewall = new Firewall(virtualIps, ports);
        Nft.apply(deleteTableScript(firewall.name) + firewall.tableScript(EnumSet.noneOf(Rule.class)));
        return firewall;
    }

    /** Fails if the nft program cannot be run. Like the other checks, this changes nothing. */
    public static void checkProgram() throws IOException {
        Nft.checkProgram();
    }

    /** Fails if the kernel does not support nftables. */
    public static void checkTables() throws IOException {
        Nft.check(PROBE_CHAIN);
    }

    /** Fails if the kernel does not support rules that reset a connection. */
    public static void checkReject() throws IOException {
        Nft.check(PROBE_CHAIN + "add rule inet mfsha-probe incoming tcp dport 1 reject with tcp reset\n");
    }

    /** Fails if the nft program or the kernel rejects any rule that a candidate requires. */
    public static void checkRules() throws IOException {
        var dummy = new Firewall(List.of(Inet4Address.ofLiteral("0.0.0.0")), new Ports(1, 2, 3));
        dummy.restrictLocalUsers(0);
        dummy.resetOrphaned(Set.of(new InetSocketAddress(Inet4Address.ofLiteral("0.0.0.0"), 1)));
        Nft.check(dummy.tableScript(EnumSet.allOf(Rule.class)));
    }

    /**
     * Sets the peers that are currently connected to the local mfsmaster; see {@link Rule#SUPPRESS_CLOSE}. Takes effect
     * with the next {@link #apply}.
     */
    public void suppressResetsTo(Set<InetSocketAddress> peers) {
        connected = elements(peers);
    }

    /**
     * Sets the connected peers that are in {@link HostedNetworks}. Once the virtual IP has left this host, their
     * packets to it are answered with a TCP reset. The next leader cannot reset these connections, because it cannot
     * reach the peers' addresses. Takes effect with the next {@link #apply}. If there are no such peers, no rule is
     * added; otherwise CONFIG_NFT_FIB_INET is required.
     */
    public void resetAfterRelease(Set<InetSocketAddress> peers) {
        hosted = elements(peers);
    }

    /**
     * Resets the connections of these peers when they next send a segment, for one minute from the next {@link #apply}.
     * Use it for the connections of a process that was killed while its FIN segments were dropped: the sockets remain
     * in the kernel, and would absorb the peers' responses to a tickle. {@link Rule#BLOCK_INCOMING} takes precedence. A
     * new connection from the same address and port is refused during that time.
     */
    public void resetOrphaned(Set<InetSocketAddress> peers) {
        hasOrphanRules = true;
        newOrphans = elements(peers);
    }

    /**
     * Sets the sources for {@link Rule#RESTRICT_METALOGGERS}. Takes effect with the next {@link #apply}.
     *
     * @param sources IPv4 networks in CIDR notation; they may overlap
     */
    public void allowMetaloggers(List<String> sources) {
        metaloggers = List.copyOf(sources);
    }

    /**
     * Refuses the connections that local users, except for root and the given user, open to the metalogger port of any
     * host, because the leader admits every connection from a standby's address. Takes effect with the next
     * {@link #apply}.
     *
     * @param uid the id of mfsmaster's user, as which a local metalogger runs too
     */
    public void restrictLocalUsers(int uid) {
        metadataUser = OptionalInt.of(uid);
    }

    private static String elements(Set<InetSocketAddress> peers) {
        return peers.stream()
                .map(peer -> peer.getAddress().getHostAddress() + " . " + peer.getPort())
                .collect(Collectors.joining(", "));
    }

    static String tableName(Inet4Address firstVirtualIp) {
        return "mfsha-" + firstVirtualIp.getHostAddress();
    }

    private String tableName() {
        return name.substring(FAMILY.length());
    }

    /** Returns false if {@link #apply} must be repeated: it has failed, or another program has flushed the table. */
    public boolean isInstalled() throws IOException {
        return !applyFailed && Nft.hasChain(tableName(), "outgoing");
    }

    /** Atomically installs exactly these optional rules, together with any pending settings. */
    public void apply(Set<Rule> rules) throws IOException {
        mayHaveHostedRules |= !hosted.isEmpty();
        applyFailed = true;
        Nft.apply(tableScript(rules));
        applyFailed = false;
        newOrphans = "";
        mayHaveHostedRules = !hosted.isEmpty();
    }

    /**
     * Drops the messages from the client port to these peers, from now on for one minute. Tickles and resets pass:
     * they are shorter than any notification of mfsmaster.
     */
    public void mute(Set<InetSocketAddress> peers) throws IOException {
        if (!peers.isEmpty()) {
            Nft.apply("""
                    add set %1$s muted { type ipv4_addr . inet_service; timeout %2$ss; }
                    add chain %1$s muting { type filter hook output priority 0; policy accept; }
                    flush chain %1$s muting
                    add rule %1$s muting tcp sport %3$s ip daddr . tcp dport @muted ip length > 60 drop
                    add element %1$s muted { %4$s }
                    """.formatted(name, ORPHAN_TIMEOUT.toSeconds(), ports.clients, elements(peers)));
        }
    }

    /** Exempts the client port from {@link Rule#SUPPRESS_CLOSE}, from now on for one second. */
    public void revealClientCloses() throws IOException {
        Nft.apply("""
                flush set %1$s revealed
                add element %1$s revealed { %2$s timeout 1s }
                """.formatted(name, ports.clients));
    }

    /** Deletes the table. */
    @Override
    public void close() throws IOException {
        Nft.apply(deleteTableScript(name));
    }

    /** Returns an nft script that deletes a table, and also succeeds if the table does not exist. */
    private static String deleteTableScript(String name) {
        return "add table " + name + "\ndelete table " + name + "\n";
    }

    private String tableScript(Set<Rule> rules) {
        StringBuilder text = new StringBuilder("""
                add table %1$s
                add set %1$s connected { type ipv4_addr . inet_service; size 65535; }
                add set %1$s blocked { type inet_service; flags timeout; }
                add set %1$s revealed { type inet_service; flags timeout; }
                add chain %1$s outgoing { type filter hook output priority 0; policy accept; }
                add chain %1$s incoming { type filter hook input priority 0; policy accept; }
                add chain %1$s metaloggers
                flush chain %1$s outgoing
                flush chain %1$s incoming
                flush chain %1$s metaloggers
                flush set %1$s blocked
                flush set %1$s connected
                add rule %1$s incoming tcp dport @blocked drop
                """.formatted(name));
        if (!connected.isEmpty()) {
            text.append("add element " + name + " connected { " + connected + " }\n");
        }
        if (rules.contains(Rule.RESTRICT_METALOGGERS)) {
            text.append("add rule " + name + " incoming tcp dport " + ports.metaloggers
                    + " iifname != lo jump metaloggers\n");
            metaloggers.forEach(
                    source -> text.append("add rule " + name + " metaloggers ip saddr " + source + " return\n"));
            text.append("add rule " + name + " metaloggers meta l4proto tcp reject with tcp reset\n");
        }
        metadataUser.ifPresent(uid -> text.append("add rule " + name + " outgoing tcp dport " + ports.metaloggers
                + " tcp flags & (syn | ack) == syn meta skuid != " + Nft.user(0) + " meta skuid != " + Nft.user(uid)
                + " reject with tcp reset\n"));
        if (rules.contains(Rule.REFUSE_OTHER_ADDRESSES)) {
            text.append("add rule " + name + " incoming tcp dport " + ports.clients + " ip daddr != " + virtualIp
                    + " reject with tcp reset\n");
        }
        appendHostedRules(text);
        if (rules.contains(Rule.BLOCK_INCOMING)) {
            String timeout = " timeout " + BLOCK_TIMEOUT.toSeconds() + "s";
            text.append("add element " + name + " blocked { " + ports.chunkservers + timeout + ", " + ports.clients
                    + timeout + " }\n");
        }
        text.append("add rule " + name + " outgoing ip saddr ")
                .append(virtualIp)
                .append(" tcp flags & (fin | rst) != 0x0 tcp sport @blocked drop\n");
        appendOrphanRules(text);
        if (rules.contains(Rule.SUPPRESS_CLOSE)) {
            appendRefusalRule(text);
        }
        text.append("add rule " + name + " outgoing oifname lo accept\n");
        if (rules.contains(Rule.SUPPRESS_CLOSE)) {
            text.append("add rule " + name + " outgoing tcp flags & (fin | rst) == 0x0 accept\n"); // The common case.
            text.append("add rule " + name + " outgoing tcp sport @revealed accept\n");
            appendDropRule(text, "fin == fin");
            appendDropRule(text, "(rst | ack) == (rst | ack)");
            appendDropRule(text, "rst == rst ip daddr . tcp dport @connected");
        }
        return text.toString();
    }

    /**
     * Appends the rules for {@link #resetAfterRelease}. They use the prerouting hook, because the kernel drops a packet
     * before the forward hook as long as a socket of the old mfsmaster matches it (net/ipv4/ip_forward.c). Resets that
     * the kernel sends while the virtual IP is still local remain subject to the other rules.
     */
    private void appendHostedRules(StringBuilder text) {
        if (!mayHaveHostedRules) {
            return;
        }
        text.append("""
                add set %1$s hosted { type ipv4_addr . inet_service; size 65535; }
                add chain %1$s released { type filter hook prerouting priority 0; policy accept; }
                flush chain %1$s released
                flush set %1$s hosted
                """.formatted(name));
        if (hosted.isEmpty()) {
            text.append("""
                    delete chain %1$s released
                    delete set %1$s hosted
                    """.formatted(name));
            return;
        }
        text.append("""
                add element %1$s hosted { %2$s }
                add rule %1$s released ip daddr %3$s tcp dport %4$s ip saddr . tcp sport @hosted \
                fib daddr type != local reject with tcp reset
                add rule %1$s outgoing ip saddr %3$s tcp flags & rst == rst ip daddr . tcp dport @hosted fib saddr \
                type != local accept
                """.formatted(name, hosted, virtualIp, allPorts()));
    }

    /**
     * Drops the refusal of a local mount's SYN, which is a reset with sequence number 0 (RFC 9293, 3.10.7.1). Two
     * sources are still refused. The agent's probes use a loopback address, and must fail at once. A connection from a
     * virtual IP could only time out once that address has left this host.
     */
    private void appendRefusalRule(StringBuilder text) {
        text.append("""
                add rule %1$s outgoing oifname lo ip saddr %2$s tcp sport %3$s tcp flags & (rst | ack) == (rst | ack) \
                tcp sequence 0 ip daddr != 127.0.0.0/8 ip daddr != %2$s drop
                """.formatted(name, virtualIp, ports.clients));
    }

    private void appendOrphanRules(StringBuilder text) {
        if (!hasOrphanRules) {
            return;
        }
        text.append("""
                add set %1$s orphaned { type ipv4_addr . inet_service; timeout %2$ss; }
                add rule %1$s incoming ip daddr %3$s tcp dport %4$s ip saddr . tcp sport @orphaned reject with tcp reset
                add rule %1$s outgoing ip saddr %3$s tcp flags & rst == rst ip daddr . tcp dport @orphaned accept
                """.formatted(name, Long.toString(ORPHAN_TIMEOUT.toSeconds()), virtualIp, allPorts()));
        if (!newOrphans.isEmpty()) {
            text.append("add element " + name + " orphaned { " + newOrphans + " }\n");
        }
    }

    private String allPorts() {
        return "{ " + ports.metaloggers + ", " + ports.chunkservers + ", " + ports.clients + " }";
    }

    private void appendDropRule(StringBuilder text, String flags) {
        text.append("add rule " + name + " outgoing ip saddr ")
                .append(virtualIp)
                .append(" tcp sport { " + ports.chunkservers + ", " + ports.clients + " }");
        text.append(" tcp flags & ").append(flags).append(" drop\n");
    }
}
