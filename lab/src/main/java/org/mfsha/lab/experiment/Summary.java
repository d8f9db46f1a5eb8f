package org.mfsha.lab.experiment;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * All results of an experiment.
 *
 * @param about its settings, by name
 * @param broken why a cluster or its applications did not come to their end, in words
 */
record Summary(Map<String, Object> about, List<Result> results, List<String> broken) {
    private static final List<String> COUNTS = List.of("runs", "takeovers", "acknowledged", "missing", "errors");
    private static final List<String> TIMES =
            List.of("takeover_ms", "metadata_stall_ms", "data_stall_ms", "missing_age_ms");

    /** Whether everything came to its end and every promise was kept. */
    boolean good() {
        return broken.isEmpty() && violations().isEmpty();
    }

    List<String> violations() {
        return results.stream()
                .flatMap(result -> result.violations().stream().map(violation -> result.words() + ": " + violation))
                .toList();
    }

    /** {@code summary.json}: figures of everything together, of each kind of step, and every round. */
    Map<String, Object> toJson() {
        Map<String, Object> json = new LinkedHashMap<>(about);
        json.put("good", good());
        json.put("broken", broken);
        json.put("violations", violations());
        json.putAll(statistics(results));
        json.put("steps", steps());
        json.put("rounds", results.stream().map(Result::toJson).toList());
        return json;
    }

    /** Figures of each kind of step; a round of two counts for both. */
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

    /** Numbers are added up, lists are counted, times spread out; what is said in words is left out. */
    private static Map<String, Object> statistics(List<Result> results) {
        Map<String, Object> statistics = new LinkedHashMap<>(Map.of("runs", results.size()));
        results.stream()
                .flatMap(result -> result.figures().keySet().stream())
                .distinct()
                .forEach(name -> {
                    List<Object> values = results.stream()
                            .map(result -> result.figures().get(name))
                            .filter(Objects::nonNull)
                            .toList();
                    if (name.endsWith("_ms")) {
                        statistics.put(
                                name,
                                Spread.of(values.stream()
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

    private static Stream<Number> numbers(Object value) {
        Stream<?> all = value instanceof Collection<?> many ? many.stream() : Stream.of(value);
        return all.map(Number.class::cast);
    }

    /** For a terminal, a line for each kind of step. */
    String table() {
        StringBuilder table = new StringBuilder(row("step", COUNTS.stream(), TIMES.stream()));
        steps().forEach((name, figures) -> table.append(row(
                name,
                COUNTS.stream().map(figure -> figures.getOrDefault(figure, "-")),
                TIMES.stream().map(figure -> figures.getOrDefault(figure, "-")))));
        return table + "Times: median / 95 % / worst; missing_age: how long before the fault it had been acknowledged.";
    }

    private static String row(String name, Stream<?> counts, Stream<?> times) {
        return String.format(Locale.ROOT, "%-32s", name)
                + counts.map(count -> String.format(Locale.ROOT, "%13s", count)).collect(Collectors.joining())
                + times.map(time -> String.format(Locale.ROOT, "%22s", time)).collect(Collectors.joining()) + "\n";
    }
}
