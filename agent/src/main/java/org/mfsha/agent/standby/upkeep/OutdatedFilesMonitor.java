package org.mfsha.agent.standby.upkeep;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.mfsha.node.installation.OutdatedInstallation;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Keeps MASTER_DATA_PATH out of use once the cluster has had a leader; see {@link OutdatedInstallation}. It checks
 * repeatedly, because a killed mfsmaster needs time to exit, and an upgrade of MooseFS creates files again.
 * Thread-safe.
 */
public final class OutdatedFilesMonitor implements AutoCloseable {
    private static final Logger LOG = System.getLogger(OutdatedFilesMonitor.class.getName());
    private static final long INTERVAL_MILLIS = 1_000;

    /**
     * The number of consecutive checks that may fail before that is reported. A large mfsmaster that was killed needs
     * some seconds to exit, while the kernel frees its memory.
     */
    static final int EXIT_CHECKS = 20;

    /**
     * For this many checks after a metalogger was last seen, the start of mfsmaster is not blocked. The operator's
     * failover scripts stop the metalogger first, and start mfsmaster within this time.
     */
    static final int FAILOVER_CHECKS = 60;

    private final OutdatedInstallation installation;
    private final BooleanSupplier mayImport;
    private final boolean externalElection;
    private final ScheduledExecutorService executor = Workers.scheduler("outdated-files", Workers.Priority.NORMAL);
    private final CountDownLatch renamed = new CountDownLatch(1);
    private int failures;
    private int checksUntilBlock;
    private volatile Optional<Problem> problem = Optional.empty();

    /**
     * Creates the monitor, which is idle until {@link #start} is called.
     *
     * @param directory MASTER_DATA_PATH
     * @param mayImport reports whether the files in it may still become the cluster's metadata
     */
    public OutdatedFilesMonitor(Path directory, BooleanSupplier mayImport, boolean externalElection) {
        this.installation = new OutdatedInstallation(directory);
        this.mayImport = mayImport;
        this.externalElection = externalElection;
    }

    /** Starts the periodic checks. */
    public void start() {
        Workers.repeat(executor, INTERVAL_MILLIS, () -> Workers.runOptional(this::check));
    }

    /** Waits up to {@link #EXIT_CHECKS} seconds until the files have been renamed, and returns whether they were. */
    public boolean awaitRenamed() throws InterruptedException {
        return renamed.await(EXIT_CHECKS * INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Returns a problem if outdated files still have their names, or if mfsmaster could be started with them. */
    public Optional<Problem> problem() {
        return problem;
    }

    void check() {
        if (mayImport.getAsBoolean()) {
            return;
        }
        try {
            enforce();
            renamed.countDown();
            failures = 0;
            problem = Optional.empty();
        } catch (IOException | UncheckedIOException e) {
            if (++failures >= EXIT_CHECKS) {
                problem = Optional.of(ProblemId.OUTDATED_FILES.local(
                        "backup jobs may copy outdated metadata from " + installation.directory()
                                + ", which could not be taken out of use",
                        Failures.message(e),
                        "stop any mfsmaster that uses this directory, or make it writable"));
            }
        }
    }

    private void enforce() throws IOException {
        // During an online migration, the operator's previous failover scripts must still be able to start an
        // mfsmaster from the current files of a metalogger (docs/guide/external-election.md).
        checksUntilBlock =
                externalElection && installation.hasMetalogger() ? FAILOVER_CHECKS : Math.max(0, checksUntilBlock - 1);
        if (checksUntilBlock == 0) {
            installation.blockStart();
        }
        if ((checksUntilBlock == 0 || renamed.getCount() > 0) && installation.renameFiles()) {
            LOG.log(
                    Level.WARNING,
                    "renamed the outdated files of mfsmaster in {0} to outdated-*; change backup jobs that read them",
                    installation.directory());
        }
        if (checksUntilBlock > 0) {
            installation.allowStart();
        }
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
