package org.mfsha.agent.vip;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.ArpSocket;
import org.mfsha.linux.net.InterfaceAddresses;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.linux.net.TcpTickle;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.workers.Workers;

/**
 * Sends and repeats the gratuitous ARPs and the tickles for the {@link Announcements}. At most one series of
 * repetitions runs at a time. Thread-safe.
 */
final class Announcer {
    private static final Logger LOG = System.getLogger(Announcer.class.getName());
    /**
     * The delays between repetitions of an announcement. A switch may be slow to learn the new location, and packets
     * can be lost.
     */
    private static final long[] REPEAT_MILLIS = {30, 70, 150, 250, 500, 1_000, 2_000};

    /** The number of connections that are tickled at once, and again with each repetition. */
    private static final int BATCH = 128;

    /** Spreads the further batches, so that their clients arrive about as fast as mfsmaster can accept them. */
    private static final long BATCH_INTERVAL_MILLIS = 200;

    /** The number of connections that {@link #announceAgain} tickles. */
    private static final int LATE_BATCH = 64;

    private static final long RELEASE_POLL_MILLIS = 10;

    /** By this time after the end of a leadership, the kernel has repeated the SYN of a local mount by itself. */
    private static final Duration SYN_TIMEOUT = Duration.ofMillis(1_500);

    private static final int SUCCESSOR_POLL_MILLIS = 25;

    /**
     * The longest wait for the guard to remove the virtual IP before the connections are reset. After this time,
     * mfsmount has closed a silent connection itself.
     */
    private static final Duration RELEASE_TIMEOUT = MooseConstants.SILENCE_TIMEOUT;

    private final List<VirtualIpConfig> configs;
    private final int clientPort;
    private final KnownConnections knownConnections;
    private final AtomicReference<CountDownLatch> currentTask = new AtomicReference<>(new CountDownLatch(0));

    /** The connections that this node has tickled since it started to serve. */
    private volatile List<ClientConnection> tickled = List.of();

    /**
     * The connections that worked at the last announcement, such as those that have survived a suspension. They get no
     * tickle. After a reload of a firewall, connection tracking learns the sequence numbers from the next segment
     * (nf_conntrack_proto.c, nf_ct_tcp_fixup). If that is a tickle, the firewall can drop all real segments as invalid.
     */
    private volatile Set<ClientConnection> live = Set.of();

    private volatile boolean announcing;
    private final AtomicLong lateRounds = new AtomicLong();

    Announcer(List<VirtualIpConfig> configs, int clientPort, KnownConnections knownConnections) {
        this.configs = configs;
        this.clientPort = clientPort;
        this.knownConnections = knownConnections;
    }

    /** Implements {@link Announcements#announce}. */
    void announce(Set<ClientConnection> established) {
        CountDownLatch cancelled = replaceTask();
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
                .sorted(Comparator.comparing(connection -> connection.port() == clientPort)) // Chunkservers come first.
                .toList();
        tickled = connections;
        live = established;
        announcing = true;
        List<ClientConnection> first = connections.stream().limit(BATCH).toList();
        announceOnce(first);
        LOG.log(
                Level.INFO,
                "announced virtual IP {0} and sent tickle ACKs to {1} connections",
                VirtualIpConfig.format(configs),
                stale(connections).size());
        Workers.startVirtual("announce", () -> repeatAnnouncement(first, cancelled));
        if (connections.size() > BATCH) {
            Workers.startWhenPossible(
                    "tickle", () -> tickleOnce(connections.subList(BATCH, connections.size()), cancelled));
        }
    }

    /** Returns whether this host has announced the virtual IP, has not stopped since, and still has the address. */
    boolean isAnnouncing() throws IOException {
        return announcing && isAssignedLocally();
    }

    /** Implements {@link Announcements#announceAgain}. */
    void announceAgain(Set<ClientConnection> established) throws IOException {
        List<ClientConnection> batch = lateBatch(tickled, established, lateRounds.getAndIncrement());
        if (isAnnouncing()) { // The address may have moved while the caller listed the connections.
            announceToNeighbours(batch);
            tickle(batch);
        }
    }

    /**
     * Selects the previous connections to tickle in one round. A peer reconnects from another source port, so a host
     * counts as reconnected once it has as many connections to a port of mfsmaster as before.
     */
    static List<ClientConnection> lateBatch(
            List<ClientConnection> previous, Set<ClientConnection> established, long round) {
        Map<InetSocketAddress, Integer> missing = new HashMap<>();
        previous.forEach(connection -> missing.merge(hostAndMasterPort(connection), 1, Integer::sum));
        established.forEach(connection -> missing.merge(hostAndMasterPort(connection), -1, Integer::sum));
        List<ClientConnection> absent = previous.stream()
                .filter(connection -> !established.contains(connection))
                .filter(connection -> missing.getOrDefault(hostAndMasterPort(connection), 0) > 0)
                .toList();
        int batches = Math.max(1, Math.ceilDiv(absent.size(), LATE_BATCH));
        return absent.stream()
                .skip((round % batches) * LATE_BATCH)
                .limit(LATE_BATCH)
                .toList();
    }

    private static InetSocketAddress hostAndMasterPort(ClientConnection connection) {
        return new InetSocketAddress(connection.client().getAddress(), connection.port());
    }

    private List<ClientConnection> stale(List<ClientConnection> connections) {
        return connections.stream()
                .filter(connection -> !live.contains(connection))
                .toList();
    }

