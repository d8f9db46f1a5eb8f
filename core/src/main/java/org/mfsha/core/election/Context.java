package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.MemberSet;
import org.mfsha.core.Membership;
import org.mfsha.core.Timing;
import org.mfsha.core.protocol.Actions;
import org.mfsha.core.protocol.Message;

/**
 * The context for handling one event: the node's roles and state, the current time, and the actions produced so far.
 * Not thread-safe.
 */
final class Context extends Actions {
    /** The membership of the latest epoch that this node has accepted. */
    Membership members;

    final Timing timing;
    final NodeState state;
    final long now;
    final Voter voter;
    final Follower follower;
    final Campaign campaign;
    final Leader leader;
    final PauseControl pause;
    final NewCluster newCluster;
    private final Membership configured;

    /**
     * Creates the context for one event.
     *
     * @param configured the configured membership, which applies unless the membership was changed at run time
     */
    Context(Membership configured, Timing timing, NodeState state, long now) {
        this.configured = configured;
        this.members = state.voter.memberSet().toMembership(configured);
        this.timing = timing;
        this.state = state;
        this.now = now;
        this.voter = new Voter(this);
        this.follower = new Follower(this);
        this.campaign = new Campaign(this);
        this.leader = new Leader(this);
        this.pause = new PauseControl(this);
        this.newCluster = new NewCluster(this);
    }

    /** Returns the given member set from this node's point of view. */
    Membership membersOf(MemberSet memberSet) {
        return memberSet.toMembership(configured);
    }

    void broadcast(Message message) {
        send(members.peers(), message);
    }

    /** Replaces the state of the current leadership. */
    void updateLeadership(LeaderState next) {
        if (state.leadership
                .filter(current -> current.firstEpoch() == next.firstEpoch())
                .isEmpty()) {
            throw new IllegalStateException("this node is no longer the leader of epoch " + next.epoch());
        }
        state.leadership = Optional.of(next);
    }

    /** Records that an epoch exists, so that the next campaign uses a higher one. */
    void observeEpoch(long epoch) {
        state.highestSeen = Math.max(state.highestSeen, epoch);
    }
}
