package org.mfsha.agent.runtime;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.mfsha.agent.cluster.HostSilence;
import org.mfsha.agent.cluster.HostSilence.State;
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
 * <p>A missing heartbeat may only mean that the agent has stopped, so the host's kernel must be silent too
 * ({@link HostSilence}), and a connection is reset only if TCP gets no reply on it. If the host is alive nevertheless,
 * MooseFS reconnects and repeats the unconfirmed writes, as after its own timeouts. Not thread-safe.
 */
final class LostHostReset {
    private static final Logger LOG = System.getLogger(LostHostReset.class.getName());
    private static final long IDLE_INTERVAL_MILLIS = 500;

    /** A host is probed from this age of its last heartbeat on. An agent sends one every 0.5 s. */
    private static final long OVERDUE_MILLIS = 550;

    /** A peer counts for the quorum up to this age of its last heartbeat. That of a silent host is always older. */
    private static final long VOTE_MILLIS = 1_000;

    /**
     * How long after a host's last reply its connections are reset. After this time, mfsmaster no longer directs
     * clients to the chunkserver on that host.
     */
    private static final long WATCH_MILLIS = 30_000;

    /** The second retransmission follows the original segment after at least 0.6 s. */
    private static final int MIN_UNANSWERED = 2;

    /**
     * mfsmaster may send nothing for a second (matocsserv.c, matocsserv_serve). A second retransmission could then come
     * after the {@link #MASTER_ROUNDS}.
     */
    private static final int MIN_UNANSWERED_OF_MASTER = 1;

    /**
     * A chunkserver makes so many attempts to connect to the next one of a chain, each at once after the previous
     * failure (mainserv.c, CONNECT_RETRIES). One reset in each round would take three seconds.
     */
    private static final int MAX_ATTEMPTS = 10;

    /** The time for which such a further attempt may be pending. A host that has returned answers within it. */
    private static final long ATTEMPT_MILLIS = 5;

    /**
     * The rounds, of 0.15 s each, in which only mfsmaster's connection is reset, if it has one. A write that fails
     * before mfsmaster has lost the chunkserver gets the same chain again, and sleeps longer after each failure
     * (writedata.c).
     */
    private static final int MASTER_ROUNDS = 2;

