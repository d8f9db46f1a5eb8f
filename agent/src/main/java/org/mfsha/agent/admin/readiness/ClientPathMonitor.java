package org.mfsha.agent.admin.readiness;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.BindException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.channels.ClosedChannelException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.PeerTable.LastSeen;
import org.mfsha.agent.cluster.codec.PeerMessage.HealthReport;
import org.mfsha.agent.cluster.codec.PeerStatus;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.agent.cluster.status.Degradation;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.cluster.status.Role;
import org.mfsha.agent.config.ClusterConfig;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.Host;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.config.VirtualIpConfig;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.agent.workers.Failures;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.protocol.Event;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.TransparentProxy;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.wire.MasterProbe;

/**
 * Tests the clients' paths with real traffic. Every candidate rehearses the recovery proxy's path, the leader tests the
 * standbys' ports, and the standbys test the leader's ports at every virtual IP. A leader that no standby or client reaches
 * switches over to one that it can reach itself. {@link #check} needs a dedicated thread; the other methods may be called
 * by any thread.
 */
public final class ClientPathMonitor {
    private static final Logger LOG = System.getLogger(ClientPathMonitor.class.getName());
    private static final Duration REHEARSAL_INTERVAL = Duration.ofSeconds(3);
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(10);

    /** After a takeover, the hosts have more urgent work. */
    private static final Duration FIRST_PROBE_DELAY = Duration.ofSeconds(2);

    private static final Duration QUERY_INTERVAL = Duration.ofSeconds(2);
    private static final Duration QUERY_TIMEOUT = Duration.ofMillis(500);

    /** A single failure may be caused by a lost packet, a busy host, or a firewall that is being reloaded. */
    private static final int FAILURE_THRESHOLD = 2;

    /** How long a replaced leader stays degraded the first time, so that two unreachable nodes do not keep switching. */
    private static final Duration BACKOFF = Duration.ofMinutes(10);

    private static final int MAX_BACKOFF_DOUBLINGS = 7;

    private record Subject(String node, ProblemId cause) {}

    private final Cluster cluster;
    private final VirtualIp virtualIp;
    private final String self;
    private final Map<Subject, String> findings = new ConcurrentHashMap<>();
    private final Map<Subject, Integer> failures = new HashMap<>();
    private final Map<Subject, Long> dueNanos = new HashMap<>();
    private final Subject replaced;
    private Optional<NodeId> leader = Optional.empty();
    private LeaderReachability reachability = new LeaderReachability();
    private long overloadedAtNanos;
    private int replacements;

    public ClientPathMonitor(Cluster cluster, VirtualIp virtualIp) {
        this.cluster = cluster;
        this.virtualIp = virtualIp;
        this.self = cluster.members().cluster().self().name();
        this.replaced = new Subject(self, ProblemId.VIRTUAL_IP_UNREACHABLE);
    }

    /** Returns the current findings about this node and others. */
    public List<Degradation> degradations() {
        return findings.entrySet().stream()
                .map(found ->
                        new Degradation(found.getKey().node(), found.getKey().cause(), found.getValue()))
                .toList();
    }

    /** Runs the tests that are due. Should be called about twice a second. */
    public void check() throws IOException {
        Coordinator.View view = cluster.view().get();
        if (!view.leader().equals(leader)) {
            leader = view.leader();
            reachability = new LeaderReachability();
            Stream.of(findings, failures, dueNanos)
                    .forEach(map -> map.keySet().removeIf(key -> !key.node().equals(self)));
        }
        rehearse();
        // Once the leader's test shows the same fault, it will also show the repair.
        if (findings.containsKey(replaced)
                && (CoreClient.isServing(view)
                        || isDue(replaced, Duration.ZERO)
                        || cluster.health().degradationsOf(self).stream()
                                .anyMatch(found -> found.cause() == ProblemId.CLIENT_PATH))) {
            findings.remove(replaced);
        }
        if (CoreClient.isServing(view)) {
            checkAsLeader();
        } else if (view.leading().isEmpty()
                && leader.isPresent()
                && config().cluster().self().kind().votes()) {
            probeLeader(leader.get());
        }
    }

    private Config config() {
        return cluster.members().config();
    }

    private boolean isDue(Subject subject, Duration firstDelay) {
        long now = BootClock.nanos();
        return now - dueNanos.computeIfAbsent(subject, _ -> now + firstDelay.toNanos()) >= 0;
    }

