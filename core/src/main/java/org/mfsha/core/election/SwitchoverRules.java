package org.mfsha.core.election;

import java.util.Comparator;
import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.LeaderState.Stage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;

/** Runs a switchover: the leader drains its clients, waits for the target to catch up, and resigns in its favour. */
final class SwitchoverRules {
    private SwitchoverRules() {}

    /** The node that would become the leader, or the reason why a switchover is not possible. */
    private sealed interface Choice {
        record Successor(NodeId node) implements Choice {}

        record NoSuccessor(String reason) implements Choice {}
    }

    static void onSwitchover(Context context, Event.SwitchoverRequested request) {
        switch (choose(context, request.target())) {
            case Choice.NoSuccessor(String reason) -> context.reply(false, reason);
            case Choice.Successor(NodeId target) -> {
                LeaderState leadership = context.state.leadership.orElseThrow();
                long deadline = context.now + context.timing.switchoverNanos();
                context.updateLeadership(leadership.withStage(new Stage.Draining(target, deadline)));
                context.emit(new Action.Drain(leadership.epoch()));
                context.reply(true, "switching over to " + target);
            }
        }
    }

    static void onDryRun(Context context, Event.SwitchoverDryRun dryRun) {
        switch (choose(context, dryRun.target())) {
            case Choice.NoSuccessor(String reason) -> context.reply(false, reason);
            case Choice.Successor(NodeId target) -> context.reply(true, target.name());
        }
    }

    private static Choice choose(Context context, Optional<NodeId> requestedTarget) {
        Optional<String> blocker = switchoverBlocker(context);
        if (blocker.isPresent()) {
            return new Choice.NoSuccessor(blocker.get());
        }
        LeaderState leadership = context.state.leadership.orElseThrow();
        Optional<NodeId> target = requestedTarget.or(() -> preferredSuccessor(context, leadership));
        Optional<String> problem = target.map(node -> targetProblem(context, leadership, node))
                .orElse(Optional.of("no hot standby is available"));
        return problem.map(reason -> (Choice) new Choice.NoSuccessor(reason))
                .orElseGet(() -> new Choice.Successor(target.get()));
    }

    private static Optional<String> switchoverBlocker(Context context) {
        Optional<LeaderState> leadership = context.state.leadership;
        if (leadership.isEmpty()) {
            return Optional.of(LeaderRules.notLeaderMessage(context, "the cluster has no leader"));
        }
        if (leadership.get().pauseState().isActive()) {
            return Optional.of("the cluster is paused: resume it first");
        }
        if (leadership.get().suspended() || !(leadership.get().stage() instanceof Stage.Serving)) {
            return Optional.of("this node is the leader but is not serving normally at the moment: try again shortly");
        }
        return Optional.empty();
    }

    private static Optional<NodeId> preferredSuccessor(Context context, LeaderState leadership) {
        return context.members.candidates().stream()
                .filter(node -> targetProblem(context, leadership, node).isEmpty())
                .max(Comparator.comparing(node -> leadership.peers().get(node).position()));
    }

    private static Optional<String> targetProblem(Context context, LeaderState leadership, NodeId node) {
        if (node.equals(context.members.self())) {
            return Optional.of(node + " is already the leader");
        }
        if (!context.members.candidates().contains(node)) {
            return Optional.of(node + " is not a candidate; candidates are " + context.members.candidates());
        }
        Optional<ReplicaStatus> status = Optional.ofNullable(leadership.peers().get(node));
        if (status.isEmpty()) {
            return Optional.of(node + " has not replied since this node became the leader");
        }
        if (!leadership.lease().grants().isGrantedBy(node, context.now - context.timing.leaseNanos())) {
            return Optional.of(node + " is not responding"); // Avoid blocking clients needlessly.
        }
        return isHotFollower(leadership, status.get()) ? Optional.empty() : Optional.of(node + " is not a hot standby");
    }

    private static boolean isHotFollower(LeaderState leadership, ReplicaStatus status) {
        return status.hot() && leadership.lineage().normalise(status.position()).epoch() == leadership.epoch();
    }

    static void onDrained(Context context, Event.Drained event) {
        LeaderRules.leadershipIncluding(context, event.epoch()).ifPresent(leadership -> {
            if (leadership.stage() instanceof Stage.Draining(NodeId target, long deadline)) {
                context.updateLeadership(
                        leadership.withStage(new Stage.AwaitingSuccessor(target, event.end(), deadline)));
                LeaseRules.renew(context);
                continueSwitchover(context);
            }
        });
    }

    static void onDrainFailed(Context context, Event.DrainFailed event) {
        if (LeaderRules.leadershipIncluding(context, event.epoch()).isPresent()) {
            cancelSwitchover(context, event.reason());
        }
    }

    static void continueSwitchover(Context context) {
        LeaderState leadership = context.state.leadership.orElseThrow();
        if (leadership.stage() instanceof Stage.AwaitingSuccessor(NodeId target, Position end, long _)
                && Optional.ofNullable(leadership.peers().get(target))
                        .filter(status -> isHotFollower(leadership, status)
                                && status.position().version() >= end.version())
                        .isPresent()) {
            ResignationRules.resign(context, leadership, end, Optional.of(target), "switchover to " + target);
        }
    }

    static void cancelSwitchover(Context context, String reason) {
        LeaderState leadership = context.state.leadership.orElseThrow();
        if (leadership.stage().isSwitchingOver()) {
            context.updateLeadership(leadership.withStage(new Stage.Serving()));
            context.emit(new Action.Undrain(leadership.epoch()));
            context.log("switchover cancelled: " + reason);
        }
    }
}
