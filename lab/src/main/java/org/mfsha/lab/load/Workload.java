package org.mfsha.lab.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.mfsha.lab.Lab;
import org.mfsha.lab.system.Await;

/** Runs the metadata, data and append loads on two mounts, and verifies everything that was acknowledged to them. */
public final class Workload implements AutoCloseable {
    private static final Duration PAUSE_TIMEOUT = Duration.ofMinutes(1);
    private static final int LIVENESS_OPERATIONS = 50;

    private final LoadBarrier barrier = new LoadBarrier();
    private final List<Load> loads = new ArrayList<>();
    private final List<LoadBarrier.PausedTask<List<Anomaly>>> checks = new ArrayList<>();
    private Optional<Ledger> metadata = Optional.empty();
    private Optional<Ledger> data = Optional.empty();
    private Optional<AppendLoad> appends = Optional.empty();

    private Workload() {}

    /**
     * Starts only the metadata and data loads, each in a new directory. The benchmarks use this: their stall times must
     * not include the waits of two mounts for one chunk lock.
     *
     * @param name of those directories; not used before on this file system
     */
    public Workload(Path metadataMount, Path dataMount, String name, long seed) throws IOException {
        this(metadataMount, dataMount, name, seed, Duration.ZERO);
    }

    /**
     * Starts only the metadata and data loads, at a lower rate.
     *
     * @param extraDelay additional pause of each thread after every iteration
     */
    public Workload(Path metadataMount, Path dataMount, String name, long seed, Duration extraDelay)
            throws IOException {
        startFiles(metadataMount, dataMount, name, seed, extraDelay, _ -> {});
    }

    /**
     * Starts the standard workload on client1 and client2: the metadata, data and append loads, each in a new
     * directory.
     *
     * @param name of those directories; not used before on this file system
     * @param extraDelay additional pause of each thread after every iteration; zero for full load
     */
    public static Workload standard(Lab lab, String name, long seed, Duration extraDelay)
            throws IOException, InterruptedException {
        return standard(lab, name, seed, extraDelay, _ -> {});
    }

    /**
     * Starts the standard workload with an observer.
     *
     * @param observer receives the operations as they complete, from several threads
     */
    public static Workload standard(Lab lab, String name, long seed, Duration extraDelay, Consumer<Completion> observer)
            throws IOException, InterruptedException {
        Workload workload = new Workload();
        workload.startAppends(lab, name, extraDelay, observer);
        workload.startFiles(lab.mount("client1"), lab.mount("client2"), name, seed, extraDelay, observer);
        return workload;
    }

    /** Starts only the append load, which needs a fraction of the CPU time of the standard workload. */
    public static Workload appendsOnly(Lab lab, String name) throws IOException, InterruptedException {
        Workload workload = new Workload();
        workload.startAppends(lab, name, Duration.ZERO, _ -> {});
        return workload;
    }

    /**
     * Starts only the data load, in a new directory.
     *
     * @param otherMount the mount through which the data is verified
     */
    public static Workload dataOnly(
            Path mount, Path otherMount, String name, long seed, Duration extraDelay, Consumer<Completion> observer)
            throws IOException {
        Workload workload = new Workload();
        workload.startData(mount, otherMount, name, seed, extraDelay, observer);
        return workload;
    }

    private void startFiles(
            Path metadataMount,
            Path dataMount,
            String name,
            long seed,
            Duration extraDelay,
            Consumer<Completion> observer)
            throws IOException {
        String metadataDirectory = "metadata-" + name;
        Files.createDirectory(metadataMount.resolve(metadataDirectory));
        metadata = add(
                new MetadataLoad(metadataMount, metadataDirectory, barrier, extraDelay, observer),
                new LoadVerifier(dataMount, metadataDirectory));
        startData(dataMount, metadataMount, name, seed, extraDelay, observer);
    }

    private void startData(
            Path mount, Path otherMount, String name, long seed, Duration extraDelay, Consumer<Completion> observer)
            throws IOException {
        String directory = "data-" + name;
        Files.createDirectory(mount.resolve(directory));
        data = add(
                new DataLoad(mount, directory, seed, barrier, extraDelay, observer),
                new LoadVerifier(otherMount, directory));
    }

    private Optional<Ledger> add(Load load, LoadVerifier verifier) {
        loads.add(load);
        checks.add(() -> verifier.run(load.ledger()));
        return Optional.of(load.ledger());
    }

    private void startAppends(Lab lab, String name, Duration extraDelay, Consumer<Completion> observer)
            throws IOException, InterruptedException {
        AppendLoad load = new AppendLoad(lab, "appends-" + name, barrier, extraDelay, observer);
        loads.add(load);
        checks.add(load::check);
        appends = Optional.of(load);
    }

