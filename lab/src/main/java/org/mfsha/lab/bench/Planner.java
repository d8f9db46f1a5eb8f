package org.mfsha.lab.bench;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Decides which trial an invocation runs next. Uses neither files nor clocks. Not thread-safe. */
final class Planner {
    private static final int MAX_FAILURES_PER_CELL = 2;
    private static final double MARGIN = 1.2;

    /** An invocation has at least this much time for trials unless it had to build or install something. */
    private static final double FULL_INVOCATION_SECONDS = 500;

    private final List<Cell> selected;
    private final List<TrialRecord> records;
    private final Map<String, Integer> failures = new HashMap<>();
    private Optional<String> previousCell = Optional.empty();

    /** A trial to run. */
    record Next(Cell cell, int trial) {}

    /** @param recorded the trials of earlier invocations on this commit and machine */
    Planner(List<Cell> selected, List<TrialRecord> recorded) {
        this.selected = selected;
        records = new ArrayList<>(recorded);
    }

    /**
     * Returns the first missing trial that is likely to fit. The first trial of a full invocation starts regardless of
     * its estimate; otherwise one slow trial could exclude its cell forever.
     */
    Optional<Next> next(double secondsLeft) {
        boolean full = previousCell.isEmpty() && secondsLeft >= FULL_INVOCATION_SECONDS;
        return remaining().stream()
                .filter(cell -> !keepsFailing(cell))
                .filter(cell -> full || MARGIN * estimateSeconds(cell) <= secondsLeft)
                .findFirst()
                .map(cell -> new Next(cell, cell.planned() - missing(cell) + 1));
    }

    /** Takes note of a trial of this invocation. */
    void add(TrialRecord record) {
        records.add(record);
        previousCell = Optional.of(record.cell());
        if (!record.result().counts()) {
            failures.merge(record.cell(), 1, Integer::sum);
        }
    }

    /** Returns the selected cells that lack results. */
    List<Cell> remaining() {
        return selected.stream().filter(cell -> missing(cell) > 0).toList();
    }

    int missing(Cell cell) {
        return cell.planned() - (int) results(cell).count();
    }

    /** Returns whether this invocation has given the cell up. */
    boolean keepsFailing(Cell cell) {
        return failures.getOrDefault(cell.name(), 0) >= MAX_FAILURES_PER_CELL;
    }

    /** Returns the longest recorded duration, or the median if the preceding trial has done the cell's set-up. */
    double estimateSeconds(Cell cell) {
        boolean prepared = previousCell.filter(cell.name()::equals).isPresent() && !failures.containsKey(cell.name());
        double[] seconds =
                results(cell).mapToDouble(TrialRecord::seconds).sorted().toArray();
        return seconds.length == 0
                ? cell.defaultSeconds()
                : seconds[prepared ? seconds.length / 2 : seconds.length - 1];
    }

    private Stream<TrialRecord> results(Cell cell) {
        return records.stream()
                .filter(record ->
                        record.cell().equals(cell.name()) && record.result().counts());
    }
}
