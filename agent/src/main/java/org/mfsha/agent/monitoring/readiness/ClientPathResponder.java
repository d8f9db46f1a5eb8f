package org.mfsha.agent.monitoring.readiness;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.channels.ClosedChannelException;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.network.requests.ReplyWriter;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.vip.MasterEndpoint;
import org.mfsha.agent.vip.StandbyPorts;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Config;

/** Answers the leader's test of this standby's ports; see {@link ClientPathMonitor}. Thread-safe. */
public record ClientPathResponder(Members members, MasterEndpoint master, StandbyPorts standbyPorts) {
    private static final Logger LOG = System.getLogger(ClientPathResponder.class.getName());

    /** Handles the leader's {@link Requests#PROBE_CLIENT_PATH}. */
    public void respondToProbe(ReplyWriter<Requests.Empty> replies) throws IOException {
        Config config = members.config();
        ClusterConfig nodes = config.cluster();
        Inet4Address address = ClientPathMonitor.addressOf(config, nodes.self())
                .orElseThrow(() -> new IOException(nodes.self().name() + " has no address in the client network"));
        try {
            // A masquerading leader connects from its primary address, which may be the virtual IP.
            ClientPathProbe.respond(
                    standbyPorts,
                    address,
                    ClientPathMonitor.probedPorts(master),
                    source -> nodes.hasNodeAt(source)
                            || source.equals(master.clientEndpoint().getAddress()),
                    replies);
        } catch (SocketException | SocketTimeoutException | ClosedChannelException e) {
            // The leader reports a lasting failure. A short one is normal around a takeover.
            LOG.log(Level.DEBUG, "the probe of the client ports did not complete: {0}", e.getMessage());
        }
    }
}