    private final int masterPort;
    private final Map<InetAddress, Long> answeredAt = new HashMap<>();
    private final Map<InetAddress, HostSilence> probed = new HashMap<>();
    private final Map<InetAddress, Integer> roundsLost = new HashMap<>();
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
        long delayMillis = IDLE_INTERVAL_MILLIS;
        while (!failed.await(delayMillis, TimeUnit.MILLISECONDS)) {
            ClusterConfig config = members.cluster();
            Set<InetAddress> registered = known.to(masterPort).stream()
                    .map(connection -> connection.client().getAddress())
                    .collect(Collectors.toSet());
            registered.stream().filter(config::hasNodeAt).forEach(chunkservers::add);
            servers.all().forEach(server -> dataPorts.add(server.port()));
            Set<InetAddress> overdue = new HashSet<>(overdueAddresses(config, peers));
            overdue.retainAll(chunkservers);
            Map<InetAddress, State> states = probe(overdue, config.agentPort());
            try {
                Set<InetAddress> lost = overdue.stream()
                        .filter(host -> states.get(host) == State.SILENT)
                        .flatMap(servers::addressesOf)
                        .collect(Collectors.toSet());
                startRound(lost, registered);
                resetConnections(lost);
            } catch (IOException e) {
                LOG.log(
                        Level.WARNING,
                        "could not reset the connections with a lost chunkserver, so writes may wait for 80 s: {0}",
                        e.getMessage());
                var _ = failed.await(WATCH_MILLIS, TimeUnit.MILLISECONDS);
            }
            delayMillis = states.values().stream().allMatch(State.RESPONDS::equals)
                    ? millisUntilOverdue(config, peers, chunkservers)
                    : HostSilence.PROBE_INTERVAL.toMillis();
        }
    }

    private Map<InetAddress, State> probe(Set<InetAddress> hosts, int agentPort) {
        probed.keySet().retainAll(hosts);
        Map<InetAddress, State> states = new HashMap<>();
        for (InetAddress host : hosts) {
            State state = probed.computeIfAbsent(host, _ -> new HostSilence())
                    .probe(List.of(new InetSocketAddress(host, agentPort)));
            if (state == State.RESPONDS) {
                answeredAt.put(host, BootClock.nanos());
            }
            states.put(host, state);
        }
        return states;
    }

    /** Returns the time until the next heartbeat of a node with a chunkserver can be overdue. */
    private static long millisUntilOverdue(ClusterConfig config, PeerTable peers, Set<InetAddress> chunkservers) {
        return config.peers().stream()
                .filter(peer -> peer.addresses().ipv4().stream().anyMatch(chunkservers::contains))
                .flatMap(peer -> peers.of(new NodeId(peer.name())).stream())
                .mapToLong(seen -> OVERDUE_MILLIS - seen.ageMillis())
                .filter(millis -> millis > 0)
                .reduce(IDLE_INTERVAL_MILLIS, Math::min);
    }

    /** Each further attempt to connect is listed twice: when it has begun, and when it is still pending. */
    void resetConnections(Set<InetAddress> lost) throws IOException, InterruptedException {
        if (resetSelected(lost).stream().anyMatch(TcpConnections.Entry::connecting)) {
            for (int pass = 0; pass < 2 * MAX_ATTEMPTS; pass++) {
                TimeUnit.MILLISECONDS.sleep(ATTEMPT_MILLIS); // The kernel reports no new connections.
                var _ = resetSelected(lost);
            }
        }
    }

    private List<TcpConnections.Entry> resetSelected(Set<InetAddress> lost) throws IOException {
        List<TcpConnections.Entry> entries =
                select(lost.isEmpty() ? List.of() : TcpConnections.entries(connection -> isAffected(connection, lost)));
        for (var entry : entries) {
            if (TcpConnections.reset(entry.connection()) && !entry.connecting()) {
                LOG.log(
                        Level.INFO,
                        "reset a connection with the chunkserver at {0}, whose host does not respond",
                        entry.connection().remote().getAddress().getHostAddress());
            }
        }
        return entries;
    }

    private boolean hasAnsweredRecently(InetAddress host) {
        Long last = answeredAt.get(host);
        return last != null && BootClock.nanos() - last < TimeUnit.MILLISECONDS.toNanos(WATCH_MILLIS);
    }

    /** Returns nothing unless this node hears a quorum. Otherwise it may be the one that is cut off. */
    private Set<InetAddress> overdueAddresses(ClusterConfig config, PeerTable peers) {
        Set<InetAddress> overdue = new HashSet<>();
        int votes = config.isVoter(config.self().name()) ? 1 : 0;
        for (Node peer : config.peers()) {
            long age = peers.of(new NodeId(peer.name()))
                    .map(PeerTable.LastSeen::ageMillis)
                    .orElse(Long.MAX_VALUE);
            votes += age < VOTE_MILLIS && config.isVoter(peer.name()) ? 1 : 0;
            if (age >= OVERDUE_MILLIS) {
                // A host can keep running long after its agent has stopped, so the last reply of its kernel counts as
                // well as the last heartbeat.
                peer.addresses().ipv4().stream()
                        .filter(host -> age < WATCH_MILLIS || hasAnsweredRecently(host))
                        .forEach(overdue::add);
            }
        }
        return votes >= config.quorumSize() ? overdue : Set.of();
    }

    /** @param registered the addresses of the chunkservers in the leader's last list of its connections */
    void startRound(Set<InetAddress> lost, Set<InetAddress> registered) {
        roundsLost.keySet().retainAll(lost);
        int step = lost.stream().anyMatch(registered::contains) ? 1 : MASTER_ROUNDS + 1;
        lost.forEach(host -> roundsLost.merge(host, step, Integer::sum));
    }

    /**
     * Returns the connections to reset now. An attempt to connect is selected if it was already pending in the previous
     * call.
     */
    List<TcpConnections.Entry> select(List<TcpConnections.Entry> entries) {
        List<TcpConnections.Entry> affected = entries.stream()
                .filter(entry -> isAffected(entry.connection(), roundsLost.keySet()))
                .toList();
        List<TcpConnections.Entry> selected = affected.stream()
                .filter(entry -> isDue(entry.connection()))
                .filter(entry -> entry.connecting() ? previous.contains(entry) : isUnanswered(entry))
                .toList();
        previous = Set.copyOf(affected);
        return selected;
    }

    private boolean isUnanswered(TcpConnections.Entry entry) {
        boolean isMaster = entry.connection().local().getPort() == masterPort;
        return entry.unanswered() >= (isMaster ? MIN_UNANSWERED_OF_MASTER : MIN_UNANSWERED);
    }

    private boolean isDue(TcpConnections.Connection connection) {
        return connection.local().getPort() == masterPort
                || roundsLost.getOrDefault(connection.remote().getAddress(), 0) > MASTER_ROUNDS;
    }

    private boolean isAffected(TcpConnections.Connection connection, Set<InetAddress> lost) {
        return lost.contains(connection.remote().getAddress())
                && (dataPorts.contains(connection.remote().getPort())
                        || connection.local().getPort() == masterPort);
    }
}
