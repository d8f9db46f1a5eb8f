package org.mfsha.agent.cluster.codec;

import java.net.InetSocketAddress;

/**
 * A TCP connection to the virtual IP.
 *
 * @param client the remote endpoint
 * @param port the local mfsmaster port: the metalogger, chunkserver or client port
 */
public record ClientConnection(InetSocketAddress client, int port) {}
