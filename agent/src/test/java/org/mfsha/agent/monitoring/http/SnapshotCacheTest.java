package org.mfsha.agent.monitoring.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class SnapshotCacheTest {
    private final ExecutorService collector = Executors.newSingleThreadExecutor();

    /** Built in advance, because the first one loads many classes and the cache waits only two seconds. */
    private final Snapshot snapshot = Snapshots.seenBy("m1");

    private final AtomicLong nanos = new AtomicLong(7);

    @AfterEach
    void stop() {
        collector.shutdownNow();
    }

    @Test
    void collectsAtMostFourSnapshotsPerSecond() {
        var collections = new AtomicInteger();
        var cache = new SnapshotCache(
                () -> {
                    collections.incrementAndGet();
                    return snapshot;
                },
                collector,
                nanos::get,
                Duration.ofMinutes(1));

        for (int millis = 0; millis < 1_000; millis++) {
            assertThat(cache.get().join()).isPresent();
            nanos.addAndGet(1_000_000);
        }

        assertThat(collections.get()).isEqualTo(4);
    }

    @Test
    void returnsEmptyWhenCollectionTimesOut() {
        var collected = new CompletableFuture<Snapshot>();
        var cache = new SnapshotCache(collected::join, collector, nanos::get, Duration.ofMillis(1));

        assertThat(cache.get().join()).isEmpty();
        assertThat(cache.get()).as("a further request").isCompletedWithValue(Optional.empty());
        collected.complete(snapshot);
    }
}
