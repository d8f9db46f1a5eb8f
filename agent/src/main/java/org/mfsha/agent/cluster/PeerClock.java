package org.mfsha.agent.cluster;

/**
 * Estimates a peer's wall clock from its heartbeats, relative to this host's {@code CLOCK_BOOTTIME}. The estimate stays
 * valid after the peer has failed, and when this host's wall clock is corrected.
 *
 * <p>A delayed heartbeat makes the peer's clock appear to be behind, by minutes if this process was suspended. So the
 * estimate is moved back only if heartbeats that arrive over several seconds agree on it. All times are in
 * milliseconds. Not thread-safe.
 */
final class PeerClock {
    private static final long TOLERANCE = 500;
    private static final long CONFIRMATION_TIME = 2_500;

    /** The peer's wall clock minus the local {@code CLOCK_BOOTTIME}. */
    private long difference;

    private long candidate;
    private long candidateSince;

    PeerClock(long peerWall, long boot) {
        difference = peerWall - boot;
        candidate = difference;
        candidateSince = boot;
    }

    void sample(long peerWall, long boot) {
        long sample = peerWall - boot;
        if (Math.abs(sample - candidate) > TOLERANCE) {
            candidate = sample;
            candidateSince = boot;
        }
        if (sample > difference || boot - candidateSince >= CONFIRMATION_TIME) {
            difference = sample;
        }
    }

    /** Returns the peer's wall-clock time at the given {@code CLOCK_BOOTTIME} value. */
    long wallAt(long boot) {
        return boot + difference;
    }
}
