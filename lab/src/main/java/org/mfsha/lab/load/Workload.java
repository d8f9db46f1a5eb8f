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
import org.mfsha.lab.Lab;
import org.mfsha.lab.system.Await;

/** Runs the metadata, data and append loads on two mounts, and verifies everything that was acknowledged to them. */
public final class Workload implements AutoCloseable {
    private static final Duration QUIET_LIMIT = Duration.ofMinutes(1);
    private static final int PROOF_OPERATIONS = 50;

    private final Turnstile turnstile = new Turnstile();
    private final List<Load> loads = new ArrayList<>();
    private final List<Turnstile.Quiet<List<Missing>>> checks = new ArrayList<>();
    private Optional<Ledger> metadata = Optional.empty();
    private Optional<Ledger> data = Optional.empty();
    private Optional<AppendLoad> appends = Optional.empty();

    private Workload() {}

    /**
     * Starts only the metadata and data loads, each in a new directory. The benchmarks use this: their stall times must not
     * include the waits of two mounts for one chunk lock.
     *
     * @param name of those directories; not used before on this file system
     */
    public Workload(Path metadataMount, Path dataMount, String name, long seed) throws IOException {
        this(metadataMount, dataMount, name, seed, Duration.ZERO);
    }

    /**
     * Starts only the metadata and data loads, at a lower rate.
     *
     * @param rest additional pause of each thread after every iteration
     */
    public Workload(Path metadataMount, Path dataMount, String name, long seed, Duration rest) throws IOException {
        startFiles(metadataMount, dataMount, name, seed, rest, _ -> {});
    }

    /**
     * Starts the standard workload on client1 and client2: the metadata, data and append loads, each in a new directory.
     *
     * @param name of those directories; not used before on this file system
     * @param rest additional pause of each thread after every iteration; zero for full load
     */
    public static Workload standard(Lab lab, String name, long seed, Duration rest)
            throws IOException, InterruptedException {
        return standard(lab, name, seed, rest, _ -> {});
    }

    /**
     * Starts the standard workload with an observer.
     *
     * @param observer receives the operations as they complete, from several threads
     */
    public static Workload standard(Lab lab, String name, long seed, Duration rest, Consumer<Completion> observer)
            throws IOException, InterruptedException {
        Workload workload = new Workload();
        workload.startAppends(lab, name, rest, observer);
        workload.startFiles(lab.mount("client1"), lab.mount("client2"), name, seed, rest, observer);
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
            Path mount, Path otherMount, String name, long seed, Duration rest, Consumer<Completion> observer)
            throws IOException {
        Workload workload = new Workload();
        workload.startData(mount, otherMount, name, seed, rest, observer);
        return workload;
    }

    private void startFiles(
            Path metadataMount, Path dataMount, String name, long seed, Duration rest, Consumer<Completion> observer)
            throws IOException {
        String metadataDirectory = "metadata-" + name;
        Files.createDirectory(metadataMount.resolve(metadataDirectory));
        metadata = add(
                new MetadataLoad(metadataMount, metadataDirectory, turnstile, rest, observer),
                new Verification(dataMount, metadataDirectory));
        startData(dataMount, metadataMount, name, seed, rest, observer);
    }

    private void startData(
            Path mount, Path otherMount, String name, long seed, Duration rest, Consumer<Completion> observer)
            throws IOException {
        String directory = "data-" + name;
        Files.createDirectory(mount.resolve(directory));
        data = add(
                new DataLoad(mount, directory, seed, turnstile, rest, observer),
                new Verification(otherMount, directory));
    }

    private Optional<Ledger> add(Load load, Verification verification) {
        loads.add(load);
        checks.add(() -> verification.run(load.ledger()));
        return Optional.of(load.ledger());
    }

    private void startAppends(Lab lab, String name, Duration rest, Consumer<Completion> observer)
            throws IOException, InterruptedException {
        AppendLoad load = new AppendLoad(lab, "appends-" + name, turnstile, rest, observer);
        loads.add(load);
        checks.add(load::check);
        appends = Optional.of(load);
    }

