package org.mfsha.agent.monitoring.readiness;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.BindException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.cluster.PeerTable.LastSeen;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.agent.network.messages.PeerMessage.Flag;
import org.mfsha.agent.network.messages.PeerStatus;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.election.PauseView;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Host;
import org.mfsha.node.config.Key;
import org.mfsha.node.config.Node;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.status.CheckFailure;
import org.mfsha.node.status.NodeReport;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.Role;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.storage.KnownChunkservers;

/**
 * Tests the leader's ports at every virtual IP from another voter, as a client would. A witness reports its result only
 * while there is no standby to do so, because its path to the leader may differ from that of the clients.
 * {@link #check} needs a dedicated thread; the other methods may be called by any thread.
 */
final class LeaderProbe {
    static final Duration QUERY_TIMEOUT = Duration.ofMillis(500);

    private static final Logger LOG = System.getLogger(LeaderProbe.class.getName());
    private static final Duration ADMISSION_TIME = Duration.ofMinutes(1);
    private static final long INTERVAL_NANOS = Duration.ofSeconds(2).toNanos();

    private final ClusterState cluster;
    private final KnownChunkservers chunkservers;
    private final BooleanSupplier wasUnreachable;
    private final Set<InetSocketAddress> everReached = new HashSet<>();
    private final CheckFailure failure = new CheckFailure("whether the leader is reachable at the virtual IP");
    private Optional<NodeId> leader = Optional.empty();
    private LeaderReachability reachability = new LeaderReachability(false, false);
    private long dueNanos = BootClock.nanos();
    private volatile Optional<Silence> finding = Optional.empty();

    /**
     * The leader and the endpoints at which it has replied. Present only if all of the leader's ports that this node
     * knows have replied to the latest queries.
     */
    private volatile Optional<Reached> reached = Optional.empty();

    /** Holds the leader's degradation, and the endpoints that do not reply, each as {@code address:port}. */
    record Silence(Problem problem, List<String> endpoints) {}

    /** Holds the endpoints at which a leader has replied. */
    record Reached(String leader, List<InetSocketAddress> endpoints) {
        /**
         * Returns whether other nodes report the leader as unreachable, but only at endpoints that this node has
         * reached. The endpoints are compared because a witness may not know every virtual IP.
         *
         * @param reports the silent endpoints of each such node; an empty list if they are unknown
         */
        boolean refutes(List<List<String>> reports) {
            List<String> labels = labels(endpoints);
            return !reports.isEmpty()
                    && reports.stream().allMatch(silent -> !silent.isEmpty() && labels.containsAll(silent));
        }
    }

    /**
     * Creates the probe, which queries the leader only when {@link #check} is called.
     *
     * @param wasUnreachable whether this node has been replaced as the leader because it was unreachable
     */
    LeaderProbe(ClusterState cluster, KnownChunkservers chunkservers, BooleanSupplier wasUnreachable) {
        this.cluster = cluster;
        this.chunkservers = chunkservers;
        this.wasUnreachable = wasUnreachable;
    }

    /** Returns the degradation of the leader if one of its ports does not reply. */
    Optional<Silence> finding() {
        return finding;
    }

    /**
     * Returns a warning if another node reports the leader as unreachable although this node reaches it, or if this
     * node cannot send its queries.
     */
    Optional<Problem> problem() {
        return reached.filter(found -> found.refutes(silentEndpointsOf(found.leader())))
                .map(found -> ProblemId.LEADER_PROBE_BLOCKED.problem(
                        found.leader(),
                        cluster.members().cluster().self().name() + " reaches the virtual IP on "
                                + found.leader()
                                + ", but a standby does not",
                        "open the client and chunkserver ports between the candidates"))
                .or(failure::problem);
    }

    private List<List<String>> silentEndpointsOf(String leaderName) {
        var unreachable = new Flag(leaderName, ProblemId.VIRTUAL_IP_UNREACHABLE);
        return cluster.health().current().entrySet().stream()
                .filter(entry -> entry.getValue().flags().contains(unreachable))
                .map(entry -> cluster.health().reports().current(entry.getKey(), false, BootClock.nanos()))
                .map(report -> report.map(NodeReport::silentEndpoints).orElse(List.of()))
                .toList();
    }

    /** Queries the leader if that is due. Should be called about twice a second. */
    void check() {
        Coordinator.View view = cluster.view().get();
        Config config = cluster.members().config();
        // During a pause, only this test shows whether a leader that sends no messages still serves.
        Optional<NodeId> current = view.leader().or(() -> view.pause().map(PauseView::leader));
        if (!current.equals(leader)) {
            leader = current;
            reachability = new LeaderReachability(wasUnreachable.getAsBoolean(), isMovedExternally(config));
            dueNanos = BootClock.nanos();
            forgetResult();
        }
        boolean isFollowingVoter =
                view.leading().isEmpty() && config.cluster().self().kind().votes();
        Optional<PeerStatus> status = isFollowingVoter
                ? leader.flatMap(cluster.peers()::of).map(LastSeen::status).filter(last -> last.role() == Role.LEADER)
                : Optional.empty();
        try {
            if (status.isEmpty()) {
                forgetResult();
            } else if (BootClock.nanos() - dueNanos >= 0) {
                probe(config, leader.orElseThrow().name(), status.get().masterPorts());
            }
            failure.clear();
        } catch (BindException e) {
            LOG.log(Level.DEBUG, "could not bind the port for queries: {0}", e.getMessage());
            failure.failed(
                    "could not bind port " + ClientConnection.QUERY_PORT + " (" + e.getMessage() + ")",
                    BootClock.nanos());
            forgetResult();
        }
    }

