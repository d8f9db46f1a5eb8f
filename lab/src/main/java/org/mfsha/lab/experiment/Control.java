package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.mfsha.lab.control.JsonFields;

/**
 * Compares the frequency of the cases that plain MooseFS has too ({@link Permitted.Basis#CONTROL}) with that in the
 * rounds of {@code --plain}. Those do not depend on mfsha, so they are kept in the repository, and add up.
 *
 * @param rounds the rows of a {@link RoundLog} for plain MooseFS
 */
record Control(List<JsonFields> rounds) {
    /** The rounds of all controls. */
    static final RoundLog LOG =
            new RoundLog(Path.of(System.getProperty("mfsha.root", ""), "docs/reference/benchmarks/plain-rounds.jsonl"));

    /** An excess is a violation if chance would produce it in fewer than this share of the runs. */
    private static final double SIGNIFICANCE = 0.001;

    /** Returns the settings that a control must share with a run, because the frequencies depend on them. */
    static Map<String, Object> settings(int mooseFsMajor, boolean slowsInvalidations) {
        return Map.of("moosefs_major", mooseFsMajor, "slow_invalidations", slowsInvalidations);
    }

    /** Reads the control that has these {@link #settings}. */
    static Control read(Map<String, Object> settings) throws IOException {
        return new Control(LOG.read(settings));
    }

    /** Returns a description of each case that is significantly more frequent in the run than in the control. */
    List<String> excesses(List<JsonFields> run) {
        return cases().filter(row -> probability(row, run) < SIGNIFICANCE)
                .map(row -> "more frequent than with plain MooseFS: " + describe(row, run))
                .toList();
    }

    /** Returns whether the control has compared at least as many results as the run. */
    boolean isAsLargeAs(List<JsonFields> run) {
        return cases().allMatch(row -> size(row, rounds) >= size(row, run));
    }

    /** Returns one line for each case, with its counts in the run and in the control. */
    List<String> describe(List<JsonFields> run) {
        return cases().map(row -> describe(row, run)).toList();
    }

    private String describe(Permitted row, List<JsonFields> run) {
        return String.format(
                Locale.ROOT,
                "%s %d in %d results, and %d in %d with plain MooseFS (p = %.2g)",
                row.label(),
                count(row, run),
                size(row, run),
                count(row, rounds),
                size(row, rounds),
                probability(row, run));
    }

    /**
     * Returns the probability of at least the run's count if both have the same rate. Each occurrence then falls into
     * the run with the run's share of all results, so the count is binomial.
     */
    private double probability(Permitted row, List<JsonFields> run) {
        long ours = count(row, run);
        long total = ours + count(row, rounds);
        if (ours == 0 || size(row, run) == 0 || size(row, rounds) == 0) {
            return 1;
        }
        double share = (double) size(row, run) / (size(row, run) + size(row, rounds));
        double logTerm = total * Math.log(share);
        double sum = 0;
        for (long count = total; count >= ours; count--) {
            sum += Math.exp(logTerm);
            logTerm += Math.log(count / (total - count + 1.0) * (1 - share) / share);
        }
        return sum;
    }

    private static Stream<Permitted> cases() {
        return Stream.of(Permitted.values()).filter(row -> row.basis == Permitted.Basis.CONTROL);
    }

    private static long count(Permitted row, List<JsonFields> rounds) {
        return rounds.stream()
                .mapToLong(round -> round.object("permitted").number(row.label()))
                .sum();
    }

    private static long size(Permitted row, List<JsonFields> rounds) {
        String metric = row == Permitted.CORRECTED_STALE_READS ? "counter_reads" : "comparisons";
        return rounds.stream().mapToLong(round -> round.number(metric)).sum();
    }
}
