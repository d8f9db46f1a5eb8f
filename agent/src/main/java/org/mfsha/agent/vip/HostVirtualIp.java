package org.mfsha.agent.vip;

import java.io.Closeable;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.util.List;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.linux.net.Firewall;
import org.mfsha.linux.net.FirewallProbe;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.node.config.VirtualIpConfig;

/** Creates the parts of a {@link VirtualIp} for this host, and closes them in a safe order. */
final class HostVirtualIp {
    private static final Logger LOG = System.getLogger(HostVirtualIp.class.getName());

    private HostVirtualIp() {}

    /** Implements {@link VirtualIp#open}. */
    static VirtualIp open(List<VirtualIpConfig> configs, MasterPorts ports, KnownConnections known) throws IOException {
        List<Inet4Address> addresses =
                configs.stream().map(VirtualIpConfig::address).toList();
        var endpoint = new MasterEndpoint(addresses.getFirst(), ports);
        Firewall table = Firewall.open(
                addresses, new Firewall.Ports(ports.metaloggers(), ports.chunkservers(), ports.clients()));
        removeRouting(new FirewallProbe(endpoint.address())); // A killed agent leaves its rules behind.
        var firewallProbe = new FirewallProbe(endpoint.address());
        var clientPort = new ClientPort(addresses, ports.clients());
        var connections = new HostConnections(addresses, endpoint);
        var firewall = new HostFirewall(configs, table, clientPort, connections);
        var announcements =
                new HostAnnouncements(new Announcer(configs, ports.clients(), known), connections, firewall);
        var claims = new PortClaims();
        Closeable cleanup = () -> {
            synchronized (firewall) { // No other thread may change the rules in between.
                announcements.close();
                removeRouting(firewallProbe); // First, so that no test creates the table again.
                firewall.close();
                clientPort.reserve();
                claims.close();
            }
        };
        return new VirtualIp(
                endpoint,
                new HostListeners(endpoint, clientPort, claims, addresses.size() > 1),
                connections,
                firewall,
                announcements,
                new HostLinks(configs, endpoint),
                new HostStandbyPorts(ports, clientPort, firewall, firewallProbe),
                new SourceAddress(configs, endpoint),
                cleanup);
    }

    private static void removeRouting(FirewallProbe probe) {
        try {
            probe.close();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not remove the routing rules for the virtual IP: {0}", e.getMessage());
        }
    }
}
