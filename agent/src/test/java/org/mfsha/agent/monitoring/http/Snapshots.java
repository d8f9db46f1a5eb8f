package org.mfsha.agent.monitoring.http;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.network.crypto.DropReason;
import org.mfsha.agent.network.transport.TransportHealth;
import org.mfsha.core.history.Position;
import org.mfsha.node.status.ArchiveStatus;
import org.mfsha.node.status.NodeStatus;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.RecoveryStatus;
import org.mfsha.node.status.Role;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.StatusExamples;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.status.Verification;

/** Creates {@link Snapshot} values for a cluster with the leader m1, the hot standby m2 and the witness w1. */
final class Snapshots {
    static final long AT_MILLIS = 1_790_000_000_000L;

    static final TakeoverRecord TAKEOVER = new TakeoverRecord(
            4,
            "m1",
            Optional.of("m2"),
            "lease-lost",
            Instant.parse("2026-09-21T14:13:20.500Z"),
            Optional.of(Instant.parse("2026-09-21T14:13:20.600Z")),
            List.of(new TakeoverRecord.Phase("vote", 20_000), new TakeoverRecord.Phase("announce", 30_000)),
            List.of("removed \"/payroll/secret\""),
            7,
            false,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty());

    private Snapshots() {}

    static NodeStatus node(String name, String role, boolean hot, long lag) {
        boolean candidate = name.startsWith("m");
        boolean reachable = !role.equals("unreachable");
        return new NodeStatus(
                name,
                candidate ? "candidate" : "witness",
                RecordJson.read(Role.class, role),
                reachable,
                hot,
                candidate && !hot && !role.equals("leader") ? Optional.of("loading metadata") : Optional.empty(),
                4,
                candidate ? Optional.of(new Position(4, 1_000 - lag)) : Optional.empty(),
                candidate ? Optional.of(lag) : Optional.empty(),
                candidate ? Optional.of("4.57.5") : Optional.empty(),
                Optional.of(40L),
                Optional.of(-3L),
                List.of(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    /** Returns the snapshot of a healthy cluster as seen by the given node. */
    static Snapshot seenBy(String node) {
        return of(
                node,
                430,
                node("m1", "leader", false, 0),
                node("m2", "standby", true, 3),
                node("w1", "witness", false, 0));
    }

    /** Returns the snapshot of the witness with the given timestamp and disk problem. */
    static Snapshot ofWitness(long atMillis, Optional<String> diskProblem) {
        Snapshot healthy = seenBy("w1");
        return new Snapshot(
                atMillis,
                healthy.status(),
                healthy.coreIdleMillis(),
                healthy.takeovers(),
                healthy.takeoverCounts(),
                healthy.transport(),
                healthy.archive(),
                healthy.verification(),
                diskProblem,
                healthy.processStats());
    }

    /** Returns the snapshot of the witness with the given recovery status of the leader. */
    static Snapshot recovering(RecoveryStatus recovery) {
        return withStatus(StatusExamples.recovering(seenBy("w1").status(), recovery));
    }

    /** Returns the snapshot of the witness with another status. */
    static Snapshot withStatus(Status status) {
        Snapshot healthy = seenBy("w1");
        return new Snapshot(
                healthy.atMillis(),
                status,
                healthy.coreIdleMillis(),
                healthy.takeovers(),
                healthy.takeoverCounts(),
                healthy.transport(),
                healthy.archive(),
                healthy.verification(),
                healthy.diskProblem(),
                healthy.processStats());
    }

    /** Returns the snapshot of a leader that lists one problem. */
    static Snapshot withProblem(ProblemId id) {
        return of(
                "m1",
                430,
                id.problem(Problem.CLUSTER, "details", ""),
                node("m1", "leader", false, 0),
                node("m2", "standby", true, 3));
    }

    static Snapshot of(String node, long leaseMillis, NodeStatus... nodes) {
        return of(node, leaseMillis, ProblemId.CHANGES_LOST.problem(Problem.CLUSTER, "7 changes were lost", ""), nodes);
    }

    private static Snapshot of(String node, long leaseMillis, Problem problem, NodeStatus... nodes) {
        Optional<String> leader = List.of(nodes).stream()
                .filter(each -> each.role() == Role.LEADER)
                .map(NodeStatus::name)
                .findFirst();
        return new Snapshot(
                AT_MILLIS,
                StatusExamples.of(
                                node,
                                leader,
                                "only 1 of 3 nodes are reachable",
                                4,
                                leaseMillis,
                                List.of(nodes),
                                List.of(problem))
                        .withLastTakeover(Optional.of(TAKEOVER)),
                120,
                List.of(TAKEOVER),
                Map.of(TAKEOVER.reason(), 1L),
                new TransportHealth(5, 1, 4, Map.of(DropReason.UNKNOWN_SENDER, 2L), List.of(), Optional.empty()),
                Optional.of(new ArchiveStatus(3, 4_096, AT_MILLIS)),
                Optional.of(new Verification(
                        Instant.ofEpochMilli(AT_MILLIS), Verification.Result.EQUAL, 5, "equal", List.of(), 2_100)),
                Optional.empty(),
                () -> new ProcessStats(1_500, 90L << 20, AT_MILLIS, 60));
    }
}
