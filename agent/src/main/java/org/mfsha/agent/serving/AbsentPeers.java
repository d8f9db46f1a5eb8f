package org.mfsha.agent.serving;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.codec.ClientConnection;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.config.Host;
import org.mfsha.agent.config.Host.AssignedAddress;
import org.mfsha.agent.serving.proxy.Recovery.FormerPeers;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Reports the clients and chunkservers that were connected to the previous leader and have not reconnected after a
 * takeover. Thread-safe.
 *
 * <p>Peers are identified by their addresses, which can change with the leader. A container on a candidate has its own
 * address while that host is the leader, and otherwise the host's. For each peer whose address may have changed, one
 * peer with an unexpected address therefore counts as its reconnection.
 */
final class AbsentPeers implements LeaderTask {
    private static final Logger LOG = System.getLogger(AbsentPeers.class.getName());

    /**
     * The delay before the first report. It covers a client that missed the connection reset.
     */
    private static final Duration GRACE_PERIOD = MooseConstants.SILENCE_TIMEOUT.plusSeconds(5);

    private static final Duration INTERVAL = Duration.ofSeconds(5);

    /** Reporting stops after this time, because a host may have been shut down on purpose. */
    private static final Duration MAX_REPORT_DURATION = Duration.ofHours(1);

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(3);
    private static final int MAX_LISTED = 20;

    /** One connection of a {@code client} or {@code chunkserver}, with its dotted IPv4 address. */
    record Peer(String kind, String address) {
        @Override
        public String toString() {
            return kind + " " + address;
        }
    }

    /** Lists the peers that are connected now. */
    interface Source {
        Collection<Peer> connected() throws IOException;
    }

    private final List<Peer> expected;
    private final List<Peer> absent;
    private final Source source;
    private final Predicate<String> mayChange;
    private long startedAt;
    private volatile boolean awaitsPeers = true;
    private volatile Optional<String> problem = Optional.empty();

    /**
     * Creates the monitor.
     *
     * @param mayChange tests whether the peer that had the given address may connect to this leader from another one
     */
    AbsentPeers(List<Peer> expected, Source source, Predicate<String> mayChange) {
        this.expected = expected;
        this.absent = new ArrayList<>(expected);
        this.source = source;
        this.mayChange = mayChange;
    }

    /** Returns a monitor that expects the previous leader's peers, except for those on a lost host. */
    static AbsentPeers of(FormerPeers former, VirtualIp virtualIp, int chunkserverPort) {
        return new AbsentPeers(
                Stream.concat(
                                peers("chunkserver", former.awaitedChunkservers(), Set.of()),
                                peers("client", former.clients(), former.lostHost()))
                        .toList(),
                () -> connectedPeers(virtualIp, chunkserverPort),
                address -> mayChange(
                        address,
                        virtualIp.clientEndpoint().getAddress(),
                        Host.local().addresses()));
    }

    private static Stream<Peer> peers(String kind, List<ClientConnection> connections, Set<String> excluded) {
        return connections.stream()
                .map(connection -> connection.client().getAddress().getHostAddress())
                .filter(address -> !excluded.contains(address))
                .map(address -> new Peer(kind, address));
    }

    /**
     * Lists the connected clients and chunkservers. A client counts only if it has a session, because a client that the
     * exports refuse keeps reconnecting.
     */
    private static List<Peer> connectedPeers(VirtualIp virtualIp, int chunkserverPort) throws IOException {
        try (MasterProbe probe = virtualIp.probeMaster(REQUEST_TIMEOUT)) {
            return Stream.concat(
                            probe.clients().clients().stream().map(client -> new Peer("client", client.address())),
                            TcpConnections.established(
                                            List.of((Inet4Address)
                                                    virtualIp.clientEndpoint().getAddress()),
                                            Set.of(chunkserverPort))
                                    .stream()
                                    .map(connection -> new Peer(
                                            "chunkserver",
                                            connection.remote().getAddress().getHostAddress())))
                    .toList();
        }
    }

    /**
     * Returns whether the peer with this address may connect to the new leader from another address. That is ruled out
     * only for another host in the virtual IP's subnet, which reaches every leader directly.
     */
    static boolean mayChange(String address, InetAddress virtualIp, List<AssignedAddress> local) {
        Inet4Address peer = Inet4Address.ofLiteral(address);
        return local.stream().anyMatch(own -> own.address().equals(peer))
                || local.stream()
                        .noneMatch(own -> own.subnetContains(peer) && own.subnetContains((Inet4Address) virtualIp));
    }

    @Override
    public Duration begin() {
        startedAt = BootClock.nanos();
        return INTERVAL;
    }

    /** Returns false once all peers have reconnected, or the reporting period has ended. */
    boolean awaitsPeers() {
        return awaitsPeers;
    }

    /** Polls until all peers have reconnected, or the reporting period has ended. */
    @Override
    public Optional<Duration> runRound() {
        long elapsed = BootClock.nanos() - startedAt;
        boolean anyAbsent = elapsed < MAX_REPORT_DURATION.toNanos() && poll(elapsed >= GRACE_PERIOD.toNanos());
        awaitsPeers = anyAbsent;
        return anyAbsent ? Optional.of(INTERVAL) : Optional.empty();
    }

    @Override
    public void release() {
        problem = Optional.empty();
    }

    /** Returns whether any peer is still absent. */
    synchronized boolean poll(boolean reports) {
        try {
            if (!absent.isEmpty()) {
                removeReconnected(source.connected());
            }
        } catch (IOException e) {
            LOG.log(
                    Level.DEBUG,
                    "could not list the clients and chunkservers connected to mfsmaster: {0}",
                    e.getMessage());
            return true;
        }
        List<String> names =
                absent.stream().map(Peer::toString).distinct().sorted().toList();
        Optional<String> current = absent.isEmpty() || !reports
                ? Optional.empty()
                : Optional.of("some hosts have not reconnected since the takeover: "
                        + String.join(", ", names.stream().limit(MAX_LISTED).toList())
                        + (names.size() > MAX_LISTED ? " and " + (names.size() - MAX_LISTED) + " more" : "")
                        + "; check that they are up, that they can reach the virtual IP "
                        + "on this host, and that the exports admit them");
        if (current.isPresent() && !current.equals(problem)) {
            LOG.log(Level.WARNING, current.get());
        }
        problem = current;
        return !absent.isEmpty();
    }

    private void removeReconnected(Collection<Peer> connected) {
        absent.removeAll(Set.copyOf(connected));
        List<Peer> additional = FormerPeers.without(connected, expected, peer -> peer);
        Map<String, List<Peer>> movable = absent.stream()
                .filter(peer -> mayChange.test(peer.address()))
                .collect(Collectors.groupingBy(Peer::kind));
        movable.forEach((kind, peers) -> {
            if (additional.stream().filter(peer -> peer.kind().equals(kind)).count() >= peers.size()) {
                absent.removeAll(Set.copyOf(peers));
            }
        });
    }

    @Override
    public List<Problem> problems() {
        return problem.map(ProblemId.HOSTS_NOT_RECONNECTED::problem).stream().toList();
    }

    Optional<String> problem() {
        return problem;
    }
}
