package org.mfsha.moosefs.wire;

import java.io.IOException;
import java.util.List;

/** Locates the chunks of files. After an {@link IOException}, it must not be used again. */
public interface ChunkLocations {
    /**
     * The size of the file system.
     *
     * @param inodes the number of all inodes, including those in the trash
     * @param metaVersion the version of the next changelog entry
     */
    record Totals(long inodes, long metaVersion) {}

    /** An existing inode, with the number of chunks that it has room for. That is 0 unless it is a file. */
    record Inode(long number, long chunks) {}

    /** A chunk of a file. The index counts from 0. */
    record Position(long inode, long index) {}

    /**
     * A current copy or part of a chunk. mfsmaster also lists one that a chunkserver is still fetching.
     *
     * @param address the dotted IPv4 address of its chunkserver
     * @param needed the number of different parts from which the chunk can be read: 1 for a full copy, 4 or 8
     * @param part the number of the part; 0 for a full copy
     */
    record Piece(String address, int needed, int part) {}

    /** Returns the present size of the file system. */
    Totals totals() throws IOException;

    /** Returns those of a range of inodes that exist, in ascending order. */
    List<Inode> inodes(long first, int count) throws IOException;

    /** Returns the pieces for each position. There are none for a hole, a missing chunk, or a removed file. */
    List<List<Piece>> pieces(List<Position> positions) throws IOException;
}
