package org.mfsha.agent.status;

import java.util.Optional;

/**
 * The progress of a leader's recovery after its takeover, and its result when it has ended. Immutable.
 *
 * @param active whether chunkservers are still registering or clients are still proxied
 * @param phase what the recovery is waiting for
 * @param elapsedMillis since mfsmaster started to listen; the total duration once the recovery has ended
 * @param registrationMillis how long registration took; empty while it is in progress
 * @param copiesRegistered chunk copies that the master knows, up to each chunk's goal
 * @param copiesExpected the sum of the goals of all chunks
 * @param remainingMillis estimated time until registration finishes; empty until a rate has been measured
 * @param proxiedClients client sessions that are connected through the proxy now
 * @param proxiedClientsTotal client connections that have had a session through the proxy
 * @param delayedRequests requests that wait in the proxy now
 * @param delayedRequestsTotal requests that the proxy has delayed or retried
 * @param resolvedCreates resent create requests that the proxy answered with the result of their first execution
 * @param proxyFailure why clients were not, or are no longer, proxied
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
        Optional<String> proxyFailure) {
    /** The stages of a recovery, in order. */
    public enum Phase {
        /** Chunkservers are reconnecting and registering their chunks. */
        REGISTRATION,
        /** Clients of the previous master have yet to reconnect, or to end the writes that they started there. */
        CLIENTS,
        /** Clients are being moved to direct connections. */
        HANDOVER,
        /** The proxy is no longer in the data path. */
        COMPLETE
    }
}
