package org.mfsha.linux.net;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Holds the TCP segments that arrive at a port until they are released, in any order (linux/netfilter/nfnetlink_queue.h).
 * Segments pass if the queue is full or this process has exited. Released segments are still subject to the other rules of
 * {@link Firewall}. Requires CAP_NET_ADMIN. Not thread-safe.
 */
public final class SegmentQueue implements AutoCloseable {
    /** Covers the longest IP and TCP headers, and 80 bytes of payload. */
    private static final int COPIED_BYTES = 200;

    private static final int MESSAGE_BYTES = 1024;

    /** Keeps a write within the socket's send buffer. */
    private static final int MAX_VERDICTS_PER_WRITE = 256;

    private static final short NFQNL_MSG_PACKET = 3 << 8;
    private static final short NFQNL_MSG_VERDICT = 3 << 8 | 1;
    private static final int NFQA_PACKET_HDR = 1;
    private static final int NFQA_VERDICT_HDR = 2;
    private static final int NFQA_PAYLOAD = 10;
    private static final int NF_ACCEPT = 1;

    private final String table;
    private final PacketQueue queue;
    private final byte[] verdict;
    private final MemorySegment buffer;
    private final List<Integer> released = new ArrayList<>();

    /**
     * A segment in the queue. A malformed one has no payload.
     *
     * @param peer the sender's address and port
     * @param sequence the sequence number of the first byte of the payload
     * @param length the length of the payload in bytes
     * @param head the start of the payload; valid until the next call of {@link #receive}
     */
    public record Segment(int id, long peer, int sequence, int length, ByteBuffer head) {
        /** Decodes the start of an IPv4 packet with a TCP segment (RFC 791, RFC 9293). */
        static Segment of(int id, ByteBuffer ip) {
            try {
                int tcp = (ip.get(0) & 0xf) * Integer.BYTES;
                int payload = tcp + (ip.get(tcp + 12) >> 4 & 0xf) * Integer.BYTES;
                long peer = (long) ip.getInt(12) << Short.SIZE | ip.getChar(tcp);
                return new Segment(
                        id, peer, ip.getInt(tcp + 4), ip.getChar(2) - payload, ip.slice(payload, ip.limit() - payload));
            } catch (IndexOutOfBoundsException _) {
                return new Segment(id, 0, 0, 0, ByteBuffer.allocate(0));
            }
        }
    }

    private SegmentQueue(String table, PacketQueue queue) {
        this.table = table;
        this.queue = queue;
        this.verdict = Netlink.message(
                NFQNL_MSG_VERDICT,
                Netlink.REQUEST,
                Netlink.netfilterHeader(0, queue.number()),
                Netlink.attribute(NFQA_VERDICT_HDR, Netlink.bigEndian(NF_ACCEPT), Netlink.bigEndian(0)));
        this.buffer = Arena.ofAuto().allocate(Math.max(MESSAGE_BYTES, MAX_VERDICTS_PER_WRITE * verdict.length));
    }

    /**
     * Creates the queue and its rules.
     *
     * @param table an existing table of family {@code inet}
     * @param exemptions rules that accept the segments which need not be queued
     */
    static SegmentQueue open(String table, List<String> exemptions, int port) throws IOException {
        var opened = new SegmentQueue(table, PacketQueue.inspecting(COPIED_BYTES));
        try {
            var script = new StringBuilder("""
                    add chain inet %1$s pacing { type filter hook input priority -1; policy accept; }
                    add chain inet %1$s pacing_queue
                    """.formatted(table)).append(opened.flushScript());
            exemptions.forEach(rule -> script.append("add rule inet " + table + " pacing " + rule + "\n"));
            Nft.apply(script + "add rule inet " + table + " pacing meta nfproto ipv4 tcp dport " + port
                    + " jump pacing_queue\n");
            Nft.queue(table, "pacing_queue", opened.queue.number(), true);
            return opened;
        } catch (IOException e) {
            try (opened) {
                throw e;
            }
        }
    }

    /** The empty chains stay, because the kernel drops the packets of all queues when a hook is removed (net/netfilter/core.c). */
    private String flushScript() {
        return "flush chain inet " + table + " pacing\nflush chain inet " + table + " pacing_queue\n";
    }

    /** Returns the next segment; empty if there is none yet, which may be reported before the timeout. */
    public Optional<Segment> receive(Duration timeout) throws IOException {
        sendVerdicts();
        int length = queue.socket().awaitReadable(timeout)
                ? queue.socket().read(buffer).orElse(0)
                : 0;
        ByteBuffer message = buffer.asByteBuffer().order(ByteOrder.nativeOrder());
        if (length == 0 || message.getShort(Integer.BYTES) != NFQNL_MSG_PACKET) {
            return Optional.empty(); // A verdict fails if the kernel has dropped its packet meanwhile.
        }
        int id = 0;
        ByteBuffer ip = message.slice(0, 0);
        for (int at = Netlink.HEADER_BYTES + Integer.BYTES; at < length; at += (message.getChar(at) + 3) & ~3) {
            ByteBuffer value = message.slice(at + Integer.BYTES, message.getChar(at) - Integer.BYTES);
            switch (message.getShort(at + Short.BYTES)) {
                case NFQA_PACKET_HDR -> id = value.getInt(0);
                case NFQA_PAYLOAD -> ip = value;
                default -> {}
            }
        }
        return Optional.of(Segment.of(id, ip));
    }

    /** Lets a segment pass at the next call of {@link #receive} or {@link #close}. */
    public void release(int id) {
        released.add(id);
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
        try (queue) {
            sendVerdicts();
            if (Nft.hasChain(table, "pacing")) {
                Nft.apply(flushScript());
            }
            while (queue.socket().awaitReadable(Duration.ZERO)) {
                receive(Duration.ZERO).ifPresent(segment -> release(segment.id()));
            }
            sendVerdicts();
        }
    }
}
