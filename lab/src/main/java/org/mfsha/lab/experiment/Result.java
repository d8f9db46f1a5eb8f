package org.mfsha.lab.experiment;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.load.AppendCounts;
import org.mfsha.lab.load.Figures;
import org.mfsha.lab.load.Missing;
import org.mfsha.lab.load.Operation;
import org.mfsha.lab.load.Verified;

/** What came of a round: counts, lists of what is counted, and times, whose names end with {@code _ms}. */
final class Result {
    private final List<String> steps;
    private final String words;
    private final List<Violation> violations;
    private final Map<String, Object> figures = new LinkedHashMap<>();

    /**
     * What applications felt and what they miss.
     *
     * @param steps the names of what happened, by which results are put together
     * @param words the same for people
     * @param all what all applications felt together
     */
    Result(
            List<String> steps,
            String words,
            Figures metadata,
            Figures data,
            Figures all,
            List<Missing> missing,
            List<Violation> violations) {
        this.steps = steps;
        this.words = words;
        this.violations = violations;
        with("metadata_stall_ms", metadata.stallMillis());
        with("data_stall_ms", data.stallMillis());
        with("worst_operation_ms", all.worstMillis());
        with("acknowledged", all.acknowledged());
        with("repeated", all.repeated());
        with("missing", missing.stream().map(Missing::toString).toList());
        with("missing_without_excuse", broken(Rule.ACKNOWLEDGED_STAYS) + broken(Rule.LOCKS_ARE_RESPECTED));
        // A retried request that fails with EEXIST or ENOENT is an error for the application, although it took effect.
        with("errors", all.errors().size() + all.repeated());
        with("io_errors", all.errors());
        with("io_errors_without_excuse", broken(Rule.NO_ERRORS));
    }

    /**
     * What came of a fault.
     *
     * @param faultNanos when the leader surely could acknowledge nothing any more ({@link System#nanoTime()})
     * @param found what was looked for afterwards
     * @param excuse whether this may be missing
     */
    static Result of(
            String step,
            String words,
            long faultNanos,
            Verified found,
            Figures metadata,
            Figures data,
            Predicate<Missing> excuse) {
        Figures both = metadata.and(data);
        List<Violation> violations = Judge.promises(faultNanos, found.missing(), List.of(), both.errors(), excuse);
        found.hanging().forEach(operation -> violations.add(new Violation(Rule.ANSWERS_COME, operation.toString())));
        // An operation whose two names are both wrong counts once; an answer that was seen after the fault has no age.
        Map<Operation, Double> agesMillis = new LinkedHashMap<>();
        found.missing()
                .forEach(lost -> agesMillis.merge(
                        lost.operation(), Math.max(0, faultNanos - lost.acknowledgedNanos()) / 1e6, Math::max));
        return new Result(List.of(step), words, metadata, data, both, found.missing(), violations)
                .with("missing_operations", agesMillis.size())
                .with("missing_age_ms", List.copyOf(agesMillis.values()));
    }

    private long broken(Rule rule) {
        return violations.stream().filter(violation -> violation.rule() == rule).count();
    }

    /** Adds a figure. */
    Result with(String name, Object value) {
        figures.put(name, value);
        return this;
    }

    /** Adds the counts of appended lines. */
    Result with(AppendCounts lines) {
        figures.putAll(lines.toJson());
        return this;
    }

    /** A figure as a whole number: a count, a length, a time; 0 if there is none. */
    long number(String name) {
        Object value = figures.getOrDefault(name, 0);
        return value instanceof Collection<?> many ? many.size() : Math.round(((Number) value).doubleValue());
    }

    List<String> steps() {
        return steps;
    }

    String words() {
        return words;
    }

    List<Violation> violations() {
        return violations;
    }

    Map<String, Object> figures() {
        return figures;
    }

    Map<String, Object> toJson() {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("steps", steps);
        json.put("what", words);
        json.putAll(figures);
        json.put("violations", violations.stream().map(Violation::toString).toList());
        return json;
    }

    /** What happened, and its times in milliseconds. */
    @Override
    public String toString() {
        String times = figures.entrySet().stream()
                .filter(figure -> figure.getKey().endsWith("_ms") && figure.getValue() instanceof Number)
                .map(figure -> figure.getKey().replace("_ms", "").replace('_', ' ') + " " + number(figure.getKey()))
                .collect(Collectors.joining(", "));
        return words + "; ms: " + times + (number("missing") == 0 ? "" : "; " + number("missing") + " missing");
    }
}
