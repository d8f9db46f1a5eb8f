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
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.MixedGoals;
import org.mfsha.lab.SiteHistory;
import org.mfsha.lab.StoredChunk;
import org.mfsha.lab.system.Await;

/**
 * Runs several loads, and verifies everything that was acknowledged to them. A workload that was started on a
 * {@link Lab} reads through a new mount for that, and any other through the mount of another load.
 */
public final class Workload implements AutoCloseable {
    /** The prefix of the directory of each unrelated job. */
    public static final String UNRELATED = "unrelated-";

    private static final Duration PAUSE_TIMEOUT = Duration.ofMinutes(1);
    private static final int LIVENESS_OPERATIONS = 50;
    private static final int IMAGES = 8;

    private final LoadBarrier barrier = new LoadBarrier();
    private final List<Load> loads = new ArrayList<>();

    /** The loads that {@link #awaitProgress} covers. The others have too few threads to progress during a wait. */
    private final List<Load> awaited = new ArrayList<>();

    private final List<Check> checks = new ArrayList<>();
    private final Optional<Lab> lab;
    private Optional<Ledger> metadata = Optional.empty();
    private Optional<Ledger> data = Optional.empty();
    private Optional<AppendLoad> appends = Optional.empty();
    private Optional<IdleImageLoad> idleImages = Optional.empty();

    /** Compares a paused load with the file system. */
    private interface Check {
        List<Anomaly> run(Optional<Path> newMount) throws IOException, InterruptedException;
    }

