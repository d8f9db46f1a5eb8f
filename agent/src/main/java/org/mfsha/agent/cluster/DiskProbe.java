package org.mfsha.agent.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.mfsha.core.replica.StepDownPolicy.Write;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.workers.Workers;

/**
 * Tests whether this node's disk completes a write. All callers share a write that is in progress, so a stall of any
 * length blocks only one thread. Thread-safe.
 */
public final class DiskProbe {
    private static final Logger LOG = System.getLogger(DiskProbe.class.getName());

    private final Path file;

    /** A platform thread, because a blocked write would occupy one of the few carriers of virtual threads. */
    private final Executor writer = Workers.scheduler("disk-probe");

    @GuardedBy("this")
    private CompletableFuture<Write> latest = CompletableFuture.completedFuture(Write.SUCCEEDED);

    /**
     * Creates a probe that tests the disk by writing to a file.
     *
     * @param file the file to overwrite
     */
    public DiskProbe(Path file) {
        this.file = file;
    }

    /** Starts a write unless one is in progress, and returns its outcome, which is never {@link Write#BLOCKED}. */
    synchronized CompletableFuture<Write> start() {
        if (latest.isDone()) {
            latest = CompletableFuture.supplyAsync(this::write, writer);
        }
        return latest.copy();
    }

    /** Writes to the disk, and returns {@link Write#BLOCKED} if that has not ended within the timeout. */
    public Write test(Duration timeout) {
        return start().completeOnTimeout(Write.BLOCKED, timeout.toNanos(), TimeUnit.NANOSECONDS)
                .join();
    }

    private Write write() {
        try {
            DurableFile.rewrite(file, List.of(Long.toString(BootClock.nanos())));
            return Write.SUCCEEDED;
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not write {0}: {1}", file, e.getMessage());
            return Write.FAILED;
        }
    }
}
