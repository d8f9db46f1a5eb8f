package org.mfsha.lab.load;

import java.util.ArrayList;
import java.util.List;

/**
 * Summarizes the operations of a load during a time interval, as seen by the application.
 *
 * @param acknowledged the number of successful operations, including the repeated ones
 * @param repeated see {@link Completion.Outcome#REPEATED}
 * @param errors the error messages of the failed operations
 * @param stallNanos the longest time during which no operation completed
 * @param slowestNanos the duration of the slowest operation
 * @param slowestOperation a description of the slowest operation
 */
public record LoadStats(
        long acknowledged,
        long repeated,
        List<String> errors,
        long stallNanos,
        long slowestNanos,
        String slowestOperation) {

    /** The statistics of a load that is not running. */
    public static final LoadStats NONE = new LoadStats(0, 0, List.of(), 0, 0, "none");

    static LoadStats of(List<Completion> completions, long fromNanos, long toNanos) {
        long acknowledged = 0;
        long repeated = 0;
        List<String> errors = new ArrayList<>();
        long previous = fromNanos;
        long stall = 0;
        long slowest = 0;
        String description = "none";
        for (Completion completion : completions) {
            if (completion.endNanos() - fromNanos < 0 || completion.endNanos() - toNanos > 0) {
                continue;
            }
            switch (completion.outcome()) {
                case ACKNOWLEDGED -> acknowledged++;
                case REPEATED -> {
                    acknowledged++;
                    repeated++;
                }
                case FAILED -> errors.add(completion.message());
            }
            stall = Math.max(stall, completion.endNanos() - previous);
            previous = Math.max(previous, completion.endNanos());
            if (completion.nanos() > slowest) {
                slowest = completion.nanos();
                description = completion.operation().toString();
            }
        }
        return new LoadStats(acknowledged, repeated, errors, Math.max(stall, toNanos - previous), slowest, description);
    }

    /** Combines two statistics: counts are added, and the longer of each pair of durations is kept. */
    public LoadStats merge(LoadStats other) {
        List<String> all = new ArrayList<>(errors);
        all.addAll(other.errors);
        return new LoadStats(
                acknowledged + other.acknowledged,
                repeated + other.repeated,
                all,
                Math.max(stallNanos, other.stallNanos),
                Math.max(slowestNanos, other.slowestNanos),
                slowestNanos >= other.slowestNanos ? slowestOperation : other.slowestOperation);
    }

    /** Returns the longest time during which no operation completed, in milliseconds. */
    public double stallMillis() {
        return Math.round(stallNanos / 1e5) / 10.0;
    }

    /** Returns the duration of the slowest operation, in milliseconds. */
    public double slowestMillis() {
        return Math.round(slowestNanos / 1e5) / 10.0;
    }
}
