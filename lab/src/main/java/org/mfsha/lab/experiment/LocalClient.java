package org.mfsha.lab.experiment;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabException;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.load.Anomaly;
import org.mfsha.lab.load.Completion;
import org.mfsha.lab.load.MixedJobs;
import org.mfsha.lab.load.ModelWorkload;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;

/**
 * Runs a slow data load, an unrelated job and a {@link ModelWorkload} on a candidate. The mount of the first two is
 * also a guest of the {@link MixedJobs}. Not thread-safe.
 */
final class LocalClient implements AutoCloseable {
    private static final ProcessSelector MFSMOUNT = new ProcessSelector.Named("mfsmount");
    private static final Duration OPERATION_INTERVAL = Duration.ofMillis(100);
    private static final Duration HUNG_OPERATION_TIMEOUT = Duration.ofMillis(OutageBounds.HUNG_OPERATION_MILLIS);
    private static final int PROGRESS_OPERATIONS = 5;
    private static final int PRIVATE_FILES = 4;

    private final Lab lab;
    private final String host;
    private final long seed;
    private final Consumer<Completion> history;

    /** The appends to the shared log. Their job has no host in its name, so {@link JobRecorder} cannot discard them. */
    private final Queue<Completion> guestAppends = new ConcurrentLinkedQueue<>();

    private Lab.TemporaryMount mount;
    private Workload workload;
    private ModelWorkload models;
    private int mountCount;

    LocalClient(Lab lab, String host, long seed, Consumer<Completion> history)
            throws IOException, InterruptedException, TimeoutException {
        this.lab = lab;
        this.host = host;
        this.seed = seed;
        this.history = history;
        start();
    }

    private void start() throws IOException, InterruptedException, TimeoutException {
        long startNanos = System.nanoTime();
        mount = lab.mountTemporarily(host);
        workload = Workload.dataOnly(lab, mount.path(), host + "." + ++mountCount, seed, OPERATION_INTERVAL, history);
        models = new ModelWorkload(
                lab,
                List.of(host),
                host + "." + mountCount,
                PRIVATE_FILES,
                seed + (host + mountCount).hashCode(),
                history);
        workload.awaitProgress(startNanos, PROGRESS_OPERATIONS, HUNG_OPERATION_TIMEOUT);
    }

    /** Lets the mount take part in new jobs. They must be closed before {@link #verify}. */
    void join(MixedJobs jobs, Duration pause) throws IOException {
        jobs.addGuest(mount.path(), pause, done -> guestAppends.add(RemoteJobs.locate(done, host)));
    }

    /** Returns the results of the jobs that have a model. Call this before {@link #verify}, with the same argument. */
    ModelWorkload.Report compareWithModels(boolean hostKilled)
            throws IOException, InterruptedException, TimeoutException {
        return hostKilled ? models.takeUnverified() : models.verify(HUNG_OPERATION_TIMEOUT);
    }

    /**
     * Verifies all acknowledged operations. If the mount was killed with its host, replaces the mount.
     *
     * @param hostKilled whether a fault killed all processes of this host since the previous call
     * @throws LabException if mfsmount has exited although its host was not killed
     */
    List<Anomaly> verify(boolean hostKilled) throws IOException, InterruptedException, TimeoutException {
        if (!hostKilled) {
            guestAppends.forEach(history);
            Lab.requireMatch(lab.processes(host, MFSMOUNT).size(), MFSMOUNT, host);
            workload.awaitProgress(System.nanoTime(), PROGRESS_OPERATIONS, HUNG_OPERATION_TIMEOUT);
        }
        guestAppends.clear();
        List<Anomaly> missing = Await.within(
                "verification for " + host,
                HUNG_OPERATION_TIMEOUT.plusMinutes(1),
                () -> workload.verify(HUNG_OPERATION_TIMEOUT));
        if (hostKilled) {
            close();
            mount.close();
            start();
        } else {
            workload.discardBefore(System.nanoTime());
        }
        return missing;
    }

    /** Stops the loads. The mount of the data load is removed with the lab. */
    @Override
    public void close() throws IOException {
        workload.close();
        models.close();
    }
}
