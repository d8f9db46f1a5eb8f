package org.mfsha.moosefs.takeover.commands;

import java.util.Optional;
import java.util.Set;

/**
 * A chunk lock held by an unfinished operation.
 *
 * @param chunkId the id of the locked chunk
 * @param cause the operation that locked the chunk
 * @param inode the file for which the chunk was locked; 0 if unknown
 * @param index the chunk's position in that file, counted from 0
 * @param lockedUntilSeconds the last second in which the lock is valid, in seconds since 1970
 * @param grant the entry that has locked it
 */
public record ChunkLock(long chunkId, Cause cause, long inode, long index, long lockedUntilSeconds, Grant grant) {
    /**
     * Identifies the entry of a lock for {@link LockOwners}.
     *
     * @param isRenewal whether the chunk was locked already, so that this entry's record does not name all owners
     * @param owners the possible owners, if they were known when the entry arrived
     */
    public record Grant(long version, int checksum, boolean isRenewal, Optional<Set<Long>> owners) {
        static final Grant UNKNOWN = new Grant(0, 0, true, Optional.empty());
    }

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
