package org.mfsha.lab.system;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Waits for conditions that can only be polled, with a timeout. The polling interval grows with the elapsed time, so
 * polling lengthens a long wait by at most a tenth and takes little CPU time from the awaited processes.
 */
public final class Await {
    private static final long MIN_INTERVAL_MILLIS = 10;
    private static final long MAX_INTERVAL_MILLIS = 100;

    private Await() {}

    /** Polls for a value that may not be available yet. */
    @FunctionalInterface
    public interface ValueProbe<T> {
        /** Returns the value, or empty if it is not available yet. */
        Optional<T> poll() throws IOException, InterruptedException;
    }

    /** A condition that can be polled. */
    @FunctionalInterface
    public interface Condition {
        /** Returns whether the condition holds now. */
        boolean holds() throws IOException, InterruptedException;
    }

    /** Polls until a value is available, and returns it. */
    public static <T> T value(String description, Duration timeout, ValueProbe<T> probe)
            throws IOException, InterruptedException, TimeoutException {
        long start = System.nanoTime();
        while (true) {
            Optional<T> result = probe.poll();
            if (result.isPresent()) {
                return result.get();
            }
            long waited = System.nanoTime() - start;
            if (waited > timeout.toNanos()) {
                throw new TimeoutException("timed out after " + timeout.toMillis() + " ms waiting for " + description);
            }
            TimeUnit.MILLISECONDS.sleep(
                    Math.clamp(TimeUnit.NANOSECONDS.toMillis(waited) / 10, MIN_INTERVAL_MILLIS, MAX_INTERVAL_MILLIS));
        }
    }

    /** Polls until the condition holds. */
    public static void until(String description, Duration timeout, Condition condition)
            throws IOException, InterruptedException, TimeoutException {
        value(description, timeout, () -> condition.holds() ? Optional.of(true) : Optional.empty());
    }

    /** Runs a task that may hang on a separate thread, and interrupts that thread when the timeout expires. */
    public static <T> T within(String description, Duration timeout, Callable<T> work)
            throws IOException, InterruptedException, TimeoutException {
        FutureTask<T> task = new FutureTask<>(work);
        Thread.ofPlatform().daemon().name(description).start(task);
        try {
            return task.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException timedOut) {
            throw new TimeoutException(description + ": timed out after " + timeout.toMillis() + " ms");
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof TimeoutException timedOut) {
                throw timedOut;
            }
            throw new IOException(description + ": " + failed.getCause(), failed);
        } finally {
            task.cancel(true);
        }
    }
}