    private Workload(Lab lab) {
        this.lab = Optional.of(lab);
    }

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
        lab = Optional.empty();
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
        Workload workload = new Workload(lab);
        workload.startAppends(lab, name, extraDelay, observer);
        workload.startFiles(lab.mount("client1"), lab.mount("client2"), name, seed, extraDelay, observer);
        return workload;
    }

    /**
     * Starts the standard workload, and the other work of a site on one more mount of each client: images under
     * snapshots, an inbox, and a retention policy. Each of the four mounts also runs an unrelated job, and the
     * consumer of the inbox has a fifth. The lab must
     * have {@link Lab#restrictExports}.
     */
    public static Workload site(Lab lab, String name, long seed, Duration extraDelay, Consumer<Completion> observer)
            throws IOException, InterruptedException {
        Workload workload = standard(lab, name, seed, extraDelay, observer);
        // On the standard mounts, the additional fsync calls could occupy all threads, even without mfsha.
        List<Path> mounts = new ArrayList<>();
        for (String client : List.of("client1", "client2")) {
            mounts.add(lab.mountTemporarily(client).path());
            workload.startUnrelated(lab.mount(client), client, observer);
            workload.startUnrelated(mounts.getLast(), client + "-site", observer);
        }
        LoadBarrier barrier = workload.barrier;
        MixedGoals.createImageDirectory(lab, mounts.getFirst().resolve("images-" + name));
        ImageLoad images = new ImageLoad(
                new ClientTools(lab.host("client1")), mounts, "images-" + name, IMAGES, seed, barrier, observer);
        workload.loads.add(images);
        workload.checks.add(newMount -> images.check(newMount.orElseThrow()));
        Path first = mounts.getFirst();
        String inbox = createDirectory(first, "inbox-" + name);
        // The proxy suspects only the first request of each thread of a mount, so other jobs would hide its errors.
        Path consumer = lab.mountTemporarily("client2").path();
        workload.add(new InboxLoad(first, consumer, inbox, barrier, observer), first, inbox);
        String retention = createDirectory(first, "retention-" + name);
        workload.add(new RetentionLoad(lab, first, retention, barrier, observer), first, retention);
        if (lab.hosts(HostKind.CHUNKSERVER).isEmpty()) {
            // Its writers may all wait for an absent host, and would then occupy the threads of a shared mount.
            Path mount = lab.mountTemporarily("client1").path();
            MixedGoals.createImageDirectory(lab, mount.resolve("idle-" + name));
            var idle = new IdleImageLoad(mount, "idle-" + name, seed, barrier, observer);
            workload.loads.add(idle);
            workload.checks.add(newMount -> idle.check(newMount.orElseThrow()));
            workload.idleImages = Optional.of(idle);
        }
        return workload;
    }

    /**
     * Starts one write to each chunk of the idle images, and returns at once. A {@link #site} has such images only if
     * its candidates are its chunkservers.
     */
    public void overwriteIdleImages() {
        idleImages.ifPresent(IdleImageLoad::overwrite);
    }

    /**
     * Compares the chunks of a {@link #site} workload and of the {@link SiteHistory} with the disks; see
     * {@link StoredChunk#findDefects}. It pauses the loads to save CPU time, but does not wait for operations that hang
     * on a damaged chunk.
     */
    public List<String> findDamagedChunks(String name, Duration timeout) throws IOException, InterruptedException {
        List<String> directories = Stream.concat(
                        Stream.of("data-", "appends-", "images-", "inbox-", "retention-", "idle-")
                                .map(prefix -> prefix + name),
                        Stream.of(SiteHistory.DIRECTORY))
                .toList();
        return barrier.runPausedIgnoringHangs(
                Duration.ZERO, () -> StoredChunk.findDefects(lab.orElseThrow(), directories, timeout));
    }

    /** Starts a service that appends to twelve logs in a new directory; see {@link #movedTo}. */
    public static Workload service(Lab lab, Path mount, String name) throws IOException {
        Workload workload = new Workload(lab);
        workload.addAppends(new AppendLoad(mount, "appends-" + name, workload.barrier));
        return workload;
    }

    /**
     * Continues this service, which must be closed, on another mount, and starts an unrelated job there. The new
     * workload also verifies the earlier lines. Only the unrelated job counts as its progress.
     */
    public Workload movedTo(Path mount, String name, Consumer<Completion> observer) throws IOException {
        Workload moved = new Workload(lab.orElseThrow());
        moved.startUnrelated(mount, name, observer);
        moved.addAppends(new AppendLoad(appends.orElseThrow(), mount, moved.barrier, observer));
        moved.awaited.add(moved.loads.getFirst());
        return moved;
    }

    /**
     * Starts appends and an unrelated job on a mount that will be cut off. Only {@link #verify} can check them.
     *
     * @param mounts that mount, and another one, which appends to half of the same files
     * @param busy whether the mounts always have buffered data and chunk locks, instead of only now and then
     * @param observer receives the operations of the first mount
     * @param otherObserver receives those of the other mount
     */
    public static Workload remote(
            Lab lab,
            List<Path> mounts,
            String name,
            boolean busy,
            Consumer<Completion> observer,
            Consumer<Completion> otherObserver)
            throws IOException {
        Workload workload = new Workload(lab);
        var other = new OperationRunner(mounts.getLast(), new Ledger(otherObserver));
        workload.startUnrelated(mounts.getFirst(), name, observer);
        workload.addAppends(
                new AppendLoad(mounts.getFirst(), other, "appends-" + name, busy, workload.barrier, observer));
        return workload;
    }

    /** Starts only the append load, which needs a fraction of the CPU time of the standard workload. */
    public static Workload appendsOnly(Lab lab, String name) throws IOException, InterruptedException {
        Workload workload = new Workload(lab);
        workload.startAppends(lab, name, Duration.ZERO, _ -> {});
        return workload;
    }

    /** Starts only the data load and an unrelated job, each in a new directory. */
    public static Workload dataOnly(
            Lab lab, Path mount, String name, long seed, Duration extraDelay, Consumer<Completion> observer)
            throws IOException {
        Workload workload = new Workload(lab);
        workload.startData(mount, mount, name, seed, extraDelay, observer);
        workload.startUnrelated(mount, name, observer);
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
        String directory = createDirectory(metadataMount, "metadata-" + name);
        metadata = add(new MetadataLoad(metadataMount, directory, barrier, extraDelay, observer), dataMount, directory);
        awaited.add(loads.getLast());
        startData(dataMount, metadataMount, name, seed, extraDelay, observer);
    }

    private void startData(
            Path mount, Path otherMount, String name, long seed, Duration extraDelay, Consumer<Completion> observer)
            throws IOException {
        String directory = createDirectory(mount, "data-" + name);
        data = add(new DataLoad(mount, directory, seed, barrier, extraDelay, observer), otherMount, directory);
        awaited.add(loads.getLast());
    }

    private void startUnrelated(Path mount, String name, Consumer<Completion> observer) throws IOException {
        String directory = createDirectory(mount, UNRELATED + name);
        add(new UnrelatedLoad(mount, directory, barrier, observer), mount, directory);
    }

    private static String createDirectory(Path mount, String directory) throws IOException {
        Files.createDirectory(mount.resolve(directory));
        return directory;
    }

    /** @param fallback the mount through which the directory is verified if the workload has no lab */
    private Optional<Ledger> add(Load load, Path fallback, String directory) {
        LoadVerifier verifier = new LoadVerifier(directory);
        loads.add(load);
        checks.add(newMount -> verifier.run(newMount.orElse(fallback), load.ledger()));
        return Optional.of(load.ledger());
    }

    private void startAppends(Lab lab, String name, Duration extraDelay, Consumer<Completion> observer)
            throws IOException, InterruptedException {
        addAppends(new AppendLoad(lab, "appends-" + name, barrier, extraDelay, observer));
        awaited.add(loads.getLast());
    }

    private void addAppends(AppendLoad load) {
        loads.add(load);
        checks.add(newMount -> load.check(newMount.orElseThrow()));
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
                () -> awaited.stream().allMatch(load -> load.ledger().completedSince(sinceNanos) >= operations));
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
        if (lab.isEmpty()) {
            return findAnomalies(Optional.empty());
        }
        try (Lab.TemporaryMount mount = lab.get().mountTemporarily("client2")) {
            return findAnomalies(Optional.of(mount.path()));
        }
    }

    private List<Anomaly> findAnomalies(Optional<Path> newMount) throws IOException, InterruptedException {
        List<Anomaly> anomalies = new ArrayList<>();
        for (Check check : checks) {
            anomalies.addAll(check.run(newMount));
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
