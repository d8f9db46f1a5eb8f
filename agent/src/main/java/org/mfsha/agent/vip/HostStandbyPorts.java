package org.mfsha.agent.vip;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import org.mfsha.linux.net.FirewallProbe;
import org.mfsha.moosefs.config.MasterPorts;

/** Implements {@link StandbyPorts} with the sockets and the firewall of this host. Thread-safe. */
final class HostStandbyPorts implements StandbyPorts {
    private static final Logger LOG = System.getLogger(HostStandbyPorts.class.getName());

    private final MasterPorts ports;
    private final ClientPort clientPort;
    private final HostFirewall firewall;
    private final FirewallProbe firewallProbe;

    HostStandbyPorts(MasterPorts ports, ClientPort clientPort, HostFirewall firewall, FirewallProbe firewallProbe) {
        this.ports = ports;
        this.clientPort = clientPort;
        this.firewall = firewall;
        this.firewallProbe = firewallProbe;
    }

    @Override
    public ServerSocket listenForTest(InetSocketAddress local) throws IOException {
        try {
            firewallProbe.prepare();
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "the firewall cannot be tested at the virtual IP: {0}", e.getMessage());
        }
        if (local.getPort() != ports.clients()) {
            return new ServerSocket(local.getPort(), 0, local.getAddress());
        }
        ServerSocket listener = clientPort.listenForTest(local.getAddress());
        try {
            firewall.admitOtherAddresses(listener);
            return listener;
        } catch (IOException e) {
            listener.close();
            throw e;
        }
    }

    @Override
    public boolean isFiltered(int port) {
        try {
            return firewallProbe.isFiltered(port);
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "could not read the result of the firewall test: {0}", e.getMessage());
            return false;
        }
    }

    @Override
    public void reserveClientPort() throws IOException {
        clientPort.reserve();
        if (firewall.hasSeveral()) {
            firewall.refuseOtherAddresses();
        }
    }

    @Override
    public void releaseClientPort() {
        clientPort.release();
    }
}
