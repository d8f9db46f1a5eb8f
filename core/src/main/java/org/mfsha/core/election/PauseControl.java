package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.LeaderState.Stage;
import org.mfsha.core.history.EpochRecord;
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
final class PauseControl extends Role {
    PauseControl(Context context) {
        super(context);
    }

    // ---------------------------------------------------------------- starting a pause

    void onRequest(Event.PauseRequested request) {
        Optional<String> blocker = blocker(request);
        if (blocker.isPresent()) {
            context.reply(false, blocker.get());
            return;
        }
        LeaderState leadership = state.leadership.orElseThrow();
        long deadline = now + timing.switchoverNanos();
        set(leadership.pauseState().requesting(now + request.nanos(), deadline, request.note()));
        context.reply(true, "asking a quorum to confirm a pause of " + Durations.format(request.nanos()));
        context.leader.renew();
    }

    private Optional<String> blocker(Event.PauseRequested request) {
        if (request.nanos() <= 0 || request.nanos() > Pause.MAX_NANOS) {
            return Optional.of("the pause duration must be positive and at most " + Durations.format(Pause.MAX_NANOS));
        }
        Optional<LeaderState> leadership = state.leadership;
        if (leadership.isEmpty()) {
            return Optional.of(context.leader.notLeaderMessage(
                    "the cluster has no leader, so a pause would only prolong the outage"));
        }
        return blocker(leadership.get(), now + request.nanos());
    }

    private Optional<String> blocker(LeaderState leadership, long end) {
        PauseState pauseState = leadership.pauseState();
        if (leadership.stage() instanceof Stage.Down(String reason)) {
            return Optional.of("the cluster is already paused, and mfsmaster is no longer running (" + reason
                    + "): resume the cluster to let a standby take over");
        }
        if (pauseState.isRequesting() || pauseState.shortening()) {
            return Optional.of("a pause is currently being started or ended: try again in a moment");
        }
        if (leadership.suspended() || !(leadership.stage() instanceof Stage.Serving) || !leadership.holdsLease(now)) {
            return Optional.of("this node is the leader but is not serving normally at the moment: try again shortly");
        }
        if (pauseState.isInForce(now) && end <= pauseState.extendedLeaseUntil()) {
            return Optional.of("the cluster is already paused for another "
                    + Durations.format(pauseState.extendedLeaseUntil() - now)
                    + ": a pause can only be extended, or ended by resuming the cluster");
        }
        boolean isEpochStable = state.campaign.isEmpty()
                && !leadership.needsEpochBump()
                && state.voter.promised() == leadership.epoch();
        if (!isEpochStable) {
            return Optional.of("the leader is about to move to a new epoch: try again in a moment");
        }
        return Optional.empty();
    }

    /**
     * Records that a voter has persisted the pause with the given serial, and activates the extended lease once a
     * quorum has.
     */
    void onConfirmed(NodeId voter, long serial) {
        LeaderState leadership = state.leadership.orElseThrow();
        PauseState pauseState = leadership.pauseState();
        if (!pauseState.isRequesting() || pauseState.serial() != serial || now >= pauseState.requestedUntil()) {
            return;
        }
        if (!context.leader.inSyncTracker.isReadyForPause(voter)) {
            return;
        }
        PauseState updated = pauseState.confirmedBy(voter);
        boolean hasQuorum = updated.confirmed().size() >= context.members.quorum();
        set(hasQuorum ? updated.granted() : updated);
        if (hasQuorum) {
            context.emit(new Action.ExtendLease(updated.requestedUntil()));
            context.log("cluster paused for " + Durations.format(updated.requestedUntil() - now) + " (" + updated.note()
                    + ")");
        }
    }

    // ---------------------------------------------------------------- ending a pause

