package org.mfsha.agent.replication;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * A unit of work for the {@link ReplicaThread}. Exceptions are logged. An {@link Error} leaves the state unknown and an
 * executor would swallow it, so the agent exits, as it does when the core fails. The guard then stops mfsmaster.
 */
final class Task implements Runnable {
    private static final Logger LOG = System.getLogger(Task.class.getName());

    private final String description;
    private final Work work;
    private final Runnable exitAgent;
    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private volatile boolean awaited;

    /** The body of a task. */
    interface Work {
        void run() throws IOException, InterruptedException;
    }

    /** @param description describes the task for error messages; completes the phrase "could not ..." */
    Task(String description, Work work, Runnable exitAgent) {
        this.description = description;
        this.work = work;
        this.exitAgent = exitAgent;
    }

    /**
     * Makes the agent exit if this task fails unexpectedly or has not finished within the timeout, counted from this
     * call. For tasks whose result is awaited without a timeout.
     */
    Task withTimeout(Duration timeout) {
        awaited = true;
        var _ = done.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS).exceptionally(_ -> {
            LOG.log(Level.ERROR, "could not {0} within {1} s; the agent exits", description, timeout.toSeconds());
            exitAgent.run();
            return null;
        });
        return this;
    }

    @Override
    public void run() {
        try {
            work.run();
        } catch (IOException | RuntimeException e) {
            boolean fatal = awaited && e instanceof RuntimeException;
            LOG.log(Level.ERROR, "could not " + description + (fatal ? "; the agent exits" : ""), e);
            if (fatal) {
                exitAgent.run();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (Error e) {
            try {
                LOG.log(Level.ERROR, "could not " + description + "; the agent exits", e);
            } finally {
                exitAgent.run(); // Exit even if logging fails, for example for lack of memory.
            }
        } finally {
            done.complete(null);
        }
    }
}