    private void record(Subject subject, Optional<String> failure, Duration interval) {
        if (failure.isEmpty()) {
            failures.remove(subject);
            findings.remove(subject);
        } else if (failures.merge(subject, 1, Integer::sum) >= FAILURE_THRESHOLD) {
            findings.put(subject, failure.get());
        } else {
            return; // Repeat the test at once.
        }
        dueNanos.put(subject, BootClock.nanos() + interval.toNanos());
    }

    private void rehearse() {
        var subject = new Subject(self, ProblemId.PROXY_PATH);
        if (isDue(subject, Duration.ZERO)) {
            try {
                virtualIp.rehearseProxy();
                record(subject, Optional.empty(), REHEARSAL_INTERVAL);
            } catch (IOException e) {
                String cause = Failures.message(e).lines().findFirst().orElse("");
                record(subject, Optional.of("its recovery proxy would not work: " + cause), REHEARSAL_INTERVAL);
            }
        }
    }

    private void probeLeader(NodeId node) {
        var subject = new Subject(node.name(), ProblemId.VIRTUAL_IP_UNREACHABLE);
        Optional<PeerStatus> status =
                cluster.peers().of(node).map(LastSeen::status).filter(last -> last.role() == Role.LEADER);
        if (status.isEmpty()) {
            findings.remove(subject);
        }
        if (status.isEmpty() || !isDue(subject, Duration.ZERO)) {
            return;
        }
        Optional<String> failure = Optional.empty();
        boolean allReplied = true;
        for (InetSocketAddress endpoint : endpoints(status.get().masterPorts())) {
            boolean success = query(endpoint);
            allReplied &= success;
            if (reachability.record(endpoint, success || isOnLink(endpoint), success, BootClock.nanos())) {
                failure = Optional.of(
                        self + " gets no reply from " + endpoint.getHostString() + ":" + endpoint.getPort()
                                + ", so clients may hang. Unless mfsmaster is busy, open the port in the firewalls of both nodes");
            }
        }
        failure.ifPresentOrElse(message -> findings.put(subject, message), () -> findings.remove(subject));
        dueNanos.put(subject, BootClock.nanos() + (allReplied ? QUERY_INTERVAL.toNanos() : 0));
    }

    private List<InetSocketAddress> endpoints(MasterPorts ports) {
        List<VirtualIpConfig> all = config().virtualIps();
        return Stream.concat(
                        Stream.of(new InetSocketAddress(all.getFirst().address(), ports.chunkservers())),
                        all.stream().map(each -> new InetSocketAddress(each.address(), ports.clients())))
                .toList();
    }

    private static boolean isOnLink(InetSocketAddress endpoint) {
        return Host.local().addresses().stream()
                .anyMatch(own -> own.subnetContains((Inet4Address) endpoint.getAddress()));
    }

