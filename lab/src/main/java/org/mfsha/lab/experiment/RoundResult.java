package org.mfsha.lab.experiment;

import java.util.Collection;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.load.Anomaly;
import org.mfsha.lab.load.AppendCounts;
import org.mfsha.lab.load.FileOperation;
import org.mfsha.lab.load.LoadStats;
import org.mfsha.lab.load.ModelWorkload;
import org.mfsha.lab.load.VerificationOutcome;

/**
 * The result of one round of a fault-injection experiment: the injected faults, the violated invariants, and the
 * metrics. A metric is a count, a list of the counted items, or a duration, whose name ends with {@code _ms}.
 */
final class RoundResult {
    private final List<String> steps;
    private final String description;
    private final List<Violation> violations;
    private final Map<String, Object> metrics = new LinkedHashMap<>();
    private final Map<Permitted, Long> permitted = new EnumMap<>(Permitted.class);

    /**
     * Creates a result from the workload's statistics and its lost operations.
     *
     * @param steps the names of the round's events, by which results are grouped
     * @param description a human-readable description of the events
     * @param all the combined statistics of all loads
     */
    RoundResult(
            List<String> steps,
            String description,
            LoadStats metadata,
            LoadStats data,
            LoadStats all,
            List<Anomaly> missing,
            List<Violation> violations) {
        this.steps = steps;
        this.description = description;
        this.violations = violations;
        with("metadata_stall_ms", metadata.stallMillis());
        with("data_stall_ms", data.stallMillis());
        with("worst_operation_ms", all.slowestMillis());
        with("acknowledged", all.acknowledged());
        with("repeated", all.repeated());
        with("missing", missing.stream().map(Anomaly::toString).toList());
        with(
                "missing_without_excuse",
                countViolations(Rule.NO_ACKNOWLEDGED_LOSS) + countViolations(Rule.LOCKS_ARE_EXCLUSIVE));
        // A retried request that fails with EEXIST or ENOENT is an error for the application, although it took effect.
        with("errors", all.errors().size() + all.repeated());
        with("io_errors", all.errors());
        with("io_errors_without_excuse", countViolations(Rule.NO_ERRORS));
    }

    /** Adds a violation if a resent request has failed. Call this if the takeover had a synchronous standby. */
    void rejectFalseErrors() {
        if (number("repeated") > 0) {
            violations().add(new Violation(Rule.NO_FALSE_ERRORS, number("repeated") + " operations"));
        }
    }

    /**
     * Checks the guarantees after a single fault and returns the result.
     *
     * @param faultNanos the time after which the leader certainly could not acknowledge operations
     *     ({@link System#nanoTime()})
     * @param verification the outcome of the verification after the fault
     * @param permittedLoss tests whether a loss is permitted
     */
    static RoundResult of(
            String step,
            String description,
            long faultNanos,
            VerificationOutcome verification,
            LoadStats metadata,
            LoadStats data,
            Predicate<Anomaly> permittedLoss) {
        LoadStats both = metadata.merge(data);
        List<Violation> violations =
                InvariantChecker.checkGuarantees(faultNanos, verification.anomalies(), both.errors(), permittedLoss);
        verification
                .hanging()
                .forEach(operation -> violations.add(new Violation(Rule.OPERATIONS_COMPLETE, operation.toString())));
        // An operation counts once even if both of its paths are wrong. If it was acknowledged after the fault, its age
        // is 0.
        Map<FileOperation, Double> agesMillis = new LinkedHashMap<>();
        verification
                .anomalies()
                .forEach(lost -> agesMillis.merge(
                        lost.operation(), Math.max(0, faultNanos - lost.acknowledgedNanos()) / 1e6, Math::max));
        return new RoundResult(List.of(step), description, metadata, data, both, verification.anomalies(), violations)
                .with("missing_operations", agesMillis.size())
                .with("missing_age_ms", List.copyOf(agesMillis.values()));
    }

    private long countViolations(Rule rule) {
        return violations.stream().filter(violation -> violation.rule() == rule).count();
    }

    /** Adds a metric. */
    RoundResult with(String name, Object value) {
        metrics.put(name, value);
        return this;
    }

    /** Adds several metrics. */
    RoundResult with(Map<String, Object> more) {
        metrics.putAll(more);
        return this;
    }

    /** Adds the counts of appended lines. */
    RoundResult with(AppendCounts lines) {
        metrics.putAll(lines.toJson());
        return this;
    }

    /** Adds the findings of the jobs that have a model. */
    RoundResult with(ModelWorkload.Report report) {
        metrics.putAll(report.toJson());
        return this;
    }

    /** Adds the counts of the permitted cases. */
    RoundResult withPermitted(Map<Permitted, Long> counts) {
        permitted.putAll(counts);
        Map<String, Long> byLabel = new LinkedHashMap<>();
        permitted.forEach((reason, count) -> byLabel.put(reason.label(), count));
        return with("permitted", byLabel);
    }

    /** Returns how often each permitted case has occurred. */
    Map<Permitted, Long> permitted() {
        return permitted;
    }

    /**
     * Returns a metric as an integer: a count, the size of a list, or a rounded duration. Returns 0 if the metric is
     * absent.
     */
    long number(String name) {
        Object value = metrics.getOrDefault(name, 0);
        return value instanceof Collection<?> collection
                ? collection.size()
                : Math.round(((Number) value).doubleValue());
    }

    List<String> steps() {
        return steps;
    }

    String description() {
        return description;
    }

    List<Violation> violations() {
        return violations;
    }

    Map<String, Object> metrics() {
        return metrics;
    }

    Map<String, Object> toJson() {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("steps", steps);
        json.put("what", description);
        json.putAll(metrics);
        json.put("violations", violations.stream().map(Violation::toString).toList());
        return json;
    }

    /** Returns the description of the round and its durations in milliseconds. */
    @Override
    public String toString() {
        String times = metrics.entrySet().stream()
                .filter(metric -> metric.getKey().endsWith("_ms") && metric.getValue() instanceof Number)
                .map(metric -> metric.getKey().replace("_ms", "").replace('_', ' ') + " " + number(metric.getKey()))
                .collect(Collectors.joining(", "));
        return description + "; ms: " + times + (number("missing") == 0 ? "" : "; " + number("missing") + " missing")
                + (permitted.isEmpty() ? "" : "; permitted: " + metrics.get("permitted"));
    }
}
