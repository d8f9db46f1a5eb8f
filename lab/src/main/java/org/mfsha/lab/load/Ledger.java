package org.mfsha.lab.load;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Records the operations of a load and their outcomes, and derives the expected state of each path from them.
 * Thread-safe.
 */
public final class Ledger {
    private final List<Completion> completions = new ArrayList<>();
    private final Map<String, Expectation> expectations = new HashMap<>();
    private final List<Anomaly> anomalies = new ArrayList<>();
    private final Set<String> lost = new HashSet<>();
    private final List<FileOperation> inFlight = new ArrayList<>();
    private final Set<String> indeterminate = new HashSet<>();
    private final Map<String, List<Long>> appends = new HashMap<>();
    private final Consumer<Completion> observer;

    /** Creates an empty ledger. */
    public Ledger() {
        this(_ -> {});
    }

    /**
     * Creates an empty ledger that passes each completed operation to an observer. The observer must return quickly.
     */
    Ledger(Consumer<Completion> observer) {
        this.observer = observer;
    }

    /** Marks an operation as in flight. The caller must call {@link #markFinished} when the operation returns. */
    synchronized void markStarted(FileOperation operation) {
        inFlight.add(operation);
    }

    /** Marks an operation as no longer in flight. Its outcome, if any, must already be recorded. */
    synchronized void markFinished(FileOperation operation) {
        inFlight.remove(operation);
    }

    /** Returns the operations that have started but not returned. */
    synchronized List<FileOperation> inFlight() {
        return List.copyOf(inFlight);
    }

    /** Records a completed operation. After a failed operation, the state of its paths is indeterminate. */
    public synchronized void recordCompletion(Completion completion) {
        completions.add(completion);
        observer.accept(completion);
        FileOperation operation = completion.operation();
        if (completion.outcome() == Completion.Outcome.FAILED) {
            markIndeterminate(operation.path());
            operation.target().ifPresent(this::markIndeterminate);
            return;
        }
        switch (operation.kind()) {
            case CREATE, MKDIR, SNAPSHOT, UNDELETE -> expect(operation.path(), true, completion);
            case WRITE -> expectContent(completion);
            case APPEND -> {
                expectContent(completion);
                appends.computeIfAbsent(operation.path(), _ -> new ArrayList<>())
                        .add(completion.endNanos());
            }
            case UNLINK, RMDIR -> {
                expect(operation.path(), false, completion);
                appends.remove(operation.path());
            }
            case RENAME -> {
                Expectation source = expectations.get(operation.path());
                expect(operation.path(), false, completion);
                expect(
                        operation.target().orElseThrow(),
                        source != null && source.content().isPresent()
                                ? source.afterRename(completion)
                                : Expectation.of(true, completion));
            }
            case READ, OVERWRITE, TRUNCATE, SET_CLASS, PURGE, LOCK, UNLOCK -> {}
        }
    }

    /**
     * Records that the application found a path missing. The loss of an acknowledged path is counted once, however
     * often the application accesses the path again.
     *
     * @return true if the path is lost, whether detected now or earlier; false if it was not expected to exist
     */
    public synchronized boolean reportMissing(String path, String finding) {
        Expectation expected = expectations.get(path);
        if (expected != null && expected.present()) {
            recordLoss(path, new Anomaly(expected.pathOperation(), expected.pathAcknowledgedNanos(), finding));
        }
        return lost.contains(path);
    }

    /** Returns whether the loss of a path has been recorded, and the path has not been created again since. */
    synchronized boolean isKnownToBeLost(String path) {
        return lost.contains(path);
    }

    /**
     * Records that a path is missing because of another loss. It does not count as a separate loss, and accessing it
     * does not count as an error.
     */
    synchronized void markIndirectlyLost(String path) {
        lost.add(path);
    }

    /** Records that the application read different data than it had written. */
    synchronized void reportCorrupt(String path, String finding) {
        Expectation expected = expectations.get(path);
        if (expected != null && expected.present()) {
            recordLoss(path, new Anomaly(expected.cause(), expected.acknowledgedNanos(), finding));
        }
    }

    private void recordLoss(String path, Anomaly loss) {
        markIndeterminate(path);
        lost.add(path);
        anomalies.add(loss);
    }

    /** Returns the statistics of the operations that completed in a time interval. */
    public synchronized LoadStats stats(long fromNanos, long toNanos) {
        return LoadStats.of(completions, fromNanos, toNanos);
    }

    /** Returns the operations that completed in a time interval. */
    public synchronized List<Completion> between(long fromNanos, long toNanos) {
        return completions.stream()
                .filter(completion -> completion.endNanos() - fromNanos >= 0 && completion.endNanos() - toNanos <= 0)
                .toList();
    }

    /** Returns the number of operations that completed after the given time. */
    public synchronized long completedSince(long nanos) {
        long count = 0;
        for (int i = completions.size() - 1; i >= 0 && completions.get(i).endNanos() - nanos > 0; i--) {
            count++;
        }
        return count;
    }

    /** Discards the records of operations that completed before the given time. The expected state is kept. */
    public synchronized void discardBefore(long nanos) {
        completions.removeIf(completion -> completion.endNanos() - nanos < 0);
    }

    /** Records an anomaly that does not affect the expected state of any path. */
    synchronized void reportAnomaly(Anomaly finding) {
        anomalies.add(finding);
    }

    /** Returns when an appended record was acknowledged, or empty if no such append is recorded. */
    synchronized OptionalLong appendAcknowledgedNanos(String path, int record) {
        List<Long> times = appends.getOrDefault(path, List.of());
        return record < times.size() ? OptionalLong.of(times.get(record)) : OptionalLong.empty();
    }

    /**
     * Returns whether the state of a path is unknown, because an operation on it failed or its loss was already
     * reported.
     */
    synchronized boolean isIndeterminate(String path) {
        return indeterminate.contains(path);
    }

    synchronized Map<String, Expectation> expectations() {
        return new TreeMap<>(expectations);
    }

    /** Returns and clears the anomalies that the application has detected so far. */
    synchronized List<Anomaly> takeAnomalies() {
        List<Anomaly> taken = List.copyOf(anomalies);
        anomalies.clear();
        return taken;
    }

    /**
     * Discards the expectations for the paths that a verification has reported, and for all paths that must not exist.
     */
    synchronized void finishVerification(Iterable<String> reported) {
        for (String path : reported) {
            Expectation expected = expectations.remove(path);
            indeterminate.add(path);
            if (expected != null && expected.present()) {
                lost.add(path);
            }
        }
        expectations.values().removeIf(expectation -> !expectation.present());
    }

    private void markIndeterminate(String path) {
        expectations.remove(path);
        indeterminate.add(path);
    }

    private void expect(String path, boolean present, Completion completion) {
        expect(path, Expectation.of(present, completion));
    }

    /**
     * Updates the expected content of a file. If no earlier operation is known to have created the file, this one
     * counts as its creation.
     */
    private void expectContent(Completion completion) {
        String path = completion.operation().path();
        Expectation before = expectations.get(path);
        boolean known = before != null && before.present();
        expect(path, known ? before.afterWrite(completion) : Expectation.of(true, completion));
    }

    private void expect(String path, Expectation expectation) {
        lost.remove(path);
        indeterminate.remove(path);
        expectations.put(path, expectation);
    }
}
