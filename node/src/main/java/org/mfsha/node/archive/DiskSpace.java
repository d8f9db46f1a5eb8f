package org.mfsha.node.archive;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import org.mfsha.moosefs.files.DurableFile;

/**
 * The space of the file system that holds the archive, and the part of it that the archive must leave free.
 *
 * @param usableBytes the free space that mfsmaster's user can use
 */
public record DiskSpace(long usableBytes, long totalBytes) {
    /** No archive file is written below this, which leaves the changelogs their preallocated blocks. */
    public static final long MIN_BYTES_TO_WRITE = 32L << 20;

    /** A replica's replacement, and the two copies that a verification downloads and rebuilds. */
    private static final int CHECKPOINTS = 3;

    static final long MIN_MARGIN_BYTES = 256L << 20;
    private static final long MAX_MARGIN_BYTES = 2L << 30;

    /** Measures the space. */
    @FunctionalInterface
    public interface Gauge {
        DiskSpace measure() throws IOException;
    }

    /** Measures the file system of a directory, which is created if necessary. */
    public static DiskSpace of(Path directory) throws IOException {
        // Unlike a FileStore, a File does not read the list of mounts.
        File file = DurableFile.createDirectories(directory).toFile();
        var space = new DiskSpace(file.getUsableSpace(), file.getTotalSpace());
        if (space.totalBytes == 0) {
            throw new IOException(directory + ": could not determine the size of the file system");
        }
        return space;
    }

    /** Returns the space to keep free: three checkpoints of the given size, and a tenth of the disk within limits. */
    long floorBytes(long checkpointBytes) {
        return CHECKPOINTS * checkpointBytes + Math.clamp(totalBytes / 10, MIN_MARGIN_BYTES, MAX_MARGIN_BYTES);
    }

    /** Returns how much must be deleted to reach the floor; 0 if the disk has enough free space. */
    public long missingBytes(long checkpointBytes) {
        return Math.max(0, floorBytes(checkpointBytes) - usableBytes);
    }
}
