package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.election.LeaderState.Stage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;

/** Handles events about the leader's mfsmaster: start, failure to start, hang, exit and salvage. */
final class MasterRules {
    private MasterRules() {}

    static void onLocalStatus(Context context, ReplicaStatus status) {
        Optional<Long> started = context.state
                .leadership
                .filter(leadership -> !(leadership.stage() instanceof Stage.Elected))
                .map(LeaderState::epoch);
        context.state.localStatus = started.map(status::servingIn).orElseGet(() -> withKnownEpoch(context, status));
    }

    static ReplicaStatus withKnownEpoch(Context context, ReplicaStatus status) {
        return new ReplicaStatus(
                context.state.voter.accepted().withKnownEpoch(status.position()),
                status.metadataId(),
                status.hot(),
                status.caughtUp());
    }

    static void onListening(Context context, Event.MasterListening event) {
        LeaderRules.leadershipIncluding(context, event.epoch())
                .filter(leadership -> leadership.stage() instanceof Stage.Starting)
                .ifPresent(leadership -> context.updateLeadership(leadership.withStage(new Stage.Serving())));
    }

    static void onFailed(Context context, Event.MasterFailed event) {
        Optional<LeaderState> served = LeaderRules.leadershipIncluding(context, event.epoch());
        if (served.filter(leadership -> !(leadership.stage() instanceof Stage.Starting))
                .isPresent()) {
            onLost(context, new Event.MasterLost(event.epoch(), event.reason()));
            return;
        }
        served.ifPresent(leadership -> {
            context.log("could not start mfsmaster in epoch " + leadership.epoch() + ": " + event.reason());
            ResignationRules.resign(context, leadership, leadership.startPosition(), Optional.empty(), event.reason());
        });
    }

    static void onLost(Context context, Event.MasterLost event) {
        LeaderRules.leadershipIncluding(context, event.epoch())
                .filter(MasterRules::hasMaster)
                .ifPresent(leadership -> {
                    context.log(
                            "mfsmaster of epoch " + leadership.epoch() + " is no longer running: " + event.reason());
                    if (leadership.pauseState().isInForce(context.now)) {
                        context.updateLeadership(leadership.withStage(new Stage.Down(event.reason())));
                        PauseRules.cancelRequest(context, "mfsmaster is no longer running");
                    } else {
                        PauseRules.cancelRequest(context, "mfsmaster is no longer running");
                        salvage(context);
                    }
                });
    }

    private static boolean hasMaster(LeaderState leadership) {
        return !(leadership.stage() instanceof Stage.Salvaging || leadership.stage() instanceof Stage.Down);
    }

    private static void salvage(Context context) {
        LeaderState leadership = context.state.leadership.orElseThrow();
        long deadline = context.now + context.timing.switchoverNanos();
        context.updateLeadership(leadership.withStage(new Stage.Salvaging(deadline)));
        context.emit(new Action.Salvage(leadership.epoch()));
    }

    static void onHangs(Context context, Event.MasterHangs event) {
        LeaderRules.leadershipIncluding(context, event.epoch())
                .filter(MasterRules::hasMaster)
                .ifPresent(leadership -> {
                    PauseState pauseState = leadership.pauseState();
                    if (!pauseState.isInForce(context.now)) {
                        context.emit(new Action.KillMaster(leadership.epoch(), event.reason()));
                    } else if (pauseState.ignoredHang().isEmpty()) {
                        context.log("mfsmaster is not responding, but is not killed because the cluster is paused: "
                                + event.reason());
                        context.state.leadership = Optional.of(
                                leadership.withPauseState(pauseState.ignoringHang(Optional.of(event.reason()))));
                    }
                });
    }

    static void onResponsive(Context context, Event.MasterResponsive event) {
        LeaderRules.leadershipIncluding(context, event.epoch())
                .ifPresent(leadership -> context.state.leadership = Optional.of(
                        leadership.withPauseState(leadership.pauseState().ignoringHang(Optional.empty()))));
    }

    /**
     * Runs the action that was deferred during a pause: salvages an mfsmaster that has exited, or kills one that hangs.
     */
    static void runDeferredActions(Context context, Optional<String> ignoredHang) {
        LeaderState leadership = context.state.leadership.orElseThrow();
        if (leadership.stage() instanceof Stage.Down) {
            salvage(context);
        } else {
            ignoredHang.ifPresent(reason -> context.emit(new Action.KillMaster(leadership.epoch(), reason)));
        }
    }

    static void onSalvaged(Context context, Event.Salvaged event) {
        LeaderRules.leadershipIncluding(context, event.epoch())
                .filter(leadership -> leadership.stage() instanceof Stage.Salvaging)
                .ifPresent(leadership -> ResignationRules.resign(
                        context,
                        leadership,
                        endOfService(context, leadership, event),
                        Optional.empty(),
                        "the leader's mfsmaster exited or was killed"));
    }

    /**
     * Returns the log position to announce in the resignation. The epoch has served clients, so the position must be in
     * this epoch even if none of its entries remain on this node's disk.
     */
    private static Position endOfService(Context context, LeaderState leadership, Event.Salvaged event) {
        return leadership.includesEpoch(event.end().epoch()) ? event.end() : salvageableEnd(context, leadership);
    }

    /** Returns the last known log position, which is used if the salvage yields no position in time. */
    static Position salvageableEnd(Context context, LeaderState leadership) {
        return new Position(
                leadership.epoch(), context.state.localStatus.position().version());
    }
}
