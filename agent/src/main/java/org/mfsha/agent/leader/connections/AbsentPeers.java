package org.mfsha.agent.leader.connections;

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
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.agent.recovery.Recovery.FormerPeers;
import org.mfsha.agent.vip.MasterEndpoint;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.node.config.Host;
import org.mfsha.node.config.Host.AssignedAddress;
import org.mfsha.node.status.PeerCounts;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Tracks the clients and chunkservers that were connected to the previous leader and have not reconnected after a
 * takeover. It reports the clients; {@code ChunkHealth} reports the chunkservers. Only {@link #awaitsPeers} is
 * thread-safe.
 *
 * <p>Peers are identified by their addresses, which can change with the leader. A container on a candidate has its own
 * address while that host is the leader, and otherwise the host's. For each peer whose address may have changed, one
 * peer with an unexpected address therefore counts as its reconnection.
 */
final class AbsentPeers {
    static final String CLIENT = "client";
    static final String CHUNKSERVER = "chunkserver";

    /**
     * The delay before the first report. It covers a client that missed the connection reset.
     */
    private static final Duration GRACE_PERIOD = MooseConstants.SILENCE_TIMEOUT.plusSeconds(5);

    /** Reporting stops after this time, because a host may have been shut down on purpose. */
    private static final Duration MAX_REPORT_DURATION = Duration.ofHours(1);

    /** One connection of a {@code client} or {@code chunkserver}, with its dotted IPv4 address. */
    record Peer(String kind, String address) {}

    private final List<Peer> expected;
    private final List<Peer> absent;
    private final Predicate<String> mayChange;
    private final UnaryOperator<String> hostName;
    private volatile boolean awaitsPeers = true;

    /**
     * Creates the monitor.
     *
     * @param mayChange tests whether the peer that had the given address may connect to this leader from another one
     */
    AbsentPeers(List<Peer> expected, Predicate<String> mayChange, UnaryOperator<String> hostName) {
        this.expected = expected;
        this.absent = new ArrayList<>(expected);
        this.hostName = hostName;
        this.mayChange = mayChange;
    }

    /** Returns a monitor that expects the previous leader's peers, except for those on a lost host. */
    static AbsentPeers of(FormerPeers former, MasterEndpoint endpoint, UnaryOperator<String> hostName) {
        return new AbsentPeers(
                Stream.concat(
                                peers(CHUNKSERVER, former.awaitedChunkservers(), Set.of()),
                                peers(CLIENT, former.clients(), former.lostHost()))
                        .toList(),
                address -> mayChange(
                        address,
                        endpoint.clientEndpoint().getAddress(),
                        Host.local().addresses()),
                hostName);
    }

    private static Stream<Peer> peers(String kind, List<ClientConnection> connections, Set<String> excluded) {
        return connections.stream()
                .map(connection -> connection.client().getAddress().getHostAddress())
                .filter(address -> !excluded.contains(address))
                .map(address -> new Peer(kind, address));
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

    /** Returns false once all peers have reconnected, or the reporting period has ended. */
    boolean awaitsPeers() {
        return awaitsPeers;
    }

    /** Stops waiting for the peers at these addresses. */
    void forget(Set<String> addresses) {
        absent.removeIf(peer -> addresses.contains(peer.address()));
    }

    /**
     * Records the peers that are connected now, and returns the problem to report.
     *
     * @param connected a client counts only if it has a session, because a refused one keeps reconnecting
     * @param elapsed the time since the takeover
     */
    Optional<Problem> update(Collection<Peer> connected, Duration elapsed) {
        removeReconnected(connected);
        awaitsPeers = !absent.isEmpty() && elapsed.compareTo(MAX_REPORT_DURATION) < 0;
        List<String> clients = absent.stream()
                .filter(peer -> peer.kind().equals(CLIENT))
                .map(Peer::address)
                .distinct()
                .sorted()
                .toList();
        if (!awaitsPeers || clients.isEmpty() || elapsed.compareTo(GRACE_PERIOD) < 0) {
            return Optional.empty();
        }
        String names = PeerCounts.firstOf(clients.stream().map(hostName), clients.size());
        boolean isOne = clients.size() == 1;
        return Optional.of(ProblemId.HOSTS_NOT_RECONNECTED.problem(
                isOne ? names : Problem.CLUSTER,
                names + (isOne ? " has" : " have") + " not reconnected to mfsmaster since the takeover",
                "check that these clients are up and can reach the virtual IP;"
                        + " no action is needed for a retired host"));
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
}
