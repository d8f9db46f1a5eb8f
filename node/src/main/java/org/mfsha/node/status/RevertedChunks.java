package org.mfsha.node.status;

import java.time.Instant;
import java.util.List;

/**
 * The chunks whose outdated copies one leader's mfsmaster has declared current. Immutable. It has no paths, because the
 * status is served without authentication.
 *
 * @param count the number of chunks
 * @param harmless how many of them are proven to have lost no data
 * @param inodes the first few of the affected files
 * @param lastAt when the last chunk that may have lost data was reported, by the leader's wall clock
 */
public record RevertedChunks(long count, long harmless, List<Long> inodes, Instant lastAt) {
    private static final int MAX_INODES = 5;

    /** Shortens the list, so that the status stays short. */
    public RevertedChunks {
        inodes = inodes.stream().limit(MAX_INODES).toList();
    }

    /** Returns whether any of the chunks may lack a write. */
    public boolean mayLackWrites() {
        return count > harmless;
    }

    /** Returns the warning for the operator. */
    public String warning(String leader) {
        return "mfsmaster accepted outdated copies of " + (count - harmless)
                + " chunks, so files may have lost confirmed writes, among them the inodes " + inodes + "; the log of "
                + leader + " lists all, and `mfsha paths INODE` shows a path";
    }
}
