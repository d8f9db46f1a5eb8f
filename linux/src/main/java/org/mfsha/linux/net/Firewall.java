package org.mfsha.linux.net;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Packets between the shared address and the MooseFS ports that are kept back, in an nftables table of
 * its own that is named after the address: a host may have several. A mount on this host is a client like any other, but
 * needs no {@link Rule#QUIET_DEATH}.
 * Needs CAP_NET_ADMIN. One thread at a time.
 */
public final class Firewall implements AutoCloseable {
    /** What can be kept back; any set of these is one state. */
    public enum Rule {
        /**
         * The kernel's good-byes of a dying mfsmaster (FIN, or RST with ACK) do not leave: clients must not
         * learn of the death before a new leader resets them. A plain RST, the answer to a tickled ACK, does,
         * except to the peers named by {@link #keepQuietTo}: they are connected here, and if their master dies a
         * plain RST would be the kernel's answer to whatever they were just sending.
         */
        QUIET_DEATH,
        /**
         * Nothing arrives at the ports of clients and chunkservers, at whatever address, and connections to the shared
         * one end without a word. Metaloggers make no changes and are let in. Ends by itself {@link #LONGEST_HOLD} after
         * the last {@link #apply}: whoever holds clients back may die, and must not take the service with him.
         */
        HOLD_ALL_INCOMING
    }

    /** After so long {@link Rule#HOLD_ALL_INCOMING} means nothing any more. */
    public static final Duration LONGEST_HOLD = Duration.ofSeconds(5);

    /**
     * Orders that make a chunk, with their lengths in bytes: MATOCS_CREATE, MATOCS_DUPLICATE and MATOCS_DUPTRUNC
     * (MFSCommunication.h, 3.0.117 to 4.59.2).
     */
    private static final Map<Integer, Integer> MAKE_A_CHUNK = Map.of(110, 20, 130, 32, 170, 36);

    /** mfsmaster writes at once what it has for a chunkserver. */
    private static final int ORDERS_AT_ONCE = 4;

    /** Of IP, and of TCP without and with time stamps. */
    private static final List<Integer> HEADS_BYTES = List.of(40, 52);

    private static final String FAMILY = "inet ";
    private static final String WAITING = "waiting";

    private final String shared;
    /** The table with its family. */
    private final String name;

    private final Ports ports;
    private String connected = "";
    private String hosted = "";
    private boolean mayHaveHostedRules;
    private OptionalInt answers = OptionalInt.empty();
    private boolean dropsUnqueuedAnswers;
    private boolean kernelKnowsOfThat = true;

    /** Where the master at the shared address listens. */
    public record Ports(int metaloggers, int chunkservers, int clients) {}

    private Firewall(Inet4Address shared, Ports ports) {
        this.shared = shared.getHostAddress();
        this.name = FAMILY + "mfsha-" + this.shared;
        this.ports = ports;
    }

    /** Makes an empty table for the shared address; one that a dead agent left is replaced. */
    public static Firewall open(Inet4Address shared, Ports ports) throws IOException {
        Firewall firewall = new Firewall(shared, ports);
        // Once there was one name for all: what an agent of that time left behind would hold clients back for ever.
        Nft.apply(deletion("inet mfsha") + deletion(firewall.name) + firewall.table(EnumSet.noneOf(Rule.class)));
        return firewall;
    }

    /**
     * Why nftables on this host rejects the table; empty if it accepts it. Changes nothing. The rules for synchronous replication
     * match the payload of packets ({@code @ih}, Linux 5.16).
     */
    public static Optional<String> obstacle() {
        var nowhere = new Firewall(Inet4Address.ofLiteral("0.0.0.0"), new Ports(1, 2, 3));
        nowhere.dropsUnqueuedAnswers = true;
        try {
            Nft.check(nowhere.table(EnumSet.allOf(Rule.class)));
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(
                    String.valueOf(e.getMessage()).lines().findFirst().orElse("")); // One fault causes many.
        }
    }

    /** Names the peers that are connected to this host's master now. Takes effect with the next state. */
    public void keepQuietTo(Set<InetSocketAddress> peers) {
        connected = elements(peers);
    }

    /**
     * Names the connected peers in {@link HostedNetworks}. Once the virtual IP has left this host, their packets to it are answered with
     * a TCP reset. The next leader cannot do that: it cannot reach their addresses. Takes effect with the next state. Without such
     * peers no rule is added; with them, CONFIG_NFT_REJECT_INET and CONFIG_NFT_FIB_INET are needed.
     */
    public void resetAfterRelease(Set<InetSocketAddress> peers) {
        hosted = elements(peers);
    }

    private static String elements(Set<InetSocketAddress> peers) {
        return peers.stream()
                .map(peer -> peer.getAddress().getHostAddress() + " . " + peer.getPort())
                .collect(Collectors.joining(", "));
    }

    /**
     * Has what mfsmaster says to clients and chunkservers wait in a queue, or not any more. Takes effect with the next state. Segments
     * without content pass, and so do up to four orders to make a chunk, if all are of one kind. A chunk that no file has does no harm.
     * But if the standby knows of one that no chunkserver was told to make, its writer hangs after a takeover; and if that was to be a
     * copy, its file has lost what the old one holds.
     *
     * @throws IOException when this kernel cannot do that; then it is as with nothing in the queue's place
     */
    public void queueAnswers(Optional<HeldAnswers> held) throws IOException {
        answers = OptionalInt.empty();
        if (held.isPresent()) {
            int queue = held.get().queue().number();
            makeQueue(queue);
            answers = OptionalInt.of(queue);
        }
    }

    /**
     * Whether what mfsmaster says goes nowhere where it cannot wait in a queue; else it passes. Takes effect with the next state.
     *
     * @return whether a state must be applied for it
     */
    public boolean dropUnqueuedAnswers(boolean drop) {
        kernelKnowsOfThat &= drop == dropsUnqueuedAnswers;
        dropsUnqueuedAnswers = drop;
        return !kernelKnowsOfThat;
    }

    /** A chain without a rule would let everything pass, so this one is never there without it, and made nowhere else. */
    private void makeQueue(int number) throws IOException {
        String chain = "chain " + name + " " + WAITING + "\n";
        Nft.apply("add table " + name + "\nadd " + chain + "flush " + chain);
        try {
            Nft.queue(table(), WAITING, number);
        } catch (IOException e) {
            Nft.apply("delete " + chain);
            throw e;
        }
    }

    private String table() {
        return name.substring(FAMILY.length());
    }

    /** Whether all of it is there. Somebody may flush the packet filter; the next state makes it again. */
    public boolean isThere() throws IOException {
        return Nft.hasChain(table(), "answers") && (answers.isEmpty() || Nft.hasChain(table(), WAITING));
    }

    /** Replaces the state by exactly these rules, atomically. */
    public void apply(Set<Rule> rules) throws IOException {
        if (answers.isPresent() && !isThere()) {
            makeQueue(answers.getAsInt());
        }
        mayHaveHostedRules |= !hosted.isEmpty();
        Nft.apply(table(
                rules)); // Refused as a whole if the table is flushed just now: what should wait has no chain then.
        kernelKnowsOfThat = true;
        mayHaveHostedRules = !hosted.isEmpty();
    }

    /** Deletes the table. */
    @Override
    public void close() throws IOException {
        Nft.apply(deletion(name));
    }

    /** Also of a table that is not there. */
    static String deletion(String name) {
        return "add table " + name + "\ndelete table " + name + "\n";
    }

    private String table(Set<Rule> rules) {
        StringBuilder text = new StringBuilder("""
                add table %1$s
                add set %1$s connected { type ipv4_addr . inet_service; size 65535; }
                add set %1$s shut { type inet_service; flags timeout; }
                add chain %1$s out { type filter hook output priority 0; policy accept; }
                add chain %1$s in { type filter hook input priority 0; policy accept; }
                add chain %1$s answers { type filter hook output priority 1; policy accept; }
                add chain %1$s orders
                flush chain %1$s answers
                flush chain %1$s out
                flush chain %1$s in
                flush chain %1$s orders
                flush set %1$s shut
                flush set %1$s connected
                add rule %1$s in tcp dport @shut drop
                """.formatted(name));
        if (!connected.isEmpty()) {
            text.append("add element " + name + " connected { " + connected + " }\n");
        }
        appendHostedRules(text);
        if (rules.contains(Rule.HOLD_ALL_INCOMING)) {
            String limit = " timeout " + LONGEST_HOLD.toSeconds() + "s";
            text.append("add element " + name + " shut { " + ports.chunkservers + limit + ", " + ports.clients + limit
                    + " }\n");
        }
        text.append("add rule " + name + " out ip saddr ")
                .append(shared)
                .append(" tcp flags & (fin | rst) != 0x0 tcp sport @shut drop\n");
        if (answers.isPresent()
                || dropsUnqueuedAnswers) { // After the other chain, for what is let go comes back to none.
            text.append("add rule " + name + " answers ip saddr ")
                    .append(shared)
                    .append(" tcp sport " + ports.chunkservers + " jump orders\n");
            MAKE_A_CHUNK.forEach((type, length) -> letOrdersPass(text, type, length));
            text.append("add rule " + name + " answers ip saddr ")
                    .append(shared)
                    .append(" tcp sport { " + ports.chunkservers + ", " + ports.clients + " } @ih,0,8 >= 0 "
                            + (answers.isPresent() ? "jump " + WAITING : "drop") + "\n");
        }
        text.append("add rule " + name + " out oifname lo accept\n");
        if (rules.contains(Rule.QUIET_DEATH)) {
            text.append("add rule " + name + " out tcp flags & (fin | rst) == 0x0 accept\n"); // Nearly all there is.
            text.append("add rule " + name + " out meta mark " + TransparentProxy.VISIBLE_CLOSE_MARK + " accept\n");
            out(text, "fin == fin");
            out(text, "(rst | ack) == (rst | ack)");
            out(text, "rst == rst ip daddr . tcp dport @connected");
        }
        return text.toString();
    }

    /**
     * The forward hook would not work: the kernel drops a packet before that hook as long as a socket of the old master matches it
     * (net/ipv4/ip_forward.c). Resets that the kernel sends while the address is still local remain subject to the other rules.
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
        String master = "{ " + ports.metaloggers + ", " + ports.chunkservers + ", " + ports.clients + " }";
        text.append("""
                add element %1$s hosted { %2$s }
                add rule %1$s released ip daddr %3$s tcp dport %4$s ip saddr . tcp sport @hosted \
                fib daddr type != local reject with tcp reset
                add rule %1$s out ip saddr %3$s tcp flags & rst == rst ip daddr . tcp dport @hosted fib saddr type != local accept
                """.formatted(name, hosted, shared, master));
    }

    private void letOrdersPass(StringBuilder text, int type, int length) {
        String types = "";
        for (int count = 1; count <= ORDERS_AT_ONCE; count++) {
            int content = count * length;
            types += "@ih," + (content - length) * Byte.SIZE + ",32 " + type + " ";
            String lengths = HEADS_BYTES.stream()
                    .map(heads -> Integer.toString(heads + content))
                    .collect(Collectors.joining(", "));
            text.append("add rule " + name + " orders ip length { " + lengths + " } " + types + "accept\n");
        }
    }

    private void out(StringBuilder text, String flags) {
        text.append("add rule " + name + " out ip saddr ")
                .append(shared)
                .append(" tcp sport { " + ports.metaloggers + ", " + ports.chunkservers + ", " + ports.clients + " }");
        text.append(" tcp flags & ").append(flags).append(" drop\n");
    }
}
