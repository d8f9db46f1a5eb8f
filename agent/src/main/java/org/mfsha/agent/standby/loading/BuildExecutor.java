package org.mfsha.agent.standby.loading;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.standby.state.ReplicaThread;
import org.mfsha.node.workers.Workers;

/**
 * Runs replica builds in the background, one at a time. Used only on the {@link ReplicaThread}, to which the listener
 * passes the results.
 */
public final class BuildExecutor {
    private static final Logger LOG = System.getLogger(BuildExecutor.class.getName());
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final BuildListener listener;
    private final LongSupplier clock;
    private volatile boolean busy;
    private long retryAt;
    private long currentBuildId;
    private volatile boolean obsolete;

    /** A task that builds a replica and starts a standby on it. */
    interface Build {
        Standby run() throws IOException, InterruptedException;
    }

    /** Receives the result of a build, on the build's thread. */
    public interface BuildListener {
        void onBuilt(long buildId, Standby standby);

        void onFailed(long buildId, String description, Throwable failure);
    }

    /**
     * @param clock returns nanoseconds since boot; a wall clock could be set back, which would postpone the retry of a
     *     failed build
     */
    public BuildExecutor(BuildListener listener, LongSupplier clock) {
        this.listener = listener;
        this.clock = clock;
    }

    /** Returns whether a build is running. */
    public boolean isBusy() {
        return busy;
    }

    /**
     * Starts a build, unless one is already running or the retry delay after a failure has not yet elapsed.
     *
     * @return whether the build was started
     */
    public boolean tryStart(String description, Build build) {
        if (busy || clock.getAsLong() < retryAt) {
            return false;
        }
        busy = true;
        obsolete = false;
        long buildId = ++currentBuildId;
        LOG.log(Level.INFO, "building a replica {0}", description);
        Workers.startVirtual("replica-builder", () -> runBuild(buildId, description, build));
        return true;
    }

    private void runBuild(long buildId, String description, Build build) throws InterruptedException {
        try {
            listener.onBuilt(buildId, build.run());
        } catch (CancellationException e) {
            LOG.log(Level.INFO, "stopped building a replica {0}: {1}", description, e.getMessage());
            listener.onFailed(buildId, description, e);
        } catch (IOException | RuntimeException | Error e) {
            LOG.log(Level.WARNING, "could not build a replica " + description, e);
            listener.onFailed(buildId, description, e);
        }
    }

    /** Abandons the running build. It continues, but {@link #finish} reports its result as obsolete. */
    public void abandon() {
        currentBuildId++;
        busy = false;
    }

    /**
     * Discards the result of the running build. Unlike after {@link #abandon}, the next build waits until the running
     * one has stopped, so that two builds never need memory at the same time.
     */
    public void invalidate() {
        obsolete = busy;
    }

    /** Returns whether the running build was invalidated. Thread-safe. */
    public boolean isObsolete() {
        return obsolete;
    }

    /** Postpones the next build by the retry delay. */
    public void backOff() {
        retryAt = clock.getAsLong() + RETRY_NANOS;
    }

    /**
     * Records that a build has finished.
     *
     * @return whether its result is still needed; false if the build was abandoned
     */
    public boolean finish(long buildId, boolean succeeded) {
        if (buildId != currentBuildId) {
            return false;
        }
        busy = false;
        retryAt = 0;
        if (!succeeded && !obsolete) {
            backOff();
        }
        return !obsolete;
    }
}