    /** Requests mfsmaster's version. The chunkserver port gets only a handshake, because mfsmaster logs its connections. */
    private boolean query(InetSocketAddress endpoint) {
        try (var socket = new Socket()) {
            socket.setSoLinger(true, 0); // The next query needs the same port.
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(TransparentProxy.QUERY_PORT));
            socket.connect(endpoint, (int) QUERY_TIMEOUT.toMillis());
            if (endpoint.getPort() == virtualIp.ports().clients()) {
                MasterProbe.over(socket, QUERY_TIMEOUT).version();
            }
            return true;
        } catch (BindException e) {
            LOG.log(
                    Level.DEBUG,
                    "could not bind the port for queries, so the leader is not tested: {0}",
                    e.getMessage());
            return true;
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "could not query {0}: {1}", endpoint, e);
            return false;
        }
    }

    private void checkAsLeader() throws IOException {
        Map<String, HealthReport> reports = cluster.health().current();
        List<Node> standbys = config().cluster().candidates().stream()
                .filter(node -> !node.name().equals(self) && reports.containsKey(node.name()))
                .toList();
        if (virtualIp.isOverloaded()) { // A successor would get the same load.
            overloadedAtNanos = BootClock.nanos();
        }
        for (Node standby : standbys) {
            var subject = new Subject(standby.name(), ProblemId.CLIENT_PATH);
            boolean unreachable = isUnreachableFrom(standbys) && isConfirmedLocally();
            // Only a fresh result shows that the standby is the better leader.
            if ((unreachable || isDue(subject, FIRST_PROBE_DELAY))
                    && probeStandby(standby, subject)
                    && unreachable
                    && isUnreachableFrom(standbys)
                    && switchOver(standby.name())) {
                return;
            }
        }
    }

    /** Returns whether mfsmaster works, but serves no other host at some endpoint. A standby's own firewall may be at fault. */
    private boolean isConfirmedLocally() throws IOException {
        try (MasterProbe probe = virtualIp.probeMaster(QUERY_TIMEOUT)) {
            try {
                probe.version();
            } catch (SocketTimeoutException _) {
                overloadedAtNanos = BootClock.nanos();
                return false;
            }
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "mfsmaster is also unreachable from its own host: {0}", e.getMessage());
        }
        for (InetSocketAddress endpoint : endpoints(virtualIp.ports())) {
            if (!virtualIp.servesOtherHosts(endpoint)) {
                return true;
            }
        }
        return false;
    }

    private boolean isUnreachableFrom(List<Node> standbys) {
        Map<String, HealthReport> reports = cluster.health().current();
        return BootClock.nanos() - overloadedAtNanos >= LeaderReachability.TIMEOUT
                && standbys.stream()
                        .allMatch(node -> Stream.ofNullable(reports.get(node.name()))
                                .flatMap(report -> report.degradations().stream())
                                .anyMatch(found -> new Subject(found.node(), found.cause()).equals(replaced)));
    }

    /** Returns whether the standby's ports work, or cannot be tested because the virtual IP is routed. */
    private boolean probeStandby(Node standby, Subject subject) {
        Optional<Inet4Address> address = addressOf(standby);
        if (address.isEmpty()) {
            return true;
        }
        try (InputStream ready =
                cluster.network().request(new NodeId(standby.name()), ClientPathProbe.REQUEST, new byte[0])) {
            if (ready.read() >= 0) {
                Optional<String> failure = ClientPathProbe.probe(
                        virtualIp.clientEndpoint().getAddress(),
                        addressOf(config().cluster().self()),
                        address.get(),
                        probedPorts());
                record(subject, failure, PROBE_INTERVAL);
                return failure.isEmpty();
            }
        } catch (IOException e) {
            // An unreachable agent and a port that is in use are reported by other checks.
            LOG.log(Level.DEBUG, "could not probe the client ports of {0}: {1}", standby.name(), e.getMessage());
        }
        dueNanos.put(subject, BootClock.nanos() + FIRST_PROBE_DELAY.toNanos());
        return false;
    }

    private boolean switchOver(String target) throws IOException {
        if (cluster.health().degradationsOf(target).stream().anyMatch(found -> found.cause() == replaced.cause())) {
            return false;
        }
        try {
            if (!cluster.core()
                    .submit(new Event.SwitchoverRequested(Optional.of(new NodeId(target))))
                    .accepted()) {
                return false; // The status shows why, such as a pause or a standby that is not hot.
            }
        } catch (OperationException e) {
            throw new IOException(e.getMessage(), e);
        }
        LOG.log(Level.WARNING, "switching over to {0}, because no standby can connect to the virtual IP", target);
        Duration backoff = BACKOFF.multipliedBy(1L << Math.min(replacements++, MAX_BACKOFF_DOUBLINGS));
        dueNanos.put(replaced, BootClock.nanos() + backoff.toNanos());
        findings.put(
                replaced,
                "it was replaced as the leader because its virtual IP was unreachable, and is avoided for "
                        + backoff.toMinutes()
                        + " minutes. Correct its firewall, and test it with `mfsha switchover --force`");
        return true;
    }

    private Optional<Inet4Address> addressOf(Node node) {
        return config().virtualIp().flatMap(first -> first.addressInSubnet(node));
    }

    private List<Integer> probedPorts() {
        return List.of(virtualIp.ports().clients(), virtualIp.ports().chunkservers());
    }

    /** Handles the leader's {@link ClientPathProbe#REQUEST}. */
    public void respondToProbe(OutputStream response) throws IOException {
        ClusterConfig nodes = config().cluster();
        Inet4Address address = addressOf(nodes.self())
                .orElseThrow(() -> new IOException(self + " has no address in the client network"));
        try {
            // A masquerading leader connects from its primary address, which may be the virtual IP.
            ClientPathProbe.respond(
                    virtualIp,
                    address,
                    probedPorts(),
                    source -> nodes.hasNodeAt(source)
                            || source.equals(virtualIp.clientEndpoint().getAddress()),
                    response);
        } catch (SocketException | SocketTimeoutException | ClosedChannelException e) {
            // The leader reports a lasting failure. A short one is normal around a takeover.
            LOG.log(Level.DEBUG, "the probe of the client ports did not complete: {0}", e.getMessage());
        }
    }
}
