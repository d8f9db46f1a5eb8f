package org.mfsha.agent.monitoring.http;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.node.status.Impact;
import org.mfsha.node.status.NodeStatus;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.Redundancy;
import org.mfsha.node.status.Role;
import org.mfsha.node.status.Severity;
import org.mfsha.node.status.Status;

/** Evaluates the health checks used by load balancers and monitoring systems. Has no side effects. */
final class Health {
    /**
     * The inactivity after which the core thread counts as stalled. It normally runs four times a second and blocks
     * only to write a small file.
     */
    static final long STALL_TIMEOUT_MILLIS = 5_000;

    private static final String CANDIDATE = "candidate";

    /**
     * The result of a health check.
     *
     * @param passed whether the node passed the check
     * @param message a one-sentence explanation, sent as the response body
     */
    record Result(boolean passed, String message) {
        static Result pass(String message) {
            return new Result(true, message);
        }

        static Result fail(String message) {
            return new Result(false, message);
        }
    }

    private Health() {}

    /** Checks that this node is the leader and its mfsmaster is serving. */
    static Result leader(Snapshot snapshot) {
        Status status = snapshot.status();
        if (snapshot.isServing()) {
            return Result.pass(status.node() + " is the leader and is serving, epoch " + status.epoch());
        }
        if (snapshot.isLeader()) {
            return Result.fail(status.node() + " is the leader, but is not serving because its lease has expired");
        }
        return Result.fail(status.node() + " is not serving; "
                + status.leader()
                        .map(leader -> "the leader is " + leader)
                        .orElseGet(() -> "the cluster has no leader: "
                                + status.noLeaderReason().orElse("the reason is not known yet")));
    }

    /**
     * Checks that this node is a hot standby that can take over immediately.
     *
     * @param maxLag the maximum allowed lag in changelog entries; empty for no maximum
     */
    static Result standby(Snapshot snapshot, Optional<Long> maxLag) {
        NodeStatus self = snapshot.self();
        if (!self.kind().equals(CANDIDATE)) {
            return Result.fail(self.name() + (self.isRemote() ? " is a remote standby" : " is a witness"));
        }
        if (snapshot.isLeader()) {
            return Result.fail(self.name() + " is the leader");
        }
        if (!snapshot.isHotStandby()) {
            return Result.fail(self.name() + " is not ready to take over: "
                    + self.notReadyReason().orElse("its role is " + self.role().label()));
        }
        if (maxLag.isEmpty()) {
            return Result.pass(self.name() + " is a hot standby");
        }
        if (self.lagEntries().isEmpty()) {
            return Result.fail(
                    self.name() + " is a hot standby, but its lag is unknown because no leader is reachable");
        }
        long lag = self.lagEntries().get();
        return new Result(
                lag <= maxLag.get(),
                self.name() + " is a hot standby with a lag of " + lag + " changelog entries; the maximum is "
                        + maxLag.get());
    }

    /** Checks that this node is a witness and can reach a quorum. */
    static Result witness(Snapshot snapshot) {
        NodeStatus self = snapshot.self();
        if (self.kind().equals(CANDIDATE) || self.isRemote()) {
            return Result.fail(self.name() + (self.isRemote() ? " is a remote standby" : " is a candidate"));
        }
        if (self.role() == Role.SUPERSEDED) {
            return Result.fail(self.name() + " belongs to a cluster that was superseded");
        }
        List<NodeStatus> voters = snapshot.status().nodes().stream()
                .filter(node -> !node.isRemote())
                .toList();
        int nodes = voters.size();
        long reachable = voters.stream().filter(NodeStatus::reachable).count();
        return new Result(
                reachable > nodes / 2,
                self.name() + " is a witness and can reach " + reachable + " of " + nodes + " nodes");
    }

    /**
     * Checks that this node can persist votes and is fulfilling its role as leader, hot standby, witness or remote
     * standby.
     */
    static Result ready(Snapshot snapshot, Optional<Long> maxLag) {
        if (snapshot.diskProblem().isPresent()) {
            return Result.fail(snapshot.diskProblem().get());
        }
        if (snapshot.self().isRemote()) {
            return remote(snapshot.self(), maxLag);
        }
        if (!snapshot.self().kind().equals(CANDIDATE)) {
            return witness(snapshot);
        }
        // A critical degradation also makes a standby not ready, because clients would stall once it had taken over.
        Optional<String> stall = Stream.concat(
                        snapshot.self().degradations().stream()
                                .filter(found -> found.id().severity() == Severity.CRITICAL)
                                .map(Problem::message),
                        snapshot.status().problems().stream()
                                .filter(problem ->
                                        snapshot.isLeader() && problem.id().impact() == Impact.OUTAGE)
                                // Missing chunkservers must not make the leader unready, because an orchestrator may
                                // start them only after it is ready.
                                .filter(problem -> problem.id() != ProblemId.NO_CHUNKSERVERS)
                                .map(Problem::message))
                .findFirst();
        if (stall.isPresent()) {
            return Result.fail(snapshot.self().name() + " cannot serve clients: " + stall.get());
        }
        return snapshot.isLeader() ? leader(snapshot) : standby(snapshot, maxLag);
    }

    private static Result remote(NodeStatus self, Optional<Long> maxLag) {
        if (self.notReadyReason().isPresent() || self.lagEntries().isEmpty()) {
            return Result.fail(self.name() + " is not replicating: "
                    + self.notReadyReason().orElse("no leader is reachable"));
        }
        long lag = self.lagEntries().get();
        return new Result(
                lag <= maxLag.orElse(lag),
                self.name() + " is a remote standby with a lag of " + lag + " changelog entries");
    }

    /** Checks that the cluster can lose any one host now. */
    static Result redundant(Snapshot snapshot) {
        Redundancy answer = snapshot.status().redundancy().orElseThrow();
        return new Result(answer.canLoseHost(), answer.reason());
    }

    /** Checks that the agent's core thread is running, regardless of the state of the cluster. */
    static Result alive(Snapshot snapshot) {
        return snapshot.coreIdleMillis() < STALL_TIMEOUT_MILLIS
                ? Result.pass("the agent on " + snapshot.status().node() + " is running")
                : Result.fail(
                        "the core thread of the agent on " + snapshot.status().node() + " has been stalled for "
                                + snapshot.coreIdleMillis() / 1_000 + " s; check the disk and the agent's log");
    }
}
