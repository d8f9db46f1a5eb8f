package org.mfsha.agent.monitoring.http;

import static org.mfsha.agent.monitoring.http.Metric.counters;
import static org.mfsha.agent.monitoring.http.Metric.gauges;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.mfsha.node.status.TakeoverRecord;

/** Defines the metrics about the number, reasons and duration of takeovers. */
final class TakeoverMetrics {
    /**
     * Every reason is exported from the start with a count of 0. Otherwise Prometheus would not see the first takeover
     * for a reason as an increase.
     */
    private static final List<String> REASONS = List.of(
            "first-start",
            "adoption",
            "lease-lost",
            "master-lost",
            "switchover",
            "planned-stop",
            "forced",
            TakeoverRecord.ROLLBACK,
            TakeoverRecord.COLD_START);

    private static final double MICROS_PER_SECOND = 1_000_000;

    static final List<Metric> ALL = List.of(
            counters(
                    "mfsha_takeovers_total",
                    "Takeovers known to this node, by reason. The count persists across restarts.",
                    TakeoverMetrics::byReason),
            gauges(
                    "mfsha_last_takeover_timestamp_seconds",
                    "Unix time at which the latest takeover started.",
                    ofLast(last -> List.of(Sample.of(last.startedAt().toEpochMilli() / Metrics.MILLIS_PER_SECOND)))),
            gauges(
                    "mfsha_last_takeover_duration_seconds",
                    "Duration of each phase of the latest takeover.",
                    ofLast(TakeoverMetrics::phases)),
            gauges(
                    "mfsha_last_takeover_lost_changes",
                    "Number of changes known to have been lost in the latest takeover. 0 if the "
                            + "new leader is guaranteed to have every acknowledged change.",
                    ofLast(last -> List.of(Sample.of(last.hasAllAcked() ? 0 : (double) last.lostCount())))));

    private TakeoverMetrics() {}

    private static List<Sample> byReason(Snapshot snapshot) {
        Map<String, Long> counts = new LinkedHashMap<>();
        REASONS.forEach(reason -> counts.put(reason, 0L));
        counts.putAll(new TreeMap<>(snapshot.takeoverCounts()));
        return labelled("reason", counts);
    }

    /** Returns one sample per phase name. The durations of a phase that occurs more than once are added. */
    private static List<Sample> phases(TakeoverRecord last) {
        Map<String, Double> seconds = new LinkedHashMap<>();
        last.phases().forEach(phase -> seconds.merge(phase.name(), phase.micros() / MICROS_PER_SECOND, Double::sum));
        return labelled("phase", seconds);
    }

    private static List<Sample> labelled(String label, Map<String, ? extends Number> values) {
        return values.entrySet().stream()
                .map(entry -> Sample.of(entry.getValue().doubleValue()).withLabel(label, entry.getKey()))
                .toList();
    }

    private static Function<Snapshot, List<Sample>> ofLast(Function<TakeoverRecord, List<Sample>> samples) {
        return snapshot -> snapshot.status().lastTakeover().map(samples).orElse(List.of());
    }
}
