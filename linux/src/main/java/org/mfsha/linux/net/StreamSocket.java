package org.mfsha.linux.net;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.LONG;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import org.mfsha.linux.Errno;
import org.mfsha.linux.FileDescriptor;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.NativeFunction;

/**
 * A connected stream socket that native code has created or received. Java's own channels cannot adopt a descriptor.
 * Reads and writes never block, even if another process clears {@code O_NONBLOCK} (recv(2), {@code MSG_DONTWAIT}). All
 * buffers must be direct. Not thread-safe.
 */
public final class StreamSocket implements AutoCloseable {
    private static final NativeFunction RECV = NativeFunction.bind("recv", LONG, INT, POINTER, LONG, INT);
    private static final NativeFunction SEND = NativeFunction.bind("send", LONG, INT, POINTER, LONG, INT);
    private static final NativeFunction SHUTDOWN = NativeFunction.bind("shutdown", INT, INT, INT);
    private static final int MSG_DONTWAIT = 0x40;
    private static final int MSG_NOSIGNAL = 0x4000;
    private static final int SHUT_WR = 1;

    private final FileDescriptor descriptor;

    StreamSocket(FileDescriptor descriptor) {
        this.descriptor = descriptor;
    }

    /** Returns the descriptor, for a {@link Poller}. */
    public FileDescriptor descriptor() {
        return descriptor;
    }

    /** Reads into a buffer that has room. Returns the number of bytes, 0 if none has arrived, and -1 at the end. */
    public int read(ByteBuffer buffer) throws IOException {
        try {
            int count = transfer(RECV, buffer, MSG_DONTWAIT);
            return count == 0 ? -1 : count;
        } catch (LinuxException e) {
            return zeroIfBlocked(e);
        }
    }

    /** Writes as many of the remaining bytes as the socket accepts, and returns their number. */
    public int write(ByteBuffer buffer) throws IOException {
        try {
            return transfer(SEND, buffer, MSG_DONTWAIT | MSG_NOSIGNAL);
        } catch (LinuxException e) {
            return zeroIfBlocked(e);
        }
    }

    private int transfer(NativeFunction function, ByteBuffer buffer, int flags) throws LinuxException {
        int count = (int)
                function.call(descriptor.number(), MemorySegment.ofBuffer(buffer), (long) buffer.remaining(), flags);
        buffer.position(buffer.position() + count);
        return count;
    }

    private static int zeroIfBlocked(LinuxException e) throws LinuxException {
        if (e.errno() != Errno.EAGAIN) {
            throw e;
        }
        return 0;
    }

    /** Ends the output. This affects every process that has the socket. */
    public void shutdownOutput() throws IOException {
        SHUTDOWN.call(descriptor.number(), SHUT_WR);
    }

    /** Closes the descriptor. The connection stays open if another process has the socket too. */
    @Override
    public void close() throws IOException {
        descriptor.close();
    }
}
