package org.mfsha.lab.experiment;

import java.util.Collection;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Aggregates the results of all rounds of an experiment.
 *
 * @param settings the settings of the experiment, keyed by name
 * @param failures the reasons why a cluster or its workload failed to complete
 */
record Summary(Map<String, Object> settings, List<RoundResult> results, List<String> failures) {
    private static final List<String> COUNT_COLUMNS = List.of("runs", "takeovers", "acknowledged", "missing", "errors");
    private static final List<String> TIME_COLUMNS =
            List.of("takeover_ms", "metadata_stall_ms", "data_stall_ms", "missing_age_ms");

    /** Returns whether the experiment completed without violating any guarantee. */
    boolean passed() {
        return failures.isEmpty() && violations().isEmpty();
    }

    List<String> violations() {
        return results.stream()
                .flatMap(result ->
                        result.violations().stream().map(violation -> result.description() + ": " + violation))
                .toList();
    }

    /** Returns how often each permitted case has occurred in all rounds. */
    Map<Permitted, Long> permitted() {
        Map<Permitted, Long> counts = new EnumMap<>(Permitted.class);
        results.forEach(
                result -> result.permitted().forEach((reason, count) -> counts.merge(reason, count, Long::sum)));
        return counts;
    }

    /**
     * Returns the content of {@code summary.json}: overall statistics, statistics for each kind of step, and every
     * round.
     */
    Map<String, Object> toJson() {
        Map<String, Object> json = new LinkedHashMap<>(settings);
        json.put("good", passed());
        json.put("broken", failures);
        json.put("violations", violations());
        json.putAll(statistics(results));
        json.put("steps", steps());
        json.put("rounds", results.stream().map(RoundResult::toJson).toList());
        return json;
    }

    /** Returns the statistics for each kind of step. A round with two faults counts for both kinds. */
    private Map<String, Map<String, Object>> steps() {
        Set<String> names = results.stream()
                .flatMap(result -> result.steps().stream())
                .collect(Collectors.toCollection(LinkedHashSet::new));
        Map<String, Map<String, Object>> steps = new LinkedHashMap<>();
        names.forEach(name -> steps.put(
                name,
                statistics(results.stream()
                        .filter(result -> result.steps().contains(name))
                        .toList())));
        return steps;
    }

    /**
     * Sums numbers, counts list elements and computes the percentiles of durations. Text values are omitted.
     * A map of numbers has the sum for each key, or the maximum if they are durations. Other maps are omitted.
     */
    private static Map<String, Object> statistics(List<RoundResult> results) {
        Map<String, Object> statistics = new LinkedHashMap<>(Map.of("runs", results.size()));
        results.stream()
                .flatMap(result -> result.metrics().keySet().stream())
                .distinct()
                .forEach(name -> {
                    List<Object> values = results.stream()
                            .map(result -> result.metrics().get(name))
                            .filter(Objects::nonNull)
                            .toList();
                    if (values.stream().allMatch(Summary::isMapOfNumbers)) {
                        statistics.put(name, merge(values, name.endsWith("_ms") ? Math::max : Long::sum));
                    } else if (name.endsWith("_ms")) {
                        statistics.put(
                                name,
                                Percentiles.of(values.stream()
                                        .flatMap(Summary::numbers)
                                        .toList()));
                    } else if (values.getFirst() instanceof Number || values.getFirst() instanceof Collection) {
                        statistics.put(
                                name,
                                results.stream()
                                        .mapToLong(result -> result.number(name))
                                        .sum());
                    }
                });
        return statistics;
    }

    private static boolean isMapOfNumbers(Object value) {
        return value instanceof Map<?, ?> map && map.values().stream().allMatch(Long.class::isInstance);
    }

    private static Map<String, Long> merge(List<Object> maps, BinaryOperator<Long> operator) {
        Map<String, Long> merged = new TreeMap<>();
        for (Object map : maps) {
            ((Map<?, ?>) map).forEach((key, value) -> merged.merge(key.toString(), (Long) value, operator));
        }
        return merged;
    }

    private static Stream<Number> numbers(Object value) {
        Stream<?> all = value instanceof Collection<?> collection ? collection.stream() : Stream.of(value);
        return all.map(Number.class::cast);
    }

    /** Formats a table for the terminal, with one row for each kind of step. */
    String table() {
        StringBuilder table = new StringBuilder(row("step", COUNT_COLUMNS.stream(), TIME_COLUMNS.stream()));
        steps().forEach((name, metrics) -> table.append(row(
                name,
                COUNT_COLUMNS.stream().map(metric -> metrics.getOrDefault(metric, "-")),
                TIME_COLUMNS.stream().map(metric -> metrics.getOrDefault(metric, "-")))));
        return table + "Times: median / 95th percentile / maximum. missing_age: how long "
                + "before the fault a lost operation was acknowledged.";
    }

    private static String row(String name, Stream<?> counts, Stream<?> times) {
        return String.format(Locale.ROOT, "%-32s", name)
                + counts.map(count -> String.format(Locale.ROOT, "%13s", count)).collect(Collectors.joining())
                + times.map(time -> String.format(Locale.ROOT, "%22s", time)).collect(Collectors.joining()) + "\n";
    }
}
