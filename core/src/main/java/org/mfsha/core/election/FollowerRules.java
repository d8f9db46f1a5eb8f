package org.mfsha.core.election;

import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Handback;
import org.mfsha.core.protocol.Message.Renew;

/** Whom this node follows, and since when it has heard nothing. */
final class FollowerRules {
    private FollowerRules() {}

    /** A leader of an epoch spoke. */
    static void hear(Context context, NodeId leader, long epoch) {
        NodeState state = context.state;
        boolean news = state.following.isNews(epoch);
        state.following = state.following.hearing(leader, epoch, context.now);
        state.candidacy = state.candidacy.settled(context.now);
        boolean known = epoch == state.voter.accepted().epoch();
        if (news && known && !leader.equals(context.members.self())) {
            context.act(new Action.Follow(leader, state.voter.accepted()));
        }
    }

    /**
     * Whether a leader has asked for its lease for a whole detection time without getting one. It may be heard without
     * hearing the answers: it serves nobody, and must not keep others from it.
     */
    static boolean asksInVain(Context context, Renew renew) {
        Following asked = context.state.following.asked(renew.leased(), context.now);
        context.state.following = asked;
        return asked.askedInVainSince().isPresent()
                && context.now - asked.askedInVainSince().getAsLong() >= context.timing.detectionNanos();
    }

    /** A new epoch was accepted; follow its leader, whose lineage is known now. */
    static void accept(Context context, NodeId leader, Lineage lineage) {
        context.state.following = context.state.following.startingAnew(context.now);
        hear(context, leader, lineage.epoch());
    }

    /** A leader has handed back. */
    static void onRelease(Context context, Handback handback) {
        NodeState state = context.state;
        context.seen(handback.epoch());
        HoldRules.onRelease(context, handback.epoch());
        if (!state.following.isHandedBack(handback.epoch())) {
            state.following = state.following.released(handback, context.now);
            state.candidacy = state.candidacy.withNewChances();
            if (handback.epoch() == state.voter.promised()) {
                ElectionTimeout.decided(context);
            }
        }
        if (state.following.leader().isPresent() && handback.epoch() >= state.following.epoch()) {
            loseLeader(context);
        }
    }

    static void loseLeader(Context context) {
        context.state.following = context.state.following.withoutLeader();
        context.act(new Action.LoseLeader());
    }

    static void tick(Context context) {
        NodeState state = context.state;
        boolean follows = state.following.leader().isPresent() && state.leadership.isEmpty();
        if (follows && context.now >= followsUntil(context)) {
            loseLeader(context);
        }
    }

    /** Whether this node, as a voter, still hears a leader that may well be alive. */
    static boolean hearsLiveLeader(Context context) {
        NodeState state = context.state;
        if (state.leadership.isPresent()) {
            return state.leadership.get().holdsLease(context.now);
        }
        return state.following.leader().isPresent() && context.now < silenceEnd(context);
    }

    /** A paused leader's mfsmaster may serve on without its agent: its changes are followed as long. */
    static long followsUntil(Context context) {
        return Math.max(silenceEnd(context), context.state.voter.heldUntil());
    }

    /** When silence has lasted long enough to call the leader lost. */
    static long silenceEnd(Context context) {
        return context.state.following.heardAt() + context.timing.detectionNanos();
    }
}
