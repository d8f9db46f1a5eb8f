package org.mfsha.agent.workers;

import java.time.Duration;

/** Keeps the daemon's short timeouts from expiring in tests that only pass through them. */
public final class Timeouts {
    /**
     * Set only in the JVM that runs the tests. Unlike the daemon, that JVM has no raised priority, and a busy machine
     * can stall it for seconds. The agents of a lab use the real values.
     */
    private static final Duration TEST_STALL = Duration.ofSeconds(Long.getLong("mfsha.test.stallSeconds", 0));

    private Timeouts() {}

    /** Returns the given timeout, or a longer one in a test. A test of the timeout itself must pass its own value. */
    public static Duration longerInTests(Duration timeout) {
        return timeout.plus(TEST_STALL);
    }
}
