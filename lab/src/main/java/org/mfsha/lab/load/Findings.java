package org.mfsha.lab.load;

import java.util.ArrayList;
import java.util.List;

/** Collects the findings of a {@link ModelWorkload} between two verifications. Thread-safe. */
final class Findings {
    private final List<Finding> findings = new ArrayList<>();
    private long comparisons;
    private long verifiedNanos = System.nanoTime();

    /** Counts one comparison of a result with a model. */
    synchronized void countComparison() {
        comparisons++;
    }

    synchronized void add(Finding.Kind kind, FileOperation operation, String description) {
        add(kind, new Anomaly(operation, verifiedNanos, System.nanoTime(), description));
    }

    synchronized void add(Finding.Kind kind, Anomaly anomaly) {
        findings.add(new Finding(kind, anomaly));
    }

    /** Returns the records since the previous call. Call this at the end of a verification. */
    synchronized ModelWorkload.Report take() {
        var report = new ModelWorkload.Report(comparisons, List.copyOf(findings));
        findings.clear();
        comparisons = 0;
        verifiedNanos = System.nanoTime();
        return report;
    }
}
