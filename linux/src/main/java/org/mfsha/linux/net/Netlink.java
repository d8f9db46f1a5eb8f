package org.mfsha.linux.net;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.NativeSocket;

/** Sends requests to the kernel's network stack over a netlink socket (netlink(7)). */
final class Netlink implements AutoCloseable {
    private static final int AF_NETLINK = 16;
    private static final int SOCK_RAW = 3;
    static final int ROUTE = 0;
    static final int SOCK_DIAG = 4;
    static final int NETFILTER = 12;

    /** Length of a struct nlmsghdr. */
    static final int HEADER_BYTES = 16;

    static final short REQUEST = 1;

    /** NLM_F_REQUEST and NLM_F_DUMP. */
    static final short REQUEST_DUMP = 0x301;

    private static final short ERROR = 2;
    private static final short DONE = 3;
    private static final int ALIGNMENT = 4;
    private static final int ATTRIBUTE_HEADER_BYTES = 4;
    private static final int TYPE_OFFSET = 4;
    private static final Duration REPLY_TIMEOUT = Duration.ofMillis(500);

    private final NativeSocket socket;

    private Netlink(NativeSocket socket) {
        this.socket = socket;
    }

    static Netlink open(int protocol) throws IOException {
        return new Netlink(NativeSocket.open(AF_NETLINK, SOCK_RAW, protocol));
    }

    /** Returns the struct sockaddr_nl of the kernel. */
    private static byte[] kernelAddress() {
        return ByteBuffer.allocate(12)
                .order(ByteOrder.nativeOrder())
                .putShort((short) AF_NETLINK)
                .array();
    }

    /** Allocates a request of the given total length and writes its struct nlmsghdr. */
    static ByteBuffer request(int bytes, short type, short flags) {
        return ByteBuffer.allocate(bytes)
                .order(ByteOrder.nativeOrder())
                .putInt(bytes)
                .putShort(type)
                .putShort(flags)
                .putLong(0);
    }

    /** Builds a message from a struct nlmsghdr followed by the given parts. */
    static byte[] message(short type, short flags, byte[]... parts) {
        int bytes =
                HEADER_BYTES + Stream.of(parts).mapToInt(part -> part.length).sum();
        ByteBuffer message = request(bytes, type, flags);
        Stream.of(parts).forEach(message::put);
        byte[] all = new byte[bytes];
        message.rewind().get(all);
        return all;
    }

    /** Builds a struct nfgenmsg, the header of every netfilter message. */
    static byte[] netfilterHeader(int addressFamily) {
        return new byte[] {(byte) addressFamily, 0, 0, 0};
    }

    /** Builds a struct nlattr with its payload, padded to a multiple of four bytes. */
    static byte[] attribute(int type, byte[]... content) {
        int bytes = ATTRIBUTE_HEADER_BYTES
                + Stream.of(content).mapToInt(part -> part.length).sum();
        ByteBuffer attribute = ByteBuffer.allocate((bytes + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT)
                .order(ByteOrder.nativeOrder())
                .putShort((short) bytes)
                .putShort((short) type);
        Stream.of(content).forEach(attribute::put);
        return attribute.array();
    }

    /** Builds a NUL-terminated string attribute. */
    static byte[] attribute(int type, String text) {
        return attribute(type, (text + '\0').getBytes(StandardCharsets.US_ASCII));
    }

    /** Sends a request that has a single reply, and returns the reply including its header. */
    ByteBuffer query(ByteBuffer request) throws IOException {
        send(request);
        return receive();
    }

    /** Sends a request that has the {@link #REQUEST_DUMP} flags, and returns all replies including their headers. */
    List<ByteBuffer> dump(ByteBuffer request) throws IOException {
        List<ByteBuffer> replies = new ArrayList<>();
        dump(request, replies::add);
        return replies;
    }

    /** Handles one reply of a dump. */
    interface ReplyHandler {
        void handle(ByteBuffer reply) throws IOException;
    }

    /**
     * Like {@link #dump(ByteBuffer)}, but passes each reply to the handler instead of collecting them. Use it for lists
     * that any user can make too long for the heap, such as that of the sockets.
     */
    void dump(ByteBuffer request, ReplyHandler handler) throws IOException {
        send(request);
        while (true) {
            ByteBuffer datagram = receive();
            for (int offset = 0, length;
                    offset < datagram.limit();
                    offset += (length + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT) {
                length = datagram.getInt(offset);
                ByteBuffer reply = datagram.slice(offset, length).order(ByteOrder.nativeOrder());
                if (errno(reply) != 0) {
                    throw LinuxException.of("netlink", errno(reply));
                }
                if (reply.getShort(TYPE_OFFSET) == DONE) {
                    return;
                }
                handler.handle(reply);
            }
        }
    }

    private void send(ByteBuffer request) throws IOException {
        byte[] requestBytes = new byte[request.capacity()];
        request.rewind().get(requestBytes);
        socket.send(requestBytes, kernelAddress());
    }

    private ByteBuffer receive() throws IOException {
        byte[] reply = socket.receive(REPLY_TIMEOUT)
                .orElseThrow(() -> new IOException("netlink: timed out waiting for the kernel's reply"));
        return ByteBuffer.wrap(reply).order(ByteOrder.nativeOrder());
    }

    /**
     * Returns the errno(3) value in a reply; 0 if the reply does not report an error. A dump that fails after its start
     * reports that in its last message (af_netlink.c, netlink_dump_done).
     */
    static int errno(ByteBuffer reply) {
        short type = reply.getShort(TYPE_OFFSET);
        return type == ERROR || type == DONE ? Math.max(0, -reply.getInt(HEADER_BYTES)) : 0;
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
