package org.mfsha.linux.net;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.mfsha.linux.Errno;
import org.mfsha.linux.FileDescriptor;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.NativeFunction;

/**
 * A netfilter queue, in which the kernel holds packets until this process releases them
 * (linux/netfilter/nfnetlink_queue.h). The kernel drops the held packets when the queue is closed or the process exits.
 * Requires CAP_NET_ADMIN.
 */
final class PacketQueue implements AutoCloseable {
    private static final NativeFunction SOCKET = NativeFunction.bind("socket", INT, INT, INT, INT);
    private static final NativeFunction SET_OPTION =
            NativeFunction.bind("setsockopt", INT, INT, INT, INT, POINTER, INT);

    private static final int AF_NETLINK = 16;
    private static final int SOCK_RAW_CLOEXEC = 0x80003;
    private static final int SOL_SOCKET = 1;
    private static final int SO_RCVTIMEO = 20;
    private static final int SO_RCVBUF = 8;
    private static final int SO_RCVBUFFORCE = 33;
    private static final int SOL_NETLINK = 270;
    private static final int NETLINK_NO_ENOBUFS = 5;

    private static final short CONFIG = 3 << 8 | 2; // NFNL_SUBSYS_QUEUE, NFQNL_MSG_CONFIG
    private static final short REQUEST_ACK = 5;
    private static final byte BIND = 1;
    private static final byte COPY_META = 1;
    private static final byte COPY_PACKET = 2;
    private static final int FAIL_OPEN = 1;
    private static final int GSO = 1 << 2;

    /** The first queue number to try. Any number that no other program on this host uses would work. */
    private static final int FIRST_QUEUE_NUMBER = 9421;

    private static final int QUEUE_NUMBER_COUNT = 100;
    private static final int MAX_PACKETS = 65_536;
    private static final int BUFFER_BYTES = 16 << 20;
    private static final int RECEIVE_TIMEOUT_MICROS = 50_000;

    private final Arena arena = Arena.ofShared();
    private final FileDescriptor socket;
    private final int number;
    private final int copiedBytes;

    private PacketQueue(int copiedBytes) throws IOException {
        this.copiedBytes = copiedBytes;
        this.socket = FileDescriptor.owning(SOCKET.call(AF_NETLINK, SOCK_RAW_CLOEXEC, Netlink.NETFILTER));
        try {
            setOption(SOL_SOCKET, SO_RCVTIMEO, arena.allocateFrom(ValueLayout.JAVA_LONG, 0, RECEIVE_TIMEOUT_MICROS));
            enlargeBuffer();
            this.number = bind();
            setOption(SOL_NETLINK, NETLINK_NO_ENOBUFS, arena.allocateFrom(ValueLayout.JAVA_INT, 1));
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /**
     * In a user namespace, the size is limited to net.core.rmem_max. The kernel drops a packet that does not fit, and
     * TCP retransmits it.
     */
    private void enlargeBuffer() throws IOException {
        MemorySegment size = arena.allocateFrom(ValueLayout.JAVA_INT, BUFFER_BYTES);
        try {
            setOption(SOL_SOCKET, SO_RCVBUFFORCE, size);
        } catch (LinuxException e) {
            if (e.errno() != Errno.EPERM) {
                throw e;
            }
            setOption(SOL_SOCKET, SO_RCVBUF, size);
        }
    }

    /**
     * Creates a queue that reports the first bytes of each packet, and lets a packet pass if there is no room for it.
     */
    static PacketQueue inspecting(int bytes) throws IOException {
        return new PacketQueue(bytes);
    }

    /** Returns the queue number, for use in firewall rules. */
    int number() {
        return number;
    }

    /** Returns the descriptor of the netlink socket on which the kernel reports queued packets. */
    FileDescriptor socket() {
        return socket;
    }

    private void setOption(int level, int name, MemorySegment value) throws LinuxException {
        SET_OPTION.call(socket.number(), level, name, value, (int) value.byteSize());
    }

    private int bind() throws IOException {
        // Each kind has its own numbers. Otherwise a rule that outlives its reply queue could have its packets
        // released.
        int first = FIRST_QUEUE_NUMBER + (copiedBytes == 0 ? 0 : QUEUE_NUMBER_COUNT);
        for (int queueNumber = first; queueNumber < first + QUEUE_NUMBER_COUNT; queueNumber++) {
            int errno = configure(queueNumber);
            if (errno == 0) {
                return queueNumber;
            }
            if (errno != Errno.EPERM && errno != Errno.EBUSY) {
                throw LinuxException.of("nfnetlink_queue", errno);
            }
        }
        throw new IOException("could not create a packet queue: queue numbers " + first + " to "
                + (first + QUEUE_NUMBER_COUNT - 1)
                + " are in use by other programs, or this process lacks CAP_NET_ADMIN");
    }

    /** Binds and configures the queue with the given number. Returns the errno(3) value; 0 on success. */
    private int configure(int queueNumber) throws IOException {
        int flags = copiedBytes == 0 ? GSO : GSO | FAIL_OPEN;
        byte[] request = Netlink.message(
                CONFIG,
                REQUEST_ACK,
                Netlink.netfilterHeader(0, queueNumber),
                Netlink.attribute(1, new byte[] {BIND, 0, 0, 0}),
                Netlink.attribute(
                        2, Netlink.bigEndian(copiedBytes), new byte[] {copiedBytes == 0 ? COPY_META : COPY_PACKET}),
                Netlink.attribute(3, Netlink.bigEndian(MAX_PACKETS)),
                Netlink.attribute(4, Netlink.bigEndian(flags)),
                Netlink.attribute(5, Netlink.bigEndian(flags)));
        socket.write(arena.allocateFrom(ValueLayout.JAVA_BYTE, request));
        MemorySegment reply = arena.allocate(1024);
        int length = socket.read(reply)
                .orElseThrow(() -> new IOException("nfnetlink_queue: timed out waiting for the kernel's reply"));
        return Netlink.errno(ByteBuffer.wrap(reply.asSlice(0, length).toArray(ValueLayout.JAVA_BYTE))
                .order(ByteOrder.nativeOrder()));
    }

    @Override
    public void close() throws LinuxException {
        socket.close();
        arena.close();
    }
}
