package org.mfsha.core.election;

import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.Resignation;

/** Tracks the leader that this node follows and detects its failure. */
final class FollowerRules {
    private FollowerRules() {}

    /** Records a message from the leader of an epoch, and starts following that leader if necessary. */
    static void onLeaderContact(Context context, NodeId leader, long epoch) {
        NodeState state = context.state;
        boolean isNewLeader = state.follower.isNewLeader(epoch);
        state.follower = state.follower.withContact(leader, epoch, context.now);
        state.backoff = state.backoff.reset(context.now);
        boolean known = epoch == state.voter.accepted().epoch();
        if (isNewLeader && known && !leader.equals(context.members.self())) {
            context.emit(new Action.Follow(leader, state.voter.accepted()));
        }
    }

    /**
     * Records a lease request and returns whether the leader has been without a lease for a whole detection timeout.
     * Such a leader may be able to send but not to receive. It serves no clients and must not prevent an election.
     */
    static boolean trackFailingRenewals(Context context, Renew renew) {
        FollowerState updated = context.state.follower.withLeaseRequest(renew.leased(), context.now);
        context.state.follower = updated;
        return updated.renewalsFailingSince().isPresent()
                && context.now - updated.renewalsFailingSince().getAsLong() >= context.timing.detectionNanos();
    }

    /** Follows the leader of a newly accepted epoch, whose lineage is now known. */
    static void accept(Context context, NodeId leader, Lineage lineage) {
        context.state.follower = context.state.follower.reset(context.now);
        onLeaderContact(context, leader, lineage.epoch());
    }

    /** Handles a leader's resignation. */
    static void onResignation(Context context, Resignation resignation) {
        NodeState state = context.state;
        context.observeEpoch(resignation.epoch());
        VoterPauseRules.onResignation(context, resignation.epoch());
        if (!state.follower.hasResigned(resignation.epoch())) {
            state.follower = state.follower.withResignation(resignation, context.now);
            state.backoff = state.backoff.withoutFetchFailures();
            if (resignation.epoch() == state.voter.promised()) {
                ElectionTimeout.onDecided(context);
            }
        }
        if (state.follower.leader().isPresent() && resignation.epoch() >= state.follower.epoch()) {
            loseLeader(context);
        }
    }

    static void loseLeader(Context context) {
        context.state.follower = context.state.follower.withoutLeader();
        context.emit(new Action.LoseLeader());
    }

    static void tick(Context context) {
        NodeState state = context.state;
        boolean follows = state.follower.leader().isPresent() && state.leadership.isEmpty();
        if (follows && context.now >= followsUntil(context)) {
            loseLeader(context);
        }
    }

    /** Returns whether this voter is still in contact with a leader, or is itself a leader with a valid lease. */
    static boolean hasLiveLeader(Context context) {
        NodeState state = context.state;
        if (state.leadership.isPresent()) {
            return state.leadership.get().holdsLease(context.now);
        }
        return state.follower.leader().isPresent() && context.now < detectionDeadline(context);
    }

    /**
     * Returns the time until which this node follows a silent leader. During a pause the leader's mfsmaster may serve
     * without its agent, so replication continues until the pause ends.
     */
    static long followsUntil(Context context) {
        return Math.max(detectionDeadline(context), context.state.voter.pausedUntil());
    }

    /** Returns the time at which the leader is considered failed if no further message arrives. */
    static long detectionDeadline(Context context) {
        return context.state.follower.lastContactAt() + context.timing.detectionNanos();
    }
}
