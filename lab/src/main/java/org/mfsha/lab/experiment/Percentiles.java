package org.mfsha.lab.experiment;

import java.util.Collection;
import java.util.Locale;

/**
 * Summarizes a set of numbers by their count, median, 95th percentile and maximum. All values are 0 for an empty set.
 *
 * @param median the middle number, or the mean of the two middle numbers
 * @param p95 the smallest number that is greater than or equal to 95 % of the numbers
 */
public record Percentiles(int count, double median, double p95, double worst) {
    /** Summarizes the given numbers. */
    public static Percentiles of(Collection<? extends Number> numbers) {
        double[] sorted =
                numbers.stream().mapToDouble(Number::doubleValue).sorted().toArray();
        if (sorted.length == 0) {
            return new Percentiles(0, 0, 0, 0);
        }
        double median = (quantile(sorted, 0.5) + sorted[sorted.length / 2]) / 2;
        return new Percentiles(sorted.length, median, quantile(sorted, 0.95), sorted[sorted.length - 1]);
    }

    /**
     * Returns the smallest of the sorted numbers that is greater than or equal to the given fraction of them.
     *
     * @param fraction greater than 0 and at most 1
     */
    public static double quantile(double[] sorted, double fraction) {
        return sorted[(int) Math.ceil(fraction * sorted.length) - 1];
    }

    /** Formats the median, the 95th percentile and the maximum. */
    @Override
    public String toString() {
        return count == 0 ? "-" : String.format(Locale.ROOT, "%.0f / %.0f / %.0f", median, p95, worst);
    }
}
