package org.mfsha.agent.vip;

import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.mfsha.linux.net.Listeners;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.moosefs.config.MasterPorts;

/** Implements {@link MasterListeners} with the sockets of this host. Thread-safe. */
final class HostListeners implements MasterListeners {
    private final MasterEndpoint endpoint;
    private final MasterPorts ports;
    private final ClientPort clientPort;
    private final PortClaims claims;

    /** The ports that mfsmaster may bind at other addresses than the virtual IP, where connections can have them. */
    private final Set<Integer> exposedPorts;

    HostListeners(MasterEndpoint endpoint, ClientPort clientPort, PortClaims claims, boolean hasSeveralVirtualIps) {
        this.endpoint = endpoint;
        this.ports = endpoint.ports();
        this.clientPort = clientPort;
        this.claims = claims;
        this.exposedPorts =
                hasSeveralVirtualIps ? Set.of(ports.metaloggers(), ports.clients()) : Set.of(ports.metaloggers());
    }

    @Override
    public Optional<String> portsInUse() throws IOException {
        Optional<String> listener = otherListener();
        return listener.isPresent() ? listener : claimPorts();
    }

    private Optional<String> claimPorts() throws IOException {
        Set<Integer> used = new TreeSet<>();
        for (int port : ports.all()) {
            if (!claims.claim(port) && exposedPorts.contains(port) && !claims.claimByForce(port)) {
                used.add(port);
            }
        }
        return used.isEmpty()
                ? Optional.empty()
                : Optional.of("a socket that does not listen has the local ports " + used + " of this host: find it"
                        + " with `ss -tanp`, and add mfsmaster's ports to net.ipv4.ip_local_reserved_ports");
    }

    private Optional<String> otherListener() throws IOException {
        Set<Integer> used = new TreeSet<>();
        if (clientPort.isInUse()) {
            used.add(ports.clients());
        }
        used.addAll(TcpConnections.listening(Set.of(ports.metaloggers()))); // It may be bound to any address.
        used.addAll(TcpConnections.listening(Set.of(ports.chunkservers()), endpoint.address()));
        return used.isEmpty()
                ? Optional.empty()
                : Optional.of("another program, probably an unmanaged mfsmaster, is listening on ports " + used
                        + " of this host: stop it (systemctl mask --now --no-reload moosefs-master)");
    }

    @Override
    public boolean isListening(long pid) throws IOException {
        return !TcpConnections.listening(Set.of(ports.clients()), endpoint.address())
                        .isEmpty()
                && Listeners.tcpPortsOf(pid).contains(ports.clients());
    }

    @Override
    public boolean freePorts() throws IOException {
        for (int port : ports.all()) {
            TcpConnections.stopListening(endpoint.at(port));
        }
        return portsInUse().isEmpty();
    }
}
