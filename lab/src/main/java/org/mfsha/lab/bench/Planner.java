package org.mfsha.lab.bench;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Decides which trial an invocation runs next. Uses neither files nor clocks. Not thread-safe. */
final class Planner {
    private static final int MAX_FAILURES_PER_CELL = 2;
    private static final double MARGIN = 1.2;

    /** An invocation has at least this much time for trials unless it had to build or install something. */
    private static final double FULL_INVOCATION_SECONDS = 500;

    private final List<Cell> selected;
    private final Map<String, List<TrialRecord>> records = new HashMap<>();
    private final Origin origin;
    private final String selection;

    /** The series that all selected cells must complete, or 0 if each continues its newest one. */
    private final int requestedSeries;

    private final Map<String, Integer> failures = new HashMap<>();
    private Optional<Cell> previous = Optional.empty();

    /** A trial to run. */
    record Next(Cell cell, int series, int trial, String renewal) {}

    /**
     * @param recorded the records of all cells by name, oldest first
     * @param renew whether to start a new series, or to continue the one that the same request started
     */
    Planner(List<Cell> selected, Map<String, List<TrialRecord>> recorded, Origin origin, boolean renew) {
        this.selected = selected;
        this.origin = origin;
        recorded.forEach((name, list) -> records.put(name, new ArrayList<>(list)));
        selection =
                Integer.toHexString(selected.stream().map(Cell::name).toList().hashCode());
        requestedSeries = renew ? seriesToRenew() : 0;
    }

    /**
     * All cells of one request get the same series number. This shows which of them the request has not reached yet.
     */
    private int seriesToRenew() {
        int top = selected.stream().mapToInt(this::newestSeries).max().orElse(0);
        List<TrialRecord> newest =
                selected.stream().flatMap(cell -> inSeries(cell, top)).toList();
        boolean unfinished = newest.stream().anyMatch(record -> record.renewal().equals(selection))
                && newest.stream().noneMatch(this::isForeign)
                && selected.stream().anyMatch(cell -> missing(cell, top) > 0);
        return unfinished ? top : top + 1;
    }

    /**
     * Returns the most important missing trial that is likely to fit. The first trial of a full invocation starts
     * regardless of its estimate; otherwise one slow trial could exclude its cell forever.
     */
    Optional<Next> next(double secondsLeft) {
        boolean full = previous.isEmpty() && secondsLeft >= FULL_INVOCATION_SECONDS;
        return remaining().stream()
                .filter(cell -> obstacle(cell).isEmpty())
                .filter(cell -> full || MARGIN * estimateSeconds(cell) <= secondsLeft)
                .findFirst()
                .map(cell -> new Next(
                        cell,
                        series(cell),
                        results(cell, series(cell)).size() + 1,
                        requestedSeries > 0 ? selection : ""));
    }

    /** Takes note of a trial of this invocation. */
    void add(Cell cell, TrialRecord record) {
        records.computeIfAbsent(cell.name(), _ -> new ArrayList<>()).add(record);
        previous = Optional.of(cell);
        if (!record.result().counts()) {
            failures.merge(cell.name(), 1, Integer::sum);
        }
    }

    /** Returns the selected cells that lack results. */
    List<Cell> remaining() {
        return selected.stream().filter(cell -> missing(cell) > 0).toList();
    }

    int missing(Cell cell) {
        return missing(cell, series(cell));
    }

    /** A series that replaces a complete one needs all its results from the same product sources. */
    private int missing(Cell cell, int series) {
        List<TrialRecord> results = results(cell, series);
        int planned = planned(cell, series);
        boolean replaces = !cell.kind().equals(Cell.LOSSES)
                && all(cell)
                        .map(TrialRecord::series)
                        .anyMatch(
                                older -> older < series && results(cell, older).size() >= planned(cell, older));
        if (!replaces) {
            return Math.max(0, planned - results.size());
        }
        Map<String, Long> byProduct = results.stream()
                .collect(Collectors.groupingBy(record -> record.origin().product(), Collectors.counting()));
        return byProduct.values().stream().anyMatch(count -> count >= planned)
                ? 0
                : planned - byProduct.getOrDefault(origin.product(), 0L).intValue();
    }

    /** Like scripts/bench-report, this trusts the series' newest result, so both agree on whether it is complete. */
    private int planned(Cell cell, int series) {
        List<TrialRecord> results = results(cell, series);
        return results.isEmpty() ? cell.planned() : results.getLast().planned();
    }

    /** Returns why this invocation must not measure the cell, with the remedy. */
    Optional<String> obstacle(Cell cell) {
        if (failures.getOrDefault(cell.name(), 0) >= MAX_FAILURES_PER_CELL) {
            return Optional.of(
                    "failed " + MAX_FAILURES_PER_CELL + " times; see the notes in its file and build/bench/logs");
        }
        Optional<TrialRecord> foreign =
                inSeries(cell, series(cell)).filter(this::isForeign).findFirst();
        if (foreign.isEmpty()) {
            return Optional.empty();
        }
        String platform = foreign.get().origin().platform();
        return Optional.of(cell.name() + " was measured on " + platform + ", but this is " + origin.platform()
                + "; run `make bench NEW=1 CELLS=" + cell.name() + "`");
    }

    /** Returns the longest recorded duration, or the median if the preceding trial has done the cell's set-up. */
    double estimateSeconds(Cell cell) {
        boolean prepared = previous.filter(cell::equals).isPresent() && !failures.containsKey(cell.name());
        double[] seconds = all(cell)
                .filter(record -> record.result().counts() && !isForeign(record))
                .mapToDouble(TrialRecord::seconds)
                .sorted()
                .toArray();
        return seconds.length == 0
                ? cell.defaultSeconds()
                : seconds[prepared ? seconds.length / 2 : seconds.length - 1];
    }

    private boolean isForeign(TrialRecord record) {
        return !record.origin().platform().equals(origin.platform());
    }

    private int series(Cell cell) {
        return requestedSeries > 0 && selected.contains(cell) ? requestedSeries : Math.max(1, newestSeries(cell));
    }

    private int newestSeries(Cell cell) {
        return all(cell).mapToInt(TrialRecord::series).max().orElse(0);
    }

    private List<TrialRecord> results(Cell cell, int series) {
        return inSeries(cell, series).filter(record -> record.result().counts()).toList();
    }

    private Stream<TrialRecord> inSeries(Cell cell, int series) {
        return all(cell).filter(record -> record.series() == series);
    }

    private Stream<TrialRecord> all(Cell cell) {
        return records.getOrDefault(cell.name(), List.of()).stream();
    }
}
