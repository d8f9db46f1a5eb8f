package org.mfsha.agent.network.transport;

import java.time.Duration;

/**
 * Timeouts and connection limits for TCP requests between agents.
 *
 * @param handshakeTimeout the maximum time to connect and authenticate
 * @param idleTimeout the maximum time without progress on a connection
 * @param requestTimeout the maximum total duration of a request
 * @param maxConnections the maximum number of concurrent authenticated connections to a server
 * @param maxUnauthenticated the maximum number of concurrent unauthenticated connections to a server, for each node
 *     address and for all other addresses together
 */
public record StreamLimits(
        Duration handshakeTimeout,
        Duration idleTimeout,
        Duration requestTimeout,
        int maxConnections,
        int maxUnauthenticated) {
    /** The limits used in production. */
    public static final StreamLimits DEFAULT =
            new StreamLimits(Duration.ofSeconds(2), Duration.ofSeconds(5), Duration.ofMinutes(10), 32, 16);
}
