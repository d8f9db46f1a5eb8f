package org.mfsha.lab.load;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.LONG;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.mfsha.linux.FileDescriptor;
import org.mfsha.linux.NativeFunction;

/**
 * Keeps a file of 64-bit numbers open, reads it through the page cache, and locks it with flock(2). mfsmount does not
 * drop its cache when it gets a lock, so only an invalidation from the master shows it another mount's write
 * (mfs_flock in mfs_fuse.c, 4.59.2). Thread-safe, except for {@link #close}.
 */
public final class CachedFile implements AutoCloseable {
    /** The result of a read beyond the end of the file. */
    public static final long END = -1;

    /**
     * A mount applies invalidations on a separate thread (extrapackets.c, 4.59.2), so a read can overtake one without
     * any fault. Data that is still old after this time has missed its invalidation.
     */
    static final Duration RACE_WINDOW = Duration.ofSeconds(2);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(2);
    private static final NativeFunction OPEN = NativeFunction.bind("open", INT, POINTER, INT, INT);
    private static final NativeFunction FLOCK = NativeFunction.bind("flock", INT, INT, INT);
    private static final NativeFunction PREAD = NativeFunction.bind("pread", LONG, INT, POINTER, LONG, LONG);
    private static final NativeFunction PWRITE = NativeFunction.bind("pwrite", LONG, INT, POINTER, LONG, LONG);
    private static final NativeFunction FSYNC = NativeFunction.bind("fsync", INT, INT);
    private static final NativeFunction FTRUNCATE = NativeFunction.bind("ftruncate", INT, INT, LONG);
    private static final int O_RDWR = 2; // From Linux's fcntl.h; the LOCK_ constants are from sys/file.h.
    private static final int O_CREAT = 0x40;
    private static final int O_CLOEXEC = 0x80000;
    private static final int LOCK_SH = 1;
    private static final int LOCK_EX = 2;
    private static final int LOCK_UN = 8;

    private final FileDescriptor descriptor;

    /** Opens a file, and creates it if necessary. */
    public CachedFile(Path path) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            descriptor = FileDescriptor.owning(
                    OPEN.call(arena.allocateFrom(path.toString()), O_RDWR | O_CREAT | O_CLOEXEC, 0644));
        }
    }

    /** Waits for the exclusive lock. The wait cannot be interrupted, so the caller needs a thread with a timeout. */
    public void lock() throws IOException {
        FLOCK.call(descriptor.number(), LOCK_EX);
    }

    /** Like {@link #lock}, for a shared lock. */
    public void lockShared() throws IOException {
        FLOCK.call(descriptor.number(), LOCK_SH);
    }

    /** Releases the lock. */
    public void unlock() throws IOException {
        FLOCK.call(descriptor.number(), LOCK_UN);
    }

    /** Returns the number at an offset in bytes, or {@link #END}. */
    public long read(long offset) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment number = arena.allocate(LONG);
            long bytes = PREAD.call(descriptor.number(), number, number.byteSize(), offset);
            return bytes == number.byteSize() ? number.get(LONG, 0) : END;
        }
    }

    /** Like {@link #read}, between {@link #lock} and {@link #unlock}. */
    public long readUnderLock(long offset) throws IOException {
        lock();
        long value = read(offset);
        unlock();
        return value;
    }

    /**
     * Repeats a stale read of the first number, and returns whether it stays below the expected value for longer than
     * MooseFS's own race can explain.
     *
     * @param sinceNanos when the stale read returned ({@link System#nanoTime()})
     */
    public boolean staysBelow(long expected, long sinceNanos) throws IOException {
        while (true) {
            boolean isLast = System.nanoTime() - sinceNanos > RACE_WINDOW.toNanos();
            boolean isStale = read(0) < expected;
            if (isLast || !isStale) {
                return isStale;
            }
            LockSupport.parkNanos(POLL_INTERVAL.toNanos()); // No event reports an invalidation.
        }
    }

    /** Writes a number at an offset in bytes, and calls fsync. */
    public void write(long offset, long value) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            long bytes = PWRITE.call(descriptor.number(), arena.allocateFrom(LONG, value), LONG.byteSize(), offset);
            if (bytes != Long.BYTES) {
                throw new IOException("short write: " + bytes + " of " + Long.BYTES + " bytes");
            }
        }
        FSYNC.call(descriptor.number());
    }

    /** Sets the length of the file in bytes. */
    public void truncate(long length) throws IOException {
        FTRUNCATE.call(descriptor.number(), length);
    }

    @Override
    public void close() throws IOException {
        descriptor.close();
    }
}
