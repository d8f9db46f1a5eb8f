package org.mfsha.agent.network.messages;

import java.net.InetSocketAddress;

/**
 * A TCP connection to the virtual IP.
 *
 * @param client the remote endpoint
 * @param port the local mfsmaster port: the metalogger, chunkserver or client port
 */
public record ClientConnection(InetSocketAddress client, int port) {
    /** The source port of a standby's queries to the leader's mfsmaster, which must not count as a client's. */
    public static final int QUERY_PORT = 509;

    /** @throws IllegalArgumentException if the port is out of range */
    public ClientConnection {
        if (port < 0 || port > Character.MAX_VALUE) {
            throw new IllegalArgumentException("invalid port " + port);
        }
    }
}
