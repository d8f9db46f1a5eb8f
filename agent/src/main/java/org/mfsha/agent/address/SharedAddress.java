package org.mfsha.agent.address;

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
import org.mfsha.agent.config.AddressConfig;
import org.mfsha.agent.peer.ClientConnection;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.ArpSocket;
import org.mfsha.linux.net.Firewall;
import org.mfsha.linux.net.HeldAnswers;
import org.mfsha.linux.net.HostedNetworks;
import org.mfsha.linux.net.InterfaceAddresses;
import org.mfsha.linux.net.Listeners;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.linux.net.TcpTickle;
import org.mfsha.linux.net.TransparentProxy;
import org.mfsha.moosefs.config.MasterPorts;

/**
 * Tells the network who has the shared address now, and holds back what must wait. Thread-safe.
 *
 * <p>An announcement is a gratuitous ARP, so that packets find the new host, and for every connection the old leader had
 * one bogus ACK ("tickle"): the client answers it, the answer meets a kernel that knows no such connection, and the
 * reset makes the client reconnect at once instead of after a TCP timer.
 *
 * <p>The next leader cannot reach clients in this host's {@link HostedNetworks}, so this node tickles them itself when it releases the
 * address, and its firewall resets them.
 */
public final class SharedAddress implements AutoCloseable {
    private static final Logger LOG = System.getLogger(SharedAddress.class.getName());
    /** Pauses before the repetitions of an announcement: a switch may be slow to learn, a packet may be lost. */
    private static final long[] REPEAT_MILLIS = {30, 70, 150, 250, 500, 1_000, 2_000};

    private static final long RELEASE_POLL_MILLIS = 10;

    /** After this time mfsmount has closed a silent connection itself (mastercomm.c, 4.57.5). */
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(10);

    /** RFC 863; nobody listens there, and if so, one ACK out of nowhere does nothing. */
    private static final int DISCARD_PORT = 9;

    private final AddressConfig config;
    private final MasterPorts ports;
    private final Firewall firewall;
    private final KnownConnections known;
    private Set<Firewall.Rule> rules = EnumSet.noneOf(Firewall.Rule.class);
    private final AtomicReference<CountDownLatch> current = new AtomicReference<>(new CountDownLatch(0));

    /** Whom this node has told since it serves. */
    private volatile List<ClientConnection> told = List.of();

    /** The connections from hosted networks that the firewall resets once the address has left this host. */
    private volatile List<ClientConnection> hosted = List.of();

    private volatile Established latest = new Established("", List.of());

    /** @param changes what {@link TcpConnections#changes} said before they were looked for */
    private record Established(String changes, List<ClientConnection> connections) {}

    private SharedAddress(AddressConfig config, MasterPorts ports, Firewall firewall, KnownConnections known) {
        this.config = config;
        this.ports = ports;
        this.firewall = firewall;
        this.known = known;
    }

    /**
     * Nothing is held back yet.
     *
     * @param ports of this host's mfsmasters, as long as this agent runs
     */
    public static SharedAddress open(AddressConfig config, MasterPorts ports, KnownConnections known)
            throws IOException {
        var filtered = new Firewall.Ports(ports.metaloggers(), ports.chunkservers(), ports.clients());
        Firewall firewall = Firewall.open(config.address(), filtered);
        var address = new SharedAddress(config, ports, firewall, known);
        try {
            TransparentProxy.removeRules(address.forClients());
        } catch (IOException e) {
            LOG.log(
                    Level.WARNING,
                    "Failed to remove the recovery proxy''s rules of an earlier agent: {0}",
                    e.getMessage());
        }
        return address;
    }

    /** Whether packets can get to the interface of the address. */
    public boolean hasLink() throws IOException {
        return InterfaceAddresses.hasLink(config.interfaceName());
    }

    /** What is wrong while they cannot. */
    public String withoutLink() {
        return config.interfaceName() + ", where clients find the master, has no link";
    }

    /** The address. */
    public Inet4Address address() {
        return config.address();
    }

    /** Where mfsmaster listens. */
    public MasterPorts ports() {
        return ports;
    }

    /** Where clients find mfsmaster. */
    public InetSocketAddress forClients() {
        return at(ports.clients());
    }

    private InetSocketAddress at(int port) {
        return new InetSocketAddress(config.address(), port);
    }

    /**
     * Why mfsmaster could not serve at the address: somebody listens on its ports already. Only to be asked while mfsha's
     * own mfsmaster does not.
     *
     * @return in words; empty when nobody does
     */
    public Optional<String> portsInUse() throws IOException {
        // Metaloggers may be served at every address of this host.
        Set<Integer> used = TcpConnections.listening(Set.of(ports.metaloggers()));
        used.addAll(TcpConnections.listening(ports.all(), config.address()));
        return used.isEmpty()
                ? Optional.empty()
                : Optional.of("another program listens here on " + used + ", probably an mfsmaster that mfsha did not"
                        + " start: end it (systemctl mask --now moosefs-master)");
    }

