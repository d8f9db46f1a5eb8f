package org.mfsha.agent.cluster.transport;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Polls for a condition that another thread fulfills, with a timeout of ten seconds. */
public final class Await {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private Await() {}

    public static void until(String description, BooleanSupplier condition) {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() > deadline) {
                throw new AssertionError("timed out after " + TIMEOUT + " waiting for " + description);
            }
            LockSupport.parkNanos(1_000_000);
        }
    }

    public static <T> T present(String description, Supplier<Optional<T>> source) {
        until(description, () -> source.get().isPresent());
        return source.get().orElseThrow();
    }
}
