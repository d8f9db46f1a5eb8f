package org.mfsha.core;

/**
 * The timeouts and intervals of the election protocol, in nanoseconds of a monotonic clock.
 *
 * @param leaseNanos how long the leader may serve on the grants of a quorum, counted from the time it sent the request
 * @param renewNanos the interval between lease renewals
 * @param detectionNanos the detection timeout: after this long without a message from the leader, a candidate starts a
 *     campaign and a voter is willing to vote
 * @param marginNanos how long this node waits after another node's lease has expired before it serves; covers the drift
 *     of two clocks during one lease and the guard's reaction time
 * @param staggerNanos the delay between the campaigns of candidates of consecutive rank
 * @param retryNanos the interval at which an unanswered message is resent
 * @param electionTimeoutNanos the initial election timeout: how long a campaign waits for promises or acceptances
 *     before it is aborted
 * @param maxElectionTimeoutNanos the upper bound of the election timeout, which doubles with each vote that does not
 *     produce a leader
 * @param catchUpNanos how long a campaign may spend fetching missing changelog entries before it is aborted
 * @param switchoverNanos how long a switchover may block clients before it is cancelled
 */
public record Timing(
        long leaseNanos,
        long renewNanos,
        long detectionNanos,
        long marginNanos,
        long staggerNanos,
        long retryNanos,
        long electionTimeoutNanos,
        long maxElectionTimeoutNanos,
        long catchUpNanos,
        long switchoverNanos) {
    public Timing {
        require(renewNanos > 0, "the lease renewal interval must be positive");
        require(leaseNanos >= 3 * renewNanos, "the lease must last at least three renewal intervals");
        require(
                detectionNanos >= leaseNanos / 2,
                "the detection timeout must be at least half the lease, to avoid needless elections");
        require(marginNanos > 0, "the clock drift margin must be positive");
        require(
                staggerNanos >= 0 && retryNanos > 0 && electionTimeoutNanos > 0,
                "the retry interval and the election timeout must be positive, and the stagger must not be negative");
        require(
                maxElectionTimeoutNanos >= electionTimeoutNanos,
                "the maximum election timeout must not be below the initial one");
        require(catchUpNanos > 0 && switchoverNanos > 0, "the catch-up and switchover timeouts must be positive");
    }

    private static final long MILLI = 1_000_000L;

    /** A stage of an election takes up to five sequential fsyncs, so this allows 3 s for each. */
    private static final long MAX_ELECTION_TIMEOUT_MILLIS = 16_000;

    private static final int GRACE_DETECTION_TIMEOUTS = 20;
    private static final long LAG_MILLIS = 3_000;
    private static final int PAUSE_DRIFT_DIVISOR = 16;

    /** Returns the profile for a local network, with a lease of 500 ms. */
    public static Timing lan() {
        return ofLease(500, 500);
    }

    /**
     * Returns the timing for a lease and a detection timeout in milliseconds. The leader renews the lease five times in
     * its duration. The margin covers clock rates that differ by 10 %, and at least the guard's time to stop mfsmaster.
     */
    public static Timing ofLease(long lease, long detection) {
        return ofMillis(lease, lease / 5, detection, Math.max(50, lease / 10));
    }

    /**
     * Returns a profile based on the four configurable values, in milliseconds. All other values are derived or fixed.
     */
    public static Timing ofMillis(long lease, long renew, long detection, long margin) {
        return new Timing(
                lease * MILLI,
                renew * MILLI,
                detection * MILLI,
                margin * MILLI,
                renew * MILLI / 4,
                renew * MILLI / 2,
                Math.max(lease, detection) * MILLI,
                Math.max(Math.max(lease, detection), MAX_ELECTION_TIMEOUT_MILLIS) * MILLI,
                5_000 * MILLI,
                2_000 * MILLI);
    }

    /**
     * Returns the grace period within which a reachable node must deliver the changelog entries that it has claimed to
     * have.
     */
    public long graceNanos() {
        return GRACE_DETECTION_TIMEOUTS * detectionNanos;
    }

    /**
     * Returns the interval at which the leader samples its log position to measure standby lag. A standby that lags by
     * two intervals is too far behind to replace the leader; one that lags by one interval may be. The interval must
     * exceed the time an entry takes to reach the disk (1 s), or no node would be eligible after a power failure.
     */
    public long lagNanos() {
        return LAG_MILLIS * MILLI;
    }

    /**
     * Returns how long a voter must refuse to vote so that the leader can serve for the given time without renewals.
     * Adds one sixteenth, because each of the two clocks may drift by 3 %, and the margin for the guard's reaction
     * time.
     */
    public long voterPauseNanos(long extendedLeaseNanos) {
        return extendedLeaseNanos + extendedLeaseNanos / PAUSE_DRIFT_DIVISOR + marginNanos;
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }
}
