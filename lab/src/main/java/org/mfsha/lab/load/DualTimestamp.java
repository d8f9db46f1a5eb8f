package org.mfsha.lab.load;

/**
 * A point in time, read from both the monotonic clock and the wall clock.
 *
 * @param nanos the monotonic time ({@link System#nanoTime()}), as used by {@link Ledger}
 * @param epochMillis the wall-clock time, as used in the agents' takeover history
 */
public record DualTimestamp(long nanos, long epochMillis) {
    /** Returns the current time. */
    public static DualTimestamp now() {
        return new DualTimestamp(System.nanoTime(), System.currentTimeMillis());
    }
}
