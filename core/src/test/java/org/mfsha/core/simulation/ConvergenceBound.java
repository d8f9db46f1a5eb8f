package org.mfsha.core.simulation;

import org.mfsha.core.Timing;
import org.mfsha.core.simulation.SimSettings.Fault;

/**
 * Computes the bound of L1: the maximum time until one leader serves and every node follows it. The time counts from
 * when all faults have been healed: all nodes are running, no message is lost, and none takes more than a few
 * milliseconds.
 *
 * <p>The bound is the sum of these terms:
 *
 * <ul>
 *   <li>{@code inFlight}: messages that were in flight when the faults were healed arrive within
 *       {@value Network#MAX_DELAY_MILLIS} ms. Until then an old campaign can undo any progress, so earlier progress
 *       does not count. Every start, write, fetch and replica build that began earlier takes less time, and has also
 *       finished by then.
 *   <li>{@code oldLeader}: a remaining leader either stops or continues. A switchover and a salvage have a deadline.
 *       Voters abandon a leader whose renewals fail after one detection time, and a leader that lacks a voter's grant
 *       tries to bump its epoch two detection times after its lease. Its voters do not respond for at most one
 *       detection time.
 *   <li>{@code rounds}: without a leader, every eligible candidate campaigns after at most the longest interval between
 *       campaigns (the maximum backoff plus its stagger, or the time it allows for a campaign that it has voted for). A
 *       campaign has four stages: pre-vote, vote, catch-up and accept. Each waits no longer than the election timeout,
 *       because every voter replies. Catch-up waits for an older lease and the margin, which is at most the election
 *       timeout plus the margin, and its fetches complete within milliseconds. A campaign can be disrupted only by
 *       another candidate's campaign for a higher epoch, which a voter then leaves undisturbed for the election
 *       timeout, or by an ineligible node, whose campaign ends at the pre-vote. Candidates that start at the same time
 *       are one stagger apart, which is longer than the message delay. Each candidate can therefore disrupt one
 *       campaign of the winner. One more round covers a leader that loses its standby mfsmaster between campaign and
 *       election, and resigns.
 *   <li>{@code lostDataWait}: if data may have been lost with a disk, a campaigning node waits up to {@code graceNanos}
 *       for the resigned leader that held the data, provided that node replies. Its last campaign then starts again.
 *   <li>{@code serving}: mfsmaster starts, and all nodes learn of it with the next renewal.
 * </ul>
 *
 * <p>A node replacement that is in progress when the faults are healed restarts every agent. The bound is then doubled,
 * and the time that the operator needs is added.
 */
final class ConvergenceBound {
    private static final int STAGES = 4;
    private static final int BACKOFF_DOUBLINGS = 4;
    private static final long MASTER_START_DURATION = 100 * SeededRandom.MILLI;

    private final SimSettings settings;
    private final int candidates;
    private final long electionTimeout;

    /**
     * Creates the bound for the current state of a cluster.
     *
     * @param currentCandidates the current number of candidates, including those that are not members
     * @param electionTimeout the longest current election timeout of any node; it replaces the initial timeout in the
     *     interval between two campaigns
     */
    ConvergenceBound(SimSettings settings, int currentCandidates, long electionTimeout) {
        this.electionTimeout = electionTimeout;
        this.settings = settings;
        this.candidates = Math.max(currentCandidates, settings.candidates());
    }

    /** Returns the bound in nanoseconds of virtual time. */
    long nanos(boolean replacing) {
        return replacing ? 2 * baseNanos() + NodeReplacement.MAX_DURATION : baseNanos();
    }

    private long baseNanos() {
        Timing timing = settings.timing();
        long inFlight = Network.MAX_DELAY_MILLIS * SeededRandom.MILLI;
        long oldLeader = timing.switchoverNanos() + timing.leaseNanos() + 3 * timing.detectionNanos();
        long stagger = candidates * timing.staggerNanos();
        long interval = Math.max((timing.retryNanos() << BACKOFF_DOUBLINGS) + stagger, electionTimeout);
        long round = interval + STAGES * timing.electionTimeoutNanos() + timing.marginNanos();
        long rounds = (candidates + 1) * round;
        boolean dataMayBeLost = settings.faults().contains(Fault.REPLICA_LOST)
                || settings.faults().contains(Fault.WIPED_DISK);
        long lostDataWait = dataMayBeLost ? timing.graceNanos() + round + timing.catchUpNanos() : 0;
        long serving = MASTER_START_DURATION + 2 * timing.renewNanos();
        double slowestClock = 1 - settings.driftPartsPerMillion() / 1e6;
        return (long) ((inFlight + oldLeader + rounds + lostDataWait + serving) / slowestClock);
    }
}
