package org.mfsha.core.history;

import org.mfsha.core.NodeId;

/**
 * The record of one epoch, which a quorum accepts before the leader serves in it.
 *
 * @param epoch the epoch number, positive and strictly increasing
 * @param leader the leader of the epoch
 * @param firstVersion the version of the epoch's first changelog entry; {@link #SAME_LOG} after an epoch bump, in which
 *     the leader continues its existing log
 * @param reason why the epoch started
 */
public record EpochRecord(long epoch, NodeId leader, long firstVersion, Reason reason) {
    /**
     * The first version of an epoch whose leader continues its own log, so that no replica can have diverged from it.
     */
    public static final long SAME_LOG = Long.MAX_VALUE;

    /** The reason why an epoch started. */
    public enum Reason {
        /** The cluster had no leader before. */
        FIRST_START,
        /** The previous leader became unreachable. */
        LEASE_LOST,
        /** The previous leader resigned because its mfsmaster exited or hung. */
        MASTER_LOST,
        /** The operator requested a switchover. */
        SWITCHOVER,
        /** The operator forced a failover and accepted data loss. */
        FORCED,
        /**
         * The same leader continues in a new epoch, because a voter had promised a higher epoch or the membership
         * changed.
         */
        EPOCH_BUMP;

        /**
         * Returns whether a leader that starts for this reason is guaranteed to have all entries acknowledged to
         * clients.
         */
        public boolean isLossless() {
            return this == FIRST_START || this == SWITCHOVER;
        }
    }

    public EpochRecord {
        if (epoch <= 0 || firstVersion < 0) {
            throw new IllegalArgumentException(
                    "invalid epoch record: epoch " + epoch + ", first version " + firstVersion);
        }
    }
}