    void tick(LeaderState leadership) {
        PauseState pauseState = leadership.pauseState();
        if (pauseState.isActive() && now >= endTime(pauseState)) {
            end("its duration has elapsed");
        } else if (pauseState.isRequesting() && now >= pauseState.deadline()) {
            cancelRequest("only " + pauseState.confirmed().size() + " of "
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
    void cancelRequest(String reason) {
        LeaderState leadership = state.leadership.orElseThrow();
        if (leadership.pauseState().isRequesting()) {
            set(leadership.pauseState().cancelled());
            context.log("pause request cancelled: " + reason);
            context.leader.renew();
        }
    }

    void onResume() {
        Optional<LeaderState> leadership = state.leadership;
        if (leadership.isPresent()) {
            resume(leadership.get());
            return;
        }
        formerEpoch()
                .ifPresentOrElse(
                        epoch -> context.reply(true, "the pause of epoch " + epoch + " has ended"),
                        () -> context.reply(false, notLeaderMessage()));
    }

    private void resume(LeaderState leadership) {
        PauseState pauseState = leadership.pauseState();
        if (pauseState.isRequesting()) {
            context.reply(true, "the pending pause request was cancelled");
            cancelRequest("the operator resumed the cluster");
        } else if (pauseState.shortening()) {
            context.reply(true, "the pause is ending");
        } else if (!pauseState.isInForce(now)) {
            context.reply(false, "the cluster is not paused");
        } else if (leadership.stage() instanceof Stage.Down) {
            context.reply(true, "the pause has ended; mfsmaster is no longer running, so a standby will take over");
            end("the operator resumed the cluster");
        } else if (now >= leadership.lease().until()) {
            context.reply(
                    false,
                    "the leader cannot reach a quorum and would have to stop serving without the pause."
                            + " Restore the quorum first, or wait until the pause ends in "
                            + Durations.format(pauseState.extendedLeaseUntil() - now));
        } else {
            set(pauseState.asShortening());
            context.emit(new Action.ShortenLease(
                    leadership.epoch(), pauseState.serial(), leadership.lease().until()));
            context.reply(true, "the pause is ending");
        }
    }

    /**
     * Ends the pause after the guard has confirmed the shorter lease. From now on, neither this node nor its guard
     * relies on paused voters.
     */
    void onShortened(Event.LeaseShortened event) {
        boolean awaited = state.leadership
                .filter(leadership -> leadership.epoch() == event.epoch())
                .map(LeaderState::pauseState)
                .filter(pauseState -> pauseState.shortening() && pauseState.serial() == event.serial())
                .isPresent();
        if (awaited) {
            end("the operator resumed the cluster");
        }
    }

    private void end(String reason) {
        LeaderState leadership = state.leadership.orElseThrow();
        set(leadership.pauseState().ended());
        context.log("the pause has ended: " + reason);
        context.leader.renew();
        context.leader.runDeferredActions();
    }

    /**
     * Returns the epoch in which this node was the leader before its agent restarted, if voters may still be paused for
     * it. No mfsmaster serves in that epoch.
     */
    private Optional<Long> formerEpoch() {
        if (state.leadership.isPresent() || state.voter.pause().serial() <= 0) {
            return Optional.empty();
        }
        return state.voter
                .accepted()
                .last()
                .filter(last -> last.leader().equals(context.members.self()))
                .map(EpochRecord::epoch)
                .filter(epoch -> epoch == state.voter.promised());
    }

    /**
     * Ends the pause of an epoch in which this node was the leader before its agent restarted. Its mfsmaster is no
     * longer running, so the pause would only prolong the outage. The announcement is repeated until an election has
     * begun, because each voter that starts later is paused again.
     */
    void endAsFormerLeader() {
        Optional<Long> epoch = formerEpoch();
        if (epoch.isEmpty() || state.resignationNotice.isPresent()) {
            return;
        }
        Pause known = state.voter.pause();
        if (known.durationNanos() > 0) {
            context.voter.release(new Pause(known.serial() + 1, 0, ""));
            context.log("the pause has ended: its leader's agent was restarted");
        }
        context.leader.announce(new PauseEnded(epoch.get(), state.voter.pause().serial()));
    }

    private String notLeaderMessage() {
        if (!context.voter.isPaused()) {
            return "this node is not aware of any pause";
        }
        return "only "
                + state.voter.accepted().last().orElseThrow().leader()
                + ", which started the pause, can end it; this node remains paused for another "
                + Durations.format(state.voter.pausedUntil() - now);
    }

    private void set(PauseState pauseState) {
        context.updateLeadership(state.leadership.orElseThrow().withPauseState(pauseState));
    }
}
