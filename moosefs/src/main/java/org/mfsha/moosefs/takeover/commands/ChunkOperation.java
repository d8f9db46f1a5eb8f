package org.mfsha.moosefs.takeover.commands;

import java.util.Locale;

/**
 * A command to the chunkservers whose start is in the changelog, but whose result is not. mfsmaster logs the creation,
 * duplication, truncation or version increase of a chunk when it queues the command (filesystem.c, fs_writechunk and
 * fs_try_setlength, 3.0.117 to 4.59.2). Immutable.
 *
 * @param chunk the id of the chunk that the command creates or changes
 * @param previousVersion the chunk's version before the command; 0 if the command creates the chunk
 * @param inode the file for which the command was sent; 0 if only the checkpoint shows the chunk as locked
 * @param index the chunk's position in that file, counted from 0
 * @param entryVersion the version of the changelog entry
 * @param seconds the time of that entry, in seconds since 1970
 */
public record ChunkOperation(
        long chunk, long previousVersion, long inode, long index, long entryVersion, long seconds) {
    /** Returns whether the command creates the chunk, either empty or as a duplicate of the file's previous chunk. */
    public boolean createsChunk() {
        return previousVersion == 0;
    }

    /** Names the chunk as {@code mfsfileinfo} does, and its position. Contains no file name. */
    public String describe() {
        return inode == 0 ? name(chunk) : name(chunk) + " at index " + index + " of inode " + inode;
    }

    static String name(long chunk) {
        return String.format(Locale.ROOT, "chunk %016X", chunk);
    }
}
