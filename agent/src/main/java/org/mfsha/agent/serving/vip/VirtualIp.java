package org.mfsha.agent.serving.vip;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.codec.ClientConnection;
import org.mfsha.agent.config.VirtualIpConfig;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.ArpSocket;
import org.mfsha.linux.net.Firewall;
import org.mfsha.linux.net.HostedNetworks;
import org.mfsha.linux.net.InterfaceAddresses;
import org.mfsha.linux.net.Listeners;
import org.mfsha.linux.net.ReplyQueue;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.linux.net.TcpTickle;
import org.mfsha.linux.net.TransparentProxy;
import org.mfsha.moosefs.config.MasterPorts;

/**
 * Announces the virtual IP after it has moved to this host, and manages the firewall rules for its traffic.
 * Thread-safe.
 *
 * <p>An announcement consists of a gratuitous ARP, which directs packets to the new host, and one bogus ACK (a
 * "tickle") for each connection of the previous leader. The client responds to the tickle, this host's kernel does not
 * know the connection and sends a reset, and the client reconnects immediately instead of after a TCP timeout.
 *
 * <p>The next leader cannot reach clients in this host's {@link HostedNetworks}, so this node tickles them itself when
 * it releases the virtual IP, and its firewall resets them.
 */
public final class VirtualIp implements AutoCloseable {
    private static final Logger LOG = System.getLogger(VirtualIp.class.getName());
    /**
     * The delays between repetitions of an announcement. A switch may be slow to learn the new location, and packets
     * can be lost.
     */
    private static final long[] REPEAT_MILLIS = {30, 70, 150, 250, 500, 1_000, 2_000};

    private static final long RELEASE_POLL_MILLIS = 10;

    /** After this time mfsmount has closed a silent connection itself (mastercomm.c, 4.57.5). */
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(10);

    /** The discard port (RFC 863). Normally nothing listens on it, and a stray ACK would be harmless anyway. */
    private static final int DISCARD_PORT = 9;

    private final VirtualIpConfig config;
    private final MasterPorts ports;
    private final Firewall firewall;
    private final KnownConnections knownConnections;
    private Set<Firewall.Rule> rules = EnumSet.noneOf(Firewall.Rule.class);
    private final AtomicReference<CountDownLatch> currentTask = new AtomicReference<>(new CountDownLatch(0));

    /** The connections that this node has tickled since it started to serve. */
    private volatile List<ClientConnection> tickled = List.of();

    /** The connections from hosted networks that the firewall resets once the virtual IP has left this host. */
    private volatile List<ClientConnection> hosted = List.of();

    private volatile ConnectionCache cachedConnections = new ConnectionCache("", List.of());

    /**
     * The cached result of a connection scan.
     *
     * @param changeToken the value of {@link TcpConnections#changeToken} just before the scan
     */
    private record ConnectionCache(String changeToken, List<ClientConnection> connections) {}

    private VirtualIp(VirtualIpConfig config, MasterPorts ports, Firewall firewall, KnownConnections knownConnections) {
        this.config = config;
        this.ports = ports;
        this.firewall = firewall;
        this.knownConnections = knownConnections;
    }

