package org.mfsha.core.external;

import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;

/** The stage of a node under external election. Times are on the node's clock. */
sealed interface Stage {
    /** The node follows the current leader, if there is one. */
    record Idle() implements Stage {}

    /**
     * The node has received a promote command. Ends when nothing blocks the promotion, or at the deadline.
     *
     * @param readySince the ID of the first request that announced that this node is ready to serve; {@link #NOT_READY}
     *     if it is not ready
     * @param settledAt the time by which the failover manager has decided which node has the virtual IP
     * @param fetching the node from which entries are being fetched
     * @param fetchAt the earliest time for the next fetch
     */
    record Settling(long readySince, long settledAt, long deadline, Optional<NodeId> fetching, long fetchAt)
            implements Stage {
        static final long NOT_READY = Long.MAX_VALUE;

        boolean hasAnnouncedReady() {
            return readySince != NOT_READY;
        }

        Settling withRequest(long requestId, boolean ready) {
            return new Settling(
                    ready ? Math.min(readySince, requestId) : NOT_READY, settledAt, deadline, fetching, fetchAt);
        }

        Settling fetchingFrom(NodeId node) {
            return new Settling(readySince, settledAt, deadline, Optional.of(node), fetchAt);
        }

        /** Records that the fetch has ended and that the next one may start at the given time. */
        Settling fetched(long nextAt) {
            return new Settling(readySince, settledAt, deadline, Optional.empty(), nextAt);
        }
    }

    /**
     * The node is the leader, including while mfsmaster starts or stops.
     *
     * @param lineage the leader's lineage, ending with its current epoch
     * @param firstEpoch the epoch in which the leadership started; later epochs result from epoch bumps
     * @param previousLineage the lineage that this node had accepted before the promotion
     * @param startPosition the node's log position at the promotion
     * @param phase the current phase
     * @param hasListened whether mfsmaster has listened at any time during this leadership
     * @param leaseUntil the guard's deadline; {@link #NO_LEASE} if no mfsmaster is left that could serve
     * @param phaseEnd the time at which the phase times out; {@link Long#MAX_VALUE} if it has no timeout
     * @param renewAt the time of the next lease renewal and announcement
     */
    record Leading(
            Lineage lineage,
            long firstEpoch,
            Lineage previousLineage,
            Position startPosition,
            LeaderStage phase,
            boolean hasListened,
            long leaseUntil,
            long phaseEnd,
            long renewAt)
            implements Stage {
        static final long NO_LEASE = Long.MIN_VALUE;

        long epoch() {
            return lineage.epoch();
        }

        /**
         * Returns whether the given epoch belongs to this leadership. Events about mfsmaster may carry an epoch from
         * before an epoch bump.
         */
        boolean includesEpoch(long otherEpoch) {
            return firstEpoch <= otherEpoch && otherEpoch <= epoch();
        }

        boolean isLeased() {
            return leaseUntil != NO_LEASE;
        }

        Leading withPhase(LeaderStage next, long end) {
            return new Leading(
                    lineage, firstEpoch, previousLineage, startPosition, next, hasListened, leaseUntil, end, renewAt);
        }

        Leading listening() {
            return new Leading(
                    lineage, firstEpoch, previousLineage, startPosition, phase, true, leaseUntil, phaseEnd, renewAt);
        }

        Leading leased(long until, long nextAt) {
            return new Leading(
                    lineage, firstEpoch, previousLineage, startPosition, phase, hasListened, until, phaseEnd, nextAt);
        }

        /** Returns this leadership under a higher epoch, with the next announcement due immediately. */
        Leading withEpochBump(Lineage newLineage, long now) {
            return new Leading(
                    newLineage,
                    firstEpoch,
                    previousLineage,
                    startPosition,
                    phase,
                    hasListened,
                    leaseUntil,
                    phaseEnd,
                    now);
        }
    }
}
