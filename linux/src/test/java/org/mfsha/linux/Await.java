package org.mfsha.linux;

import java.time.Duration;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** Awaitility with this module's settings. A wait fails after 15 seconds, or when its condition throws. */
public final class Await {
    private Await() {}

    public static void until(String description, Callable<Boolean> condition) {
        polling(description).until(condition);
    }

    private static ConditionFactory polling(String description) {
        // Conditions may read state of the test's thread, and the JVM's handler of uncaught exceptions must stay.
        return Awaitility.await(description)
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(5))
                .atMost(Duration.ofSeconds(15));
    }
}
