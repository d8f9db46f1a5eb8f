package org.mfsha.agent.leader.sync;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.network.requests.Replies;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.network.transport.Link;
import org.mfsha.core.NodeId;
import org.mfsha.linux.net.AckKey;

/**
 * The leader's subscription to the acknowledgements of one standby.
 *
 * @param link the network link that carries the acknowledgements
 * @param standbyAddress the address from which the standby sends its acknowledgements
 * @param replies delivers one keep-alive per second while the subscription is active
 */
public record AckSubscription(Link link, InetSocketAddress standbyAddress, Replies<Requests.AckSource> replies)
        implements AutoCloseable {
    /**
     * Subscribes to a standby's acknowledgements of an epoch's entries.
     *
     * @param leader this node
     * @throws IOException if the standby does not follow this leader, or is reachable only over IPv6, over which it
     *     cannot receive entries directly from mfsmaster
     */
    static AckSubscription open(Network network, NodeId leader, NodeId standby, long epoch, AckKey key)
            throws IOException {
        Link link = network.linkTo(standby);
        if (!(link.local().getAddress() instanceof Inet4Address address)) {
            throw new IOException("the standby is reachable only over IPv6");
        }
        Replies<Requests.AckSource> replies = network.over(link)
                .open(standby, Requests.SUBSCRIBE, new Requests.Subscription(leader, epoch, key, address));
        try {
            int port = replies.next().port().orElseThrow(() -> new IOException("it does not follow this leader yet"));
            return new AckSubscription(link, new InetSocketAddress(link.remote().getAddress(), port), replies);
        } catch (IOException | RuntimeException e) {
            replies.close();
            throw e;
        }
    }

    @Override
    public void close() throws IOException {
        replies.close();
    }
}