    /** What the metadata application felt. */
    public Figures metadataFigures(long fromNanos, long toNanos) {
        return figures(metadata, fromNanos, toNanos);
    }

    /** Returns the figures of the data and append loads: counts are added, and times are those of the slower load. */
    public Figures dataFigures(long fromNanos, long toNanos) {
        return figures(data, fromNanos, toNanos).and(figures(appends.map(Load::ledger), fromNanos, toNanos));
    }

    private static Figures figures(Optional<Ledger> ledger, long fromNanos, long toNanos) {
        return ledger.map(present -> present.figures(fromNanos, toNanos)).orElse(Figures.NONE);
    }

    /** Returns the counts of appended lines from all verifications since the previous call. */
    public AppendCounts takeAppendCounts() {
        return appends.map(AppendLoad::takeCounts).orElse(AppendCounts.NONE);
    }

    /** The metadata operations that were completed between two moments. */
    public List<Completion> metadataOperations(long fromNanos, long toNanos) {
        return metadata.map(ledger -> ledger.between(fromNanos, toNanos)).orElse(List.of());
    }

    /** Waits until each application has completed this many operations since then. */
    public void awaitProgress(long sinceNanos, int operations, Duration limit)
            throws IOException, InterruptedException, TimeoutException {
        Await.until(
                "progress of all applications",
                limit,
                () -> loads.stream().allMatch(load -> load.ledger().completedSince(sinceNanos) >= operations));
    }

    /** Waits until every single {@code O_APPEND} writer has completed this many more appends. */
    public void awaitAppends(int lines, Duration timeout) throws IOException, InterruptedException, TimeoutException {
        if (appends.isPresent()) {
            appends.get().awaitLines(lines, timeout);
        }
    }

    /**
     * Waits until they are well under way.
     *
     * @param sinceNanos when they began ({@link System#nanoTime()})
     * @param operations how many each has completed by then
     * @param age how long they have worked by then
     */
    public void awaitWarm(long sinceNanos, int operations, Duration age, Duration limit)
            throws IOException, InterruptedException, TimeoutException {
        awaitProgress(sinceNanos, operations, limit);
        Await.until("age of the applications", limit, () -> System.nanoTime() - sinceNanos > age.toNanos());
        awaitProgress(System.nanoTime(), PROOF_OPERATIONS, limit);
    }

    /**
     * Pauses all loads between two operations and compares what was acknowledged with what another mount shows.
     *
     * @throws TimeoutException if an operation hangs for a minute
     */
    public List<Missing> verify() throws IOException, InterruptedException, TimeoutException {
        return verify(QUIET_LIMIT);
    }

    /**
     * The same with another limit.
     *
     * @throws TimeoutException if an operation hangs longer than this
     */
    public List<Missing> verify(Duration hanging) throws IOException, InterruptedException, TimeoutException {
        return turnstile.quiet(hanging, this::missing);
    }

    /** The same, but operations that hang longer than this are told instead of waited for. */
    public Verified verifyAllBut(Duration hanging) throws IOException, InterruptedException {
        return turnstile.almostQuiet(hanging, () -> {
            List<Operation> unanswered = new ArrayList<>();
            loads.forEach(load -> unanswered.addAll(load.ledger().unanswered()));
            return new Verified(missing(), unanswered);
        });
    }

    private List<Missing> missing() throws IOException, InterruptedException {
        List<Missing> missing = new ArrayList<>();
        for (Turnstile.Quiet<List<Missing>> check : checks) {
            missing.addAll(check.run());
        }
        return missing;
    }

    /** Drops the times of operations that ended before this moment; what must be there is not forgotten. */
    public void forgetBefore(long nanos) {
        loads.forEach(load -> load.ledger().forgetBefore(nanos));
    }

    /** Stops all loads. */
    @Override
    public void close() {
        loads.forEach(Load::close);
    }
}
