package org.mfsha.agent.monitoring.http;

import static org.mfsha.agent.monitoring.http.Metric.counters;
import static org.mfsha.agent.monitoring.http.Metric.gauges;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import org.mfsha.node.status.RecoveryStatus;

/**
 * Defines the metrics about the leader's recovery after its takeover. Every node exports them while there is a leader.
 */
final class RecoveryMetrics {
    static final List<Metric> ALL = List.of(
            gauges(
                    "mfsha_recovery_active",
                    "1 if the leader is recovering after its takeover, otherwise 0.",
                    value(recovery -> recovery.active() ? 1 : 0)),
            gauges(
                    "mfsha_recovery_duration_seconds",
                    "Time since the leader's mfsmaster started listening, or the "
                            + "total duration once the recovery has completed.",
                    seconds(recovery -> Optional.of(recovery.elapsedMillis()))),
            gauges(
                    "mfsha_recovery_registration_duration_seconds",
                    "Duration of chunk registration after the latest takeover. Absent until registration has finished.",
                    seconds(RecoveryStatus::registrationMillis)),
            gauges(
                    "mfsha_recovery_registration_remaining_seconds",
                    "Estimated time until chunk registration finishes. Absent if there is no estimate.",
                    seconds(RecoveryStatus::remainingMillis)),
            gauges(
                    "mfsha_recovery_registered_copies",
                    "Chunk copies that chunkservers have registered during the recovery.",
                    value(recovery -> (double) recovery.copiesRegistered())),
            gauges(
                    "mfsha_recovery_paced",
                    "Whether chunk registration is being slowed down so that clients are served first.",
                    value(recovery -> recovery.paced() ? 1 : 0)),
            gauges(
                    "mfsha_recovery_expected_copies",
                    "Chunk copies that the goals of all chunks require.",
                    value(recovery -> (double) recovery.copiesExpected())),
            gauges(
                    "mfsha_recovery_connected_chunkservers",
                    "Chunkservers that have connected during the recovery.",
                    value(RecoveryStatus::chunkserversConnected)),
            gauges(
                    "mfsha_recovery_expected_chunkservers",
                    "Chunkservers that the recovery waits for.",
                    value(RecoveryStatus::chunkserversExpected)),
            gauges(
                    "mfsha_recovery_proxied_clients",
                    "Client sessions that are connected through the recovery proxy.",
                    value(RecoveryStatus::proxiedClients)),
            gauges(
                    "mfsha_recovery_waiting_requests",
                    "Requests that are currently delayed in the recovery proxy.",
                    value(RecoveryStatus::delayedRequests)),
            counters(
                    "mfsha_recovery_delayed_requests_total",
                    "Requests that the recovery proxy has delayed or retried since the latest takeover.",
                    value(recovery -> (double) recovery.delayedRequestsTotal())),
            counters(
                    "mfsha_recovery_resolved_creates_total",
                    "Resent create requests that the recovery proxy has answered "
                            + "with their original result since the latest takeover.",
                    value(RecoveryStatus::resolvedCreates)),
            gauges(
                    "mfsha_recovery_proxy_failed",
                    "1 if the recovery proxy failed in the latest takeover, otherwise 0.",
                    value(recovery -> recovery.proxyFailure().isPresent() ? 1 : 0)));

    private RecoveryMetrics() {}

    private static Function<Snapshot, List<Sample>> value(ToDoubleFunction<RecoveryStatus> value) {
        return snapshot -> snapshot.status().recovery().stream()
                .map(recovery -> Sample.of(value.applyAsDouble(recovery)))
                .toList();
    }

    private static Function<Snapshot, List<Sample>> seconds(Function<RecoveryStatus, Optional<Long>> millis) {
        return snapshot -> snapshot.status().recovery().flatMap(millis).stream()
                .map(duration -> Sample.of(duration / Metrics.MILLIS_PER_SECOND))
                .toList();
    }
}
