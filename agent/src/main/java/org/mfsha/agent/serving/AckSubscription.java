package org.mfsha.agent.serving;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.cluster.transport.Link;
import org.mfsha.core.NodeId;
import org.mfsha.linux.net.AckKey;

/**
 * The leader's subscription to the acknowledgements of one standby.
 *
 * @param link the network link that carries the acknowledgements
 * @param standbyAddress the address from which the standby sends its acknowledgements
 * @param keepalives delivers one keepalive byte per second while the subscription is active
 */
public record AckSubscription(Link link, InetSocketAddress standbyAddress, InputStream keepalives)
        implements AutoCloseable {
    /** The name of the subscription request on the wire. The reply stream stays open until either side closes it. */
    public static final String REQUEST = "confirmations";

    /**
     * Subscribes to a standby's acknowledgements of an epoch's entries.
     *
     * @param leader this node
     * @throws IOException if the standby does not follow this leader
     */
    static AckSubscription open(Network network, NodeId leader, NodeId standby, long epoch, AckKey key)
            throws IOException {
        Link link = network.linkTo(standby);
        InputStream reply = network.request(standby, link, REQUEST, encodeRequest(leader, epoch, key, link));
        try {
            var from = new InetSocketAddress(link.remote().getAddress(), new DataInputStream(reply).readInt());
            return new AckSubscription(link, from, reply);
        } catch (IOException | RuntimeException e) {
            reply.close();
            throw e;
        }
    }

    /**
     * Encodes the request with which a leader subscribes to a standby's acknowledgements.
     *
     * @param link the network link over which the leader wants to receive the acknowledgements
     * @throws IOException if the link uses IPv6, over which a standby cannot receive entries directly from mfsmaster
     */
    private static byte[] encodeRequest(NodeId leader, long epoch, AckKey key, Link link) throws IOException {
        if (!(link.local().getAddress() instanceof Inet4Address localAddress)) {
            throw new IOException("the standby is reachable only over IPv6");
        }
        var bytes = new ByteArrayOutputStream();
        var out = new DataOutputStream(bytes);
        out.writeUTF(leader.name());
        out.writeLong(epoch);
        out.writeLong(key.first());
        out.writeLong(key.second());
        out.write(localAddress.getAddress());
        return bytes.toByteArray();
    }

    @Override
    public void close() throws IOException {
        keepalives.close();
    }
}
