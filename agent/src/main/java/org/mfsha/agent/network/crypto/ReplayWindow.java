package org.mfsha.agent.network.crypto;

/**
 * A sliding anti-replay window, as in RFC 4303, 3.4.3. Stores the highest counter received and a bitmap of the 64
 * counters up to it.
 */
final class ReplayWindow {
    static final int SIZE = 64;

    private long highest;
    private long seen;

    /**
     * Records a counter and returns true if it is new. Returns false for duplicates, counters below the window, and
     * counters less than 1.
     */
    boolean admit(long counter) {
        if (counter < 1 || counter <= highest - SIZE) {
            return false;
        }
        if (counter > highest) {
            long ahead = counter - highest;
            seen = ahead >= SIZE ? 1 : (seen << ahead) | 1;
            highest = counter;
            return true;
        }
        long bit = 1L << (highest - counter);
        boolean fresh = (seen & bit) == 0;
        seen |= bit;
        return fresh;
    }
}
