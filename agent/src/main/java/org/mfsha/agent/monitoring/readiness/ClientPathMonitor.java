package org.mfsha.agent.monitoring.readiness;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.HealthTable;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.cluster.StepDown;
import org.mfsha.agent.monitoring.readiness.PathFindings.Subject;
import org.mfsha.agent.network.messages.PeerMessage.HealthReport;
import org.mfsha.agent.network.requests.Replies;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.vip.MasterConnections;
import org.mfsha.agent.vip.MasterEndpoint;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.replica.StepDownPolicy.Cause;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Node;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Tests with real traffic whether clients could reach each candidate. The leader tests the standbys' client
 * ports. If neither a standby ({@link LeaderProbe}) nor a client can reach the leader, the leader switches over to a
 * standby that has passed its test. {@link #check} needs a dedicated thread; the other methods may be called by any
 * thread.
 */
public final class ClientPathMonitor {
    private static final Logger LOG = System.getLogger(ClientPathMonitor.class.getName());
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(10);

    /** After a takeover, the hosts have more urgent work. */
    private static final Duration FIRST_PROBE_DELAY = Duration.ofSeconds(2);

    private final Members members;
    private final HealthTable health;
    private final CurrentView currentView;
    private final Requester requester;
    private final StepDown stepDown;
    private final MasterEndpoint master;
    private final MasterConnections connections;
    private final String self;
    private final PathFindings findings;
    private Optional<NodeId> leader = Optional.empty();

    public ClientPathMonitor(
            Members members,
            HealthTable health,
            CurrentView currentView,
            Requester requester,
            StepDown stepDown,
            MasterEndpoint master,
            MasterConnections connections) {
        this.members = members;
        this.health = health;
        this.currentView = currentView;
        this.requester = requester;
        this.stepDown = stepDown;
        this.master = master;
        this.connections = connections;
        this.self = members.cluster().self().name();
        this.findings = new PathFindings(self);
    }

    /** Returns the current findings about this node and others. */
    public List<Problem> degradations() {
        return findings.degradations();
    }

    /** Returns whether this node has been replaced as the leader because it was unreachable. */
    boolean wasUnreachable() {
        return findings.isReplaced();
    }

    /** Runs the tests that are due. Should be called about twice a second. */
    public void check() throws IOException {
        Coordinator.View view = currentView.get();
        if (!view.leader().equals(leader)) {
            leader = view.leader();
            findings.onLeaderChanged();
        }
        findings.expireReplacement(
                CoreClient.isServing(view) || isDegraded(self, ProblemId.CLIENT_PATH), BootClock.nanos());
        if (CoreClient.isServing(view)) {
            checkAsLeader();
        }
    }

    private Config config() {
        return members.config();
    }

    private boolean isDegraded(String node, ProblemId cause) {
        return health.degradationsOf(node).stream().anyMatch(found -> found.id() == cause);
    }

    private boolean isDue(Subject subject, Duration firstDelay) {
        return findings.isDue(subject, firstDelay, BootClock.nanos());
    }

    private void record(Subject subject, Optional<Problem> failure, Duration interval) {
        findings.record(subject, failure, interval, BootClock.nanos());
    }

    private void checkAsLeader() throws IOException {
        Map<String, HealthReport> reports = health.current();
        List<Node> standbys = config().cluster().candidates().stream()
                .filter(node -> !node.name().equals(self) && reports.containsKey(node.name()))
                .toList();
        if (connections.isOverloaded()) {
            findings.onOverloaded(BootClock.nanos());
        }
        for (Node standby : standbys) {
            var subject = new Subject(standby.name(), ProblemId.CLIENT_PATH);
            // The local test comes before isUnreachableFrom, so that it also runs while the reports are inconclusive.
            // If mfsmaster is stalled, the test thereby keeps them inconclusive until after the stall.
            boolean unreachable = findings.isReportedUnreachable(reportsOf(standbys))
                    && isConfirmedLocally()
                    && isUnreachableFrom(standbys);
            // Only a fresh result shows that the standby is the better leader.
            if ((unreachable || isDue(subject, FIRST_PROBE_DELAY))
                    && probeStandby(standby, subject)
                    && unreachable
                    && isUnreachableFrom(standbys)
                    && reportUnreachable(standby.name())) {
                return;
            }
        }
    }

    /**
     * Returns whether mfsmaster works, but serves no other host at some endpoint. A standby's own firewall may be at
     * fault.
     */
    private boolean isConfirmedLocally() throws IOException {
        try (MasterProbe probe = master.probeMaster(LeaderProbe.QUERY_TIMEOUT)) {
            try {
                probe.version();
            } catch (SocketTimeoutException _) {
                findings.onOverloaded(BootClock.nanos());
                return false;
            }
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "mfsmaster is also unreachable from its own host: {0}", e.getMessage());
        }
        for (InetSocketAddress endpoint : LeaderProbe.endpoints(config(), master.ports())) {
            if (!connections.servesOtherHosts(endpoint)) {
                return true;
            }
        }
        return false;
    }

    private boolean isUnreachableFrom(List<Node> standbys) {
        return findings.isUnreachable(reportsOf(standbys), BootClock.nanos());
    }

    private List<List<Problem>> reportsOf(List<Node> standbys) {
        return standbys.stream()
                .map(node -> health.degradationsFrom(node.name()))
                .toList();
    }

    /** Returns whether the standby's ports work, or cannot be tested because the virtual IP is routed. */
    private boolean probeStandby(Node standby, Subject subject) {
        Optional<Inet4Address> address = addressOf(config(), standby);
        if (address.isEmpty()) {
            return true;
        }
        try (Replies<Requests.Empty> ready =
                requester.open(new NodeId(standby.name()), Requests.PROBE_CLIENT_PATH, Requests.EMPTY)) {
            ready.next();
            Optional<Problem> failure = ClientPathProbe.probe(
                    master.clientEndpoint().getAddress(),
                    addressOf(config(), config().cluster().self()),
                    address.get(),
                    probedPorts(master));
            record(subject, failure, PROBE_INTERVAL);
            return failure.isEmpty();
        } catch (IOException e) {
            // An unreachable agent and a port that is in use are reported by other checks.
            LOG.log(Level.DEBUG, "could not probe the client ports of {0}: {1}", standby.name(), e.getMessage());
        }
        findings.postpone(subject, FIRST_PROBE_DELAY, BootClock.nanos());
        return false;
    }

    /**
     * Requests a switchover to the target because this leader is unreachable, and returns whether it has started. If
     * not, the status already shows the cause, such as a standby that is not hot.
     */
    private boolean reportUnreachable(String target) {
        boolean started = !isDegraded(target, ProblemId.VIRTUAL_IP_UNREACHABLE)
                && stepDown.reportImpaired(
                                Cause.UNREACHABLE,
                                Optional.of(new NodeId(target)),
                                Duration.ZERO,
                                "no standby can connect to the virtual IP")
                        .isEmpty();
        if (started) {
            findings.onReplaced(BootClock.nanos());
        }
        return started;
    }

    static Optional<Inet4Address> addressOf(Config config, Node node) {
        return config.virtualIp().flatMap(first -> first.addressInSubnet(node));
    }

    static List<Integer> probedPorts(MasterEndpoint master) {
        return List.of(master.ports().clients(), master.ports().chunkservers());
    }
}
