package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.Membership;
import org.mfsha.core.Roster;
import org.mfsha.core.Timing;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Actions;
import org.mfsha.core.protocol.Message;

/** The handling of one event: the state it works on, and the time it happens at. */
final class Context extends Actions {
    /** The nodes of the latest epoch that this node accepted. */
    Membership members;

    final Timing timing;
    final NodeState state;
    final long now;
    private final Membership configured;

    /** @param configured who belongs to the cluster unless that was changed while it ran */
    Context(Membership configured, Timing timing, NodeState state, long now) {
        this.configured = configured;
        this.members = state.voter.roster().seenFrom(configured);
        this.timing = timing;
        this.state = state;
        this.now = now;
    }

    /** A list as this node sees it. */
    Membership membersOf(Roster roster) {
        return roster.seenFrom(configured);
    }

    void broadcast(Message message) {
        send(members.peers(), message);
    }

    /** This node's vote changes: what it must not forget is written before anything is sent. */
    void vote(Voter next) {
        Action.Ballot before = state.voter.ballot();
        state.voter = next;
        if (next.promised() > before.promised()) {
            ElectionTimeout.voted(this);
        }
        if (!next.ballot().equals(before)) {
            members = membersOf(next.roster());
            state.self = MasterRules.underKnownNumber(this, state.self);
            act(new Action.Persist(next.ballot()));
        }
    }

    /** What this node knows as a leader changes. */
    void lead(Leadership next) {
        if (state.leadership.filter(led -> led.since() == next.since()).isEmpty()) {
            throw new IllegalStateException("epoch " + next.epoch() + " is not led any more");
        }
        state.leadership = Optional.of(next);
    }

    /** An epoch was heard of. */
    void seen(long epoch) {
        state.highestSeen = Math.max(state.highestSeen, epoch);
    }
}