    /** A mount that misses its tickle is reset when it sends its next keep-alive, or retransmits one. */
    private void tickleOnce(List<ClientConnection> connections, CountDownLatch cancelled) throws InterruptedException {
        try {
            for (int from = 0;
                    from < connections.size() && !cancelled.await(BATCH_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
                    from += BATCH) {
                tickle(stale(connections.subList(from, Math.min(connections.size(), from + BATCH))));
            }
            // By then, the tickles have filled the ARP cache.
            if (!cancelled.await(1, TimeUnit.SECONDS) && isAssignedLocally()) {
                announceToNeighbours(connections);
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not announce the virtual IP to each client", e);
        }
    }

    /**
     * Stops the repetitions and forgets the tickled connections.
     *
     * @return a latch that the next call of this method or of {@link #announce} releases
     */
    CountDownLatch stop() {
        announcing = false;
        tickled = List.of();
        return replaceTask();
    }

    private CountDownLatch replaceTask() {
        var cancelled = new CountDownLatch(1);
        currentTask.getAndSet(cancelled).countDown();
        return cancelled;
    }

    /**
     * Tickles connections repeatedly after the guard has removed the virtual IP, and returns after the last repetition
     * or when cancelled. A client responds to at most one tickle per 500 ms (net.ipv4.tcp_invalid_ratelimit), so an
     * earlier tickle would delay its reset.
     */
    void tickleAfterRelease(List<ClientConnection> connections, CountDownLatch cancelled)
            throws IOException, InterruptedException {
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
    }

    /** Implements {@link Announcements#defend}. */
    boolean defend() throws IOException {
        if (!isAssignedLocally()) {
            return false;
        }
        announceToNeighbours(List.of());
        return true;
    }

    /** The guard adds and removes all virtual IPs together. */
    private boolean isAssignedLocally() throws IOException {
        VirtualIpConfig config = configs.getFirst();
        return InterfaceAddresses.has(config.interfaceName(), config.address());
    }

    private void repeatAnnouncement(List<ClientConnection> connections, CountDownLatch cancelled)
            throws InterruptedException {
        hurryLocalMounts();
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
        }
    }

    /**
     * Tickles the mounts on this host that are trying to connect. One that has noticed the new address before mfsmaster
     * listened would repeat its SYN only after a second. An unexpected ACK makes it do so at once (tcp_input.c,
     * tcp_rcv_synsent_state_process, since Linux 5.6). That works only once, so an mfsmaster must be listening.
     */
    void hurryLocalMounts() {
        tickle(connectingMounts());
    }

    /**
     * Hurries the mounts on this host as soon as the next leader listens. They see this node's mfsmaster end, and try
     * to connect too early. The next leader does not know these attempts, and cannot tickle them.
     */
    void hurryLocalMountsAfterTakeover(CountDownLatch cancelled) throws InterruptedException {
        long deadline = BootClock.nanos() + SYN_TIMEOUT.toNanos();
        while (BootClock.nanos() - deadline < 0 && !cancelled.await(SUCCESSOR_POLL_MILLIS, TimeUnit.MILLISECONDS)) {
            if (!connectingMounts().isEmpty() && isMasterListening()) {
                hurryLocalMounts();
                return;
            }
        }
    }

    private boolean isMasterListening() {
        try (var socket = new Socket()) {
            socket.connect(new InetSocketAddress(configs.getFirst().address(), clientPort), SUCCESSOR_POLL_MILLIS);
            return true;
        } catch (IOException _) {
            return false; // The takeover has not ended yet.
        }
    }

    /** A failure is only logged. */
    private List<ClientConnection> connectingMounts() {
        try {
            return TcpConnections.entries(connection -> isClientEndpoint(connection.remote())).stream()
                    .filter(TcpConnections.Entry::connecting)
                    .map(entry -> new ClientConnection(entry.connection().local(), clientPort))
                    .toList();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not list the connections of local mounts: {0}", e.getMessage());
            return List.of();
        }
    }

    private boolean isClientEndpoint(InetSocketAddress endpoint) {
        return endpoint.getPort() == clientPort
                && configs.stream().map(VirtualIpConfig::address).anyMatch(endpoint.getAddress()::equals);
    }

    private void announceOnce(List<ClientConnection> connections) {
        announceToNeighbours(connections);
        tickle(stale(connections));
    }

    /**
     * Sends a tickle for each connection. It is not known which virtual IP a client uses, so it gets one from each; its
     * kernel discards the others. Failures are only logged.
     */
    void tickle(List<ClientConnection> connections) {
        for (ClientConnection connection : connections) {
            for (VirtualIpConfig config : connection.port() == clientPort ? configs : configs.subList(0, 1)) {
                try {
                    TcpTickle.send(new InetSocketAddress(config.address(), connection.port()), connection.client());
                } catch (IOException e) {
                    // A client that is unreachable now detects the broken connection later by itself.
                    LOG.log(Level.DEBUG, () -> "could not send a tickle ACK to " + connection + ": " + e.getMessage());
                }
            }
        }
    }

    private void announceToNeighbours(List<ClientConnection> connections) {
        for (VirtualIpConfig config : configs) {
            if (config.isRouted()) {
                continue;
            }
            try (ArpSocket arp = ArpSocket.open(config.interfaceName())) {
                arp.announce(config.address());
                arp.announceTo(hosts(connections), config.address());
            } catch (IOException e) {
                LOG.log(
                        Level.ERROR,
                        "could not send the gratuitous ARP for the virtual IP {0}: {1}",
                        config.cidr(),
                        e.getMessage());
            }
        }
    }

    private static Set<Inet4Address> hosts(List<ClientConnection> connections) {
        return connections.stream()
                .map(connection -> connection.client().getAddress())
                .filter(Inet4Address.class::isInstance)
                .map(Inet4Address.class::cast)
                .collect(Collectors.toSet());
    }
}
