package org.mfsha.lab.load;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.Lab;
import org.mfsha.lab.MixedGoals;
import org.mfsha.lab.system.Await;

/**
 * Runs unrelated jobs on the same mounts, as real hosts do, so that a delay of one job can harm another: logs, a shared
 * SQLite database, counters under flock(2), readers without locks, and images under snapshots. The jobs know nothing
 * about mfsha. They are verified once, so each fault gets new ones. For use by one thread.
 */
public final class MixedJobs implements AutoCloseable {
    /** The prefix of the directory of the counters. */
    public static final String COUNTER = "counter-";

    /** The prefix of the directory of the database. */
    public static final String DATABASE = "database-";

    /**
     * A gap between transactions with which plain MooseFS loses no row. On a busy machine, a lock can overtake its
     * cache invalidation by milliseconds without any fault, and the counters measure how often it does. A mount whose
     * invalidations are blocked is behind by seconds.
     */
    public static final Duration SAFE_COMMIT_GAP = Duration.ofMillis(250);

    private static final int SHARING_MOUNTS = 2;

    /**
     * A mount has a counter in its cache only if it was the last to write it, so more mounts need more counters. The
     * waiting locks must not occupy all ten threads of a mount.
     */
    private static final int COUNTERS_PER_OTHER_MOUNT = 2;

    private static final int IMAGES = 2;
    private static final Duration MAX_COUNTER_PAUSE = Duration.ofMillis(400);

    private final Lab lab;
    private final LoadBarrier barrier = new LoadBarrier();
    private final Findings findings = new Findings();
    private final List<Load> guests = new ArrayList<>();
    private final ImageLoad images;
    private final AppendLoad logs;
    private final SharedDatabaseLoad database;
    private final CounterLoad counters;
    private final RewriteLoad rewrites;

    /**
     * The state of the shared database on a new mount.
     *
     * @param lost the number of committed rows that it lacks
     * @param isMalformed whether it fails SQLite's integrity check
     */
    public record Rows(long committed, long lost, boolean isMalformed) {}

    /**
     * The reads of files that another mount rewrites.
     *
     * @param longest the longest time between two reads that both lacked the same version
     */
    public record UnlockedReads(long total, long stale, Duration longest) {}

    /**
     * The results of all jobs.
     *
     * @param models the wrong results of the database and of the readers without locks, and wrong stored counters
     * @param missing the lost lines, and the wrong blocks of images and snapshots
     */
    public record Report(
            ModelWorkload.Report models,
            List<Anomaly> missing,
            CounterLoad.Reads counterReads,
            Rows rows,
            UnlockedReads unlockedReads,
            AppendCounts lines) {
        /** Returns the counts of the database and of the readers without locks, by their names in the results. */
        public Map<String, Object> toJson() {
            Map<String, Object> json = new LinkedHashMap<>();
            json.put("rows_committed", rows.committed());
            json.put("rows_lost", rows.lost());
            json.put("malformed_databases", rows.isMalformed() ? 1 : 0);
            json.put("unlocked_reads", unlockedReads.total());
            json.put("stale_unlocked_reads", unlockedReads.stale());
            json.put("stale_unlocked_ms", unlockedReads.longest().toMillis());
            return json;
        }
    }

    /**
     * Starts the jobs. Each gets a new directory, whose name ends with the given one.
     *
     * @param mounts two to four mount points by host, which must survive the fault. The first two run all jobs, and
     *     the others only the counters
     * @param commitGap the least time between two transactions of the database. With zero, they compete for its lock,
     *     and can also meet MooseFS's own race between a lock and a cache invalidation
     * @param observer receives the operations as they complete, from several threads
     */
    public MixedJobs(
            Lab lab,
            SequencedMap<String, Path> mounts,
            String name,
            long seed,
            Duration commitGap,
            Consumer<Completion> observer)
            throws IOException, InterruptedException {
        this.lab = lab;
        List<Path> paths = List.copyOf(mounts.values()).subList(0, SHARING_MOUNTS);
        var tools = new ClientTools(lab.host(mounts.firstEntry().getKey()));
        MixedGoals.createImageDirectory(lab, paths.getFirst().resolve("images-" + name));
        images = new ImageLoad(tools, paths, "images-" + name, IMAGES, seed, barrier, observer);
        logs = new AppendLoad(paths, "logs-" + name, barrier, observer);
        database = new SharedDatabaseLoad(tools, paths, DATABASE + name, commitGap, findings, barrier, observer);
        int count = COUNTERS_PER_OTHER_MOUNT * (mounts.size() - 1);
        counters = new CounterLoad(mounts, COUNTER + name, count, MAX_COUNTER_PAUSE, barrier, observer);
        rewrites = new RewriteLoad(paths, "rewrites-" + name, findings, barrier, observer);
    }

    /**
     * Adds a mount that may die or be cut off. It appends to the shared log, and opens each private log once, as a
     * backup does. It never opens the files of the other jobs.
     *
     * @param pause between two appends. If the mount dies during an append, the log can stay locked for two minutes
     * @param observer receives the operations of this mount
     */
    public void addGuest(Path mount, Duration pause, Consumer<Completion> observer) throws IOException {
        guests.add(logs.addGuest(mount, pause, observer));
    }

    private List<Load> loads() {
        return List.of(images, logs, database, counters, rewrites);
    }

    /** Returns whether each thread, except for those of guests, has worked since a {@link System#nanoTime()}. */
    public boolean haveWorkedSince(long nanos) {
        return loads().stream().allMatch(load -> load.idleSince(nanos).isEmpty());
    }

    /**
     * Lets the jobs work for this time, and waits until each thread has then completed a further step.
     *
     * @param timeout applies to each job
     */
    public void awaitWork(Duration work, Duration timeout) throws IOException, InterruptedException, TimeoutException {
        awaitWorkSince(System.nanoTime() + work.toNanos(), timeout);
    }

    /** Like {@link #awaitWork}, for steps that begin after a {@link System#nanoTime()}. */
    public void awaitWorkSince(long nanos, Duration timeout)
            throws IOException, InterruptedException, TimeoutException {
        for (List<Load> group : List.of(loads(), guests)) {
            for (Load load : group) {
                load.awaitIterations(nanos, timeout);
            }
        }
    }

    /**
     * Pauses the jobs, and compares all files with their models through a new mount on client2. Call this only once.
     *
     * @throws TimeoutException if an operation or the comparison hangs for this time
     */
    public Report verify(Duration timeout) throws IOException, InterruptedException, TimeoutException {
        return Await.within(
                "the verification of the mixed jobs",
                timeout.multipliedBy(2),
                () -> barrier.runPaused(timeout, () -> {
                    try (Lab.TemporaryMount mount = lab.mountTemporarily("client2")) {
                        return check(mount.path());
                    }
                }));
    }

    private Report check(Path newMount) throws IOException, InterruptedException {
        List<Anomaly> missing = new ArrayList<>(logs.check(newMount));
        missing.addAll(images.check(newMount));
        Rows rows = database.checkStored(newMount);
        UnlockedReads unlockedReads = rewrites.checkStored(newMount);
        counters.checkStored(newMount, findings);
        return new Report(findings.take(), missing, counters.takeReads(), rows, unlockedReads, logs.takeCounts());
    }

    /** Stops the jobs. Their files and mounts remain. */
    @Override
    public void close() {
        loads().forEach(Load::stop); // Otherwise the last job would continue while the others end.
        guests.forEach(Load::close);
        loads().forEach(Load::close);
    }
}
