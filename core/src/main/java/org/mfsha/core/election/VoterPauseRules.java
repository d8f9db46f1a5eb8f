package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.protocol.Message.PauseEnded;
import org.mfsha.core.protocol.Message.Paused;
import org.mfsha.core.protocol.Pause;

/**
 * The voter's side of a pause: the voter refuses to vote until the pause ends. It persists the pause before confirming
 * it. After a restart it applies the persisted duration again in full, because a reboot takes an unknown time and
 * resets the clock.
 */
final class VoterPauseRules {
    private VoterPauseRules() {}

    /** Returns whether this voter is paused, so that the leader of the promised epoch may serve without its grants. */
    static boolean isPaused(Context context) {
        NodeState state = context.state;
        return context.now < state.voter.pausedUntil()
                && state.voter.pause().durationNanos() > 0
                && !state.follower.hasResigned(state.voter.promised());
    }

    /** Applies the pause that the accepted leader sent with a lease request. */
    static void onPauseUpdate(Context context, Pause pause) {
        context.updateVoter(context.state.voter.withPauseUpdate(pause, context.now));
        if (isPaused(context)) { // Any campaign is still a pre-vote, as the promised epoch is the leader's.
            context.state.campaign = Optional.empty();
        }
    }

    /** Returns a paused voter's reply to a vote request. */
    static Paused denial(Context context, long epoch) {
        NodeState state = context.state;
        return new Paused(epoch, state.voter.promised(), state.voter.pausedUntil() - context.now, state.localStatus);
    }

    /** Ends the pause if its leader has resigned and has therefore stopped serving permanently. */
    static void onResignation(Context context, long epoch) {
        Pause known = context.state.voter.pause();
        if (epoch >= context.state.voter.promised() && known.durationNanos() > 0) {
            release(context, known.ended());
        }
    }

    /** Ends the pause at the request of a former leader whose agent was restarted. */
    static void onEnded(Context context, NodeId from, PauseEnded ended) {
        NodeState state = context.state;
        context.observeEpoch(ended.epoch());
        boolean isFromLeader = state.voter.promised() == ended.epoch()
                && state.voter
                        .accepted()
                        .last()
                        .filter(last ->
                                last.epoch() == ended.epoch() && last.leader().equals(from))
                        .isPresent();
        if (isFromLeader && ended.serial() >= state.voter.pause().serial()) {
            release(context, new Pause(ended.serial(), 0, ""));
        }
    }

    static void release(Context context, Pause ended) {
        context.updateVoter(context.state.voter.released(ended, context.now));
    }

    /**
     * Returns the epoch in which this node was the leader before its agent restarted, if voters may still be paused for
     * it. No mfsmaster serves in that epoch.
     */
    static Optional<Long> formerEpoch(Context context) {
        NodeState state = context.state;
        return state.voter
                .accepted()
                .last()
                .filter(_ -> state.leadership.isEmpty() && state.voter.pause().serial() > 0)
                .filter(last -> last.leader().equals(context.members.self()))
                .map(EpochRecord::epoch)
                .filter(epoch -> epoch == state.voter.promised());
    }
}
