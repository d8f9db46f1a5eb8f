package org.mfsha.agent.serving;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.codec.ClientConnection;
import org.mfsha.agent.cluster.codec.PeerMessage;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.cluster.status.RecoveryStatus;
import org.mfsha.agent.serving.proxy.Recovery;
import org.mfsha.agent.serving.vip.MasterConnections;
import org.mfsha.agent.serving.vip.MasterEndpoint;
import org.mfsha.agent.serving.vip.MasterFirewall;
import org.mfsha.agent.serving.vip.VirtualIpLinks;
import org.mfsha.core.replica.StepDownPolicy.Cause;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Monitors the leader's connectivity to its clients: broadcasts their connections, which the next leader must reset,
 * and reports if clients cannot reach this node, or no chunkserver does. {@link #runRound} runs on one thread;
 * {@link #problems} may be called by any thread.
 */
final class ConnectionMonitor implements LeaderTask {
    private static final Logger LOG = System.getLogger(ConnectionMonitor.class.getName());
    private static final long BROADCAST_INTERVAL_MILLIS = 1_000;

    /**
     * Shorter during a recovery: every client reconnects at its start, and the next leader must know the
     * new connections.
     */
    private static final long RECOVERY_BROADCAST_INTERVAL_MILLIS = 100;

    /** The interval during a recovery grows by a millisecond for this many connections. */
    private static final int CONNECTIONS_PER_MILLI = 2;

    /** The number of parts of an unchanged list that each broadcast repeats, for the nodes that have missed them. */
    private static final int REPEATED_PARTS = 3;

    /** Covers a mount whose first attempt to reconnect has failed. */
    private static final long RECONNECTION_MILLIS = MooseConstants.RECONNECT_INTERVAL.toMillis() + 500;

    private static final Duration MIN_REPORTED_ISOLATION = Duration.ofSeconds(2);
    private static final Duration QUERY_TIMEOUT = Duration.ofMillis(500);

    private final Cluster cluster;
    private final MasterEndpoint endpoint;
    private final MasterConnections connections;
    private final MasterFirewall firewall;
    private final VirtualIpLinks links;
    private final KnownConnections knownConnections;
    private final Recovery recovery;
    private final HealthCheck health;
    private final RetryUntilDone retries;
    private final LongSupplier currentEpoch;
    private final ChunkserverWatch chunkservers = new ChunkserverWatch(this::listChunkservers, BootClock.nanos());
    private List<ClientConnection> established = List.of();
    private Set<String> receivers = Set.of();
    private long linkCheckDue;
    private long serial;
    private long sentParts;
    private boolean wasRecovering = true;
    private List<ClientConnection> broadcast = List.of();
    private List<ClientConnection> resetsSuppressedTo = List.of();
    private Optional<Long> isolatedSince = Optional.empty();
    private volatile Optional<Problem> switchoverProblem = Optional.empty();

    ConnectionMonitor(
            Cluster cluster,
            MasterEndpoint endpoint,
            MasterConnections connections,
            MasterFirewall firewall,
            VirtualIpLinks links,
            KnownConnections knownConnections,
            Recovery recovery,
            HealthCheck health,
            RetryUntilDone retries,
            LongSupplier currentEpoch) {
        this.cluster = cluster;
        this.endpoint = endpoint;
        this.connections = connections;
        this.firewall = firewall;
        this.links = links;
        this.knownConnections = knownConnections;
        this.recovery = recovery;
        this.health = health;
        this.retries = retries;
        this.currentEpoch = currentEpoch;
    }

    /**
     * Returns the outages that this monitor has found and that no switchover is ending: the leader is isolated without
     * a successor, or no chunkserver is connected.
     */
    @Override
    public List<Problem> problems() {
        return Stream.concat(switchoverProblem.stream(), chunkservers.problem().stream())
                .toList();
    }

    /** Requests mfsmaster's list of chunkservers. May be called by any thread. */
    ChunkserverList listChunkservers() throws IOException {
        try (MasterProbe probe = endpoint.probeMaster(QUERY_TIMEOUT)) {
            return probe.chunkservers();
        }
    }

    @Override
    public Duration begin() {
        linkCheckDue = BootClock.nanos();
        return Duration.ZERO;
    }

    @Override
    public Optional<Duration> runRound() throws InterruptedException {
        RecoveryStatus status = recovery.status();
        // Listing the connections takes milliseconds, and they rarely change in the middle of a long
        // registration.
        boolean steady = status.paced() && status.elapsedMillis() > RECONNECTION_MILLIS;
        long intervalMillis =
                status.active() && !steady ? RECOVERY_BROADCAST_INTERVAL_MILLIS : BROADCAST_INTERVAL_MILLIS;
        intervalMillis += status.active() ? knownConnections.all().size() / CONNECTIONS_PER_MILLI : 0;
        retries.run(
                "could not update the list of client connections, so " + "clients would be slow to notice a takeover",
                this::broadcastNow);
        wasRecovering = status.active();
        if (BootClock.nanos() >= linkCheckDue) {
            linkCheckDue = BootClock.nanos() + TimeUnit.MILLISECONDS.toNanos(BROADCAST_INTERVAL_MILLIS);
            retries.run("could not check whether clients can reach this node", this::reportIsolation);
            retries.run("could not check whether chunkservers are connected", this::checkChunkservers);
        }
        return Optional.of(Duration.ofMillis(intervalMillis));
    }

    private void checkChunkservers() throws IOException {
        int port = endpoint.ports().chunkservers();
        chunkservers.check(established.stream().anyMatch(each -> each.port() == port), BootClock.nanos());
    }

    /**
     * Requests a switchover if clients cannot reach this node, and records a problem if none is possible. No failover
     * would happen by itself if the nodes have a separate network, because they still reach this node over it.
     */
    private void reportIsolation() throws IOException {
        Optional<String> secondary = links.secondaryLinkProblem();
        Optional<String> reason = links.linkProblem().or(() -> secondary).or(cluster.network()::isolationReason);
        long now = BootClock.nanos();
        isolatedSince = reason.flatMap(_ -> isolatedSince.or(() -> Optional.of(now)));
        Duration lasted = Duration.ofNanos(now - isolatedSince.orElse(now));
        Optional<Problem> problem = reason.flatMap(cause -> cluster.stepDown()
                .reportImpaired(Cause.ISOLATED, Optional.empty(), lasted, cause)
                .filter(refusal -> !refusal.isEmpty() && lasted.compareTo(MIN_REPORTED_ISOLATION) >= 0)
                .map(refusal -> ProblemId.LEADER_ISOLATED.local(
                        cause + "; no other node can take over",
                        refusal,
                        "repair the leader's network, or make a standby ready")));
        if (switchoverProblem.isEmpty()) {
            problem.ifPresent(found -> LOG.log(Level.ERROR, found.message()));
        }
        switchoverProblem = problem;
    }

    private void broadcastNow() throws IOException {
        established = wasRecovering ? connections.established() : connections.recentlyEstablished();
        if (established.isEmpty()) {
            return; // mfsmaster may have just died. Keep the last list, which the next leader needs.
        }
        long epoch = currentEpoch.getAsLong();
        List<ClientConnection> expected = wasRecovering ? recovery.withAwaitedPeers(established) : established;
        // The kernel keeps connections established for a master that does not respond.
        Duration stall = health.unresponsiveFor().plus(recovery.unresolvedOutage());
        knownConnections.replace(epoch, expected, stall);
        boolean changed = !expected.equals(broadcast);
        Set<String> nodes = Set.copyOf(cluster.health().current().keySet());
        boolean sendsAll = changed || wasRecovering || !receivers.containsAll(nodes);
        receivers = nodes;
        broadcast = expected;
        var parts = KnownConnections.toMessages(epoch, changed ? ++serial : serial, expected, stall);
        for (int count = 0; count < parts.size() && (sendsAll || count < REPEATED_PARTS); count++) {
            PeerMessage part = parts.get(Math.floorMod(sentParts++, parts.size()));
            cluster.network().broadcast(_ -> part);
            if (count >= REPEATED_PARTS) {
                LockSupport.parkNanos(1_000_000); // A burst would displace the heartbeats from the receiver's buffer.
            }
        }
        if (!established.equals(resetsSuppressedTo)) {
            firewall.suppressResetsTo(established);
            resetsSuppressedTo = established;
        }
    }
}
