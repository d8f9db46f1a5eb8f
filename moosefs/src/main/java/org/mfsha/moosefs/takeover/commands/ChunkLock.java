package org.mfsha.moosefs.takeover.commands;

/**
 * A chunk lock held by an unfinished operation.
 *
 * @param chunkId the id of the locked chunk
 * @param cause the operation that locked the chunk
 * @param inode the file for which the chunk was locked; 0 if unknown
 * @param index the chunk's position in that file, counted from 0
 * @param lockedUntilSeconds the last second in which the lock is valid, in seconds since 1970
 */
public record ChunkLock(long chunkId, Cause cause, long inode, long index, long lockedUntilSeconds) {
    /** The reason for a chunk lock. Each kind of lock lasts 120 s (chunks.c, LOCKTIMEOUT). */
    public enum Cause {
        /** A client requested the chunk for writing. */
        WRITE,
        /** The file is being truncated or extended. */
        TRUNCATE,
        /** A write whose chunk may since have been shared with another file or removed by a truncation. */
        SHARED_WRITE,
        /**
         * The cause is uncertain: the lock was loaded from the checkpoint, or an unrecognized changelog entry followed
         * it.
         */
        UNKNOWN
    }
}
