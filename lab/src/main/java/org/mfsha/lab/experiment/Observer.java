package org.mfsha.lab.experiment;

import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.control.AgentClient;
import org.mfsha.lab.control.TakeoverInfo;
import org.mfsha.lab.experiment.JobRecorder.Jobs;
import org.mfsha.lab.experiment.Observation.InjectedFault;
import org.mfsha.lab.experiment.Observation.LeaderHistory;
import org.mfsha.lab.experiment.Observation.ObservedMasters;
import org.mfsha.lab.experiment.Observation.SlowOperation;
import org.mfsha.lab.load.Anomaly;
import org.mfsha.lab.load.AppendCounts;
import org.mfsha.lab.load.Completion;
import org.mfsha.lab.load.ErrnoNames;
import org.mfsha.lab.load.FileOperation.Kind;
import org.mfsha.lab.load.LockContentionLoad;
import org.mfsha.lab.load.MixedJobs;
import org.mfsha.lab.load.ModelWorkload;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.watch.SplitBrainMonitor;

/**
 * Runs the workload of a chaos run and collects the data that is checked after each round: the workload's results, the
 * packet capture and the agents' takeover history. Not thread-safe.
 */
final class Observer implements AutoCloseable {
    static final String NAME = "chaos";
    static final String COUNTER_JOB = MixedJobs.COUNTER + MixedRound.NAME;

    /** The number of clients that the lab must have. */
    static final int CLIENTS = 3;

    private static final int WARM_UP_OPERATIONS = 100;
    private static final int PROGRESS_OPERATIONS = 30;
    private static final int PRIVATE_FILES = 8;
    private static final Duration PROGRESS_TIMEOUT = Duration.ofMinutes(1);
    private static final Duration HISTORY_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration HUNG_OPERATION_TIMEOUT = Duration.ofMillis(OutageBounds.HUNG_OPERATION_MILLIS);

    /** Covers waiting for pending operations and reading the files. */
    private static final Duration VERIFY_TIMEOUT = HUNG_OPERATION_TIMEOUT.plusMinutes(1);

    /** The time in which a chunk must be repaired, after all chunkservers have connected. */
    private static final Duration REPAIR_TIMEOUT = Duration.ofMinutes(1);

    private static final Set<Kind> REMOVALS = Set.of(Kind.RENAME, Kind.UNLINK, Kind.RMDIR);

    /** Throttles the workload. The machine has few CPUs, and a chaos run does not measure throughput. */
    private static final Duration OPERATION_INTERVAL = Duration.ofMillis(12);

    /** Few faults then hit a guest of the mixed jobs during an append, which would lengthen the round by minutes. */
    private static final Duration GUEST_PAUSE = Duration.ofSeconds(1);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(40);

    private final Lab lab;
    private final HistoryFile history;
    private final SplitBrainMonitor monitor;
    private final Workload workload;
    private final LockContentionLoad locks;
    private final SequencedMap<String, Path> mixedMounts = new TreeMap<>();
    private final ModelWorkload models;
    private final Map<String, LocalClient> localClients = new TreeMap<>();
    private final JobRecorder jobs = new JobRecorder();
    private final Consumer<Completion> recorders;
    private final long seed;
    private MixedJobs mixed;
    private int mixedCount;
    private AppendCounts mixedLines = AppendCounts.NONE;
    private Map<String, Object> mixedCounts = Map.of();
    private int reportedConcurrentMasters;
    private int reportedServers;

    /**
     * Starts the workload and waits until it makes progress.
     *
     * @param output the directory for the recorded data
     */
    Observer(Lab lab, Path output, long seed) throws IOException, InterruptedException, TimeoutException {
        this.lab = lab;
        this.seed = seed;
        Path first = lab.mount("client1");
        Path second = lab.mount("client2");
        history = new HistoryFile(output.resolve("history.tsv"));
        monitor = SplitBrainMonitor.start(lab, output.resolve("wire.txt"), POLL_INTERVAL);
        recorders = history.andThen(jobs);
        workload = Workload.site(lab, NAME, seed, OPERATION_INTERVAL, recorders);
        locks = new LockContentionLoad(first, second, NAME, recorders);
        // With some builds of mfsmount, expired attributes would refresh the cache, and hide a missed invalidation.
        for (Host client : lab.hosts(HostKind.CLIENT)) {
            Lab.TemporaryMount mount = lab.mountTemporarily(client.name(), "-o", "mfsattrcacheto=600");
            mixedMounts.put(client.name(), mount.path());
        }
        models = new ModelWorkload(lab, List.of("client1", "client2"), NAME, PRIVATE_FILES, seed, recorders);
        for (Host host : lab.hosts(HostKind.CANDIDATE)) {
            localClients.put(host.name(), new LocalClient(lab, host.name(), seed, recorders));
        }
        mixed = startMixedJobs();
        workload.awaitProgress(System.nanoTime(), WARM_UP_OPERATIONS, PROGRESS_TIMEOUT);
    }

