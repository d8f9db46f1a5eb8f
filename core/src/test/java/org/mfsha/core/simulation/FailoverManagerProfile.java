package org.mfsha.core.simulation;

import java.util.List;

/**
 * The behavior of the failover managers in a run. It is the same on all hosts; only the priority differs.
 *
 * @param advertNanos the interval between advertisements of the master
 * @param checkNanos the interval between health checks
 * @param tracksHealth if true, every host is checked continuously and is out of the election while it is unhealthy
 *     (keepalived); if false, only the master's hook runs checks, and makes its failover manager step down when they
 *     fail (ucarp)
 * @param preempts whether a failover manager takes the virtual IP from one of lower priority (not recommended)
 */
record FailoverManagerProfile(long advertNanos, long checkNanos, boolean tracksHealth, boolean preempts) {
    /** Number of missed advertisements after which another host takes the virtual IP. */
    static final int MISSED_ADVERTS = 3;

    /** Number of consecutive failed checks after which a host is unhealthy. */
    static final int FALL = 2;

    /** Number of consecutive successful checks after which a host is healthy again. */
    static final int RISE = 2;

    static FailoverManagerProfile generate(SeededRandom random) {
        return new FailoverManagerProfile(
                random.oneOf(List.of(250, 1_000)) * SeededRandom.MILLI,
                random.oneOf(List.of(500, 1_000, 2_000)) * SeededRandom.MILLI,
                random.chance(0.5),
                random.chance(0.2));
    }

    /**
     * Returns the extra delay for a rank, which gives higher priorities a head start (up to one second in both
     * programs).
     */
    long skewNanos(int rank) {
        return rank * advertNanos / 16;
    }

    /** Returns the time without advertisements after which the failover manager of this rank takes the virtual IP. */
    long masterDownNanos(int rank) {
        return MISSED_ADVERTS * advertNanos + skewNanos(rank);
    }

    /**
     * Returns how long a failover manager stays out of the election after stepping down (ucarp 1.5.2, carp.c: sleep(3)
     * on SIGUSR2).
     */
    long holdNanos() {
        return MISSED_ADVERTS * advertNanos;
    }
}
