package org.mfsha.agent.monitoring.http;

import static org.mfsha.agent.monitoring.http.Metric.gauge;
import static org.mfsha.agent.monitoring.http.Metric.gauges;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.mfsha.node.status.NodeStatus;
import org.mfsha.node.status.PauseStatus;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.ProgramVersion;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.Scope;
import org.mfsha.node.status.SynchronousStatus;

/**
 * Defines the metrics about leadership, standby readiness and replication lag, for this node and for its peers as seen
 * from this node.
 */
final class ClusterMetrics {
    static final List<Metric> ALL = List.of(
            gauges(
                    "mfsha_info",
                    "Always 1. The labels contain the node name, the node kind "
                            + "(candidate, witness or remote) and the mfsha version.",
                    snapshot -> List.of(Sample.of(1)
                            .withLabel("node", snapshot.status().node())
                            .withLabel("kind", snapshot.self().kind())
                            .withLabel("version", ProgramVersion.get()))),
            gauge(
                    "mfsha_leader",
                    "1 if this node is the leader and its mfsmaster is serving, otherwise 0.",
                    snapshot -> oneIf(snapshot.isServing())),
            gauge(
                    "mfsha_hot_standby",
                    "1 if this node is a hot standby that can take over immediately, otherwise 0.",
                    snapshot -> oneIf(snapshot.isHotStandby())),
            gauges(
                    "mfsha_degraded",
                    "1 if this node is degraded for the given cause, otherwise 0. A takeover by a "
                            + "degraded node, or one that needs its vote, would be slow or harm clients.",
                    snapshot -> Stream.of(ProblemId.values())
                            .filter(id -> id.scope() == Scope.DEGRADATION)
                            .map(cause -> Sample.of(oneIf(snapshot.self().degradations().stream()
                                            .anyMatch(degradation -> degradation.id() == cause)))
                                    .withLabel("cause", cause.label())
                                    .withLabel(
                                            "severity",
                                            RecordJson.label(cause.onNode(snapshot.isLeader())
                                                    .severity())))
                            .toList()),
            gauges(
                    "mfsha_replication_lag_entries",
                    "Number of changelog entries by which this node is behind "
                            + "the leader. Absent while no leader is reachable.",
                    snapshot -> snapshot.self().lagEntries().stream()
                            .map(Sample::of)
                            .toList()),
            gauge(
                    "mfsha_lease_remaining_seconds",
                    "Time until this node's leader lease expires unless it is "
                            + "renewed. 0 if this node is not the leader.",
                    snapshot -> snapshot.status().leaseRemainingMillis() / Metrics.MILLIS_PER_SECOND),
            gauge(
                    "mfsha_epoch",
                    "Latest leadership epoch known to this node.",
                    snapshot -> snapshot.status().epoch()),
            gauge(
                    "mfsha_pause_remaining_seconds",
                    "Time until the current failover pause (`mfsha pause`) expires. 0 if failover is not paused.",
                    snapshot -> snapshot.status()
                                    .pause()
                                    .map(PauseStatus::remainingMillis)
                                    .orElse(0L)
                            / Metrics.MILLIS_PER_SECOND),
            gauges(
                    "mfsha_synchronous_standbys",
                    "Number of synchronous standbys, which have every "
                            + "acknowledged change. Absent if SYNCHRONOUS is off.",
                    snapshot -> snapshot.status().synchronous().stream()
                            .map(sync -> Sample.of(sync.standbys().size()))
                            .toList()),
            gauges(
                    "mfsha_synchronous_standbys_changed_timestamp_seconds",
                    "Unix time at which the set of synchronous standbys last changed.",
                    snapshot -> snapshot.status().synchronous().stream()
                            .map(sync -> Sample.of(sync.since().toEpochMilli() / Metrics.MILLIS_PER_SECOND))
                            .toList()),
            Metric.counters(
                    "mfsha_synchronous_fallbacks_total",
                    "Times that this node, as the leader, lost its last synchronous standby and continued without one.",
                    snapshot -> snapshot.status().synchronous().map(SynchronousStatus::fallbacks).stream()
                            .map(count -> Sample.of(count))
                            .toList()),
            Metric.counters(
                    "mfsha_unprotected_seconds_total",
                    "Time for which this node has served without a synchronous standby although SYNCHRONOUS is on.",
                    snapshot -> snapshot.status().synchronous().map(SynchronousStatus::unprotectedMillis).stream()
                            .map(millis -> Sample.of(millis / Metrics.MILLIS_PER_SECOND))
                            .toList()),
            gauges(
                    "mfsha_synchronous_wait_seconds",
                    "Time that replies to clients waited on this leader for the "
                            + "synchronous standbys, averaged over five seconds.",
                    snapshot -> snapshot.status().synchronous().flatMap(SynchronousStatus::waitMicros).stream()
                            .map(micros -> Sample.of(micros / 1e6))
                            .toList()),
            gauges(
                    "mfsha_backup_timestamp_seconds",
                    "Unix time of the newest backup that `mfsha backup` has made on any node.",
                    snapshot -> snapshot.status().lastBackup().stream()
                            .map(backup -> Sample.of(backup.at().toEpochMilli() / Metrics.MILLIS_PER_SECOND))
                            .toList()),
            gauges(
                    "mfsha_problems",
                    "Number of problems with the given ID, severity and impact in `mfsha status` on this node.",
                    snapshot -> Stream.of(ProblemId.values())
                            .filter(id -> id.scope() != Scope.DOCTOR)
                            .map(id -> Sample.of(countProblems(snapshot, id))
                                    .withLabel("id", id.label())
                                    .withLabel("severity", RecordJson.label(id.severity()))
                                    .withLabel("impact", RecordJson.label(id.impact())))
                            .toList()),
            gauges(
                    "mfsha_peer_reachable",
                    "1 if this node is receiving messages from the peer's agent, otherwise 0.",
                    ofPeers(peer -> Optional.of(oneIf(peer.reachable())))),
            gauges(
                    "mfsha_peer_replication_lag_entries",
                    "Number of changelog entries by which the peer is behind the "
                            + "leader, based on a report that is up to 0.5 s old.",
                    ofPeers(peer -> peer.lagEntries().map(Long::doubleValue))),
            gauges(
                    "mfsha_peer_clock_offset_seconds",
                    "Offset of the peer's wall clock from this node's. Positive if the peer's clock is ahead.",
                    ofPeers(peer -> peer.reachable()
                            ? peer.clockOffsetMillis().map(millis -> millis / Metrics.MILLIS_PER_SECOND)
                            : Optional.empty())));

    private ClusterMetrics() {}

    private static double countProblems(Snapshot snapshot, ProblemId id) {
        return (double) snapshot.status().problems().stream()
                .filter(problem -> problem.id() == id)
                .count();
    }

    private static double oneIf(boolean condition) {
        return condition ? 1 : 0;
    }

    private static Function<Snapshot, List<Sample>> ofPeers(Function<NodeStatus, Optional<Double>> value) {
        return snapshot -> snapshot.status().nodes().stream()
                .filter(node -> !node.name().equals(snapshot.status().node()))
                .flatMap(peer -> value.apply(peer).stream()
                        .map(number -> Sample.of(number).withLabel("peer", peer.name())))
                .toList();
    }
}
