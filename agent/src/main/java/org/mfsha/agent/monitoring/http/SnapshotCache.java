package org.mfsha.agent.monitoring.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Caches a {@link Snapshot} for 250 ms, so that concurrent HTTP requests share it. A dedicated thread collects the
 * snapshot, so the event loop never holds or waits for any of the agent's locks. Thread-safe.
 */
final class SnapshotCache {
    private static final long MAX_AGE_NANOS = 250_000_000L;

    private final Supplier<Snapshot> source;
    private final Executor executor;
    private final LongSupplier clock;
    private final Duration timeout;

    /** One collection. All requests share its result, which is complete after the timeout, so none of them piles up. */
    private record Attempt(
            long startedNanos, CompletableFuture<Snapshot> collection, CompletableFuture<Optional<Snapshot>> result) {}

    @GuardedBy("this")
    private Optional<Attempt> current = Optional.empty();

    /**
     * Creates a cache that collects snapshots on demand.
     *
     * @param executor a single-threaded executor that collects the snapshots
     * @param clock a monotonic clock in nanoseconds
     * @param timeout how long a collection may take
     */
    SnapshotCache(Supplier<Snapshot> source, Executor executor, LongSupplier clock, Duration timeout) {
        this.source = source;
        this.executor = executor;
        this.clock = clock;
        this.timeout = timeout;
    }

    /** Returns a recent snapshot, or empty if the agent is too busy to provide one in time. Never blocks. */
    synchronized CompletableFuture<Optional<Snapshot>> get() {
        long now = clock.getAsLong();
        if (current.isEmpty()
                || (current.get().collection().isDone() && now - current.get().startedNanos() > MAX_AGE_NANOS)) {
            CompletableFuture<Snapshot> collection = CompletableFuture.supplyAsync(source, executor);
            CompletableFuture<Optional<Snapshot>> result = collection
                    .thenApply(Optional::of)
                    .completeOnTimeout(Optional.empty(), timeout.toMillis(), TimeUnit.MILLISECONDS);
            current = Optional.of(new Attempt(now, collection, result));
        }
        return current.get().result();
    }
}
