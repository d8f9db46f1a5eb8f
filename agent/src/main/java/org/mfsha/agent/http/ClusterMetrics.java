package org.mfsha.agent.http;

import static org.mfsha.agent.http.Metric.gauge;
import static org.mfsha.agent.http.Metric.gauges;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.mfsha.agent.status.Degradation;
import org.mfsha.agent.status.NodeStatus;
import org.mfsha.agent.status.PauseStatus;
import org.mfsha.agent.status.RecordJson;
import org.mfsha.agent.status.SynchronousStatus;

/** Who leads, who could, and how far behind: of this node, and of the others as it hears them. */
final class ClusterMetrics {
    static final List<Metric> ALL = List.of(
            gauges(
                    "mfsha_info",
                    "Always 1; tells the node's name, its kind (candidate or witness) and the version of mfsha.",
                    now -> List.of(Sample.of(1)
                            .with("node", now.status().node())
                            .with("kind", now.self().kind())
                            .with("version", version()))),
            gauge("mfsha_leader", "1 while this node's mfsmaster serves.", now -> truth(now.serves())),
            gauge(
                    "mfsha_hot",
                    "1 while this node is a hot standby, which could take over at once.",
                    now -> truth(now.isHotStandby())),
            gauges(
                    "mfsha_degraded",
                    "1 for each cause that would make a takeover by this node, or with its vote, slow or harmful.",
                    now -> Stream.of(Degradation.Cause.values())
                            .map(cause -> Sample.of(truth(now.self().degradations().stream()
                                            .anyMatch(found -> found.cause() == cause)))
                                    .with("cause", RecordJson.word(cause)))
                            .toList()),
            gauges(
                    "mfsha_lag_changes",
                    "Changes of the metadata that this node lacks; none while no leader is heard.",
                    now -> now.self().lagLines().stream().map(Sample::of).toList()),
            gauge(
                    "mfsha_lease_remaining_seconds",
                    "How long this node may serve without being confirmed again; 0 when it does not lead.",
                    now -> now.status().leaseRemainingMillis() / Metrics.MILLIS),
            gauge(
                    "mfsha_epoch",
                    "Number of the latest leadership that this node knows of.",
                    now -> now.status().epoch()),
            gauge(
                    "mfsha_pause_remaining_seconds",
                    "How long nobody takes over because an administrator wants it so; 0 without a pause.",
                    now -> now.status()
                                    .pause()
                                    .map(PauseStatus::remainingMillis)
                                    .orElse(0L)
                            / Metrics.MILLIS),
            gauges(
                    "mfsha_synchronous_standbys",
                    "Standbys that have every change that clients were told of; none where SYNCHRONOUS is off.",
                    now -> now.status().synchronous().stream()
                            .map(known -> Sample.of(known.standbys().size()))
                            .toList()),
            gauges(
                    "mfsha_synchronous_since_timestamp_seconds",
                    "Since when it is these standbys, or none.",
                    now -> now.status().synchronous().stream()
                            .map(known -> Sample.of(known.since().toEpochMilli() / Metrics.MILLIS))
                            .toList()),
            gauges(
                    "mfsha_synchronous_wait_seconds",
                    "How long an answer of this leader waited for them, on average over five seconds.",
                    now -> now.status().synchronous().flatMap(SynchronousStatus::waitMicros).stream()
                            .map(micros -> Sample.of(micros / 1e6))
                            .toList()),
            gauge(
                    "mfsha_problems",
                    "Problems that `mfsha status` lists on this node.",
                    now -> now.status().problems().size()),
            gauges(
                    "mfsha_peer_reachable",
                    "1 while this node hears the agent of another one.",
                    ofPeers(peer -> Optional.of(truth(peer.reachable())))),
            gauges(
                    "mfsha_peer_lag_changes",
                    "Changes that another node lacks; what it said last is up to half a second old.",
                    ofPeers(peer ->
                            peer.lagLines().filter(_ -> peer.reachable()).map(Long::doubleValue))),
            gauges(
                    "mfsha_peer_clock_ahead_seconds",
                    "How far the wall clock of another node is ahead of this one's.",
                    ofPeers(peer -> peer.clockSkewMillis()
                            .filter(_ -> peer.reachable())
                            .map(millis -> millis / Metrics.MILLIS))));

    private ClusterMetrics() {}

    private static double truth(boolean holds) {
        return holds ? 1 : 0;
    }

    private static Function<Snapshot, List<Sample>> ofPeers(Function<NodeStatus, Optional<Double>> value) {
        return now -> now.status().nodes().stream()
                .filter(node -> !node.name().equals(now.status().node()))
                .flatMap(peer ->
                        value.apply(peer).stream().map(known -> Sample.of(known).with("peer", peer.name())))
                .toList();
    }

    private static String version() {
        return Optional.ofNullable(ClusterMetrics.class.getPackage().getImplementationVersion())
                .orElse("development");
    }
}
