package org.mfsha.core.simulation;

import org.mfsha.core.Timing;

/**
 * Computes the bound of L1 for external election: the maximum time until one node serves and all others follow it. The
 * time counts from when all faults have been healed and all delayed hooks have run.
 *
 * <ul>
 *   <li>{@code graceNanos}: a node may still veto a promotion because of events during the faults.
 *   <li>{@code round}: a failover manager detects that its host is unhealthy, releases the virtual IP, and rejoins the
 *       election when the host is healthy again; a failover manager times out waiting for advertisements and takes the
 *       virtual IP; the old master switches over; the new master polls its peers, fetches missing entries and starts.
 *   <li>Each node can cause one round to fail, if its failover manager takes the virtual IP just when the node is
 *       unhealthy. One more round is needed if a failover manager of higher priority takes the virtual IP back.
 * </ul>
 */
final class ExternalConvergenceBound {
    private static final long MAX_CHECK_DURATION = 300 * SeededRandom.MILLI;
    private static final long MASTER_START_DURATION = 1_000 * SeededRandom.MILLI;

    private final SimSettings settings;
    private final FailoverManagerProfile profile;
    private final long settleNanos;

    ExternalConvergenceBound(SimSettings settings, FailoverManagerProfile profile, long settleNanos) {
        this.settings = settings;
        this.profile = profile;
        this.settleNanos = settleNanos;
    }

    /** Returns the bound in nanoseconds of virtual time. */
    long nanos() {
        Timing timing = settings.timing();
        int last = settings.candidates() - 1;
        long checks = (FailoverManagerProfile.FALL + FailoverManagerProfile.RISE)
                * (profile.checkNanos() + MAX_CHECK_DURATION);
        long election = profile.holdNanos() + profile.masterDownNanos(last);
        long promotion = Math.max(settleNanos, timing.leaseNanos() + timing.marginNanos()) + timing.catchUpNanos();
        long round = checks + election + 2 * timing.switchoverNanos() + promotion + MASTER_START_DURATION;
        double slowestClock = 1 - settings.driftPartsPerMillion() / 1e6;
        return (long) ((timing.graceNanos() + (settings.candidates() + 1) * round) / slowestClock);
    }
}
