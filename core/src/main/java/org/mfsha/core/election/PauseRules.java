package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.LeaderState.Stage;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message.PauseEnded;
import org.mfsha.core.protocol.Pause;

/**
 * The leader's side of a pause: obtains and releases an extended lease, under which the leader serves without renewals.
 * The order of steps is essential. The leader uses the extended lease only after a quorum has persisted that it will
 * refuse to vote for even longer. Both the leader and its guard stop using the extended lease before any voter is
 * released.
 */
final class PauseRules {
    private PauseRules() {}

    // ---------------------------------------------------------------- starting a pause

    static void onRequest(Context context, Event.PauseRequested request) {
        Optional<String> blocker = blocker(context, request);
        if (blocker.isPresent()) {
            context.reply(false, blocker.get());
            return;
        }
        LeaderState leadership = context.state.leadership.orElseThrow();
        long deadline = context.now + context.timing.switchoverNanos();
        set(context, leadership.pauseState().requesting(context.now + request.nanos(), deadline, request.note()));
        context.reply(true, "asking a quorum to confirm a pause of " + Durations.format(request.nanos()));
        LeaseRules.renew(context);
    }

    private static Optional<String> blocker(Context context, Event.PauseRequested request) {
        if (request.nanos() <= 0 || request.nanos() > Pause.MAX_NANOS) {
            return Optional.of("the pause duration must be positive and at most " + Durations.format(Pause.MAX_NANOS));
        }
        Optional<LeaderState> leadership = context.state.leadership;
        if (leadership.isEmpty()) {
            return Optional.of(LeaderRules.notLeaderMessage(
                    context, "the cluster has no leader, so a pause would only prolong the outage"));
        }
        return blocker(context, leadership.get(), context.now + request.nanos());
    }

    private static Optional<String> blocker(Context context, LeaderState leadership, long end) {
        PauseState pauseState = leadership.pauseState();
        if (leadership.stage() instanceof Stage.Down(String reason)) {
            return Optional.of("the cluster is already paused, and mfsmaster is no longer running (" + reason
                    + "): resume the cluster to let a standby take over");
        }
        if (pauseState.isRequesting() || pauseState.shortening()) {
            return Optional.of("a pause is currently being started or ended: try again in a moment");
        }
        if (leadership.suspended()
                || !(leadership.stage() instanceof Stage.Serving)
                || !leadership.holdsLease(context.now)) {
            return Optional.of("this node is the leader but is not serving normally at the moment: try again shortly");
        }
        if (pauseState.isInForce(context.now) && end <= pauseState.extendedLeaseUntil()) {
            return Optional.of("the cluster is already paused for another "
                    + Durations.format(pauseState.extendedLeaseUntil() - context.now)
                    + ": a pause can only be extended, or ended by resuming the cluster");
        }
        boolean isEpochStable = context.state.campaign.isEmpty()
                && !leadership.needsEpochBump()
                && context.state.voter.promised() == leadership.epoch();
        if (!isEpochStable) {
            return Optional.of("the leader is about to move to a new epoch: try again in a moment");
        }
        return Optional.empty();
    }

    /**
     * Records that a voter has persisted the pause with the given serial, and activates the extended lease once a
     * quorum has.
     */
    static void onConfirmed(Context context, NodeId voter, long serial) {
        LeaderState leadership = context.state.leadership.orElseThrow();
        PauseState pauseState = leadership.pauseState();
        if (!pauseState.isRequesting() || pauseState.serial() != serial || context.now >= pauseState.requestedUntil()) {
            return;
        }
        PauseState updated = pauseState.confirmedBy(voter);
        boolean hasQuorum = updated.confirmed().size() >= context.members.quorum();
        set(context, hasQuorum ? updated.granted() : updated);
        if (hasQuorum) {
            context.emit(new Action.ExtendLease(updated.requestedUntil()));
            context.log("cluster paused for " + Durations.format(updated.requestedUntil() - context.now) + " ("
                    + updated.note() + ")");
        }
    }

    // ---------------------------------------------------------------- ending a pause

    static void tick(Context context, LeaderState leadership) {
        PauseState pauseState = leadership.pauseState();
        if (pauseState.isActive() && context.now >= endTime(pauseState)) {
            end(context, "its duration has elapsed");
        } else if (pauseState.isRequesting() && context.now >= pauseState.deadline()) {
            cancelRequest(
                    context,
                    "only " + pauseState.confirmed().size() + " of "
                            + context.members.voters().size() + " nodes confirmed in time");
        }
    }

