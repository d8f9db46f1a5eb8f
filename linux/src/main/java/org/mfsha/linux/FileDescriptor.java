package org.mfsha.linux;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.LONG;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * An open file descriptor owned by this process. Reads and writes are as thread-safe as the underlying system calls.
 * Closing is idempotent, but no other thread may be using the descriptor at that time.
 */
public final class FileDescriptor implements AutoCloseable {
    private static final NativeFunction OPEN = NativeFunction.bind("open", INT, POINTER, INT);
    private static final NativeFunction MKFIFO = NativeFunction.bind("mkfifo", INT, POINTER, INT);
    private static final NativeFunction READ = NativeFunction.bind("read", LONG, INT, POINTER, LONG);
    private static final NativeFunction WRITE = NativeFunction.bind("write", LONG, INT, POINTER, LONG);
    private static final NativeFunction CLOSE = NativeFunction.bind("close", INT, INT);
    private static final NativeFunction POLL = NativeFunction.bind("poll", INT, POINTER, LONG, INT);
    private static final int O_WRONLY = 1;
    private static final int O_NONBLOCK = 0x800;
    private static final int O_CLOEXEC = 0x80000;
    private static final int O_NOFOLLOW = System.getProperty("os.arch").equals("aarch64") ? 0x8000 : 0x20000;
    private static final short POLLIN = 1;
    private static final short POLLOUT = 4;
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

    /**
     * Opens an existing file or named pipe for writing, without blocking (open(2)).
     *
     * @throws LinuxException with {@link Errno#ENXIO} for a pipe without a reader; also if the path is a symbolic link
     */
    public static FileDescriptor openForWriting(Path file) throws LinuxException {
        try (Arena arena = Arena.ofConfined()) {
            return owning(
                    OPEN.call(arena.allocateFrom(file.toString()), O_WRONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC));
        }
    }

    /** Creates a named pipe that only its owner can open (mkfifo(3)). */
    public static void createPipe(Path file) throws LinuxException {
        try (Arena arena = Arena.ofConfined()) {
            MKFIFO.call(arena.allocateFrom(file.toString()), 0600);
        }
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

    /** Performs a single write(2), and returns the number of bytes written. */
    public long write(MemorySegment buffer) throws LinuxException {
        return WRITE.call(number, buffer, buffer.byteSize());
    }

    /**
     * Waits until the descriptor is readable or the timeout expires.
     *
     * @return whether it is readable; also false if a signal interrupted the wait
     */
    public boolean awaitReadable(Duration timeout) throws LinuxException {
        return await(POLLIN, timeout);
    }

    /** Like {@link #awaitReadable}, but waits until a write would not block. */
    public boolean awaitWritable(Duration timeout) throws LinuxException {
        return await(POLLOUT, timeout);
    }

    private boolean await(short events, Duration timeout) throws LinuxException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment pollFd = arena.allocate(POLLFD_BYTES, 4);
            pollFd.set(ValueLayout.JAVA_INT, 0, number);
            pollFd.set(ValueLayout.JAVA_SHORT, 4, events);
            // Round up, because returning too early would make the caller busy-wait.
            long millis = Math.min(Integer.MAX_VALUE, timeout.plusNanos(999_999).toMillis());
            return POLL.call(pollFd, 1L, (int) Math.max(0, millis)) > 0;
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
