package org.mfsha.node.testing;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ThrowingRunnable;

/** Awaitility with this module's settings. A wait fails after 20 seconds, or when its condition throws. */
public final class Await {
    private Await() {}

    public static void until(String description, Callable<Boolean> condition) {
        polling(description).until(condition);
    }

    /** Returns the first value that the source yields, and does not call the source again. */
    public static <T> T present(String description, Callable<Optional<T>> source) {
        return polling(description).until(source, Optional::isPresent).orElseThrow();
    }

    /** Waits until the assertion holds. After a timeout, the error includes its last failure. */
    public static void asserted(String description, ThrowingRunnable assertion) {
        polling(description).untilAsserted(assertion);
    }

    /** Like {@link #asserted(String, ThrowingRunnable)}, for a state that takes many seconds to arise. */
    public static void asserted(String description, Duration timeout, ThrowingRunnable assertion) {
        polling(description).pollInterval(Duration.ofMillis(50)).atMost(timeout).untilAsserted(assertion);
    }

    private static ConditionFactory polling(String description) {
        // Conditions may read state of the test's thread, and the JVM's handler of uncaught exceptions must stay.
        return Awaitility.await(description)
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(1))
                .atMost(Duration.ofSeconds(20));
    }
}
