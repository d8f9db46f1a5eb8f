package org.mfsha.linux;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.LONG;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * An open file descriptor owned by this process. Reads and writes are as thread-safe as the underlying system calls.
 * Closing is idempotent, but no other thread may be using the descriptor at that time.
 */
public final class FileDescriptor implements AutoCloseable {
    private static final NativeFunction READ = NativeFunction.bind("read", LONG, INT, POINTER, LONG);
    private static final NativeFunction WRITE = NativeFunction.bind("write", LONG, INT, POINTER, LONG);
    private static final NativeFunction CLOSE = NativeFunction.bind("close", INT, INT);
    private static final NativeFunction POLL = NativeFunction.bind("poll", INT, POINTER, LONG, INT);
    private static final int POLLIN = 1;
    private static final int POLLFD_BYTES = 8;

    private final int number;
    private final AtomicBoolean closed = new AtomicBoolean();

    private FileDescriptor(int number) {
        this.number = number;
    }

    /** Takes ownership of a raw file descriptor. */
    public static FileDescriptor owning(long number) {
        return new FileDescriptor(Math.toIntExact(number));
    }

    /** Returns the raw descriptor number, for use in native calls. */
    public int number() {
        return number;
    }

    /**
     * Performs a single read(2).
     *
     * @return the number of bytes read; empty if no data is available yet (non-blocking descriptor) or a signal
     *     interrupted the call
     */
    public OptionalInt read(MemorySegment buffer) throws LinuxException {
        try {
            return OptionalInt.of((int) READ.call(number, buffer, buffer.byteSize()));
        } catch (LinuxException e) {
            if (e.errno() == Errno.EAGAIN || e.errno() == Errno.EINTR) {
                return OptionalInt.empty();
            }
            throw e;
        }
    }

    /** Performs a single write(2). */
    public void write(MemorySegment buffer) throws LinuxException {
        WRITE.call(number, buffer, buffer.byteSize());
    }

    /**
     * Waits until one of the descriptors is readable or the timeout expires.
     *
     * @return whether a descriptor is readable; also false if a signal interrupted the wait
     */
    public static boolean awaitReadable(List<FileDescriptor> descriptors, Duration timeout) throws LinuxException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment pollFds = arena.allocate((long) POLLFD_BYTES * descriptors.size(), 4);
            for (int i = 0; i < descriptors.size(); i++) {
                pollFds.set(ValueLayout.JAVA_INT, (long) POLLFD_BYTES * i, descriptors.get(i).number);
                pollFds.set(ValueLayout.JAVA_SHORT, (long) POLLFD_BYTES * i + 4, (short) POLLIN);
            }
            // Round up, because returning too early would make the caller busy-wait.
            long millis = Math.min(Integer.MAX_VALUE, timeout.plusNanos(999_999).toMillis());
            return POLL.call(pollFds, (long) descriptors.size(), (int) Math.max(0, millis)) > 0;
        } catch (LinuxException e) {
            if (e.errno() != Errno.EINTR) {
                throw e;
            }
            return false;
        }
    }

    @Override
    public void close() throws LinuxException {
        if (closed.compareAndSet(false, true)) {
            CLOSE.call(number);
        }
    }
}
