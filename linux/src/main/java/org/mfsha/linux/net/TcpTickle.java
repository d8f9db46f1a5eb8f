package org.mfsha.linux.net;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import org.mfsha.linux.NativeSocket;

/**
 * Sends a TCP "tickle", as CTDB does, to make a peer drop a stale connection. A tickle is an ACK with invalid sequence
 * numbers. The peer responds with an ACK that has the correct numbers (RFC 5961, 5), and this host's kernel, which does
 * not know the connection, answers with a reset.
 *
 * <p>A stateful firewall drops most such ACKs as outside the window. A SYN-ACK is therefore sent as well, to which the
 * peer responds in the same way (RFC 5961, 4). Linux connection tracking accepts it as a late retransmission,
 * regardless of its sequence numbers (nf_conntrack_proto_tcp.c, tcp_conntracks).
 */
public final class TcpTickle {
    private static final int AF_INET = 2;
    private static final int SOCK_RAW = 3;
    private static final int IPPROTO_RAW = 255;
    private static final int IPPROTO_TCP = 6;
    private static final int HEADER_BYTES = 20;
    private static final short DATA_OFFSET_AND_ACK = 0x5010;
    private static final short DATA_OFFSET_AND_SYN = 0x5002;
    private static final short SYN = 0x02;

    private TcpTickle() {}

    /**
     * Sends a tickle to a peer. The IPv4 source address need not be assigned to this host. Requires CAP_NET_RAW.
     * Thread-safe.
     */
    public static void send(InetSocketAddress from, InetSocketAddress to) throws IOException {
        send(to.getAddress(), packet(from, to, DATA_OFFSET_AND_ACK), packet(from, to, (short)
                (DATA_OFFSET_AND_ACK | SYN)));
    }

    /** Sends a SYN to a neighbour, whatever the route to its destination address is (raw(7), IP_HDRINCL). */
    static void sendSyn(InetSocketAddress from, InetSocketAddress to, InetAddress neighbour) throws IOException {
        send(neighbour, packet(from, to, DATA_OFFSET_AND_SYN));
    }

    private static void send(InetAddress nextHop, byte[]... packets) throws IOException {
        byte[] peer = ByteBuffer.allocate(16)
                .put(nativeFamily())
                .putShort((short) 0)
                .put(nextHop.getAddress())
                .array();
        try (NativeSocket socket = NativeSocket.open(AF_INET, SOCK_RAW, IPPROTO_RAW)) {
            for (byte[] packet : packets) {
                socket.send(packet, peer);
            }
        }
    }

    private static byte[] nativeFamily() {
        return ByteBuffer.allocate(2)
                .order(java.nio.ByteOrder.nativeOrder())
                .putShort((short) AF_INET)
                .array();
    }

    /** The kernel fills in the IP header's checksum and identification (raw(7)). */
    private static byte[] packet(InetSocketAddress from, InetSocketAddress to, short offsetAndFlags) {
        byte[] tcp = ByteBuffer.allocate(HEADER_BYTES)
                .putShort((short) from.getPort())
                .putShort((short) to.getPort())
                .putInt(0)
                .putInt(0)
                .putShort(offsetAndFlags)
                .putShort((short) 0)
                .array();
        ByteBuffer pseudo = ByteBuffer.allocate(12 + HEADER_BYTES)
                .put(from.getAddress().getAddress())
                .put(to.getAddress().getAddress())
                .putShort((short) IPPROTO_TCP)
                .putShort((short) HEADER_BYTES)
                .put(tcp);
        ByteBuffer.wrap(tcp).putShort(16, checksum(pseudo.flip()));
        return ByteBuffer.allocate(2 * HEADER_BYTES)
                .put((byte) 0x45)
                .put((byte) 0)
                .putShort((short) (2 * HEADER_BYTES))
                .putInt(0)
                .put((byte) 64)
                .put((byte) IPPROTO_TCP)
                .putShort((short) 0)
                .put(from.getAddress().getAddress())
                .put(to.getAddress().getAddress())
                .put(tcp)
                .array();
    }

    /** Computes the Internet checksum (RFC 1071). */
    private static short checksum(ByteBuffer words) {
        int sum = 0;
        while (words.hasRemaining()) {
            sum += Short.toUnsignedInt(words.getShort());
        }
        sum = (sum >>> 16) + (sum & 0xffff);
        return (short) ~(sum + (sum >>> 16));
    }
}
