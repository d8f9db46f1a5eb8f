package org.mfsha.agent.monitoring.http;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * One sample of a metric.
 *
 * @param labels the labels that distinguish this sample from the other samples of the metric, in order
 */
record Sample(List<Label> labels, double value) {
    /**
     * A double represents integers below this value exactly. They are printed without a decimal point for readability.
     */
    private static final double MAX_EXACT_INTEGER = 1L << 53;

    record Label(String name, String value) {
        /** Formats the label as {@code name="value"}, escaped for the Prometheus text format. */
        private String quoted() {
            return name + "=\""
                    + value.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n") + "\"";
        }
    }

    Sample {
        labels = List.copyOf(labels);
    }

    static Sample of(double value) {
        return new Sample(List.of(), value);
    }

    static Sample of(boolean condition) {
        return of(condition ? 1 : 0);
    }

    /** Returns a copy with an additional label. */
    Sample withLabel(String name, String text) {
        List<Label> extended = new ArrayList<>(labels);
        extended.add(new Label(name, text));
        return new Sample(extended, value);
    }

    /** Formats the sample as one line of the Prometheus text format. */
    String format(String metric) {
        String names =
                labels.isEmpty() ? "" : labels.stream().map(Label::quoted).collect(Collectors.joining(",", "{", "}"));
        return metric + names + " " + formatNumber(value) + "\n";
    }

    private static String formatNumber(double value) {
        return value == Math.rint(value) && Math.abs(value) < MAX_EXACT_INTEGER
                ? Long.toString((long) value)
                : Double.toString(value);
    }
}
