package org.mfsha.agent.http;

import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Every metric there is, in Prometheus's text format. Pure. */
public final class Metrics {
    /** Content type of the format. */
    static final String TYPE = "text/plain; version=0.0.4; charset=utf-8";

    public static final List<Metric> ALL = Stream.of(
                    ClusterMetrics.ALL, TakeoverMetrics.ALL, RecoveryMetrics.ALL, AgentMetrics.ALL)
            .flatMap(List::stream)
            .toList();

    static final double MILLIS = 1_000;

    private Metrics() {}

    static String text(Snapshot now) {
        return ALL.stream().map(metric -> metric.text(now)).collect(Collectors.joining());
    }
}