    /** Starts the jobs for the next round. Each host that a fault can hit appends to their shared log. */
    private MixedJobs startMixedJobs() throws IOException, InterruptedException, TimeoutException {
        mixedCount++;
        var started = new MixedJobs(
                lab,
                mixedMounts,
                MixedRound.NAME + "." + mixedCount,
                seed + mixedCount,
                MixedJobs.SAFE_COMMIT_GAP,
                recorders);
        started.addGuest(
                mixedMounts.lastEntry().getValue(),
                GUEST_PAUSE,
                done -> recorders.accept(RemoteJobs.locate(done, RemoteJobs.HOST)));
        for (LocalClient client : localClients.values()) {
            client.join(started, GUEST_PAUSE);
        }
        // A power cut of all nodes must not undo the creation of the files.
        started.awaitWork(Duration.ofNanos(OutageBounds.UNSYNCED_WINDOW_NANOS), HUNG_OPERATION_TIMEOUT);
        return started;
    }

    /** See {@link Workload#overwriteIdleImages}. */
    void overwriteIdleImages() {
        workload.overwriteIdleImages();
    }

    /** Starts the jobs of a round that cuts a client off. */
    RemoteJobs startRemoteJobs(int round) throws IOException, InterruptedException, TimeoutException {
        return new RemoteJobs(lab, round, recorders);
    }

    /** Continues a service after its fault. Returns the lines that it has lost, for {@link #observe}. */
    List<Anomaly> move(MovingService service) throws IOException, InterruptedException, TimeoutException {
        return service.moveAndVerify(recorders);
    }

    /**
     * Waits until both applications make progress again, verifies all their data, and returns the observations since
     * the first fault.
     *
     * @param steadyStateNanos when the cluster was back in a steady state
     * @param before the topology before the round
     * @param leader the current leader
     * @param killedHosts the hosts whose processes the faults have killed
     * @param roundLosses the losses of the jobs that ran only in this round
     */
    Observation observe(
            List<InjectedFault> faults,
            long steadyStateNanos,
            Topology before,
            String leader,
            Set<String> killedHosts,
            List<Anomaly> roundLosses)
            throws IOException, InterruptedException, TimeoutException {
        workload.awaitProgress(System.nanoTime(), PROGRESS_OPERATIONS, PROGRESS_TIMEOUT);
        long start = faults.getFirst().startNanos();
        long end = System.nanoTime();
        List<String> damagedChunks = workload.findDamagedChunks(NAME, REPAIR_TIMEOUT);
        List<Anomaly> missing = new ArrayList<>(roundLosses);
        if (damagedChunks.isEmpty()) { // Otherwise the applications and the verification would hang on these chunks.
            missing.addAll(Await.within("verification", VERIFY_TIMEOUT, () -> workload.verify(HUNG_OPERATION_TIMEOUT)));
        }
        List<SlowOperation> slowOperations =
                faults.stream().anyMatch(OutageBounds::mayOrphanChunkLock) ? slowDataOperations(start) : List.of();
        mixed.awaitWorkSince(end, HUNG_OPERATION_TIMEOUT);
        MixedJobs.Report mixedReport = mixed.verify(HUNG_OPERATION_TIMEOUT);
        mixed.close();
        missing.addAll(mixedReport.missing());
        mixedLines = mixedReport.lines();
        mixedCounts = mixedReport.toJson();
        // These jobs have continued during the other checks, while their slowed mounts caught up with the fault.
        ModelWorkload.Report modelReport = mixedReport.models();
        for (Verified verified : verifyModelsAndLocalClients(killedHosts)) {
            modelReport = modelReport.plus(verified.models());
            missing.addAll(verified.missing());
        }
        killedHosts.forEach(jobs::discard);
        Jobs applications = jobs.take();
        List<String> refusals = refusals(applications, before, leader);
        Observation observation = new Observation(
                faults,
                steadyStateNanos,
                workload.metadataStats(start, end),
                workload.dataStats(start, end),
                locks.stats(start, end),
                slowOperations,
                missing,
                locks.takeViolations(),
                mixedReport.counterReads(),
                modelReport,
                damagedChunks,
                applications,
                refusals,
                awaitLeaderHistory(before, leader),
                takeObservedMasters());
        workload.discardBefore(end);
        locks.discardBefore(end);
        mixed = startMixedJobs();
        return observation;
    }

