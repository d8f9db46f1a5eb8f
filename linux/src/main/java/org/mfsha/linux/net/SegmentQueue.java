package org.mfsha.linux.net;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.DatagramChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.Resources;

/**
 * Holds the TCP segments of a port until they are released, in any order (linux/netfilter/nfnetlink_queue.h).
 * Segments pass if the queue is full, this process has exited, or {@link #receive} has not been called for the reader
 * timeout. Released segments are still subject to the other rules of {@link Firewall}. Requires
 * CAP_NET_ADMIN. Only {@link #decide} is thread-safe.
 */
public final class SegmentQueue implements AutoCloseable {
    /**
     * The shortest time without a call of {@link #receive} after which new segments bypass the queue. An outgoing
     * segment that is already in the queue stays there, and TCP does not retransmit it (tcp_output.c,
     * skb_still_in_host_queue). The chunkserver that waits for it reconnects after 10 s.
     */
    static final Duration READER_TIMEOUT = Duration.ofSeconds(2);

    private static final long HEARTBEAT_INTERVAL = READER_TIMEOUT.toNanos() / 8;

    /** Covers the longest IP and TCP headers, and 80 bytes of payload. */
    static final int HEAD_BYTES = 200;

    /** The number of bytes to copy from each queued packet in order to receive any IPv4 packet completely. */
    static final int ALL_BYTES = 0xffff;

    /** The bytes that the receive buffer reserves for netlink's headers and attributes, in addition to the packet. */
    private static final int OVERHEAD_BYTES = 1024;

    /** Keeps a write within the socket's send buffer. */
    private static final int MAX_VERDICTS_PER_WRITE = 256;

    private static final short NFQNL_MSG_PACKET = 3 << 8;
    private static final short NFQNL_MSG_VERDICT = 3 << 8 | 1;
    private static final int NFQA_PACKET_HDR = 1;
    private static final int NFQA_VERDICT_HDR = 2;
    private static final int NFQA_PAYLOAD = 10;
    private static final int NF_DROP = 0;
    private static final int NF_ACCEPT = 1;
    private static final int NF_INET_LOCAL_OUT = 3;

    private final String table;
    private final String name;
    private final List<Chain> chains;
    private final PacketQueue queue;
    private final byte[] verdict;
    private final MemorySegment buffer;
    private final List<Integer> released = new ArrayList<>();
    private final MemorySegment singleVerdict;

    /**
     * Shows the kernel that the reader is alive. The rule of the queue applies only while a certain element of an
     * nftables set exists, and each datagram that this channel sends to itself renews that element. Renewing it with
     * nft instead would change the ruleset's generation, which makes other programs repeat their transactions.
     */
    private final DatagramChannel heartbeat;

    private long heartbeatAt;
    private boolean closed;

    /**
     * A base chain that selects the segments.
     *
     * @param hook the hook and its priority, in nft's syntax
     * @param rules they select a segment by jumping to the chain {@code NAME_queue}
     */
    record Chain(String name, String hook, List<String> rules) {}

    /**
     * A segment in the queue. A malformed one has no payload.
     *
     * @param outgoing whether this host is the sender
     * @param peer the address and port of the other end: the receiver of an outgoing segment, otherwise the sender
     * @param sequence the sequence number of the first byte of the payload
     * @param length the length of the payload in bytes
     * @param head the start of the payload; valid until the next call of {@link #receive}
     */
    public record Segment(int id, boolean outgoing, long peer, int sequence, int length, ByteBuffer head) {
        /** Decodes the start of an IPv4 packet with a TCP segment (RFC 791, RFC 9293). */
        static Segment of(int id, boolean outgoing, ByteBuffer ip) {
            try {
                int tcp = (ip.get(0) & 0xf) * Integer.BYTES;
                int payload = tcp + (ip.get(tcp + 12) >> 4 & 0xf) * Integer.BYTES;
                long peer = Integer.toUnsignedLong(ip.getInt(outgoing ? 16 : 12)) << Short.SIZE
                        | ip.getChar(outgoing ? tcp + 2 : tcp);
                return new Segment(
                        id,
                        outgoing,
                        peer,
                        ip.getInt(tcp + 4),
                        ip.getChar(2) - payload,
                        ip.slice(payload, ip.limit() - payload));
            } catch (IndexOutOfBoundsException _) {
                return new Segment(id, outgoing, 0, 0, 0, ByteBuffer.allocate(0));
            }
        }
    }

    private SegmentQueue(String table, String name, List<Chain> chains, int copiedBytes, DatagramChannel heartbeat)
            throws IOException {
        this.heartbeat = heartbeat;
        this.table = table;
        this.name = name;
        this.chains = chains;
        this.queue = PacketQueue.inspecting(copiedBytes);
        this.verdict = Netlink.message(
                NFQNL_MSG_VERDICT,
                Netlink.REQUEST,
                Netlink.netfilterHeader(0, queue.number()),
                Netlink.attribute(NFQA_VERDICT_HDR, Netlink.bigEndian(NF_ACCEPT), Netlink.bigEndian(0)));
        this.buffer = Arena.ofAuto()
                .allocate(Math.max(OVERHEAD_BYTES + copiedBytes, MAX_VERDICTS_PER_WRITE * verdict.length));
        this.singleVerdict = Arena.ofAuto().allocate(verdict.length);
    }

