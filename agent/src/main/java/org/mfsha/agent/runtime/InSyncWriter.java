package org.mfsha.agent.runtime;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.mfsha.agent.monitoring.DiskMonitor;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.node.storage.InSyncFile;
import org.mfsha.node.workers.Workers;

/**
 * Persists the latest in-sync set that this voter has received, and reports each write to the core. It writes in a
 * separate thread, so lease renewals do not wait for it. It also rewrites an unchanged set whenever the
 * {@link DiskMonitor} needs a test write.
 */
final class InSyncWriter {
    private static final Logger LOG = System.getLogger(InSyncWriter.class.getName());

    /** A disk that hangs must not keep the agent from stopping. */
    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(5);

    private final InSyncFile file;
    private final DiskMonitor disk;
    private final Semaphore changed = new Semaphore(0);
    private volatile InSyncSet latest;

    /** The set of the last write that has ended, even if it has failed. Guarded by this. */
    private InSyncSet attempted;

    private volatile boolean stopped;

    InSyncWriter(Path dataPath, DiskMonitor disk) {
        this.file = new InSyncFile(dataPath.resolve("in-sync"));
        this.disk = disk;
        this.latest = load();
        this.attempted = latest;
    }

    /**
     * Loads the in-sync set. A read error is not fatal: the voter still votes, but is no evidence of the set until a
     * leader has sent it again.
     */
    private InSyncSet load() {
        try {
            return file.load();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not read the in-sync set; continuing without it: {0}", e.getMessage());
            return InSyncSet.UNKNOWN;
        }
    }

    /** Returns the latest known in-sync set. */
    InSyncSet latest() {
        return latest;
    }

    /** @param onStored receives each set after it has been fsynced */
    void start(Consumer<InSyncSet> onStored) {
        Workers.start("in-sync-writer", () -> run(onStored));
    }

    /** Schedules a write if the in-sync set has changed. Called by the core thread after each event. */
    void observe(Coordinator.View view) {
        if (!view.inSync().equals(latest)) {
            latest = view.inSync();
            changed.release();
        }
    }

    private void run(Consumer<InSyncSet> onStored) throws InterruptedException {
        while (true) {
            // Clients may be waiting for the write, so a failed one is repeated soon.
            boolean _ =
                    changed.tryAcquire(disk.problem().isPresent() ? 1 : disk.secondsUntilNextTest(), TimeUnit.SECONDS);
            changed.drainPermits();
            if (stopped) {
                return;
            }
            InSyncSet next = latest;
            disk.measure(() -> {
                file.save(next);
                onStored.accept(next);
            });
            onAttempted(next);
        }
    }

    private synchronized void onAttempted(InSyncSet inSync) {
        attempted = inSync;
        notifyAll();
    }

    /**
     * Waits for a limited time until the latest set is written, and then ends the thread, because the next agent may
     * write the file. An older set may lack a standby, which could then not take over after a restart of the cluster.
     */
    void stop() throws InterruptedException {
        try {
            flush();
        } finally {
            stopped = true;
            changed.release();
        }
    }

    private synchronized void flush() throws InterruptedException {
        long deadline = System.nanoTime() + FLUSH_TIMEOUT.toNanos();
        while (!attempted.equals(latest)) {
            long remaining = deadline - System.nanoTime();
            if (remaining <= 0) {
                LOG.log(Level.WARNING, "stopping without the latest in-sync set, because the disk does not respond");
                return;
            }
            TimeUnit.NANOSECONDS.timedWait(this, remaining);
        }
    }
}
