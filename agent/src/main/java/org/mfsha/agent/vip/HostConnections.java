package org.mfsha.agent.vip;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.node.config.Host;

/** Implements {@link MasterConnections} with the sockets of this host. Thread-safe. */
final class HostConnections implements MasterConnections {
    private final List<Inet4Address> addresses;
    private final MasterEndpoint master;
    private final MasterPorts ports;

    private volatile ConnectionCache cachedConnections = new ConnectionCache("", List.of(), List.of(), 0);

    /**
     * The cached result of a connection scan.
     *
     * @param changeToken the value of {@link TcpConnections#changeToken} just before the scan
     * @param recentUntil the time until which {@link #recentlyEstablished} may use this result
     */
    private record ConnectionCache(
            String changeToken,
            List<ClientConnection> connections,
            List<ClientConnection> chunkservers,
            long recentUntil) {}

    HostConnections(List<Inet4Address> addresses, MasterEndpoint master) {
        this.addresses = addresses;
        this.master = master;
        this.ports = master.ports();
    }

    @Override
    public List<ClientConnection> established() throws IOException {
        String changeToken = TcpConnections.changeToken();
        ConnectionCache cached = cachedConnections;
        if (!cached.changeToken().equals(changeToken)) {
            List<ClientConnection> all = scanConnections(ports.all());
            List<ClientConnection> chunkservers = all.stream()
                    .filter(each -> each.port() == ports.chunkservers())
                    .toList();
            cached = new ConnectionCache(
                    changeToken,
                    all,
                    chunkservers,
                    BootClock.nanos()
                            + TimeUnit.SECONDS.toNanos((all.size() - chunkservers.size()) / LISTED_PER_SECOND));
            cachedConnections = cached;
        }
        return cached.connections();
    }

    @Override
    public List<ClientConnection> recentlyEstablished() throws IOException {
        ConnectionCache cached = cachedConnections;
        boolean isRecent = BootClock.nanos() < cached.recentUntil()
                && scanConnections(Set.of(ports.chunkservers())).equals(cached.chunkservers());
        return isRecent ? cached.connections() : established();
    }

    private List<ClientConnection> scanConnections(Set<Integer> localPorts) throws IOException {
        return TcpConnections.established(addresses, localPorts).stream()
                .filter(pair -> !pair.remote().getAddress().isLoopbackAddress()) // The agent's own probes.
                .filter(pair -> !isAgent(pair.remote()))
                .map(pair -> new ClientConnection(pair.remote(), pair.local().getPort()))
                .filter(connection ->
                        addresses.stream().noneMatch(connection.client().getAddress()::equals))
                .toList();
    }

    @Override
    public List<TcpConnections.Connection> chunkserverConnections() throws IOException {
        return TcpConnections.established(addresses, Set.of(ports.chunkservers()));
    }

    @Override
    public boolean servesOtherHosts(InetSocketAddress endpoint) throws IOException {
        return TcpConnections.responsivePeers(endpoint).stream()
                .anyMatch(peer -> !isAgent(peer)
                        && !peer.getAddress().isLoopbackAddress()
                        && !Host.local().hasAddress(peer.getAddress()));
    }

    @Override
    public boolean isOverloaded() throws IOException {
        return TcpConnections.isBacklogFull(master.clientEndpoint())
                || TcpConnections.isBacklogFull(master.at(ports.chunkservers()));
    }

    private static boolean isAgent(InetSocketAddress peer) {
        return peer.getPort() == ClientConnection.QUERY_PORT;
    }

    /** Like {@link #established}, but without the cache. */
    List<ClientConnection> scan() throws IOException {
        return scanConnections(ports.all());
    }

    /** Returns the peers of the client port, including those on this host, but not the agents. */
    Set<InetSocketAddress> clients() throws IOException {
        return TcpConnections.established(addresses, Set.of(ports.clients())).stream()
                .map(pair -> pair.remote())
                .filter(peer -> !isAgent(peer))
                .collect(Collectors.toSet());
    }
}
