package org.mfsha.linux;

import java.util.concurrent.Callable;
import org.junit.jupiter.api.Assertions;

/** Polls for a condition that is not signalled by any event. */
public final class Await {
    private static final long TIMEOUT_NANOS = 15_000_000_000L;

    private Await() {}

    public static void until(String description, Callable<Boolean> condition) throws InterruptedException {
        long deadline = System.nanoTime() + TIMEOUT_NANOS;
        while (!holds(condition)) {
            Assertions.assertTrue(System.nanoTime() < deadline, "timed out waiting until " + description);
            Thread.sleep(5);
        }
    }

    private static boolean holds(Callable<Boolean> condition) {
        try {
            return condition.call();
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }
}