    /**
     * Creates an empty nftables table for the virtual IP and removes any proxy rules left by an earlier agent. No
     * traffic is blocked yet.
     *
     * @param ports the ports of this host's mfsmaster, which are fixed while the agent runs
     */
    public static VirtualIp open(VirtualIpConfig config, MasterPorts ports, KnownConnections knownConnections)
            throws IOException {
        var filtered = new Firewall.Ports(ports.metaloggers(), ports.chunkservers(), ports.clients());
        Firewall firewall = Firewall.open(config.address(), filtered);
        var virtualIp = new VirtualIp(config, ports, firewall, knownConnections);
        try {
            TransparentProxy.removeRules(virtualIp.clientEndpoint());
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "could not remove the recovery proxy rules left by an earlier agent: {0}",
                    e.getMessage());
        }
        return virtualIp;
    }

    /** Returns whether the link of the virtual IP's network interface is up. */
    public boolean hasLink() throws IOException {
        return InterfaceAddresses.hasLink(config.interfaceName());
    }

    /** Returns the message to report while that link is down. */
    public String linkDownMessage() {
        return "interface " + config.interfaceName() + " for the virtual IP has no link, so clients cannot reach it";
    }

    /** Returns the virtual IP address. */
    public Inet4Address address() {
        return config.address();
    }

    /** Returns the ports on which mfsmaster listens. */
    public MasterPorts ports() {
        return ports;
    }

    /** Returns the virtual IP with mfsmaster's client port. */
    public InetSocketAddress clientEndpoint() {
        return endpoint(ports.clients());
    }

    private InetSocketAddress endpoint(int port) {
        return new InetSocketAddress(config.address(), port);
    }

    /**
     * Checks whether another program is listening on mfsmaster's ports. Must not be called while mfsha's own mfsmaster
     * is listening.
     *
     * @return a message for the operator, or empty if the ports are free
     */
    public Optional<String> portsInUse() throws IOException {
        // The metalogger port may be bound to any address of this host.
        Set<Integer> used = TcpConnections.listening(Set.of(ports.metaloggers()));
        used.addAll(TcpConnections.listening(ports.all(), config.address()));
        return used.isEmpty()
                ? Optional.empty()
                : Optional.of("another program, probably an unmanaged mfsmaster, is listening on ports " + used
                        + " of this host: stop it (systemctl mask --now moosefs-master)");
    }

    /** Returns whether the given process accepts clients at the virtual IP; see {@link Listeners#mayListen}. */
    public boolean isListening(long pid) throws IOException {
        return !TcpConnections.listening(Set.of(ports.clients()), config.address())
                        .isEmpty()
                && Listeners.mayListen(pid, ports.clients());
    }

    /**
     * Announces the virtual IP now and repeats the announcement several times in the background, as long as the address
     * is assigned to this host.
     */
    public void announce() {
        var cancelled = new CountDownLatch(1);
        currentTask.getAndSet(cancelled).countDown();
        try {
            if (!isAssignedLocally()) {
                return; // Announcing it would divert the clients from the host that has it.
            }
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "could not read the addresses of the network interface; the virtual IP is not announced",
                    e);
            return;
        }
        // Include the connections tickled earlier: their clients may have missed the tickle and not reconnected yet.
        List<ClientConnection> connections = Stream.concat(knownConnections.all().stream(), tickled.stream())
                .distinct()
                .toList();
        tickled = connections;
        announceOnce(connections);
        LOG.log(
                Level.INFO,
                "announced virtual IP {0} and sent tickle ACKs to {1} connections",
                config.cidr(),
                connections.size());
        Thread.ofVirtual().name("announce").start(() -> repeatAnnouncement(connections, cancelled));
    }

    /**
     * Stops the announcements and resets the hosted connections in the background. Called when this node is about to
     * stop serving.
     */
    public void stopAnnouncing() {
        tickled = List.of();
        var cancelled = new CountDownLatch(1);
        currentTask.getAndSet(cancelled).countDown();
        List<ClientConnection> connections = hosted;
        if (!connections.isEmpty()) {
            Thread.ofVirtual().name("reset-hosted").start(() -> resetHosted(connections, cancelled));
        }
    }

    /**
     * Tickles the hosted connections after the guard has removed the virtual IP. A client responds to at most one
     * tickle per 500 ms (net.ipv4.tcp_invalid_ratelimit), so an earlier tickle would delay its reset.
     */
    private void resetHosted(List<ClientConnection> connections, CountDownLatch cancelled) {
        try {
            long deadline = BootClock.nanos() + RELEASE_TIMEOUT.toNanos();
            while (isAssignedLocally() && BootClock.nanos() < deadline) {
                if (cancelled.await(RELEASE_POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                    return;
                }
            }
            tickle(connections);
            for (long delay : REPEAT_MILLIS) {
                if (cancelled.await(delay, TimeUnit.MILLISECONDS)) {
                    return;
                }
                tickle(connections);
            }
            removeHostedRules(cancelled);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not reset the connections of containers on this host", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void removeHostedRules(CountDownLatch cancelled) throws IOException {
        if (cancelled.getCount() > 0) {
            setHosted(List.of());
            firewall.apply(rules);
        }
    }

    private void setHosted(List<ClientConnection> connections) {
        hosted = connections;
        firewall.resetAfterRelease(peers(connections));
    }

    private static Set<InetSocketAddress> peers(List<ClientConnection> connections) {
        return connections.stream().map(ClientConnection::client).collect(Collectors.toSet());
    }

    private boolean isAssignedLocally() throws IOException {
        return InterfaceAddresses.has(config.interfaceName(), config.address());
    }

    private void repeatAnnouncement(List<ClientConnection> connections, CountDownLatch cancelled) {
        try {
            for (long delay : REPEAT_MILLIS) {
                if (cancelled.await(delay, TimeUnit.MILLISECONDS) || !isAssignedLocally()) {
                    return;
                }
                announceOnce(connections);
            }
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "could not read the addresses of the network interface; stopped announcing the virtual IP",
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void announceOnce(List<ClientConnection> connections) {
        if (!config.isRouted()) {
            announceToNeighbours(connections);
        }
        tickle(connections);
    }

    private void tickle(List<ClientConnection> connections) {
        for (ClientConnection connection : connections) {
            try {
                TcpTickle.send(endpoint(connection.port()), connection.client());
            } catch (IOException e) {
                // A client that is unreachable now detects the broken connection later by itself.
                LOG.log(Level.DEBUG, () -> "could not send a tickle ACK to " + connection + ": " + e.getMessage());
            }
        }
    }

    private void announceToNeighbours(List<ClientConnection> connections) {
        try (ArpSocket arp = ArpSocket.open(config.interfaceName())) {
            arp.announce(config.address());
            arp.announceTo(hosts(connections), config.address());
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not send the gratuitous ARP for the virtual IP", e);
        }
    }

    private static Set<Inet4Address> hosts(List<ClientConnection> connections) {
        return connections.stream()
                .map(connection -> connection.client().getAddress())
                .filter(Inet4Address.class::isInstance)
                .map(Inet4Address.class::cast)
                .collect(Collectors.toSet());
    }

    /** Returns the established connections of clients, chunkservers and metaloggers to the virtual IP on this host. */
    public List<ClientConnection> established() throws IOException {
        String changeToken = TcpConnections.changeToken();
        ConnectionCache cached = cachedConnections;
        if (!cached.changeToken().equals(changeToken)) {
            cached = new ConnectionCache(changeToken, scanConnections());
            cachedConnections = cached;
        }
        return cached.connections();
    }

    private List<ClientConnection> scanConnections() throws IOException {
        return TcpConnections.established(config.address(), ports.all()).stream()
                .filter(pair -> !pair.remote().getAddress().isLoopbackAddress()) // The agent's own probes.
                .filter(pair -> !TransparentProxy.isUpstreamPort(pair.remote().getPort()))
                .map(pair -> new ClientConnection(pair.remote(), pair.local().getPort()))
                .filter(connection -> !connection.client().getAddress().equals(config.address()))
                .toList();
    }

    /**
     * Sends a harmless tickle over the loopback interface, so that the first real announcement is not slowed by
     * initialization.
     */
    public void warmUp() throws IOException {
        InetSocketAddress discard = new InetSocketAddress(InetAddress.getLoopbackAddress(), DISCARD_PORT);
        TcpTickle.send(discard, discard);
    }

    /**
     * Installs only {@link Firewall.Rule#SUPPRESS_CLOSE} and blocks no other traffic, because an unmanaged mfsmaster may
     * be serving at the virtual IP on this host.
     */
    public synchronized void applyNonBlockingRules() throws IOException {
        rules = EnumSet.of(Firewall.Rule.SUPPRESS_CLOSE);
        firewall.dropUnqueuedReplies(false);
        firewall.apply(rules);
    }

    /** Installs the rules that a serving master needs, ahead of a takeover. */
    public synchronized void prepareTakeover() throws IOException {
        firewall.suppressResetsTo(Set.of());
        rules = EnumSet.of(Firewall.Rule.SUPPRESS_CLOSE);
        firewall.apply(rules);
    }

    /**
     * Sets the connections to the local mfsmaster whose peers must not receive a TCP reset from this host's kernel if
     * mfsmaster dies.
     */
    public synchronized void suppressResetsTo(List<ClientConnection> connections) throws IOException {
        firewall.suppressResetsTo(peers(connections));
        HostedNetworks networks = HostedNetworks.read(config.interfaceName());
        setHosted(connections.stream()
                .filter(connection ->
                        networks.of(connection.client().getAddress()).isPresent())
                .toList());
        try {
            firewall.apply(rules);
        } catch (IOException e) {
            if (!hosted.isEmpty()) { // A kernel without reject or fib must still get all other rules.
                setHosted(List.of());
                applyAgain(e);
            }
            throw e;
        }
    }

    /** Reinstalls the firewall rules if they are missing, for example after {@code nft flush ruleset}. */
    public synchronized void restoreRules() throws IOException {
        if (!firewall.isInstalled()) {
            firewall.apply(rules);
            LOG.log(
                    Level.WARNING,
                    "the nftables table of mfsha was missing, probably because the ruleset was flushed; restored it");
        }
    }

    /** Directs mfsmaster's replies to the given queue, or stops queuing them if the argument is empty. */
    public synchronized void setReplyQueue(Optional<ReplyQueue> queue) throws IOException {
        firewall.queueReplies(queue);
        try {
            firewall.apply(rules);
        } catch (IOException e) {
            // The rule may have been applied despite the error, and it would let replies pass once the queue is closed.
            firewall.queueReplies(Optional.empty());
            applyAgain(e);
            throw e;
        }
    }

    private void applyAgain(IOException original) {
        try {
            firewall.apply(rules);
        } catch (IOException e) {
            original.addSuppressed(e);
        }
    }

    /** Sets whether the firewall drops or passes mfsmaster's replies while there is no reply queue. */
    public synchronized void dropUnqueuedReplies(boolean drop) throws IOException {
        if (firewall.dropUnqueuedReplies(drop)) {
            firewall.apply(rules);
        }
    }

    /**
     * Blocks incoming traffic from clients and chunkservers before a switchover; replies are still delivered. The rule
     * expires after {@link Firewall#BLOCK_TIMEOUT}.
     */
    public synchronized void blockClients() throws IOException {
        rules.add(Firewall.Rule.BLOCK_INCOMING);
        firewall.apply(rules);
    }

    /**
     * Blocks all clients during an adoption until the new mfsmaster is listening, so that their connections are not
     * refused. A client whose connection is refused sleeps for two seconds (mastercomm.c, 3.0.117).
     */
    public synchronized void blockClientsUntilTakeover() throws IOException {
        rules = EnumSet.allOf(Firewall.Rule.class);
        firewall.apply(rules);
    }

    /** Unblocks the clients after a switchover was cancelled or the new mfsmaster has started to listen. */
    public synchronized void unblockClients() throws IOException {
        if (rules.contains(Firewall.Rule.BLOCK_INCOMING)) {
            Set<Firewall.Rule> remaining = EnumSet.copyOf(rules);
            remaining.remove(Firewall.Rule.BLOCK_INCOMING);
            firewall.apply(remaining); // Update the field only on success, so that a retry applies the change again.
            rules = remaining;
        }
    }

    /**
     * Closes the listening sockets of a process that was killed but has not exited yet. The kernel frees its memory
     * first, which takes seconds for a large process.
     *
     * @return whether all ports are free now
     */
    public boolean freePorts() throws IOException {
        for (int port : ports.all()) {
            TcpConnections.stopListening(endpoint(port));
        }
        return portsInUse().isEmpty();
    }

    /**
     * Destroys all connections to the virtual IP on this host. While clients are blocked, the peers do not notice this
     * until the next announcement resets them. It must be done before the process closes the connections: a closed
     * connection can no longer be destroyed, and would prevent the peer from receiving the reset. Metalogger
     * connections are destroyed first, so that the entries that mfsmaster generates in reaction to the other
     * disconnects are never replicated.
     *
     * @return the connections that were destroyed
     */
    public List<ClientConnection> destroyConnections() throws IOException {
        List<ClientConnection> connections = established().stream()
                .sorted(Comparator.comparingInt(ClientConnection::port))
                .toList();
        for (ClientConnection connection : connections) {
            TcpConnections.destroy(endpoint(connection.port()), connection.client());
        }
        return connections;
    }

    /**
     * Sends an ARP probe for the virtual IP. Returns empty without probing if the virtual IP is routed, because it is
     * then on the loopback interface.
     *
     * @param timeout how long to wait for a reply
     * @return the MAC address of another host that claims the virtual IP, if any
     */
    public Optional<String> probeOwner(Duration timeout) throws IOException {
        if (config.isRouted()) {
            return Optional.empty();
        }
        try (ArpSocket arp = ArpSocket.open(config.interfaceName())) {
            return arp.probe(config.address(), timeout).map(Object::toString);
        }
    }

    /**
     * Waits for an unsolicited ARP claim of the virtual IP, without sending a probe. Returns the sender's MAC address,
     * or empty on timeout.
     */
    public Optional<String> nextClaim(Duration timeout) throws IOException {
        try (ArpSocket arp = ArpSocket.open(config.interfaceName())) {
            return arp.nextClaim(config.address(), timeout)
                    .map(claim -> claim.owner().toString());
        }
    }

    /**
     * Defends the virtual IP against another host's claim by sending a gratuitous ARP, if the address is assigned to
     * this host.
     *
     * @return whether the virtual IP is assigned to this host
     */
    public boolean defend() throws IOException {
        if (!isAssignedLocally()) {
            return false;
        }
        try (ArpSocket arp = ArpSocket.open(config.interfaceName())) {
            arp.announce(config.address());
        }
        return true;
    }

    @Override
    public synchronized void close() throws IOException {
        currentTask.get().countDown();
        if (!hosted.isEmpty()) {
            tickle(hosted); // Last chance: the rule that resets these connections is about to be deleted.
        }
        firewall.close();
    }
}
