package org.mfsha.lab.system;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/**
 * Waits for conditions that can only be polled, with a timeout. The polling interval grows with the elapsed time, so
 * polling lengthens a long wait by at most a tenth and takes little CPU time from the awaited processes.
 */
public final class Await {
    private static final long MIN_INTERVAL_MILLIS = 10;

    /** For a slow probe, the limit is {@link #PAUSE_PER_PROBE} times the probe's duration. This reduces the load. */
    private static final long MAX_INTERVAL_MILLIS = 100;

    private static final int PAUSE_PER_PROBE = 3;

    private Await() {}

    /** A condition that can be polled. */
    @FunctionalInterface
    public interface Condition {
        /** Returns whether the condition holds now. */
        boolean holds() throws IOException, InterruptedException;
    }

    /** Reads a value that changes over time. */
    @FunctionalInterface
    public interface Probe<T> {
        /** Returns the current value. */
        T poll() throws IOException, InterruptedException;
    }

    /** Polls until a value is available, and returns it. */
    public static <T> T value(String description, Duration timeout, Probe<Optional<T>> probe)
            throws IOException, InterruptedException, TimeoutException {
        return lastValue(timeout, probe, Optional::isPresent)
                .orElseThrow(() -> new TimeoutException(
                        "timed out after " + timeout.toMillis() + " ms waiting for " + description));
    }

    /**
     * Polls until a value is as expected or the timeout has expired, and returns the last value. The caller must check
     * it, and can then show how it differs.
     */
    public static <T> T lastValue(Duration timeout, Probe<T> probe, Predicate<T> isExpected)
            throws IOException, InterruptedException {
        long start = System.nanoTime();
        while (true) {
            long polledAt = System.nanoTime();
            T value = probe.poll();
            long now = System.nanoTime();
            if (isExpected.test(value) || now - start > timeout.toNanos()) {
                return value;
            }
            TimeUnit.MILLISECONDS.sleep(intervalMillis(now - start, now - polledAt));
        }
    }

    private static long intervalMillis(long waitedNanos, long probeNanos) {
        long limit = Math.max(MAX_INTERVAL_MILLIS, PAUSE_PER_PROBE * TimeUnit.NANOSECONDS.toMillis(probeNanos));
        return Math.clamp(TimeUnit.NANOSECONDS.toMillis(waitedNanos) / 10, MIN_INTERVAL_MILLIS, limit);
    }

    /** Polls until the condition holds. */
    public static void until(String description, Duration timeout, Condition condition)
            throws IOException, InterruptedException, TimeoutException {
        value(description, timeout, () -> condition.holds() ? Optional.of(true) : Optional.empty());
    }

    /** Runs a task that may hang on a separate thread, and interrupts that thread when the timeout expires. */
    public static <T> T within(String description, Duration timeout, Callable<T> work)
            throws IOException, InterruptedException, TimeoutException {
        return allWithin(description, timeout, List.of(work)).getFirst();
    }

    /** Like {@link #within}, but runs several tasks at the same time. Returns their results in the same order. */
    public static <T> List<T> allWithin(String description, Duration timeout, List<Callable<T>> work)
            throws IOException, InterruptedException, TimeoutException {
        long startNanos = System.nanoTime();
        List<FutureTask<T>> tasks = work.stream().map(FutureTask::new).toList();
        tasks.forEach(Thread.ofPlatform().daemon().name(description)::start);
        try {
            List<T> results = new ArrayList<>();
            for (FutureTask<T> task : tasks) {
                results.add(task.get(timeout.toNanos() - (System.nanoTime() - startNanos), TimeUnit.NANOSECONDS));
            }
            return results;
        } catch (TimeoutException timedOut) {
            throw new TimeoutException(description + ": timed out after " + timeout.toMillis() + " ms");
        } catch (ExecutionException failed) {
            if (failed.getCause() instanceof TimeoutException timedOut) {
                throw timedOut;
            }
            throw new IOException(description + ": " + failed.getCause(), failed);
        } finally {
            tasks.forEach(task -> task.cancel(true));
        }
    }
}