    /**
     * Creates the queue and its rules.
     *
     * @param table an existing table of family {@code inet}
     * @param copiedBytes how much of each packet is reported
     * @param holdAtLeast the minimum time for which new segments are still queued if this process stops reading
     */
    static SegmentQueue open(String table, String name, List<Chain> chains, int copiedBytes, Duration holdAtLeast)
            throws IOException {
        DatagramChannel heartbeat = DatagramChannel.open(StandardProtocolFamily.INET);
        SegmentQueue opened;
        try {
            heartbeat
                    .bind(new InetSocketAddress(Inet4Address.ofLiteral("127.0.0.1"), 0))
                    .configureBlocking(false);
            heartbeat.connect(heartbeat.getLocalAddress());
            opened = new SegmentQueue(table, name, chains, copiedBytes, heartbeat);
        } catch (IOException e) {
            throw Resources.closeAfter(e, heartbeat);
        }
        try {
            var script = new StringBuilder("add chain inet " + table + " " + name + "_queue\n");
            chains.forEach(chain -> script.append("add chain inet %s %s { type filter hook %s; policy accept; }\n"
                    .formatted(table, chain.name(), chain.hook())));
            script.append(opened.flushScript());
            script.append("""
                    add set inet %1$s %2$s_reader { type nf_proto; flags dynamic, timeout; timeout %3$ss; size 16; }
                    add rule inet %1$s %4$s udp dport %5$s ip daddr 127.0.0.1 update @%2$s_reader { meta nfproto }
                    add rule inet %1$s %2$s_queue meta nfproto != @%2$s_reader accept
                    """.formatted(
                            table,
                            name,
                            READER_TIMEOUT.plus(holdAtLeast).toSeconds(),
                            chains.getFirst().name(),
                            heartbeat.socket().getLocalPort()));
            for (Chain chain : chains) {
                chain.rules()
                        .forEach(rule ->
                                script.append("add rule inet " + table + " " + chain.name() + " " + rule + "\n"));
            }
            Nft.apply(script.toString());
            opened.beat();
            Nft.queue(table, name + "_queue", opened.queue.number(), true);
            return opened;
        } catch (IOException e) {
            throw Resources.closeAfter(e, opened::close);
        }
    }

    /**
     * The empty chains stay, because the kernel drops the packets of all queues when a hook is removed
     * (net/netfilter/core.c).
     */
    private String flushScript() {
        return Stream.concat(chains.stream().map(Chain::name), Stream.of(name + "_queue"))
                .map(chain -> "flush chain inet " + table + " " + chain + "\n")
                .collect(Collectors.joining());
    }

    private void beat() throws IOException {
        heartbeatAt = BootClock.nanos();
        heartbeat.write(ByteBuffer.allocate(1));
        heartbeat.read(ByteBuffer.allocate(1));
    }

    /** Returns the next segment; empty if there is none yet, which may be reported before the timeout. */
    public Optional<Segment> receive(Duration timeout) throws IOException {
        sendVerdicts();
        if (BootClock.nanos() - heartbeatAt >= HEARTBEAT_INTERVAL) {
            beat();
        }
        int length = queue.socket().awaitReadable(timeout)
                ? queue.socket().read(buffer).orElse(0)
                : 0;
        ByteBuffer message = buffer.asByteBuffer().order(ByteOrder.nativeOrder());
        if (length == 0 || message.getShort(Integer.BYTES) != NFQNL_MSG_PACKET) {
            return Optional.empty(); // A verdict fails if the kernel has dropped its packet meanwhile.
        }
        int id = 0;
        boolean outgoing = false;
        ByteBuffer ip = message.slice(0, 0);
        for (int at = Netlink.HEADER_BYTES + Integer.BYTES; at < length; at += (message.getChar(at) + 3) & ~3) {
            ByteBuffer value = message.slice(at + Integer.BYTES, message.getChar(at) - Integer.BYTES);
            switch (message.getShort(at + Short.BYTES)) {
                case NFQA_PACKET_HDR -> {
                    id = value.getInt(0);
                    outgoing = value.get(6) == NF_INET_LOCAL_OUT;
                }
                case NFQA_PAYLOAD -> ip = value;
                default -> {}
            }
        }
        return Optional.of(Segment.of(id, outgoing, ip));
    }

    /** Lets a segment pass at the next call of {@link #receive} or {@link #close}. */
    public void release(int id) {
        released.add(id);
    }

    /** Releases or drops a segment immediately. Does nothing after {@link #close}, which has dropped it. */
    public synchronized void decide(int id, boolean pass) throws IOException {
        if (!closed) {
            singleVerdict
                    .asByteBuffer()
                    .put(verdict, 0, verdict.length - 2 * Integer.BYTES)
                    .putInt(pass ? NF_ACCEPT : NF_DROP)
                    .putInt(id);
            queue.socket().write(singleVerdict);
        }
    }

    /** Returns whether the chains still exist. Another program may flush the ruleset. */
    public boolean isInstalled() throws IOException {
        return Nft.hasChain(table, name + "_queue");
    }

    private void sendVerdicts() throws IOException {
        while (!released.isEmpty()) {
            List<Integer> batch = released.subList(0, Math.min(released.size(), MAX_VERDICTS_PER_WRITE));
            ByteBuffer out = buffer.asByteBuffer();
            batch.forEach(
                    id -> out.put(verdict, 0, verdict.length - Integer.BYTES).putInt(id));
            batch.clear();
            queue.socket().write(buffer.asSlice(0, out.position()));
        }
    }

    /** Removes the rules. Segments that were received but not released are dropped, and TCP retransmits them. */
    @Override
    public void close() throws IOException {
        synchronized (this) {
            closed = true;
        }
        try (queue;
                heartbeat) {
            sendVerdicts();
            if (isInstalled()) {
                Nft.apply(flushScript());
            }
            while (queue.socket().awaitReadable(Duration.ZERO)) {
                receive(Duration.ZERO).ifPresent(segment -> release(segment.id()));
            }
            sendVerdicts();
        }
    }
}
