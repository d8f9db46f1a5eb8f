package org.mfsha.agent.serving;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;

/**
 * The leader's subscription to the acknowledgements of one standby.
 *
 * @param localAddress the local address at which this agent receives messages from other nodes
 * @param standbyAddress the address from which the standby sends its acknowledgements
 * @param keepalives delivers one keepalive byte per second while the subscription is active
 */
public record AckSubscription(InetSocketAddress localAddress, InetSocketAddress standbyAddress, InputStream keepalives)
        implements AutoCloseable {
    @Override
    public void close() throws IOException {
        keepalives.close();
    }
}
