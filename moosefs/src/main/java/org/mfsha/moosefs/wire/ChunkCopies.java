package org.mfsha.moosefs.wire;

import java.io.IOException;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Gives access to the full copies of chunks on one chunkserver. After an {@link IOException}, the object must not be
 * used again.
 */
public interface ChunkCopies {
    /**
     * Returns the version of a copy; empty if there is none, or if it is damaged. The chunkserver itself reports a
     * damaged copy to mfsmaster.
     */
    OptionalInt version(long chunk) throws IOException;

    /**
     * Returns the stored checksum of each block; empty unless there is an undamaged copy with this version. A block
     * beyond the end of the copy has the checksum of zeros.
     */
    Optional<int[]> checksums(long chunk, int version) throws IOException;

    /** Reads a block. Fails unless the copy has this version, and the block matches its checksum. */
    byte[] read(long chunk, int version, int block) throws IOException;

    /** Overwrites a block. Fails unless the copy has this version. */
    void write(long chunk, int version, int block, byte[] data) throws IOException;
}
