package org.mfsha.core.election;

import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.Resignation;

/** The follower role: tracks the leader that this node follows, and detects its failure. */
final class Follower extends Role {
    Follower(Context context) {
        super(context);
    }

    void tick() {
        boolean follows = state.follower.leader().isPresent() && state.leadership.isEmpty();
        if (follows && now >= followsUntil()) {
            loseLeader();
        }
    }

    /** Returns the time of this role's next timeout, or {@link #NEVER}. */
    long nextDeadline() {
        return state.leadership.isEmpty() && state.follower.leader().isPresent() ? followsUntil() : NEVER;
    }

    /** Records a message from the leader of an epoch, and starts following that leader if necessary. */
    void onLeaderContact(NodeId leader, long epoch) {
        boolean isNewLeader = state.follower.isNewLeader(epoch);
        state.follower = state.follower.withContact(leader, epoch, now);
        state.backoff = state.backoff.reset(now);
        boolean known = epoch == state.voter.accepted().epoch();
        if (isNewLeader && known && !leader.equals(context.members.self())) {
            context.emit(new Action.Follow(leader, state.voter.accepted()));
        }
    }

    /**
     * Records a lease request and returns whether the leader has been without a lease for a whole detection timeout.
     * Such a leader may be able to send but not to receive. It serves no clients and must not prevent an election.
     */
    boolean trackFailingRenewals(Renew renew) {
        FollowerState updated = state.follower.withLeaseRequest(renew.leased(), now);
        state.follower = updated;
        return updated.renewalsFailingSince().isPresent()
                && now - updated.renewalsFailingSince().getAsLong() >= timing.detectionNanos();
    }

    /** Follows the leader of a newly accepted epoch, whose lineage is now known. */
    void accept(NodeId leader, Lineage lineage) {
        state.follower = state.follower.reset(now);
        onLeaderContact(leader, lineage.epoch());
    }

    /** Handles a leader's resignation. */
    void onResignation(Resignation resignation) {
        context.observeEpoch(resignation.epoch());
        context.voter.onResignation(resignation.epoch());
        if (!state.follower.hasResigned(resignation.epoch())) {
            state.follower = state.follower.withResignation(resignation, now);
            state.backoff = state.backoff.withoutFetchFailures();
            if (resignation.epoch() == state.voter.promised()) {
                context.voter.onDecided();
            }
        }
        if (state.follower.leader().isPresent() && resignation.epoch() >= state.follower.epoch()) {
            loseLeader();
        }
    }

    /** Stops following the current leader, if there is one. */
    void leave() {
        if (state.follower.leader().isPresent()) {
            loseLeader();
        }
    }

    private void loseLeader() {
        state.follower = state.follower.withoutLeader();
        context.emit(new Action.LoseLeader());
    }

    /** Returns whether this voter is still in contact with a leader, or is itself a leader with a valid lease. */
    boolean hasLiveLeader() {
        if (state.leadership.isPresent()) {
            return state.leadership.get().holdsLease(now);
        }
        return state.follower.leader().isPresent() && now < detectionDeadline();
    }

    /**
     * Returns the time until which this node follows a silent leader. During a pause the leader's mfsmaster may serve
     * without its agent, so replication continues until the pause ends.
     */
    long followsUntil() {
        return Math.max(detectionDeadline(), state.voter.pausedUntil());
    }

    /** Returns the time at which the leader is considered failed if no further message arrives. */
    long detectionDeadline() {
        return state.follower.lastContactAt() + timing.detectionNanos();
    }
}
