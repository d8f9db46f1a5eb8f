package org.mfsha.agent.monitoring.http;

import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;

/**
 * Defines a Prometheus metric and how its samples are computed from a {@link Snapshot}.
 *
 * @param name the metric name, including the unit according to the Prometheus naming conventions
 * @param help the help text, used for the {@code HELP} line and in the reference documentation
 * @param samples computes the samples; returns none if the metric has no value
 */
public record Metric(String name, Kind kind, String help, Function<Snapshot, List<Sample>> samples) {
    /** The Prometheus metric type. */
    public enum Kind {
        /** A value that can increase and decrease. */
        GAUGE,
        /** A value that only increases, except when it is reset by a restart. */
        COUNTER;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    static Metric gauge(String name, String help, ToDoubleFunction<Snapshot> value) {
        return new Metric(name, Kind.GAUGE, help, snapshot -> List.of(Sample.of(value.applyAsDouble(snapshot))));
    }

    static Metric gauges(String name, String help, Function<Snapshot, List<Sample>> samples) {
        return new Metric(name, Kind.GAUGE, help, samples);
    }

    static Metric counter(String name, String help, ToDoubleFunction<Snapshot> value) {
        return new Metric(name, Kind.COUNTER, help, snapshot -> List.of(Sample.of(value.applyAsDouble(snapshot))));
    }

    static Metric counters(String name, String help, Function<Snapshot, List<Sample>> samples) {
        return new Metric(name, Kind.COUNTER, help, samples);
    }

    /** Formats the metric in the Prometheus text format. Returns an empty string if it has no samples. */
    String format(Snapshot snapshot) {
        List<Sample> all = samples.apply(snapshot);
        if (all.isEmpty()) {
            return "";
        }
        var text = new StringBuilder("# HELP " + name + " " + help + "\n# TYPE " + name + " " + kind + "\n");
        all.forEach(sample -> text.append(sample.format(name)));
        return text.toString();
    }
}
