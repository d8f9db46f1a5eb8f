package org.mfsha.agent.serving.vip;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.codec.ClientConnection;
import org.mfsha.agent.config.Host;
import org.mfsha.agent.config.Subnet;
import org.mfsha.agent.config.VirtualIpConfig;
import org.mfsha.agent.workers.Workers;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.ArpSocket;
import org.mfsha.linux.net.Firewall;
import org.mfsha.linux.net.FirewallProbe;
import org.mfsha.linux.net.HostedNetworks;
import org.mfsha.linux.net.InterfaceAddresses;
import org.mfsha.linux.net.Listeners;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.linux.net.TcpTickle;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.MasterProbe;

/** Implements {@link VirtualIp} with the sockets and the firewall of this host. Thread-safe. */
final class HostVirtualIp implements VirtualIp {
    private static final Logger LOG = System.getLogger(HostVirtualIp.class.getName());

    /** The discard port (RFC 863). Normally nothing listens on it, and a stray ACK would be harmless anyway. */
    private static final int DISCARD_PORT = 9;

    private final List<VirtualIpConfig> configs;
    private final List<Inet4Address> addresses;
    /** The first virtual IP. */
    private final VirtualIpConfig config;

    private final MasterPorts ports;
    private final Firewall firewall;
    private final FirewallProbe firewallProbe;
    private final ClientPort clientPort;
    private final Announcer announcer;

    @GuardedBy("this")
    private RuleSelection selection = RuleSelection.INITIAL;

    /** The connections from hosted networks that the firewall resets once the virtual IP has left this host. */
    private volatile List<ClientConnection> hosted = List.of();

    private volatile ConnectionCache cachedConnections = new ConnectionCache("", List.of(), List.of(), 0);

    /** The connections of an adopted mfsmaster. They stay established until the kernel has freed its memory. */
    private volatile List<ClientConnection> orphaned = List.of();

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

    HostVirtualIp(List<VirtualIpConfig> configs, MasterPorts ports, KnownConnections knownConnections)
            throws IOException {
        this.configs = configs;
        this.addresses = configs.stream().map(VirtualIpConfig::address).toList();
        this.config = configs.getFirst();
        this.ports = ports;
        this.firewall = Firewall.open(
                addresses, new Firewall.Ports(ports.metaloggers(), ports.chunkservers(), ports.clients()));
        removeRouting(new FirewallProbe(config.address())); // A killed agent leaves its rules behind.
        this.firewallProbe = new FirewallProbe(config.address());
        this.clientPort = new ClientPort(addresses, ports.clients());
        this.announcer = new Announcer(configs, ports.clients(), knownConnections);
    }

    @Override
    public Optional<String> linkProblem() throws IOException {
        return InterfaceAddresses.hasLink(config.interfaceName())
                ? Optional.empty()
                : Optional.of("interface " + config.interfaceName()
                        + " for the virtual IP has no link, so clients cannot reach it");
    }

    @Override
    public Optional<String> secondaryLinkProblem() throws IOException {
        for (VirtualIpConfig other : configs.subList(1, configs.size())) {
            if (other.interfaceName().equals(VirtualIpConfig.UNKNOWN_INTERFACE)) {
                return Optional.of("no interface was in the subnet of the virtual IP " + other.cidr()
                        + " when the agent started, so clients in that network "
                        + "cannot reach it: restore the interface and"
                        + " restart the agent, or set INTERFACE");
            }
            if (!InterfaceAddresses.hasLink(other.interfaceName())) {
                return Optional.of("interface " + other.interfaceName() + " for the virtual IP " + other.cidr()
                        + " is missing or has no link, so clients in that network cannot reach it");
            }
        }
        return Optional.empty();
    }

    @Override
    public MasterPorts ports() {
        return ports;
    }

    @Override
    public InetSocketAddress clientEndpoint() {
        return endpoint(ports.clients());
    }

    private boolean hasSeveral() {
        return configs.size() > 1;
    }

    private InetSocketAddress endpoint(int port) {
        return new InetSocketAddress(config.address(), port);
    }