    /** Whether the given process accepts clients at the virtual IP; see {@link Listeners#mayListen}. */
    public boolean isListening(long pid) throws IOException {
        return !TcpConnections.listening(Set.of(ports.clients()), config.address())
                        .isEmpty()
                && Listeners.mayListen(pid, ports.clients());
    }

    /** Announces now, and again several times in the background; not at all when the address is gone meanwhile. */
    public void announce() {
        var calledOff = new CountDownLatch(1);
        current.getAndSet(calledOff).countDown();
        try {
            if (!isHere()) {
                return; // An announcement without the address would take the clients from whoever has it.
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "not announced: the interface cannot be looked at", e);
            return;
        }
        // Those that were told before may have missed it, and are not all connected again.
        List<ClientConnection> connections =
                Stream.concat(known.all().stream(), told.stream()).distinct().toList();
        told = connections;
        announceOnce(connections);
        LOG.log(Level.INFO, "announced {0}, tickled {1} connections", config.cidr(), connections.size());
        Thread.ofVirtual().name("announce").start(() -> repeat(connections, calledOff));
    }

    /** Stops the announcements, and resets the hosted connections in the background: this node is about to stop serving. */
    public void hush() {
        told = List.of();
        var calledOff = new CountDownLatch(1);
        current.getAndSet(calledOff).countDown();
        List<ClientConnection> connections = hosted;
        if (!connections.isEmpty()) {
            Thread.ofVirtual().name("reset-hosted").start(() -> resetHosted(connections, calledOff));
        }
    }