    private record Verified(ModelWorkload.Report models, List<Anomaly> missing) {}

    /** These checks share no files. Together, they pause all their jobs, which leaves the CPU time to them. */
    private List<Verified> verifyModelsAndLocalClients(Set<String> killedHosts)
            throws IOException, InterruptedException, TimeoutException {
        List<Callable<Verified>> checks = new ArrayList<>();
        checks.add(() -> new Verified(models.verify(HUNG_OPERATION_TIMEOUT), List.of()));
        localClients.forEach((host, client) -> {
            boolean killed = killedHosts.contains(host);
            checks.add(() -> new Verified(client.compareWithModels(killed), client.verify(killed)));
        });
        // Each step of a check has its own timeout.
        return Await.allWithin("the checks of the models and local clients", VERIFY_TIMEOUT.multipliedBy(4), checks);
    }

    /** Returns the removals that failed with EIO, and whose directory the takeover history names for that. */
    private List<String> refusals(Jobs applications, Topology before, String leader)
            throws IOException, InterruptedException, TimeoutException {
        List<String> refusals = new ArrayList<>();
        for (Completion error : applications.errors()) {
            if (REMOVALS.contains(error.operation().kind())
                    && ErrnoNames.in(error.detail()).equals(Optional.of("EIO"))
                    && !lab.spec().bare()) {
                Path directory =
                        lab.mount("client1").resolve(error.operation().path()).resolveSibling(".");
                String request = "removal in inode " + Files.getAttribute(directory, "unix:ino") + " ";
                try {
                    // The history has the requests only after the recovery, which may wait for an absent mount.
                    Await.until(
                            "the " + request,
                            HUNG_OPERATION_TIMEOUT,
                            () -> queryLeaderHistory(before, leader).takeovers().stream()
                                    .flatMap(takeover -> takeover.refusedRequests().stream())
                                    .anyMatch(refused -> refused.startsWith(request)));
                    refusals.add(error.message());
                } catch (TimeoutException _) {
                    // The error remains unexplained, which is a violation.
                }
            }
        }
        return refusals;
    }

    /** Each file of the data and append loads has only one chunk, so an inode identifies a chunk. */
    private List<SlowOperation> slowDataOperations(long startNanos) throws IOException, InterruptedException {
        long now = System.nanoTime();
        long startEpochMillis = System.currentTimeMillis() - TimeUnit.NANOSECONDS.toMillis(now - startNanos);
        Set<Long> orphaned = new HashSet<>();
        for (Host metalogger : lab.hosts(HostKind.METALOGGER)) {
            // mfsmaster reads its clock once per iteration of its loop, so a timestamp may be in the previous second.
            orphaned.addAll(OrphanedLocks.inodes(metalogger.var("mfs"), startEpochMillis / 1000 - 1));
        }
        List<SlowOperation> slow = new ArrayList<>();
        for (Completion completion : workload.dataOperations(startNanos, now)) {
            if (TimeUnit.NANOSECONDS.toMillis(completion.nanos()) > OutageBounds.MACHINE_SLACK_MILLIS) {
                slow.add(new SlowOperation(
                        completion, hasInodeIn(completion.operation().path(), orphaned)));
            }
        }
        return slow;
    }

    private boolean hasInodeIn(String path, Set<Long> inodes) throws IOException, InterruptedException {
        try {
            return inodes.contains(
                    (Long) Files.getAttribute(lab.mount("client1").resolve(path), "unix:ino"));
        } catch (NoSuchFileException _) {
            return false; // The workload has removed the file, so the ordinary bound applies.
        }
    }

    /**
     * Retries until all candidates reply. A candidate that was down may have missed takeovers, and only it can report
     * its unreplicated entries.
     */
    private LeaderHistory awaitLeaderHistory(Topology before, String leader)
            throws IOException, InterruptedException, TimeoutException {
        return Await.value("the takeover history of all candidates", HISTORY_TIMEOUT, () -> {
            try {
                return Optional.of(queryLeaderHistory(before, leader));
            } catch (IOException unreachable) {
                return Optional.empty();
            }
        });
    }

