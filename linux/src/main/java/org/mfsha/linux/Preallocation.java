package org.mfsha.linux;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.LONG;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Reserves disk blocks beyond the end of a file (fallocate(2)), so that appends succeed even if the disk fills up
 * later. The size and content of the file do not change. Not thread-safe.
 */
public final class Preallocation implements AutoCloseable {
    private static final NativeFunction SEEK = NativeFunction.bind("lseek", LONG, INT, LONG, INT);
    private static final NativeFunction ALLOCATE = NativeFunction.bind("fallocate", INT, INT, INT, LONG, LONG);
    private static final NativeFunction TRUNCATE = NativeFunction.bind("ftruncate", INT, INT, LONG);
    private static final int SEEK_END = 2;
    private static final int KEEP_SIZE = 1;

    private final FileDescriptor file;

    private Preallocation(FileDescriptor file) {
        this.file = file;
    }

    /** Opens an existing file. Fails if the path is a symbolic link. */
    public static Preallocation of(Path file) throws LinuxException {
        return new Preallocation(FileDescriptor.openForWriting(file));
    }

    /** Returns whether the given path still refers to the open file. */
    public boolean isAt(Path path) throws IOException {
        try {
            return Files.isSameFile(Path.of("/proc/self/fd", Integer.toString(file.number())), path);
        } catch (NoSuchFileException _) {
            return false;
        }
    }

    /** Returns the current size of the file in bytes. */
    public long size() throws LinuxException {
        return SEEK.call(file.number(), 0L, SEEK_END);
    }

    /**
     * Reserves blocks, starting at the given offset.
     *
     * @throws LinuxException if there is not enough free space, or with {@link Errno#EOPNOTSUPP} if the file system
     *     does not support preallocation
     */
    public void reserve(long offset, long bytes) throws LinuxException {
        ALLOCATE.call(file.number(), KEEP_SIZE, offset, bytes);
    }

    /**
     * Frees the unused reserved blocks by truncating the file to its size. All writers must have stopped, because a
     * concurrent append would be cut off.
     */
    public void releaseUnused() throws LinuxException {
        TRUNCATE.call(file.number(), size());
    }

    @Override
    public void close() throws LinuxException {
        file.close();
    }
}
