package org.mfsha.agent.operations.mounts;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.leader.connections.MasterSessions;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.network.requests.Requests.ProbedHost;
import org.mfsha.core.NodeId;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.node.config.Addresses;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.workers.Workers;

/**
 * Looks for evidence that a host is running, on the leader. All reachable nodes probe the host, because it may be cut
 * off only from the leader. Thread-safe.
 */
final class SignsOfLife {
    private static final Logger LOG = System.getLogger(SignsOfLife.class.getName());
    private static final int SSH_PORT = 22;

    /** Bounds the wait for a node that has failed since its last heartbeat. */
    private static final Duration PEER_TIMEOUT = HostProbe.TIMEOUT.plusSeconds(1);

    /**
     * mfsmaster sends a keep-alive after one to two idle seconds (matoclserv.c and matocsserv.c, 3.0.117 and 4.59.2).
     * This time also covers its retransmissions.
     */
    private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(5);

    /** The second retransmission follows the original segment after at least 0.6 s. */
    private static final int MIN_UNANSWERED = 2;

    /** The kernel does not announce a retransmission. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    private final Members members;
    private final PeerTable peers;
    private final Requester requester;

    SignsOfLife(Members members, PeerTable peers, Requester requester) {
        this.members = members;
        this.peers = peers;
        this.requester = requester;
    }

    /** Describes the first sign that it finds. Takes less than a second, unless the host has only just failed. */
    List<String> of(EvictionTarget target, MasterSessions sessions) throws IOException, InterruptedException {
        long startedAt = BootClock.nanos();
        Optional<String> sign = probeFromAllNodes(target).or(() -> heartbeatSince(startedAt, target));
        if (sign.isEmpty()) {
            sign = responsiveConnection(target, sessions, startedAt + SILENCE_TIMEOUT.toNanos());
        }
        return sign.stream().toList();
    }

    private Optional<String> probeFromAllNodes(EvictionTarget target) throws IOException, InterruptedException {
        ClusterConfig cluster = members.cluster();
        var host = new ProbedHost(
                target.addresses().stream().map(Addresses::format).toList(),
                List.of(cluster.agentPort(), ChunkserverList.DEFAULT_PORT, SSH_PORT));
        List<NodeId> others = cluster.peers().stream()
                .filter(peer -> !target.node().equals(Optional.of(peer)))
                .map(peer -> new NodeId(peer.name()))
                .filter(peers::isReachable)
                .toList();
        long deadline = BootClock.nanos() + PEER_TIMEOUT.toNanos();
        BlockingQueue<Optional<String>> replies = new LinkedBlockingQueue<>();
        others.forEach(peer -> Workers.startVirtual("probe-host", () -> replies.add(probeFrom(peer, host))));
        Optional<String> sign = HostProbe.probe(host).description();
        for (int count = 0; count < others.size() && sign.isEmpty(); count++) {
            sign = Optional.ofNullable(replies.poll(deadline - BootClock.nanos(), TimeUnit.NANOSECONDS))
                    .flatMap(reply -> reply);
        }
        return sign;
    }

    private Optional<String> probeFrom(NodeId peer, ProbedHost host) {
        try {
            return requester.call(peer, Requests.PROBE_HOST, host).description().map(sign -> sign + " from " + peer);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "{0} could not probe {1}: {2}", peer, host.addresses(), e.getMessage());
            return Optional.empty();
        }
    }

    private Optional<String> heartbeatSince(long nanos, EvictionTarget target) {
        return target.node()
                .flatMap(node -> peers.of(new NodeId(node.name())))
                .filter(last -> last.atNanos() - nanos > 0)
                .map(_ -> "its agent sends heartbeats");
    }

    private static Optional<String> responsiveConnection(EvictionTarget target, MasterSessions sessions, long deadline)
            throws IOException, InterruptedException {
        while (!sessions.connectionsOf(target.ipv4()).stream().allMatch(SignsOfLife::isSilent)) {
            if (BootClock.nanos() - deadline >= 0) {
                return Optional.of("a mount or a chunkserver there is connected to mfsmaster");
            }
            Thread.sleep(POLL_INTERVAL);
        }
        return Optional.empty();
    }

    /** Returns whether the peer of a connection has stopped acknowledging what it is sent. */
    static boolean isSilent(TcpConnections.Entry connection) {
        return connection.unanswered() >= MIN_UNANSWERED;
    }
}
