package org.mfsha.core.election;

import static java.util.Objects.requireNonNull;

import java.util.Comparator;
import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.LeaderState.Stage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * Runs a switchover for the {@link Leader}: drains the clients, waits for the target to catch up, and resigns in its
 * favour.
 */
final class Switchover extends Role {
    Switchover(Context context) {
        super(context);
    }

    /** The node that would become the leader, or the reason why a switchover is not possible. */
    private sealed interface Choice {
        record Successor(NodeId node) implements Choice {}

        record NoSuccessor(String reason) implements Choice {}
    }

    void onRequest(Event.SwitchoverRequested request) {
        switch (choose(request.target())) {
            case Choice.NoSuccessor(String reason) -> context.reply(false, reason);
            case Choice.Successor(NodeId target) -> {
                LeaderState leadership = state.leadership.orElseThrow();
                long deadline = now + timing.switchoverNanos();
                context.updateLeadership(leadership.withStage(new Stage.Draining(target, deadline)));
                context.emit(new Action.Drain(
                        leadership.epoch(), request.awaitReplay() ? Optional.of(target) : Optional.empty()));
                context.reply(true, "switching over to " + target);
            }
        }
    }

    void onDryRun(Event.SwitchoverDryRun dryRun) {
        switch (choose(dryRun.target())) {
            case Choice.NoSuccessor(String reason) -> context.reply(false, reason);
            case Choice.Successor(NodeId target) -> context.reply(true, target.name());
        }
    }

    /** Returns whether a switchover to the given node would be accepted now. */
    boolean isPossibleTo(NodeId target) {
        return choose(Optional.of(target)) instanceof Choice.Successor;
    }

    private Choice choose(Optional<NodeId> requestedTarget) {
        Optional<String> blocker = blocker();
        if (blocker.isPresent()) {
            return new Choice.NoSuccessor(blocker.get());
        }
        LeaderState leadership = state.leadership.orElseThrow();
        Optional<NodeId> target = requestedTarget.or(() -> preferredSuccessor(leadership));
        Optional<String> problem =
                target.map(node -> targetProblem(leadership, node)).orElse(Optional.of("no hot standby is available"));
        return problem.map(reason -> (Choice) new Choice.NoSuccessor(reason))
                .orElseGet(() -> new Choice.Successor(target.get()));
    }

    private Optional<String> blocker() {
        Optional<LeaderState> leadership = state.leadership;
        if (leadership.isEmpty()) {
            return Optional.of(context.leader.notLeaderMessage("the cluster has no leader"));
        }
        if (leadership.get().pauseState().isActive()) {
            return Optional.of("the cluster is paused: resume it first");
        }
        if (leadership.get().suspended() || !(leadership.get().stage() instanceof Stage.Serving)) {
            return Optional.of("this node is the leader but is not serving normally at the moment: try again shortly");
        }
        return Optional.empty();
    }

    private Optional<NodeId> preferredSuccessor(LeaderState leadership) {
        return context.members.candidates().stream()
                .filter(node -> targetProblem(leadership, node).isEmpty())
                .max(Comparator.comparing(
                        node -> requireNonNull(leadership.peers().get(node)).position()));
    }

    private Optional<String> targetProblem(LeaderState leadership, NodeId node) {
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
        if (!leadership.lease().grants().isGrantedBy(node, now - timing.leaseNanos())) {
            return Optional.of(node + " is not responding"); // Avoid blocking clients needlessly.
        }
        return isHotFollower(leadership, status.get()) ? Optional.empty() : Optional.of(node + " is not a hot standby");
    }

    private static boolean isHotFollower(LeaderState leadership, ReplicaStatus status) {
        return status.hot() && leadership.lineage().normalise(status.position()).epoch() == leadership.epoch();
    }

    void onDrained(Event.Drained event) {
        state.leadershipIncluding(event.epoch()).ifPresent(leadership -> {
            if (leadership.stage() instanceof Stage.Draining(NodeId target, long deadline)) {
                context.updateLeadership(
                        leadership.withStage(new Stage.AwaitingSuccessor(target, event.end(), deadline)));
                context.leader.renew();
                tryComplete();
            } else {
                resignIfDecided();
            }
        });
    }

    void onDrainFailed(Event.DrainFailed event) {
        if (state.leadershipIncluding(event.epoch()).isPresent()) {
            cancel(event.reason());
            resignIfDecided();
        }
    }

    void tryComplete() {
        LeaderState leadership = state.leadership.orElseThrow();
        if (leadership.stage() instanceof Stage.AwaitingSuccessor(NodeId target, Position end, long deadline)
                && Optional.ofNullable(leadership.peers().get(target))
                        .filter(status -> isHotFollower(leadership, status)
                                && status.position().version() >= end.version())
                        .isPresent()) {
            context.updateLeadership(leadership.withStage(new Stage.Resigning(target, end, deadline)));
            context.emit(new Action.FinalDrain(leadership.epoch()));
        }
    }

    /** Completes a switchover that can no longer be cancelled, whatever the result of its final drain. */
    void resignIfDecided() {
        LeaderState leadership = state.leadership.orElseThrow();
        if (leadership.stage() instanceof Stage.Resigning(NodeId target, Position end, long _)) {
            context.leader.resign(leadership, end, Optional.of(target), "switchover to " + target);
        }
    }

    void cancel(String reason) {
        LeaderState leadership = state.leadership.orElseThrow();
        if (leadership.stage().isCancellableSwitchover()) {
            context.updateLeadership(leadership.withStage(new Stage.Serving()));
            context.emit(new Action.Undrain(leadership.epoch()));
            context.log("switchover cancelled: " + reason);
        }
    }
}
