package org.mfsha.moosefs.recovery.locks;

import java.util.function.Predicate;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;

/** The queries that other protections may make about chunk locks. None of them changes a lock. */
public interface LockView {
    /** Returns whether a request ends or continues a write whose lock was not granted through the proxy. */
    boolean usesOldLock(Request request);

    /** Returns whether this chunk still has a lock of the previous master, so that reads of it wait. */
    boolean hasOldLock(Slot slot);

    /** Returns whether a client may still be writing to the file under a lock of the previous master. */
    boolean mayHaveOwner(long inode);

    /** Like {@link #mayHaveOwner}, but ignores the sessions that had disconnected before the lock was granted. */
    boolean hasLikelyOwner(long inode);

    /**
     * Returns whether all locks of the file that have a likely owner can only belong to absent sessions. A connected
     * session is not ruled out by its silence: it may send its buffered data to the chunkservers for a minute without a
     * request to the master.
     */
    boolean awaitsOnly(Predicate<Long> isAbsent, long inode);

    /** Returns when the likely owners in the file have certainly aborted their writes; {@code now} if it has none. */
    long writesAbortedAt(long inode, long now);

    /** Returns whether the proxy has stopped waiting for an owner in this file, although it may still be writing. */
    boolean hasTimedOut(long inode, long now);
}
