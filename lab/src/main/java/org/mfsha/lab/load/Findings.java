package org.mfsha.lab.load;

import java.util.ArrayList;
import java.util.List;

/** Collects the findings of a {@link ModelWorkload} or of {@link MixedJobs} between verifications. Thread-safe. */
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

    /** Compares a growing number on a new mount with its last acknowledged value. A failed write may have raised it. */
    synchronized void compareStored(String path, long found, long acknowledged) {
        comparisons++;
        if (found < acknowledged) {
            add(
                    Finding.Kind.WRONG_STORED_FILES,
                    FileOperation.on(FileOperation.Kind.READ, path),
                    "a new mount read " + found + " instead of " + acknowledged);
        }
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
