package org.mfsha.agent.runtime;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.core.NodeId;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Node;
import org.mfsha.node.storage.KnownChunkservers;

/**
 * Resets this host's connections with the chunkserver on a node whose host has been lost. MooseFS itself waits for 10 s
 * in the master (matocsserv.c), and for 80 s in a chain of chunkservers (mainserv.c, writedata.c; 4.59.2).
 *
 * <p>A missing heartbeat may only mean that the agent has stopped, so the host's kernel must be silent too, and a
 * connection is reset only if TCP gets no reply on it. If the host is alive nevertheless, MooseFS reconnects and
 * repeats the unconfirmed writes, as after its own timeouts. Not thread-safe.
 */
final class LostHostReset {
    private static final Logger LOG = System.getLogger(LostHostReset.class.getName());
    private static final long IDLE_INTERVAL_MILLIS = 500;
    private static final long INTERVAL_MILLIS = 50;
    private static final int PROBE_TIMEOUT_MILLIS = 100;
    private static final Duration MIN_SILENCE = Duration.ofSeconds(2);

    /**
     * How long after a host's last reply its connections are reset. After this time, mfsmaster no longer directs
     * clients to the chunkserver on that host.
     */
    private static final long WATCH_MILLIS = 30_000;

    /** The second retransmission follows the original segment after at least 0.6 s. */
    private static final int MIN_UNANSWERED = 2;

    private final int masterPort;
    private final Map<InetAddress, Long> answeredAt = new HashMap<>();
    private final Set<Integer> dataPorts = new HashSet<>(Set.of(ChunkserverList.DEFAULT_PORT));
    private Set<TcpConnections.Entry> previous = Set.of();

    /** @param masterPort the port at which mfsmaster accepts chunkservers */
    LostHostReset(int masterPort) {
        this.masterPort = masterPort;
    }

    /** Runs until the agent fails. */
    void run(Members members, PeerTable peers, KnownChunkservers servers, CountDownLatch failed, KnownConnections known)
            throws InterruptedException {
        Set<InetAddress> chunkservers = new HashSet<>(); // A new leader no longer lists a lost one.
        Set<InetAddress> lost = Set.of();
        while (!failed.await(lost.isEmpty() ? IDLE_INTERVAL_MILLIS : INTERVAL_MILLIS, TimeUnit.MILLISECONDS)) {
            known.to(masterPort).stream()
                    .map(connection -> connection.client().getAddress())
                    .filter(members.cluster()::hasNodeAt)
                    .forEach(chunkservers::add);
            servers.all().forEach(server -> dataPorts.add(server.port()));
            lost = lostAddresses(members.cluster(), peers).stream()
                    .filter(chunkservers::contains)
                    .filter(host -> isSilent(
                            new InetSocketAddress(host, members.cluster().agentPort())))
                    .flatMap(servers::addressesOf)
                    .collect(Collectors.toSet());
            try {
                resetConnections(lost);
            } catch (IOException e) {
                LOG.log(
                        Level.WARNING,
                        "could not reset the connections with a lost chunkserver, so writes may wait for 80 s: {0}",
                        e.getMessage());
                var _ = failed.await(WATCH_MILLIS, TimeUnit.MILLISECONDS);
            }
        }
    }

    private void resetConnections(Set<InetAddress> lost) throws IOException {
        List<TcpConnections.Entry> entries =
                lost.isEmpty() ? List.of() : TcpConnections.entries(connection -> isAffected(connection, lost));
        for (var entry : select(lost, entries)) {
            if (TcpConnections.reset(entry.connection()) && !entry.connecting()) {
                LOG.log(
                        Level.INFO,
                        "reset a connection with the chunkserver at {0}, whose host does not respond",
                        entry.connection().remote().getAddress().getHostAddress());
            }
        }
    }

    /**
     * Tries to connect, and returns whether the host has neither accepted nor refused that for {@link #MIN_SILENCE}.
     */
    boolean isSilent(InetSocketAddress agent) {
        try (var socket = new Socket()) {
            socket.connect(agent, PROBE_TIMEOUT_MILLIS);
        } catch (ConnectException _) {
            // The refusal shows that only the agent has stopped.
        } catch (IOException _) {
            return !hasAnsweredWithin(agent.getAddress(), MIN_SILENCE);
        }
        answeredAt.put(agent.getAddress(), BootClock.nanos());
        return false;
    }

    private boolean hasAnsweredWithin(InetAddress host, Duration time) {
        Long last = answeredAt.get(host);
        return last != null && BootClock.nanos() - last < time.toNanos();
    }

    /** Returns nothing unless this node hears a quorum. Otherwise it may be the one that is cut off. */
    private Set<InetAddress> lostAddresses(ClusterConfig config, PeerTable peers) {
        Set<InetAddress> lost = new HashSet<>();
        int votes = config.isVoter(config.self().name()) ? 1 : 0;
        for (Node peer : config.peers()) {
            Optional<PeerTable.LastSeen> seen = peers.of(new NodeId(peer.name()));
            if (seen.filter(PeerTable.LastSeen::isReachable).isPresent()) {
                votes += config.isVoter(peer.name()) ? 1 : 0;
            } else {
                boolean recent =
                        seen.filter(last -> last.ageMillis() < WATCH_MILLIS).isPresent();
                // A host can keep running long after its agent has stopped, so the last reply of its kernel counts as
                // well as the last heartbeat.
                peer.addresses().ipv4().stream()
                        .filter(host -> recent || hasAnsweredWithin(host, Duration.ofMillis(WATCH_MILLIS)))
                        .forEach(lost::add);
            }
        }
        return votes >= config.quorumSize() ? lost : Set.of();
    }

    /**
     * Returns the connections to reset. An attempt to connect is selected if it was already pending at the previous
     * call.
     */
    List<TcpConnections.Entry> select(Set<InetAddress> lost, List<TcpConnections.Entry> entries) {
        List<TcpConnections.Entry> affected = entries.stream()
                .filter(entry -> isAffected(entry.connection(), lost))
                .toList();
        List<TcpConnections.Entry> selected = affected.stream()
                .filter(entry -> entry.connecting() ? previous.contains(entry) : entry.unanswered() >= MIN_UNANSWERED)
                .toList();
        previous = Set.copyOf(affected);
        return selected;
    }

    private boolean isAffected(TcpConnections.Connection connection, Set<InetAddress> lost) {
        return lost.contains(connection.remote().getAddress())
                && (dataPorts.contains(connection.remote().getPort())
                        || connection.local().getPort() == masterPort);
    }
}
