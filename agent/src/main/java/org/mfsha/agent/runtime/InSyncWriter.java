package org.mfsha.agent.runtime;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.mfsha.agent.storage.InSyncFile;
import org.mfsha.agent.workers.Workers;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.protocol.InSyncSet;

/**
 * Persists the latest in-sync set that this voter has received. It writes in a separate thread, so elections do not
 * wait for it. It also rewrites an unchanged set whenever the {@link DiskMonitor} needs a test write.
 */
final class InSyncWriter {
    private static final Logger LOG = System.getLogger(InSyncWriter.class.getName());

    private final InSyncFile file;
    private final DiskMonitor disk;
    private final Semaphore changed = new Semaphore(0);
    private volatile InSyncSet latest;

    InSyncWriter(Path dataPath, DiskMonitor disk) {
        this.file = new InSyncFile(dataPath.resolve("in-sync"));
        this.disk = disk;
        this.latest = load();
    }

    /**
     * Loads the in-sync set. A read error is not fatal: the voter still votes, with less information about which nodes
     * are eligible.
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

    void start() {
        Workers.start("in-sync-writer", this::run);
    }

    /** Schedules a write if the in-sync set has changed. Called by the core thread after each event. */
    void observe(Coordinator.View view) {
        if (!view.inSync().equals(latest)) {
            latest = view.inSync();
            changed.release();
        }
    }

    private void run() throws InterruptedException {
        while (true) {
            boolean _ = changed.tryAcquire(disk.secondsUntilNextTest(), TimeUnit.SECONDS);
            changed.drainPermits();
            disk.measure(() -> file.save(latest));
        }
    }
}