    /**
     * Waits for the guard to remove the address first. A client answers at most one tickle in 500 ms (net.ipv4.tcp_invalid_ratelimit),
     * so an early one would delay its reset.
     */
    private void resetHosted(List<ClientConnection> connections, CountDownLatch calledOff) {
        try {
            long deadline = BootClock.nanos() + RELEASE_TIMEOUT.toNanos();
            while (isHere() && BootClock.nanos() < deadline) {
                if (calledOff.await(RELEASE_POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                    return;
                }
            }
            tickle(connections);
            for (long pause : REPEAT_MILLIS) {
                if (calledOff.await(pause, TimeUnit.MILLISECONDS)) {
                    return;
                }
                tickle(connections);
            }
            removeHostedRules(calledOff);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "Failed to reset the connections of containers on this host", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void removeHostedRules(CountDownLatch calledOff) throws IOException {
        if (calledOff.getCount() > 0) {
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

    private boolean isHere() throws IOException {
        return InterfaceAddresses.has(config.interfaceName(), config.address());
    }

    private void repeat(List<ClientConnection> connections, CountDownLatch calledOff) {
        try {
            for (long pause : REPEAT_MILLIS) {
                if (calledOff.await(pause, TimeUnit.MILLISECONDS) || !isHere()) {
                    return;
                }
                announceOnce(connections);
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "no more announcements: the interface cannot be looked at", e);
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
                TcpTickle.send(at(connection.port()), connection.client());
            } catch (IOException e) {
                // A client that is not reachable now finds out by itself later.
                LOG.log(Level.DEBUG, () -> "no tickle for " + connection + ": " + e.getMessage());
            }
        }
    }

    private void announceToNeighbours(List<ClientConnection> connections) {
        try (ArpSocket arp = ArpSocket.open(config.interfaceName())) {
            arp.announce(config.address());
            arp.announceTo(hosts(connections), config.address());
        } catch (IOException e) {
            LOG.log(Level.ERROR, "the shared address could not be announced", e);
        }
    }

    private static Set<Inet4Address> hosts(List<ClientConnection> connections) {
        return connections.stream()
                .map(connection -> connection.client().getAddress())
                .filter(Inet4Address.class::isInstance)
                .map(Inet4Address.class::cast)
                .collect(Collectors.toSet());
    }

    /** Connections of clients, chunkservers and metaloggers to the address, on this host. */
    public List<ClientConnection> established() throws IOException {
        String changes = TcpConnections.changes();
        Established known = latest;
        if (!known.changes().equals(changes)) {
            known = new Established(changes, find());
            latest = known;
        }
        return known.connections();
    }

    private List<ClientConnection> find() throws IOException {
        return TcpConnections.established(config.address(), ports.all()).stream()
                .filter(pair -> !pair.remote().getAddress().isLoopbackAddress()) // The agent's own probes.
                .filter(pair -> !TransparentProxy.isUpstreamPort(pair.remote().getPort()))
                .map(pair -> new ClientConnection(pair.remote(), pair.local().getPort()))
                .filter(connection -> !connection.client().getAddress().equals(config.address()))
                .toList();
    }

    /** Does once, without effect on anybody, what an announcement does, so that the first real one is not slow. */
    public void warmUp() throws IOException {
        InetSocketAddress nowhere = new InetSocketAddress(InetAddress.getLoopbackAddress(), DISCARD_PORT);
        TcpTickle.send(nowhere, nowhere);
    }

    /** Quiet death, and nothing else: somebody else's master may serve at the address here. */
    public synchronized void holdNothing() throws IOException {
        rules = EnumSet.of(Firewall.Rule.QUIET_DEATH);
        firewall.dropUnqueuedAnswers(false);
        firewall.apply(rules);
    }

    /** Installs the rules that a serving master needs, ahead of a takeover. */
    public synchronized void prepareTakeover() throws IOException {
        firewall.keepQuietTo(Set.of());
        rules = EnumSet.of(Firewall.Rule.QUIET_DEATH);
        firewall.apply(rules);
    }

    /** These are connected to the master here: if it dies, they must not hear of it from this host's kernel. */
    public synchronized void keepQuietTo(List<ClientConnection> connections) throws IOException {
        firewall.keepQuietTo(peers(connections));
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

    /** Looks whether what should be held back still is: {@code nft flush ruleset} takes it away with everything else. */
    public synchronized void restoreRules() throws IOException {
        if (!firewall.isThere()) {
            firewall.apply(rules);
            LOG.log(Level.WARNING, "somebody flushed the packet filter: mfsha's table is there again");
        }
    }

    /** What mfsmaster says waits in a queue from now on, or not any more. */
    public synchronized void queueAnswers(Optional<HeldAnswers> held) throws IOException {
        firewall.queueAnswers(held);
        try {
            firewall.apply(rules);
        } catch (IOException e) {
            // It may have been done all the same, and what waits in a queue that is given up passes.
            firewall.queueAnswers(Optional.empty());
            applyAgain(e);
            throw e;
        }
    }

    private void applyAgain(IOException former) {
        try {
            firewall.apply(rules);
        } catch (IOException e) {
            former.addSuppressed(e);
        }
    }

    /** What mfsmaster says goes nowhere from now on where it cannot wait in a queue, or passes then. */
    public synchronized void dropUnqueuedAnswers(boolean drop) throws IOException {
        if (firewall.dropUnqueuedAnswers(drop)) {
            firewall.apply(rules);
        }
    }

    /** Before a handover: nothing gets in any more, answers still get out. For {@link Firewall#LONGEST_HOLD} at most. */
    public synchronized void holdEverything() throws IOException {
        rules.add(Firewall.Rule.HOLD_ALL_INCOMING);
        firewall.apply(rules);
    }

    /**
     * Blocks all clients between two masters on this host, until the new one listens. A client whose connection is refused
     * sleeps for two seconds (mastercomm.c, 3.0.117).
     */
    public synchronized void holdForSuccessor() throws IOException {
        rules = EnumSet.allOf(Firewall.Rule.class);
        firewall.apply(rules);
    }

    /** A handover was called off, or there is a master who listens. */
    public synchronized void releaseEverything() throws IOException {
        if (rules.contains(Firewall.Rule.HOLD_ALL_INCOMING)) {
            Set<Firewall.Rule> fewer = EnumSet.copyOf(rules);
            fewer.remove(Firewall.Rule.HOLD_ALL_INCOMING);
            firewall.apply(fewer); // If that fails it is to be tried again.
            rules = fewer;
        }
    }

    /**
     * Takes the ports from a process that was killed and is not gone yet: the kernel frees its memory first, which takes
     * seconds when there is much.
     *
     * @return whether nobody listens on them any more
     */
    public boolean freePorts() throws IOException {
        for (int port : ports.all()) {
            TcpConnections.stopListening(at(port));
        }
        return portsInUse().isEmpty();
    }

    /**
     * Ends every connection to the address on this host. While everything is held the others do not hear of it; an
     * announcement will tell them. A connection that its process has closed could not be ended any more, and would keep
     * the other side from hearing anything else. Metaloggers come first: what the master still does because others have
     * gone never becomes history.
     *
     * @return what there was
     */
    public List<ClientConnection> cut() throws IOException {
        List<ClientConnection> connections = established().stream()
                .sorted(Comparator.comparingInt(ClientConnection::port))
                .toList();
        for (ClientConnection connection : connections) {
            TcpConnections.destroy(at(connection.port()), connection.client());
        }
        return connections;
    }

    /**
     * Asks who has the address. Where routers find it, on the loopback interface, nobody can be asked.
     *
     * @param limit how long to listen
     * @return the hardware address that claims it, if it is not this node's own
     */
    public Optional<String> claimant(Duration limit) throws IOException {
        if (config.isRouted()) {
            return Optional.empty();
        }
        try (ArpSocket arp = ArpSocket.open(config.interfaceName())) {
            return arp.probe(config.address(), limit).map(Object::toString);
        }
    }

    /** The same without asking: somebody who claims it unasked. */
    public Optional<String> nextClaim(Duration limit) throws IOException {
        try (ArpSocket arp = ArpSocket.open(config.interfaceName())) {
            return arp.nextClaim(config.address(), limit)
                    .map(claim -> claim.owner().toString());
        }
    }

    /**
     * Contradicts somebody who claims the address, if it is here.
     *
     * @return whether it is
     */
    public boolean defend() throws IOException {
        if (!isHere()) {
            return false;
        }
        try (ArpSocket arp = ArpSocket.open(config.interfaceName())) {
            arp.announce(config.address());
        }
        return true;
    }

    @Override
    public synchronized void close() throws IOException {
        current.get().countDown();
        if (!hosted.isEmpty()) {
            tickle(hosted); // The last chance: the rule that resets them is about to be deleted.
        }
        firewall.close();
    }
}