    private void forgetResult() {
        finding = Optional.empty();
        reached = Optional.empty();
    }

    private static boolean isMovedExternally(Config config) {
        String[] hooks = config.value(Key.HOOKS_PATH).resolve("leader").toFile().list();
        return (hooks != null && hooks.length > 0)
                || config.virtualIps().stream().anyMatch(VirtualIpConfig::isRouted);
    }

    private void probe(Config config, String node, MasterPorts ports) throws BindException {
        Node self = config.cluster().self();
        boolean isWitness = self.kind() == NodeKind.WITNESS;
        List<InetSocketAddress> endpoints = endpoints(config, ports);
        List<InetSocketAddress> unreachable = new ArrayList<>();
        boolean allReplied = !endpoints.isEmpty();
        boolean awaitsReply = false;
        for (InetSocketAddress endpoint : endpoints) {
            boolean success = query(endpoint, endpoint.getPort() == ports.clients());
            if (success) {
                everReached.add(endpoint);
            }
            // Decides whether a missing reply is a fault. On a witness, it is one only if the endpoint has replied
            // before, because the candidates' firewalls need not admit witnesses.
            boolean expected = success || (isWitness ? everReached.contains(endpoint) : isOnLink(endpoint));
            allReplied &= success;
            awaitsReply |= !success && (expected || everReached.contains(endpoint));
            if (reachability.record(endpoint, expected, success, BootClock.nanos())) {
                unreachable.add(endpoint);
            }
        }
        dueNanos = BootClock.nanos() + (awaitsReply ? 0 : INTERVAL_NANOS);
        reached = allReplied ? Optional.of(new Reached(node, endpoints)) : Optional.empty();
        boolean reports = !unreachable.isEmpty() && (!isWitness || !hasStandby(config, node));
        finding = reports
                ? Optional.of(new Silence(report(self.name(), node, unreachable), labels(unreachable)))
                : Optional.empty();
    }

    /** Returns the report of a node that gets no reply from these endpoints of the leader. */
    static Problem report(String reporter, String leaderName, List<InetSocketAddress> endpoints) {
        String labels = endpoints.stream().map(LeaderProbe::label).collect(Collectors.joining(" and "));
        return ProblemId.VIRTUAL_IP_UNREACHABLE.problem(
                leaderName,
                reporter + " gets no reply from " + labels + ", so clients may hang",
                "open the port in the firewalls of both nodes");
    }

    private static List<String> labels(List<InetSocketAddress> endpoints) {
        return endpoints.stream().map(LeaderProbe::label).toList();
    }

    private static String label(InetSocketAddress endpoint) {
        return endpoint.getHostString() + ":" + endpoint.getPort();
    }

    private boolean hasStandby(Config config, String leaderName) {
        Set<String> reporting = cluster.health().current().keySet();
        return config.cluster().candidates().stream()
                .map(Node::name)
                .anyMatch(name -> !name.equals(leaderName) && reporting.contains(name));
    }

    /** Returns the chunkserver port at the first virtual IP, and the client port at each. */
    static List<InetSocketAddress> endpoints(Config config, MasterPorts ports) {
        List<VirtualIpConfig> all = config.virtualIps();
        return Stream.concat(
                        all.stream().limit(1).map(each -> new InetSocketAddress(each.address(), ports.chunkservers())),
                        all.stream().map(each -> new InetSocketAddress(each.address(), ports.clients())))
                .toList();
    }

    private static boolean isOnLink(InetSocketAddress endpoint) {
        return Host.local().addresses().stream()
                .anyMatch(own -> own.subnetContains((Inet4Address) endpoint.getAddress()));
    }

    /**
     * Requests mfsmaster's version. The chunkserver port gets only a handshake, because mfsmaster logs its connections.
     */
    private boolean query(InetSocketAddress endpoint, boolean isClientPort) throws BindException {
        var socket = new Socket();
        try (socket) {
            socket.setSoLinger(true, 0); // The next query needs the same port.
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(ClientConnection.QUERY_PORT));
            socket.connect(endpoint, (int) QUERY_TIMEOUT.toMillis());
            if (isClientPort) {
                MasterProbe master = MasterProbe.over(socket, QUERY_TIMEOUT);
                master.version();
                listChunkservers(master);
            }
            return true;
        } catch (BindException e) {
            throw e; // This is a local failure, which shows nothing about the leader.
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "could not query {0}: {1}", endpoint, e);
            // At a large site, mfsmaster accepts the returning mounts slowly. The handshake then proves the path.
            return socket.isConnected()
                    && cluster.history()
                            .last()
                            .filter(LeaderProbe::mayBeAdmitting)
                            .isPresent();
        }
    }

    private static boolean mayBeAdmitting(TakeoverRecord takeover) {
        return takeover.recovery().isEmpty()
                && takeover.startedAt().plus(ADMISSION_TIME).isAfter(Instant.now());
    }

    /** A failure does not make the leader unreachable, because mfsmaster has just replied. */
    private void listChunkservers(MasterProbe master) {
        try {
            var _ = chunkservers.update(master);
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "could not list the chunkservers: {0}", e.getMessage());
        }
    }
}
