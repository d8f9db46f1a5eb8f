package org.mfsha.moosefs.simulation;

/** What applications can rely on across a takeover. {@link Ledger} has the exceptions. */
enum Invariant {
    /** No append is overwritten, unless the proxy has reported the risk. */
    APPENDS_SURVIVE,
    /** Every valid copy of a chunk holds every confirmed write. */
    WRITES_SURVIVE,
    /** A read returns the last confirmed write or truncation, or a later one. */
    NO_STALE_READ,
    /** A chunk with confirmed data is neither erased nor set back to an outdated copy. */
    NO_ERASED_CHUNK,
    /** mfsmaster does not accept fewer outdated copies than the goal while a chunkserver has the current one. */
    NO_REVERTED_CHUNK,
    /** A takeover leaves no file or snapshot with a chunk that exists nowhere, unless it reports that chunk. */
    CHUNKS_EXIST,
    /** A takeover that reaches all chunkservers leaves no chunk with a later version than that of its copies. */
    VERSIONS_EXIST,
    /** A new chunk gets all its copies while enough chunkservers are running. */
    TWO_COPIES,
    /** Each part of a snapshot reads the same every time. */
    SNAPSHOTS_DO_NOT_CHANGE,
    /** Each request gets one reply, also across the handover, and no mount gets a reply for the proxy. */
    ONE_REPLY,
    /** A resent removal with a reply record does not remove a file that another mount has created since. */
    NO_REPEATED_REMOVAL,
    /** A change of a name succeeds only if that very request was executed. */
    NO_FALSE_SUCCESS,
    /** A change of a name is executed once and succeeds, or is not executed and gets an ordinary error. */
    ORIGINAL_RESULT,
    /** Two mounts never hold a {@code mkdir} lock together. */
    ONE_LOCK_HOLDER,
    /** Appends that wait for an absent mount do not occupy all threads of another mount for over 5 s. */
    MOUNTS_STAY_RESPONSIVE,
    /** A mount that has left long before the takeover is not reported as absent. */
    NO_FALSE_WARNING,
    /** A takeover alone makes no operation fail. */
    NO_ERROR,
    /** After the last fault, all operations finish and all mounts connect directly. */
    RECOVERY_ENDS;

    /** Ends a run. */
    static final class Violation extends RuntimeException {
        private static final long serialVersionUID = 1;

        final Invariant invariant;

        /** The file concerned; 0 for none. */
        final int inode;

        Violation(Invariant invariant, int inode, String detail) {
            super(invariant + ": " + detail, null, false, false);
            this.invariant = invariant;
            this.inode = inode;
        }
    }
}
