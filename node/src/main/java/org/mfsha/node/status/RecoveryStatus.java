package org.mfsha.node.status;

import java.util.Optional;

/**
 * The progress of a leader's recovery after its takeover, or the result once the recovery has finished. Immutable.
 *
 * @param active whether chunkservers are still registering or clients are still proxied
 * @param phase the current phase
 * @param elapsedMillis the time since mfsmaster started listening; the total duration once the recovery has finished
 * @param registrationMillis the duration of chunk registration; empty while it is in progress
 * @param copiesRegistered the chunk copies registered with the master, counted up to each chunk's goal
 * @param copiesExpected the sum of the goals of all chunks
 * @param remainingMillis the estimated time until registration finishes; empty if there is no current rate
 * @param proxiedClients the client sessions currently connected through the recovery proxy
 * @param proxiedClientsTotal the client connections that have had a session through the proxy
 * @param delayedRequests the requests currently waiting in the proxy
 * @param delayedRequestsTotal the requests that the proxy has delayed or retried
 * @param resolvedCreates the resent create requests that the proxy answered with the result of their first execution
 * @param proxyFailure the reason why the proxy has ended, or has closed a client's connection
 * @param appends the effect on appends so far; empty if the leader does not report it
 * @param waitingFor an event without which the recovery cannot end; completes the phrase "waiting for ..."
 * @param paced whether chunk registration is being slowed down so that clients are served first
 * @param resends the possibly resent requests that failed or were not covered; empty if there are none
 * @param longestDelayMillis the longest time for which the proxy has delayed or retried a request because of the fault;
 *     empty if the leader runs release 0.7.0
 */
public record RecoveryStatus(
        boolean active,
        Phase phase,
        long elapsedMillis,
        Optional<Long> registrationMillis,
        int chunkserversConnected,
        int chunkserversExpected,
        long copiesRegistered,
        long copiesExpected,
        Optional<Long> remainingMillis,
        int proxiedClients,
        long proxiedClientsTotal,
        int delayedRequests,
        long delayedRequestsTotal,
        int resolvedCreates,
        Optional<String> proxyFailure,
        Optional<AppendOutcome> appends,
        Optional<String> waitingFor,
        boolean paced,
        Optional<ResendOutcome> resends,
        Optional<Long> longestDelayMillis) {
    /** The phases of a recovery, in order. */
    public enum Phase {
        /** Chunkservers are reconnecting and registering their chunks. */
        REGISTRATION,
        /** Clients of the previous master have yet to reconnect, or to finish the writes that they started there. */
        CLIENTS,
        /** Clients are being moved to direct connections. */
        HANDOVER,
        /** The proxy is no longer in the data path. */
        COMPLETE
    }
}
