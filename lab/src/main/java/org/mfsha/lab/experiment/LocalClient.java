package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabException;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.load.Completion;
import org.mfsha.lab.load.Missing;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;

/** A mount on a candidate with a slow data load, which is verified through client1. Not thread-safe. */
final class LocalClient implements AutoCloseable {
    private static final ProcessSelector MFSMOUNT = new ProcessSelector.Named("mfsmount");
    private static final Duration REST = Duration.ofMillis(100);
    private static final Duration HANGING = Duration.ofMillis(Bounds.HANGING_MILLIS);
    private static final int PROOF_OPERATIONS = 5;

    private final Lab lab;
    private final String host;
    private final long seed;
    private final Consumer<Completion> history;
    private Lab.TemporaryMount mount;
    private Workload workload;
    private int mounts;
    private long checkedNanos;

    LocalClient(Lab lab, String host, long seed, Consumer<Completion> history)
            throws IOException, InterruptedException, TimeoutException {
        this.lab = lab;
        this.host = host;
        this.seed = seed;
        this.history = history;
        start();
    }

    private void start() throws IOException, InterruptedException, TimeoutException {
        Path other = lab.mount("client1");
        checkedNanos = System.nanoTime();
        mount = lab.mountTemporarily(host);
        workload = Workload.dataOnly(mount.path(), other, host + "-" + ++mounts, seed, REST, history);
        workload.awaitProgress(checkedNanos, PROOF_OPERATIONS, HANGING);
    }

    /**
     * Verifies everything that was acknowledged. A mount that died with its host is then replaced, and its errors are dropped.
     *
     * @param hostKilled whether a fault killed all processes of this host since the previous call
     * @param errors receives the errors that the application got since the previous call
     * @throws LabException if mfsmount has exited although its host was not killed
     */
    List<Missing> verify(boolean hostKilled, List<String> errors)
            throws IOException, InterruptedException, TimeoutException {
        if (!hostKilled) {
            Lab.requireMet(lab.processes(host, MFSMOUNT).size(), MFSMOUNT, host);
            workload.awaitProgress(System.nanoTime(), PROOF_OPERATIONS, HANGING);
        }
        List<Missing> missing =
                Await.within("verification for " + host, HANGING.plusMinutes(1), () -> workload.verify(HANGING));
        if (hostKilled) {
            workload.close();
            mount.close();
            start();
        } else {
            long now = System.nanoTime();
            errors.addAll(workload.dataFigures(checkedNanos, now).errors());
            workload.forgetBefore(now);
            checkedNanos = now;
        }
        return missing;
    }

    /** Stops the load. The mount is removed with the lab. */
    @Override
    public void close() {
        workload.close();
    }
}
