package org.mfsha.agent.config;

/**
 * The timeouts and intervals of the election, in milliseconds on a monotonic clock.
 *
 * @param leaseMillis the lease duration, counted from the time at which the leader sends the renewal request
 * @param renewMillis the interval at which the leader renews its lease
 * @param detectionMillis how long a follower waits without a message from the leader before it considers the leader
 *     failed
 * @param driftMarginMillis added to every wait for another node's lease to expire, to allow for clock drift
 */
public record TimingConfig(long leaseMillis, long renewMillis, long detectionMillis, long driftMarginMillis) {}
