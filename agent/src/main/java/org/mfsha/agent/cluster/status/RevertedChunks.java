package org.mfsha.agent.cluster.status;

import java.time.Instant;
import java.util.List;

/**
 * The chunks whose outdated copies one leader's mfsmaster has declared current. Immutable. It has no paths, because the
 * status is served without authentication.
 *
 * @param count the number of chunks
 * @param inodes the first few of the affected files
 * @param lastAt when the last chunk was reported, by the leader's wall clock
 */
public record RevertedChunks(long count, List<Long> inodes, Instant lastAt) {
    private static final int MAX_INODES = 5;

    /** Shortens the list, so that it fits into a datagram. */
    public RevertedChunks {
        inodes = inodes.stream().limit(MAX_INODES).toList();
    }

    /** Returns the warning for the operator. */
    public String warning(String leader) {
        return "mfsmaster accepted outdated copies of " + count + " chunks, so files may have lost confirmed writes,"
                + " among them the inodes " + inodes + "; the log of " + leader + " has the paths";
    }
}
