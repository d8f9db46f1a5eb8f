package org.mfsha.core.simulation;

/**
 * A host's monotonic clock, with an arbitrary origin and a constant drift.
 *
 * @param offset the reading at virtual time 0
 * @param partsPerMillion the drift; positive if the clock runs fast
 */
record Clock(long offset, long partsPerMillion) {
    private static final long MILLION = 1_000_000L;
    private static final long ROUNDING = 1_000;

    /** Returns the reading at a virtual time. The reading never decreases, however slow the clock is. */
    long at(long virtualNanos) {
        long drift = virtualNanos / MILLION * partsPerMillion + virtualNanos % MILLION * partsPerMillion / MILLION;
        return offset + virtualNanos + drift;
    }

    /** Returns the earliest virtual time at which this clock reads at least the given time. */
    long toVirtualTime(long localNanos) {
        long elapsed = localNanos - offset;
        long guess = (long) (elapsed / (1.0 + partsPerMillion / 1e6)) - ROUNDING;
        long low = Math.max(0, guess);
        long high = low + 2 * ROUNDING;
        while (low < high) {
            long middle = (low + high) >>> 1;
            if (at(middle) >= localNanos) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }
}
