package org.mfsha.lab.load;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.LONG;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.system.Coprocess;
import org.mfsha.linux.Errno;
import org.mfsha.linux.FileDescriptor;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.NativeFunction;

/**
 * Keeps a file open on one mount, and makes the system calls of {@link FsxFile}. Offsets and lengths are in bytes, and
 * the constants are those of Linux on amd64 and arm64. Not thread-safe.
 */
final class OpenFile implements AutoCloseable {
    private static final NativeFunction OPEN = NativeFunction.bind("open", INT, POINTER, INT);
    private static final NativeFunction FLOCK = NativeFunction.bind("flock", INT, INT, INT);
    private static final NativeFunction PREAD = NativeFunction.bind("pread", LONG, INT, POINTER, LONG, LONG);
    private static final NativeFunction PWRITE = NativeFunction.bind("pwrite", LONG, INT, POINTER, LONG, LONG);
    private static final NativeFunction FSYNC = NativeFunction.bind("fsync", INT, INT);
    private static final NativeFunction FTRUNCATE = NativeFunction.bind("ftruncate", INT, INT, LONG);
    private static final NativeFunction FADVISE = NativeFunction.bind("posix_fadvise", INT, INT, LONG, LONG, INT);
    private static final NativeFunction STATX = NativeFunction.bind("statx", INT, INT, POINTER, INT, INT, POINTER);
    private static final int O_RDWR = 2;
    private static final int O_APPEND = 0x400;
    private static final int O_CLOEXEC = 0x80000;
    private static final int LOCK_EX = 2;
    private static final int LOCK_NB = 4;
    private static final int LOCK_UN = 8;
    private static final int POSIX_FADV_DONTNEED = 4;
    private static final int AT_EMPTY_PATH = 0x1000;
    private static final int AT_STATX_FORCE_SYNC = 0x2000;
    private static final int STATX_SIZE = 0x200;
    private static final int STATX_BYTES = 256;
    private static final int STATX_SIZE_OFFSET = 40;

    private final Path path;
    private final FileDescriptor descriptor;
    private Optional<FileDescriptor> appender = Optional.empty();

    /**
     * A page fault on a mount that hangs would block the JVM's safepoints, and thus the thread that ends the fault.
     * Another process therefore maps the file.
     */
    private Optional<Coprocess> mapper = Optional.empty();

    /** Opens an existing file. */
    OpenFile(Path path) throws IOException {
        this.path = path;
        this.descriptor = open(O_RDWR);
    }

    /** Opens an existing file, with the descriptor for {@link #append}. */
    static OpenFile withAppender(Path path) throws IOException {
        var file = new OpenFile(path);
        file.appender = Optional.of(file.open(O_RDWR | O_APPEND));
        return file;
    }

    private FileDescriptor open(int flags) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            return FileDescriptor.owning(OPEN.call(arena.allocateFrom(path.toString()), flags | O_CLOEXEC));
        }
    }

    /**
     * Opens the descriptors for {@link #append} and {@link #readMapped}. They stay open, because each open(2) can
     * refresh the caches of the mount.
     */
    void openFurtherDescriptors() throws IOException {
        appender = Optional.of(open(O_RDWR | O_APPEND));
        mapper = Optional.of(new Coprocess(ClientTools.mappedReadProgram().toString(), path.toString()));
        var _ = receive();
    }

    /** Reads with one pread(2), so the result is short only at the end of the file. */
    byte[] read(long offset, int length) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment data = arena.allocate(length);
            return data.asSlice(0, PREAD.call(descriptor.number(), data, (long) length, offset))
                    .toArray(ValueLayout.JAVA_BYTE);
        }
    }

    /** Reads 1 byte to 128 KiB through mmap(2). Returns no data after a SIGBUS, as for the end of the file. */
    byte[] readMapped(long offset, int length) throws IOException {
        mapper.orElseThrow().send(offset + " " + length);
        return receive();
    }

    private byte[] receive() throws IOException {
        String reply = mapper.orElseThrow().receive();
        if (reply.startsWith("+")) {
            return HexFormat.of().parseHex(reply, 1, reply.length());
        } else if (reply.startsWith("-SIGBUS")) {
            return new byte[0];
        }
        throw new IOException("could not map " + path + ": " + reply);
    }

    void write(long offset, byte[] data) throws IOException {
        write(descriptor, offset, data);
    }

    /** Writes with {@code O_APPEND}, for which Linux ignores the offset (pwrite(2)). */
    void append(byte[] data) throws IOException {
        write(appender.orElseThrow(), 0, data);
    }

    private static void write(FileDescriptor file, long offset, byte[] data) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment bytes = arena.allocateFrom(ValueLayout.JAVA_BYTE, data);
            long written = PWRITE.call(file.number(), bytes, bytes.byteSize(), offset);
            if (written != data.length) {
                throw new IOException("short write: " + written + " of " + data.length + " bytes");
            }
        }
    }

    void truncate(long length) throws IOException {
        FTRUNCATE.call(descriptor.number(), length);
    }

    /** Calls fsync(2) for both descriptors that can write. */
    void sync() throws IOException {
        FSYNC.call(descriptor.number());
        if (appender.isPresent()) {
            FSYNC.call(appender.get().number());
        }
    }

    /** Removes the file from the kernel's page cache. */
    void dropCache() throws IOException {
        long error = FADVISE.call(descriptor.number(), 0L, 0L, POSIX_FADV_DONTNEED);
        if (error != 0) {
            throw new IOException("posix_fadvise failed with errno " + error);
        }
    }

    /** @param bypassesCache whether the kernel must ask the mount; otherwise this is equivalent to fstat(2) */
    long size(boolean bypassesCache) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment status = arena.allocate(STATX_BYTES, Long.BYTES);
            int flags = AT_EMPTY_PATH | (bypassesCache ? AT_STATX_FORCE_SYNC : 0);
            STATX.call(descriptor.number(), arena.allocateFrom(""), flags, STATX_SIZE, status);
            return status.get(LONG, STATX_SIZE_OFFSET);
        }
    }

    /** Fails if mfsmount has exited. */
    void requireLiveMount() throws IOException {
        var _ = size(true);
    }

    void lock() throws IOException {
        FLOCK.call(descriptor.number(), LOCK_EX);
    }

    /** Returns false if another descriptor has the lock. */
    boolean tryLock() throws IOException {
        try {
            FLOCK.call(descriptor.number(), LOCK_EX | LOCK_NB);
            return true;
        } catch (LinuxException refused) {
            if (refused.errno() == Errno.EAGAIN) {
                return false;
            }
            throw refused;
        }
    }

    void unlock() throws IOException {
        FLOCK.call(descriptor.number(), LOCK_UN);
    }

    @Override
    public void close() throws IOException {
        try (descriptor;
                var _ = appender.orElse(null);
                var _ = mapper.orElse(null)) {
            appender = Optional.empty();
            mapper = Optional.empty();
        }
    }
}