    /** Returns the time of the next pause timeout, or empty if there is no pause. */
    static Optional<Long> deadline(PauseState pauseState) {
        if (!pauseState.isActive()) {
            return Optional.empty();
        }
        return Optional.of(
                pauseState.isRequesting() ? Math.min(pauseState.deadline(), endTime(pauseState)) : endTime(pauseState));
    }

    /** Returns the end of the pause. A granted pause may end while its extension is still being requested. */
    private static long endTime(PauseState pauseState) {
        return pauseState.extendedLeaseUntil() > 0 ? pauseState.extendedLeaseUntil() : pauseState.requestedUntil();
    }

    /** Cancels a pause request that a quorum has not confirmed yet, and releases the voters from it. */
    static void cancelRequest(Context context, String reason) {
        LeaderState leadership = context.state.leadership.orElseThrow();
        if (leadership.pauseState().isRequesting()) {
            set(context, leadership.pauseState().cancelled());
            context.log("pause request cancelled: " + reason);
            LeaseRules.renew(context);
        }
    }

    static void onResume(Context context) {
        Optional<LeaderState> leadership = context.state.leadership;
        if (leadership.isPresent()) {
            resume(context, leadership.get());
            return;
        }
        Optional<Long> former = VoterPauseRules.formerEpoch(context);
        if (former.isPresent()) {
            endAsFormerLeader(context, former.get());
            return;
        }
        context.reply(false, notLeaderMessage(context));
    }

    private static void resume(Context context, LeaderState leadership) {
        PauseState pauseState = leadership.pauseState();
        if (pauseState.isRequesting()) {
            context.reply(true, "the pending pause request was cancelled");
            cancelRequest(context, "the operator resumed the cluster");
        } else if (pauseState.shortening()) {
            context.reply(true, "the pause is ending");
        } else if (!pauseState.isInForce(context.now)) {
            context.reply(false, "the cluster is not paused");
        } else if (leadership.stage() instanceof Stage.Down) {
            context.reply(true, "the pause has ended; mfsmaster is no longer running, so a standby will take over");
            end(context, "the operator resumed the cluster");
        } else if (context.now >= leadership.lease().until()) {
            context.reply(
                    false,
                    "the leader cannot reach a quorum and would have to stop serving without the pause."
                            + " Restore the quorum first, or wait until the pause ends in "
                            + Durations.format(pauseState.extendedLeaseUntil() - context.now));
        } else {
            set(context, pauseState.asShortening());
            context.emit(new Action.ShortenLease(
                    leadership.epoch(), pauseState.serial(), leadership.lease().until()));
            context.reply(true, "the pause is ending");
        }
    }

    /**
     * Ends the pause after the guard has confirmed the shorter lease. From now on, neither this node nor its guard
     * relies on paused voters.
     */
    static void onShortened(Context context, Event.LeaseShortened event) {
        boolean awaited = context.state
                .leadership
                .filter(leadership -> leadership.epoch() == event.epoch())
                .map(LeaderState::pauseState)
                .filter(pauseState -> pauseState.shortening() && pauseState.serial() == event.serial())
                .isPresent();
        if (awaited) {
            end(context, "the operator resumed the cluster");
        }
    }

    private static void end(Context context, String reason) {
        LeaderState leadership = context.state.leadership.orElseThrow();
        Optional<String> ignoredHang = leadership.pauseState().ignoredHang();
        set(context, leadership.pauseState().ended());
        context.log("the pause has ended: " + reason);
        LeaseRules.renew(context);
        MasterRules.runDeferredActions(context, ignoredHang);
    }

    /**
     * Ends the pause of an epoch in which this node was the leader before its agent restarted. Its mfsmaster is no
     * longer running, so the voters can be released.
     */
    private static void endAsFormerLeader(Context context, long epoch) {
        NodeState state = context.state;
        long serial = state.voter.pause().serial() + 1;
        VoterPauseRules.release(context, new Pause(serial, 0, ""));
        ResignationRules.announce(context, new PauseEnded(epoch, serial));
        context.reply(true, "the pause of epoch " + epoch + " has ended");
    }

    private static String notLeaderMessage(Context context) {
        NodeState state = context.state;
        if (!VoterPauseRules.isPaused(context)) {
            return "this node is not aware of any pause";
        }
        return "only "
                + state.voter.accepted().last().orElseThrow().leader()
                + ", which started the pause, can end it; this node remains paused for another "
                + Durations.format(state.voter.pausedUntil() - context.now);
    }

    private static void set(Context context, PauseState pauseState) {
        context.updateLeadership(context.state.leadership.orElseThrow().withPauseState(pauseState));
    }
}
