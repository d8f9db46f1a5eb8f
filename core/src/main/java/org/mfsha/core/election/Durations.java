package org.mfsha.core.election;

/** Formats durations for messages to the operator. */
final class Durations {
    private static final long SECOND = 1_000_000_000L;
    private static final long MINUTE = 60;

    private Durations() {}

    /** Formats a duration, rounded up, for example as {@code 1 h 5 min}. Uses seconds only below two minutes. */
    static String format(long nanos) {
        long seconds = (nanos + SECOND - 1) / SECOND;
        if (seconds < 2 * MINUTE) {
            return seconds + " s";
        }
        long minutes = (seconds + MINUTE - 1) / MINUTE;
        return minutes < MINUTE ? minutes + " min" : minutes / MINUTE + " h " + minutes % MINUTE + " min";
    }
}
