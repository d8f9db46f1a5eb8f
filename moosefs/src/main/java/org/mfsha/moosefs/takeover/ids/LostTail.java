package org.mfsha.moosefs.takeover.ids;

import java.time.Duration;

/**
 * An upper bound for the changelog entries that the previous master may have written and that a standby lacks.
 *
 * @param mayExist whether there may be any such entries
 * @param acknowledgedEntries how many of them may have been acknowledged to clients
 */
public record LostTail(boolean mayExist, long acknowledgedEntries) {
    /** The standby has every entry. */
    public static final LostTail NONE = new LostTail(false, 0);

    /** The standby has every entry that was acknowledged to a client. Chunkservers may know the effects of others. */
    public static final LostTail UNACKNOWLEDGED = new LostTail(true, 0);

    /** No bound is known. */
    public static final LostTail UNBOUNDED = new LostTail(true, Long.MAX_VALUE);

    /** The assumed limit of mfsmaster's single thread, which needs several system calls for each creation. */
    private static final long MAX_CREATIONS_PER_MILLI = 100;

    /** Returns the bound for entries that are known to be missing, plus a period in which the master was unobserved. */
    public static LostTail of(long missingEntries, Duration unobserved) {
        return new LostTail(true, missingEntries + unobserved.toMillis() * MAX_CREATIONS_PER_MILLI);
    }

    /** Returns whether clients may hold inode numbers or session ids from the lost entries. */
    public boolean mayHaveReachedClients() {
        return acknowledgedEntries > 0;
    }
}
