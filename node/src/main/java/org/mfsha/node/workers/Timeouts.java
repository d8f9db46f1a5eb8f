package org.mfsha.node.workers;

import java.time.Duration;

/**
 * Lengthens the daemon's short timeouts in tests, so that they do not expire in a test that is about something else.
 */
public final class Timeouts {
    /**
     * The time that is added to a timeout. It is 0 except in the JVM that runs the tests. Unlike the daemon, that JVM
     * has no raised priority, and a busy machine can stall it for seconds. The agents of a lab use the real timeouts.
     */
    private static final Duration TEST_STALL = Duration.ofSeconds(Long.getLong("mfsha.test.stallSeconds", 0));

    private Timeouts() {}

    /** Returns the given timeout, or a longer one in a test. A test of the timeout itself must pass its own value. */
    public static Duration longerInTests(Duration timeout) {
        return timeout.plus(TEST_STALL);
    }
}