    @Override
    public Optional<String> portsInUse() throws IOException {
        Set<Integer> used = new TreeSet<>();
        if (clientPort.isInUse()) {
            used.add(ports.clients());
        }
        used.addAll(TcpConnections.listening(Set.of(ports.metaloggers()))); // It may be bound to any address.
        used.addAll(TcpConnections.listening(Set.of(ports.chunkservers()), config.address()));
        return used.isEmpty()
                ? Optional.empty()
                : Optional.of("another program, probably an unmanaged mfsmaster, is listening on ports " + used
                        + " of this host: stop it (systemctl mask --now --no-reload moosefs-master)");
    }

    @Override
    public boolean acceptsClients() {
        return MasterProbe.acceptsConnections(clientEndpoint());
    }

    @Override
    public boolean isListening(long pid) throws IOException {
        return !TcpConnections.listening(Set.of(ports.clients()), config.address())
                        .isEmpty()
                && Listeners.tcpPortsOf(pid).contains(ports.clients());
    }

    @Override
    public void announce() {
        announcer.announce(liveConnections());
    }

    @Override
    public void announceAgain() {
        try {
            if (announcer.isAnnouncing()) {
                announcer.announceAgain(withoutOrphans(recentlyEstablished()));
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not announce the virtual IP again: {0}", e.getMessage());
        }
    }

    private Set<ClientConnection> withoutOrphans(List<ClientConnection> connections) {
        var live = new HashSet<>(connections);
        orphaned.forEach(live::remove);
        return live;
    }

    private Set<ClientConnection> liveConnections() {
        try {
            return withoutOrphans(scanConnections(ports.all()));
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not list the connections to the virtual IP", e);
            return Set.of();
        }
    }

    @Override
    public void stopAnnouncing() {
        CountDownLatch cancelled = announcer.stop();
        List<ClientConnection> connections = hosted;
        if (!connections.isEmpty()) {
            Workers.startVirtual("reset-hosted", () -> resetHosted(connections, cancelled));
        }
    }

    private void resetHosted(List<ClientConnection> connections, CountDownLatch cancelled) throws InterruptedException {
        try {
            announcer.tickleAfterRelease(connections, cancelled);
            removeHostedRules(cancelled);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not reset the connections of containers on this host", e);
        }
    }

    private synchronized void removeHostedRules(CountDownLatch cancelled) throws IOException {
        if (cancelled.getCount() > 0) {
            setHosted(List.of());
            firewall.apply(selection.rules());
        }
    }

    private void setHosted(List<ClientConnection> connections) {
        hosted = connections;
        firewall.resetAfterRelease(peers(connections));
    }

    private static Set<InetSocketAddress> peers(List<ClientConnection> connections) {
        return connections.stream().map(ClientConnection::client).collect(Collectors.toSet());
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
    public void preferOwnAddress() throws IOException {
        for (VirtualIpConfig each : configs) {
            try (var socket = new DatagramSocket()) {
                socket.connect(new InetSocketAddress(each.address(), DISCARD_PORT)); // This sends nothing.
                if (socket.getLocalAddress().equals(each.address()) && hasOwnAddressBeside(each)) {
                    InterfaceAddresses.makeSecondary(each.interfaceName(), each.address(), each.prefixLength());
                    resetDataConnectionsFrom(each.address());
                }
            }
        }
    }

    /** MooseFS reuses idle connections (conncache.c). A write on one that has lost its address would wait for 80 s. */
    private void resetDataConnectionsFrom(Inet4Address source) throws IOException {
        try (MasterProbe master = MasterProbe.connect(clientEndpoint(), Duration.ofSeconds(1))) {
            var servers = master.chunkservers().servers().stream()
                    .map(Chunkserver::socketAddress)
                    .toList();
            for (var entry : TcpConnections.entries(
                    each -> each.local().getAddress().equals(source) && servers.contains(each.remote()))) {
                var _ = TcpConnections.reset(entry.connection());
            }
        }
    }

    /** Without a further address in the subnet, the kernel would also remove the routes through it. */
    private static boolean hasOwnAddressBeside(VirtualIpConfig virtualIp) {
        var subnet = new Subnet(virtualIp.address(), virtualIp.prefixLength());
        return Host.local().addresses().stream()
                        .filter(own -> own.interfaceName().equals(virtualIp.interfaceName()))
                        .filter(own -> own.prefixLength() == subnet.prefixLength() && subnet.contains(own.address()))
                        .count()
                > 1;
    }

    @Override
    public void warmUp() throws IOException {
        InetSocketAddress discard = new InetSocketAddress(InetAddress.getLoopbackAddress(), DISCARD_PORT);
        TcpTickle.send(discard, discard);
        var _ = liveConnections();
    }

    @Override
    public synchronized void applyNonBlockingRules() throws IOException {
        selection = RuleSelection.passive().withOtherAddressesRefused(mustRefuseOtherAddresses());
        firewall.apply(selection.rules());
    }

    @Override
    public synchronized void prepareTakeover() throws IOException {
        firewall.suppressResetsTo(Set.of());
        selection = readyToServe();
        firewall.apply(selection.rules());
    }

    private RuleSelection readyToServe() {
        return RuleSelection.readyToServe(mustRefuseOtherAddresses());
    }

    /** Not before the takeover, because the leader tests a standby's client port at the standby's own address. */
    private boolean mustRefuseOtherAddresses() {
        return hasSeveral() && clientPort.isReserved();
    }

    @Override
    public synchronized void restrictLocalUsers(int uid) throws IOException {
        firewall.restrictLocalUsers(uid);
        firewall.apply(selection.rules());
    }

    @Override
    public synchronized void refuseChunkservers(List<Inet4Address> moving) throws IOException {
        if (firewall.refuseChunkservers(moving)) {
            try {
                firewall.apply(selection.rules());
            } catch (IOException e) { // A kernel that rejects these rules must still get all others.
                firewall.refuseChunkservers(List.of());
                applyAgain(e);
                throw e;
            }
        }
    }

    @Override
    public synchronized List<Inet4Address> refusedChunkservers() throws IOException {
        return firewall.refusedChunkservers();
    }

    @Override
    public synchronized void allowMetaloggers(List<Subnet> sources) throws IOException {
        firewall.allowMetaloggers(sources.stream().map(Subnet::toString).toList());
        if (selection.rules().contains(Firewall.Rule.RESTRICT_METALOGGERS)) {
            firewall.apply(selection.rules());
        }
    }

    @Override
    public synchronized void suppressResetsTo(List<ClientConnection> connections) throws IOException {
        firewall.suppressResetsTo(peers(connections));
        HostedNetworks networks = HostedNetworks.read(
                configs.stream().map(VirtualIpConfig::interfaceName).toList());
        setHosted(connections.stream()
                .filter(connection ->
                        networks.of(connection.client().getAddress()).isPresent())
                .toList());
        try {
            firewall.apply(selection.rules());
        } catch (IOException e) {
            if (!hosted.isEmpty()) { // A kernel without fib must still get all other rules.
                setHosted(List.of());
                applyAgain(e);
            }
            throw e;
        }
    }

    @Override
    public synchronized void revealClientCloses() {
        try {
            firewall.revealClientCloses();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not update the firewall, so clients may reconnect late: {0}", e.getMessage());
        }
    }

    @Override
    public synchronized void restoreRules() throws IOException {
        if (!firewall.isInstalled()) {
            firewall.apply(selection.rules());
            LOG.log(Level.WARNING, "restored mfsha's nftables table after a flush of the ruleset or a failed update");
        }
    }

    @Override
    public void reserveClientPort() throws IOException {
        clientPort.reserve();
        if (hasSeveral()) {
            refuseOtherAddresses();
        }
    }

    private synchronized void refuseOtherAddresses() throws IOException {
        selection = selection.withOtherAddressesRefused(true);
        firewall.apply(selection.rules());
    }

    @Override
    public void releaseClientPort() {
        clientPort.release();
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
            admitOtherAddresses(listener);
            return listener;
        } catch (IOException e) {
            listener.close();
            throw e;
        }
    }

    /** While the test's listener is open, no mfsmaster listens on all addresses. A takeover closes it first. */
    private synchronized void admitOtherAddresses(ServerSocket listener) throws IOException {
        if (selection.refusesOtherAddresses() && !listener.isClosed()) {
            selection = selection.withOtherAddressesRefused(false);
            firewall.apply(selection.rules());
        }
    }

    private static boolean isAgent(InetSocketAddress peer) {
        return peer.getPort() == ClientConnection.QUERY_PORT;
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
    public boolean servesOtherHosts(InetSocketAddress endpoint) throws IOException {
        return TcpConnections.responsivePeers(endpoint).stream()
                .anyMatch(peer -> !isAgent(peer)
                        && !peer.getAddress().isLoopbackAddress()
                        && !Host.local().hasAddress(peer.getAddress()));
    }

    @Override
    public boolean isOverloaded() throws IOException {
        return TcpConnections.isBacklogFull(clientEndpoint())
                || TcpConnections.isBacklogFull(endpoint(ports.chunkservers()));
    }

    @Override
    public synchronized void muteClients() throws IOException {
        firewall.mute(TcpConnections.established(addresses, Set.of(ports.clients())).stream()
                .map(pair -> pair.remote())
                .filter(peer -> !isAgent(peer))
                .collect(Collectors.toSet()));
    }

    @GuardedBy("this")
    private void applyAgain(IOException original) {
        try {
            firewall.apply(selection.rules());
        } catch (IOException e) {
            original.addSuppressed(e);
        }
    }

    @Override
    public synchronized void blockClients() throws IOException {
        selection = selection.withBlocked(true);
        firewall.apply(selection.rules());
    }

    @Override
    public synchronized void blockClientsUntilTakeover(List<ClientConnection> connections) throws IOException {
        orphaned = connections;
        firewall.resetOrphaned(peers(orphaned));
        selection = readyToServe().withBlocked(true);
        firewall.apply(selection.rules());
    }

    @Override
    public List<TcpConnections.Connection> chunkserverConnections() throws IOException {
        return TcpConnections.established(addresses, Set.of(ports.chunkservers()));
    }

    @Override
    public synchronized void unblockClients() throws IOException {
        if (selection.blocked()) {
            RuleSelection unblocked = selection.withBlocked(false);
            firewall.apply(unblocked.rules());
            selection = unblocked; // Recorded only after a success, so that a retry applies the change again.
        }
    }

    @Override
    public boolean freePorts() throws IOException {
        for (int port : ports.all()) {
            TcpConnections.stopListening(endpoint(port));
        }
        return portsInUse().isEmpty();
    }

    @Override
    public Optional<String> probeOwner(VirtualIpConfig probed, Duration timeout) throws IOException {
        if (probed.isRouted()) {
            return Optional.empty();
        }
        try (ArpSocket arp = ArpSocket.open(probed.interfaceName())) {
            return arp.probe(probed.address(), timeout).map(Object::toString);
        }
    }

    @Override
    public Optional<String> nextClaim(Duration timeout) throws IOException {
        try (ArpSocket arp = ArpSocket.open(config.interfaceName())) {
            return arp.nextClaim(config.address(), timeout)
                    .map(claim -> claim.owner().toString());
        }
    }

    @Override
    public boolean defend() throws IOException {
        return announcer.defend();
    }

    @Override
    public synchronized void close() throws IOException {
        announcer.stop();
        if (!hosted.isEmpty()) {
            announcer.tickle(hosted); // Last chance: the rule that resets these connections is about to be deleted.
        }
        removeRouting(firewallProbe); // First, so that no test creates the table again.
        firewall.close();
        clientPort.reserve();
    }

    private static void removeRouting(FirewallProbe probe) {
        try {
            probe.close();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not remove the routing rules for the virtual IP: {0}", e.getMessage());
        }
    }
}
