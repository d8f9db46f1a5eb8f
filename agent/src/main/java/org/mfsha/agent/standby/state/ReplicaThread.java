package org.mfsha.agent.standby.state;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import org.mfsha.linux.BootClock;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * The single thread that changes this node's replica and role. Submitting a task does not block. Thread-safe.
 *
 * <p>The exceptions of a task are logged. An {@link Error} leaves the state unknown and an executor would swallow it,
 * so the agent exits, as it does when the core fails. The guard then stops mfsmaster.
 */
public final class ReplicaThread {
    private static final Logger LOG = System.getLogger(ReplicaThread.class.getName());
    private static final String NAME = "replica-controller";
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    private final Runnable exitAgent;
    private final ScheduledExecutorService executor = Workers.scheduler(NAME);

    /** The body of a task. */
    public interface Work {
        void run() throws IOException, InterruptedException;
    }

    /**
     * @param exitAgent terminates the agent; called when a task has failed or timed out in a way that leaves the state
     *     unknown
     */
    public ReplicaThread(Runnable exitAgent) {
        this.exitAgent = exitAgent;
    }

    /**
     * Queues a task.
     *
     * @param description describes the task for error messages; completes the phrase "could not ..."
     */
    public void run(String description, Work work) {
        submit(() -> execute(description, work, false));
    }

    /**
     * Queues a task whose result another component waits for. The agent exits if the task throws an unchecked
     * exception or makes no progress for the timeout, which includes the time in the queue.
     *
     * @param progressAtNanos supplies the time of the task's latest progress, on {@code CLOCK_BOOTTIME}
     */
    public void runWithin(Duration timeout, LongSupplier progressAtNanos, String description, Work work) {
        var done = new CompletableFuture<Void>();
        watch(done, timeout.toNanos(), () -> progressAtNanos.getAsLong() + timeout.toNanos(), () -> {
            LOG.log(
                    Level.ERROR,
                    "could not {0}: no progress for {1} s; the agent exits",
                    description,
                    timeout.toSeconds());
            exitAgent.run();
        });
        submit(() -> {
            try {
                execute(description, work, true);
            } finally {
                done.complete(null);
            }
        });
    }

    private static void watch(CompletableFuture<Void> done, long waitNanos, LongSupplier deadline, Runnable onTimeout) {
        var _ = done.copy().orTimeout(waitNanos, TimeUnit.NANOSECONDS).exceptionally(_ -> {
            long remaining = deadline.getAsLong() - BootClock.nanos();
            if (remaining > 0) {
                watch(done, remaining, deadline, onTimeout);
            } else {
                onTimeout.run();
            }
            return null;
        });
    }

    /**
     * Runs a task and waits for it. Must be called from another thread.
     *
     * @throws IOException if the task fails or has not finished in time; it is not started after the timeout
     */
    public <T> T call(Duration timeout, Callable<T> task) throws IOException, InterruptedException {
        Future<T> result = executor.submit(task);
        try {
            return result.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Error) {
                exitAgent.run();
            }
            throw new IOException(Failures.message(requireNonNull(e.getCause())), e);
        } catch (TimeoutException e) {
            throw new IOException("the replica controller did not respond in time: check `mfsha status`", e);
        } finally {
            result.cancel(false);
        }
    }

    static void requireCurrent() {
        if (!Thread.currentThread().getName().equals(NAME)) {
            throw new IllegalStateException("only the thread " + NAME + " may change the replica");
        }
    }

    private void execute(String description, Work work, boolean awaited) {
        try {
            work.run();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (IOException | RuntimeException | Error e) {
            boolean fatal = e instanceof Error || (awaited && e instanceof RuntimeException);
            try {
                LOG.log(Level.ERROR, "could not " + description + (fatal ? "; the agent exits" : ""), e);
            } finally {
                if (fatal) {
                    exitAgent.run(); // Exit even if logging fails, for example for lack of memory.
                }
            }
        }
    }

    private void submit(Runnable task) {
        if (!executor.isShutdown()) {
            executor.execute(task);
        }
    }

    /** Runs a task periodically, with a fixed delay between runs. */
    public void repeat(Duration interval, String description, Work work) {
        var _ = executor.scheduleWithFixedDelay(
                () -> execute(description, work, false),
                interval.toMillis(),
                interval.toMillis(),
                TimeUnit.MILLISECONDS);
    }

    /** Runs a task once, after a delay. */
    public void runAfter(Duration delay, Runnable work) {
        if (!executor.isShutdown()) {
            var _ = executor.schedule(work, delay.toMillis(), TimeUnit.MILLISECONDS);
        }
    }

    /** Runs a final task after all queued tasks, and then stops the thread. */
    public void close(Work finalWork) throws IOException {
        try {
            executor.submit(() -> {
                        finalWork.run();
                        return null;
                    })
                    .get(CLOSE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("could not stop the replica controller", e);
        } finally {
            executor.shutdownNow();
        }
    }
}
