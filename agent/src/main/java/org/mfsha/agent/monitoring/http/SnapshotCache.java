package org.mfsha.agent.monitoring.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/**
 * Caches a {@link Snapshot} for 250 ms, so that concurrent HTTP requests share it. A dedicated thread collects the
 * snapshot, so request threads never hold any of the agent's locks. Thread-safe.
 */
final class SnapshotCache {
    private static final long MAX_AGE_NANOS = 250_000_000L;

    private final Callable<Snapshot> source;
    private final ExecutorService executor;
    private final LongSupplier clock;
    private final Duration timeout;

    @GuardedBy("this")
    private Optional<Future<Snapshot>> current = Optional.empty();

    @GuardedBy("this")
    private long startedNanos;

    /**
     * Creates a cache that collects snapshots on demand.
     *
     * @param executor a single-threaded executor that collects the snapshots
     * @param clock a monotonic clock in nanoseconds
     * @param timeout how long {@link #get} waits for a snapshot
     */
    SnapshotCache(Callable<Snapshot> source, ExecutorService executor, LongSupplier clock, Duration timeout) {
        this.source = source;
        this.executor = executor;
        this.clock = clock;
        this.timeout = timeout;
    }

    /** Returns a recent snapshot, or empty if the agent is too busy to provide one in time or is shutting down. */
    Optional<Snapshot> get() {
        try {
            return Optional.of(refreshIfStale().get(timeout.toMillis(), TimeUnit.MILLISECONDS));
        } catch (TimeoutException e) {
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        } catch (ExecutionException e) {
            throw new IllegalStateException("could not collect the cluster status", e.getCause());
        }
    }

    private synchronized Future<Snapshot> refreshIfStale() {
        long now = clock.getAsLong();
        if (current.isEmpty() || (current.get().isDone() && now - startedNanos > MAX_AGE_NANOS)) {
            current = Optional.of(executor.submit(source));
            startedNanos = now;
        }
        return current.get();
    }
}
