package org.mfsha.agent.network.transport;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Exponential backoff between attempts, from 50 ms up to 1 s. A wait ends early when the owning component is closed.
 */
final class Backoff {
    static final long INITIAL_DELAY_MILLIS = 50;
    static final long MAX_DELAY_MILLIS = 1_000;

    private final CountDownLatch closed;
    private long nextMillis = INITIAL_DELAY_MILLIS;

    Backoff(CountDownLatch closed) {
        this.closed = closed;
    }

    /**
     * Returns whether this is the first failure since the last success. Callers log only that failure, because a
     * network may be down for days.
     */
    boolean isFirstFailure() {
        return nextMillis == INITIAL_DELAY_MILLIS;
    }

    void reset() {
        nextMillis = INITIAL_DELAY_MILLIS;
    }

    /** Waits for the current delay and doubles it. Returns immediately if the owner is closed. */
    void await() {
        try {
            if (!closed.await(nextMillis, TimeUnit.MILLISECONDS)) {
                nextMillis = Math.min(MAX_DELAY_MILLIS, nextMillis * 2);
            }
        } catch (InterruptedException e) {
            // The owner stops this thread with close(), not by interrupting it. A stray interrupt only shortens one
            // wait.
            nextMillis = Math.min(MAX_DELAY_MILLIS, nextMillis * 2);
        }
    }
}
