package org.mfsha.lab.experiment;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabException;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.load.Anomaly;
import org.mfsha.lab.load.Completion;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;

/** Runs a slow data load and an unrelated job through a mount on a candidate. Not thread-safe. */
final class LocalClient implements AutoCloseable {
    private static final ProcessSelector MFSMOUNT = new ProcessSelector.Named("mfsmount");
    private static final Duration OPERATION_INTERVAL = Duration.ofMillis(100);
    private static final Duration HUNG_OPERATION_TIMEOUT = Duration.ofMillis(OutageBounds.HUNG_OPERATION_MILLIS);
    private static final int PROGRESS_OPERATIONS = 5;

    private final Lab lab;
    private final String host;
    private final long seed;
    private final Consumer<Completion> history;
    private Lab.TemporaryMount mount;
    private Workload workload;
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
        workload.awaitProgress(startNanos, PROGRESS_OPERATIONS, HUNG_OPERATION_TIMEOUT);
    }

    /**
     * Verifies all acknowledged operations. If the mount was killed with its host, replaces the mount.
     *
     * @param hostKilled whether a fault killed all processes of this host since the previous call
     * @throws LabException if mfsmount has exited although its host was not killed
     */
    List<Anomaly> verify(boolean hostKilled) throws IOException, InterruptedException, TimeoutException {
        if (!hostKilled) {
            Lab.requireMatch(lab.processes(host, MFSMOUNT).size(), MFSMOUNT, host);
            workload.awaitProgress(System.nanoTime(), PROGRESS_OPERATIONS, HUNG_OPERATION_TIMEOUT);
        }
        List<Anomaly> missing = Await.within(
                "verification for " + host,
                HUNG_OPERATION_TIMEOUT.plusMinutes(1),
                () -> workload.verify(HUNG_OPERATION_TIMEOUT));
        if (hostKilled) {
            workload.close();
            mount.close();
            start();
        } else {
            workload.discardBefore(System.nanoTime());
        }
        return missing;
    }

    /** Stops the load. The mount is removed with the lab. */
    @Override
    public void close() {
        workload.close();
    }
}
