package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.NodeId;

/**
 * A node's view of a pause, for status reports.
 *
 * @param phase this node's part in the pause
 * @param leader the leader that requested the pause
 * @param untilNanos the latest time at which the pause ends, as far as this node knows, on its own clock
 * @param note who requested the pause, and why
 * @param renewed on the leader, whether a quorum still renews the lease, so that it could serve without the pause
 * @param problem on the leader, a problem with mfsmaster that is ignored because of the pause
 */
public record PauseView(
        Phase phase, NodeId leader, long untilNanos, String note, boolean renewed, Optional<String> problem) {
    /** A node's part in a pause. */
    public enum Phase {
        /** The node is the leader and is waiting for a quorum to confirm the pause. */
        REQUESTING,
        /** The node is the leader and may serve without lease renewals. */
        PAUSED,
        /** The node is the leader and is ending the pause early. */
        ENDING,
        /** The node is a voter that refuses to vote until the pause ends. */
        VOTER_PAUSED
    }

    static Optional<PauseView> of(Context context) {
        NodeState state = context.state;
        Optional<LeaderState> paused =
                state.leadership.filter(leadership -> leadership.pauseState().isActive());
        if (paused.isPresent()) {
            return Optional.of(ofLeader(context, paused.get()));
        }
        return context.voter.isPaused()
                ? state.voter
                        .accepted()
                        .last()
                        .map(last -> new PauseView(
                                Phase.VOTER_PAUSED,
                                last.leader(),
                                state.voter.pausedUntil(),
                                state.voter.pause().note(),
                                false,
                                Optional.empty()))
                : Optional.empty();
    }

    private static PauseView ofLeader(Context context, LeaderState leadership) {
        PauseState pauseState = leadership.pauseState();
        boolean inForce = pauseState.isInForce(context.now);
        Phase phase = inForce ? Phase.PAUSED : pauseState.shortening() ? Phase.ENDING : Phase.REQUESTING;
        Optional<String> masterProblem = leadership.stage() instanceof LeaderState.Stage.Down(String reason)
                ? Optional.of("mfsmaster is no longer running: " + reason)
                : pauseState.ignoredHang().map(reason -> "mfsmaster is not responding: " + reason);
        return new PauseView(
                phase,
                context.members.self(),
                inForce ? pauseState.extendedLeaseUntil() : pauseState.requestedUntil(),
                pauseState.note(),
                context.now < leadership.lease().until(),
                masterProblem);
    }
}