    private LeaderHistory queryLeaderHistory(Topology before, String leader) throws IOException {
        TreeMap<Long, TakeoverInfo> byEpoch = new TreeMap<>();
        Set<String> lostPaths = new HashSet<>();
        for (Host host : lab.spec().bare() ? List.<Host>of() : lab.hosts(HostKind.CANDIDATE)) {
            AgentClient agent = lab.agent(host.name());
            for (TakeoverInfo takeover : agent.history()) {
                if (takeover.epoch() > before.epoch()) {
                    byEpoch.merge(
                            takeover.epoch(), takeover, (one, other) -> one.listeningAtEpochMillis() > 0 ? one : other);
                    if (!takeover.lost().isEmpty()) {
                        lostPaths.addAll(agent.lostPaths(takeover.epoch()));
                    }
                }
            }
        }
        List<TakeoverInfo> served = byEpoch.values().stream()
                .filter(takeover -> takeover.listeningAtEpochMillis() > 0)
                .toList();
        Stream<String> laterLeaders = byEpoch.values().stream().map(TakeoverInfo::leader);
        List<String> leaders =
                Stream.concat(Stream.of(before.leader()), laterLeaders).toList();
        return new LeaderHistory(leader, served, leaders, lastListening(served), lostPaths);
    }

    /**
     * Converts the last listening time to {@link System#nanoTime()}. This is valid because all hosts share this
     * machine's clocks.
     */
    private static long lastListening(List<TakeoverInfo> served) {
        long last = served.stream()
                .mapToLong(TakeoverInfo::listeningAtEpochMillis)
                .max()
                .orElse(0);
        return last == 0 ? 0 : System.nanoTime() - TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis() - last);
    }

    private ObservedMasters takeObservedMasters() throws IOException {
        List<String> concurrentMasters = monitor.overlaps();
        List<String> servers = monitor.servingSequence();
        ObservedMasters observed = new ObservedMasters(
                servers.subList(Math.max(0, reportedServers - 1), servers.size()),
                monitor.takeSeenServing(),
                concurrentMasters.subList(reportedConcurrentMasters, concurrentMasters.size()));
        reportedConcurrentMasters = concurrentMasters.size();
        reportedServers = servers.size();
        return observed;
    }

    /** Returns the counts of appended lines that were verified. Call this once after each {@link #observe}. */
    AppendCounts takeAppendCounts() {
        return workload.takeAppendCounts().plus(mixedLines);
    }

    /** Returns {@link MixedJobs.Report#toJson} for the last observed round. */
    Map<String, Object> mixedCounts() {
        return mixedCounts;
    }

    /** Flushes the operation history to its file. */
    void flush() throws IOException {
        history.flush();
    }

    @Override
    public void close() throws IOException {
        for (LocalClient client : localClients.values()) {
            client.close();
        }
        models.close();
        locks.close();
        mixed.close();
        workload.close();
        monitor.close();
        history.close();
    }

    /**
     * Writes one line for every client operation: its start and end in milliseconds since the file was created, its
     * outcome, the operation, and the result returned to the application. Thread-safe.
     */
    private static final class HistoryFile implements Consumer<Completion>, AutoCloseable {
        private final BufferedWriter writer;
        private final long originNanos = System.nanoTime();
        private boolean closed;

        HistoryFile(Path file) throws IOException {
            writer = Files.newBufferedWriter(file);
        }

        @Override
        public synchronized void accept(Completion completion) {
            if (closed) {
                return;
            }
            try {
                writer.write(String.format(
                        Locale.ROOT,
                        "%.3f\t%.3f\t%s\t%s\t%s%n",
                        (completion.startNanos() - originNanos) / 1e6,
                        (completion.endNanos() - originNanos) / 1e6,
                        completion.outcome(),
                        completion.operation(),
                        completion.detail()));
            } catch (IOException failure) {
                throw new UncheckedIOException("could not write the operation history", failure);
            }
        }

        /** Flushes the buffered lines to the file. */
        synchronized void flush() throws IOException {
            writer.flush();
        }

        @Override
        public synchronized void close() throws IOException {
            closed = true;
            writer.close();
        }
    }
}