    /** Returns the statistics of the metadata load. */
    public LoadStats metadataStats(long fromNanos, long toNanos) {
        return stats(metadata, fromNanos, toNanos);
    }

    /**
     * Returns the statistics of the data and append loads: counts are added, and times are those of the slower load.
     */
    public LoadStats dataStats(long fromNanos, long toNanos) {
        return stats(data, fromNanos, toNanos).merge(stats(appends.map(Load::ledger), fromNanos, toNanos));
    }

    private static LoadStats stats(Optional<Ledger> ledger, long fromNanos, long toNanos) {
        return ledger.map(present -> present.stats(fromNanos, toNanos)).orElse(LoadStats.NONE);
    }

    /** Returns the counts of appended lines from all verifications since the previous call. */
    public AppendCounts takeAppendCounts() {
        return appends.map(AppendLoad::takeCounts).orElse(AppendCounts.NONE);
    }

    /** Returns the metadata operations that completed in a time interval. */
    public List<Completion> metadataOperations(long fromNanos, long toNanos) {
        return metadata.map(ledger -> ledger.between(fromNanos, toNanos)).orElse(List.of());
    }

    /** Returns the operations of the data and append loads that completed in a time interval. */
    public List<Completion> dataOperations(long fromNanos, long toNanos) {
        return Stream.concat(data.stream(), appends.map(Load::ledger).stream())
                .flatMap(ledger -> ledger.between(fromNanos, toNanos).stream())
                .toList();
    }

    /** Waits until each load has completed this many operations since the given time. */
    public void awaitProgress(long sinceNanos, int operations, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        Await.until(
                "all loads to make progress",
                timeout,
                () -> loads.stream().allMatch(load -> load.ledger().completedSince(sinceNanos) >= operations));
    }

    /** Waits until every single {@code O_APPEND} writer has completed this many more appends. */
    public void awaitAppends(int lines, Duration timeout) throws IOException, InterruptedException, TimeoutException {
        if (appends.isPresent()) {
            appends.get().awaitLines(lines, timeout);
        }
    }

    /**
     * Waits until all loads have warmed up and are still making progress.
     *
     * @param sinceNanos when the loads started ({@link System#nanoTime()})
     * @param operations the minimum number of operations that each load must have completed
     * @param minRuntime the minimum time that the loads must have run
     */
    public void awaitWarmup(long sinceNanos, int operations, Duration minRuntime, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        awaitProgress(sinceNanos, operations, timeout);
        Await.until(
                "the end of the warm-up period", timeout, () -> System.nanoTime() - sinceNanos > minRuntime.toNanos());
        awaitProgress(System.nanoTime(), LIVENESS_OPERATIONS, timeout);
    }

    /**
     * Pauses all loads between two operations and compares what was acknowledged with what another mount shows.
     *
     * @throws TimeoutException if an operation hangs for a minute
     */
    public List<Anomaly> verify() throws IOException, InterruptedException, TimeoutException {
        return verify(PAUSE_TIMEOUT);
    }

    /**
     * Like {@link #verify()}, with a custom timeout.
     *
     * @throws TimeoutException if an operation hangs for longer than the timeout
     */
    public List<Anomaly> verify(Duration timeout) throws IOException, InterruptedException, TimeoutException {
        return barrier.runPaused(timeout, this::findAnomalies);
    }

    /**
     * Like {@link #verify(Duration)}, but reports operations that hang for longer than the timeout instead of failing.
     */
    public VerificationOutcome verifyIgnoringHangs(Duration timeout) throws IOException, InterruptedException {
        return barrier.runPausedIgnoringHangs(timeout, () -> {
            List<FileOperation> inFlight = new ArrayList<>();
            loads.forEach(load -> inFlight.addAll(load.ledger().inFlight()));
            return new VerificationOutcome(findAnomalies(), inFlight);
        });
    }

    private List<Anomaly> findAnomalies() throws IOException, InterruptedException {
        List<Anomaly> anomalies = new ArrayList<>();
        for (LoadBarrier.PausedTask<List<Anomaly>> check : checks) {
            anomalies.addAll(check.run());
        }
        return anomalies;
    }

    /** Discards the records of operations that completed before the given time. The expected state is kept. */
    public void discardBefore(long nanos) {
        loads.forEach(load -> load.ledger().discardBefore(nanos));
    }

    /** Stops all loads. */
    @Override
    public void close() {
        loads.forEach(Load::close);
    }
}
