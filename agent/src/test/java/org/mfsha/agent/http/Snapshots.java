package org.mfsha.agent.http;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.security.Rejection;
import org.mfsha.agent.status.ArchiveStatus;
import org.mfsha.agent.status.NodeStatus;
import org.mfsha.agent.status.RecoveryStatus;
import org.mfsha.agent.status.StatusExamples;
import org.mfsha.agent.status.TakeoverRecord;
import org.mfsha.agent.status.Verification;
import org.mfsha.agent.transport.TransportHealth;
import org.mfsha.core.history.Position;

/** A cluster of m1, which leads, m2, its hot standby, and the witness w1, as each of them sees it. */
final class Snapshots {
    static final long AT_MILLIS = 1_790_000_000_000L;

    static final TakeoverRecord TAKEOVER = new TakeoverRecord(
            4,
            "m1",
            Optional.of("m2"),
            "lease-lost",
            Instant.parse("2026-09-21T14:13:20.500Z"),
            Optional.of(Instant.parse("2026-09-21T14:13:20.600Z")),
            List.of(new TakeoverRecord.Phase("asking", 20_000), new TakeoverRecord.Phase("announce", 30_000)),
            List.of("removed \"/payroll/secret\""),
            7,
            false,
            Optional.empty());

    private Snapshots() {}

    static NodeStatus node(String name, String role, boolean hot, long behind) {
        boolean candidate = name.startsWith("m");
        boolean reachable = !role.equals("unreachable");
        return new NodeStatus(
                name,
                candidate ? "candidate" : "witness",
                role,
                reachable,
                hot,
                candidate && !hot && !role.equals("leader") ? Optional.of("loading metadata") : Optional.empty(),
                4,
                candidate ? Optional.of(new Position(4, 1_000 - behind)) : Optional.empty(),
                candidate ? Optional.of(behind) : Optional.empty(),
                candidate ? Optional.of("4.57.5") : Optional.empty(),
                Optional.of(40L),
                Optional.of(-3L),
                List.of());
    }

    /** All is well. */
    static Snapshot seenBy(String node) {
        return of(
                node,
                430,
                node("m1", "leader", false, 0),
                node("m2", "standby", true, 3),
                node("w1", "witness", false, 0));
    }

    /** The witness at a time, and what is wrong with its disk. */
    static Snapshot ofWitness(long atMillis, Optional<String> diskProblem) {
        Snapshot well = seenBy("w1");
        return new Snapshot(
                atMillis,
                well.status(),
                well.silenceMillis(),
                well.leaseMillis(),
                well.takeovers(),
                well.transport(),
                well.archive(),
                well.verification(),
                diskProblem,
                well.usage());
    }

    /** The witness with a report of the leader's recovery. */
    static Snapshot recovering(RecoveryStatus recovery) {
        Snapshot well = seenBy("w1");
        return new Snapshot(
                well.atMillis(),
                StatusExamples.recovering(well.status(), recovery),
                well.silenceMillis(),
                well.leaseMillis(),
                well.takeovers(),
                well.transport(),
                well.archive(),
                well.verification(),
                well.diskProblem(),
                well.usage());
    }

    static Snapshot of(String node, long leaseMillis, NodeStatus... nodes) {
        Optional<String> leader = List.of(nodes).stream()
                .filter(each -> each.role().equals("leader"))
                .map(NodeStatus::name)
                .findFirst();
        return new Snapshot(
                AT_MILLIS,
                StatusExamples.of(
                                node,
                                leader,
                                "only 1 of 3 nodes are here",
                                4,
                                leaseMillis,
                                List.of(nodes),
                                List.of("7 changes were lost"))
                        .with(Optional.of(TAKEOVER)),
                120,
                leader.map(_ -> leaseMillis),
                List.of(TAKEOVER),
                new TransportHealth(5, 1, 4, Map.of(Rejection.UNKNOWN_SENDER, 2L), List.of(), Optional.empty()),
                Optional.of(new ArchiveStatus(3, 4_096, AT_MILLIS)),
                Optional.of(new Verification(
                        Instant.ofEpochMilli(AT_MILLIS), Verification.Result.EQUAL, 5, "equal", List.of(), 2_100)),
                Optional.empty(),
                () -> new Usage(1_500, 90L << 20, AT_MILLIS, 60));
    }
}
