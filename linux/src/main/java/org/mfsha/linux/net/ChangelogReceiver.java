package org.mfsha.linux.net;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.LONG;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.OptionalInt;
import org.mfsha.linux.Errno;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.NativeFunction;
import org.mfsha.linux.SynchronousLibrary;

/**
 * A metalogger connection to an mfsmaster, with a dedicated receiving thread ({@code native/replication/receiver.c}).
 * Changelog entries are detected and acknowledged when they arrive, before the agent reads them. Only one thread may
 * call {@link #read}; all other methods are thread-safe.
 */
public final class ChangelogReceiver implements AutoCloseable {
    private static final NativeFunction SIZE = SynchronousLibrary.bind("receiver_size", LONG);
    private static final NativeFunction CONNECT = SynchronousLibrary.bind("receiver_connect", INT, INT, INT, INT, INT);
    private static final NativeFunction OPEN = SynchronousLibrary.bind("receiver_open", INT, POINTER, POINTER, INT);
    private static final NativeFunction RUN = SynchronousLibrary.bind("receiver_run", INT, POINTER);
    private static final NativeFunction READ =
            SynchronousLibrary.bind("receiver_read", LONG, POINTER, POINTER, LONG, INT);
    private static final NativeFunction WAITING = SynchronousLibrary.bind("receiver_has_input", INT, POINTER);
    private static final NativeFunction WRITE = SynchronousLibrary.bind("receiver_write", INT, POINTER, POINTER, LONG);
    private static final NativeFunction CLOSE = SynchronousLibrary.bind("receiver_close", INT, POINTER);

    private static final int BUFFER_BYTES = 64 * 1024;

    private final MemorySegment state;
    private final MemorySegment buffer;

    private ChangelogReceiver(AckSender ackSender, int socket) throws LinuxException {
        Arena arena = Arena.ofAuto(); // Freed once the receiving thread and all readers are done with it.
        this.state = arena.allocate(SIZE.call(), Long.BYTES);
        this.buffer = arena.allocate(BUFFER_BYTES);
        OPEN.call(state, ackSender.state(), socket);
        Thread.ofPlatform().daemon().name("changelog-receiver").start(() -> RUN.callUnchecked(state));
    }

    /**
     * Connects to an mfsmaster.
     *
     * @param source the local IPv4 address; the wildcard address lets the kernel choose
     * @throws IOException if the connection attempt times out or is refused
     */
    public static ChangelogReceiver connect(
            AckSender ackSender, InetAddress source, InetSocketAddress master, Duration timeout) throws IOException {
        SocketName name = SocketName.of(master);
        int socket = (int) CONNECT.call(
                SocketName.of(new InetSocketAddress(source, 0)).address(), name.address(), name.port(), (int)
                        timeout.toMillis());
        return new ChangelogReceiver(ackSender, socket);
    }

    /**
     * Reads the available bytes, or waits up to the timeout for some to arrive.
     *
     * @return the number of bytes read; 0 at the end of the stream; empty if the timeout expired
     */
    public OptionalInt read(byte[] target, int offset, int length, int timeoutMillis) throws LinuxException {
        try {
            int read = (int) READ.call(state, buffer, (long) Math.min(length, BUFFER_BYTES), timeoutMillis);
            MemorySegment.copy(buffer, ValueLayout.JAVA_BYTE, 0, target, offset, read);
            return read == 0 ? OptionalInt.empty() : OptionalInt.of(read);
        } catch (LinuxException e) {
            if (e.errno() == Errno.ENOTCONN) {
                return OptionalInt.of(0);
            }
            throw e;
        }
    }

    /** Returns whether unread bytes are available. */
    public boolean hasInput() {
        return WAITING.callUnchecked(state) > 0;
    }

    /**
     * Sends a short message. If the send fails, no exception is thrown; instead, {@link #read} reports the end of the
     * stream after the last received byte.
     */
    public void write(byte[] bytes) {
        try (Arena arena = Arena.ofConfined()) {
            WRITE.callUnchecked(state, arena.allocateFrom(ValueLayout.JAVA_BYTE, bytes), (long) bytes.length);
        }
    }

    /** Closes the connection. Entries that have not been read are no longer counted as received. */
    @Override
    public void close() {
        CLOSE.callUnchecked(state);
    }
}
