package org.mfsha.core.election;

import java.util.Optional;
import java.util.OptionalLong;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Resignation;

/**
 * The leader that a node follows (the node itself if it is the leader) and the latest known resignation. Immutable.
 *
 * @param leader the current leader; empty while the node is not in contact with one
 * @param epoch the latest epoch whose leader has contacted the node
 * @param lastContactAt the time of the last message from the leader, or the node's start time
 * @param renewalsFailingSince the time since which the leader has been requesting a lease without holding one; empty if
 *     it holds one
 * @param resignation the latest known resignation
 * @param resignationAt the time at which that resignation arrived, or the node's start time
 */
record FollowerState(
        Optional<NodeId> leader,
        long epoch,
        long lastContactAt,
        OptionalLong renewalsFailingSince,
        Optional<Resignation> resignation,
        long resignationAt) {
    static FollowerState started(long now) {
        return new FollowerState(Optional.empty(), 0, now, OptionalLong.empty(), Optional.empty(), now);
    }

    /** Returns whether a message from the leader of the given epoch changes which leader this node follows. */
    boolean isNewLeader(long leaderEpoch) {
        return leaderEpoch > epoch || leader.isEmpty();
    }

    /** Records a message from a leader. The current leader is replaced only by the leader of a later epoch. */
    FollowerState withContact(NodeId sender, long leaderEpoch, long now) {
        return isNewLeader(leaderEpoch)
                ? new FollowerState(
                        Optional.of(sender), leaderEpoch, now, renewalsFailingSince, resignation, resignationAt)
                : new FollowerState(leader, epoch, now, renewalsFailingSince, resignation, resignationAt);
    }

    /** Records a lease request from the leader, and whether the leader held a lease when it sent the request. */
    FollowerState withLeaseRequest(boolean leased, long now) {
        OptionalLong since = leased ? OptionalLong.empty() : OptionalLong.of(renewalsFailingSince.orElse(now));
        return new FollowerState(leader, epoch, lastContactAt, since, resignation, resignationAt);
    }

    FollowerState withoutLeader() {
        return new FollowerState(
                Optional.empty(), epoch, lastContactAt, renewalsFailingSince, resignation, resignationAt);
    }

    /**
     * Forgets the leader after a new epoch was accepted, so that the next message from a leader counts as a leader
     * change.
     */
    FollowerState reset(long now) {
        return new FollowerState(Optional.empty(), 0, now, OptionalLong.empty(), resignation, resignationAt);
    }

    /**
     * Returns whether the leader of the given epoch, or of a later one, has resigned. There is then no need to wait for
     * that epoch's lease to expire.
     */
    boolean hasResigned(long leaderEpoch) {
        return resignation.map(Resignation::epoch).orElse(0L) >= leaderEpoch;
    }

    /** Returns the latest resignation, unless this node has since followed the leader of a later epoch. */
    Optional<Resignation> currentResignation() {
        return resignation.filter(latest -> latest.epoch() >= epoch);
    }

    /** Records a resignation, whose epoch must be later than that of any earlier resignation. */
    FollowerState withResignation(Resignation latest, long now) {
        if (hasResigned(latest.epoch())) {
            throw new IllegalStateException(
                    "a resignation for epoch " + latest.epoch() + " or later is already recorded");
        }
        return new FollowerState(leader, epoch, lastContactAt, renewalsFailingSince, Optional.of(latest), now);
    }
}
