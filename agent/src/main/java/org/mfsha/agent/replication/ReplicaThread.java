package org.mfsha.agent.replication;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The single thread on which this node's {@link ReplicaState} is modified. Submitting a task does not block.
 * Thread-safe.
 */
final class ReplicaThread {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    private final Runnable exitAgent;
    private final ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor(
            task -> Thread.ofPlatform().name("replica-controller").unstarted(task));

    /**
     * @param exitAgent terminates the agent; called when a task has failed or timed out in a way that leaves the state
     *     unknown
     */
    ReplicaThread(Runnable exitAgent) {
        this.exitAgent = exitAgent;
    }

    /**
     * Queues a task.
     *
     * @param description describes the task for error messages; completes the phrase "could not ..."
     */
    void run(String description, Task.Work work) {
        run(new Task(description, work, exitAgent));
    }

    /**
     * Queues a task whose result another component waits for. The agent exits if the task has not finished within the
     * timeout, counted from this call.
     */
    void runWithin(Duration timeout, String description, Task.Work work) {
        run(new Task(description, work, exitAgent).withTimeout(timeout));
    }

    private void run(Task task) {
        if (!executor.isShutdown()) {
            executor.execute(task);
        }
    }

    /** Runs a task periodically, with a fixed delay between runs. */
    void repeat(Duration interval, String description, Task.Work work) {
        var _ = executor.scheduleWithFixedDelay(
                new Task(description, work, exitAgent),
                interval.toMillis(),
                interval.toMillis(),
                TimeUnit.MILLISECONDS);
    }

    /** Runs a task once, after a delay. */
    void runAfter(Duration delay, Runnable work) {
        var _ = executor.schedule(work, delay.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Runs a final task after all queued tasks, and then stops the thread. */
    void close(Task.Work finalWork) throws IOException {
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
