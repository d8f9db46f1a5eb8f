package org.mfsha.agent.monitoring.http;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Lists all metrics and formats them in the Prometheus text format. Has no side effects. */
public final class Metrics {
    /** The content type of the Prometheus text format. */
    static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

    public static final List<Metric> ALL = Stream.of(
                    ClusterMetrics.ALL,
                    FileSystemMetrics.ALL,
                    TakeoverMetrics.ALL,
                    RecoveryMetrics.ALL,
                    AgentMetrics.ALL)
            .flatMap(List::stream)
            .toList();

    static final double MILLIS_PER_SECOND = 1_000;

    private Metrics() {}

    static String format(Snapshot snapshot) {
        return ALL.stream().map(metric -> metric.format(snapshot)).collect(Collectors.joining());
    }
}
