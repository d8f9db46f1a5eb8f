package org.mfsha.agent.leader.connections;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.leader.health.HealthCheck;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.agent.leader.tasks.RetryUntilDone;
import org.mfsha.agent.network.messages.ClientConnection;
import org.mfsha.agent.recovery.Recovery;
import org.mfsha.agent.vip.MasterConnections;
import org.mfsha.agent.vip.MasterEndpoint;
import org.mfsha.agent.vip.MasterFirewall;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.RecoveryStatus;

/**
 * Monitors the leader's connectivity to its clients: broadcasts their connections, which the next leader must reset,
 * and reports if clients cannot reach this node, or no chunkserver does. {@link #runRound} runs on one thread;
 * {@link #problems} may be called by any thread.
 */
public final class ConnectionMonitor implements LeaderTask {
    private static final long BROADCAST_INTERVAL_MILLIS = KnownConnections.REPORT_INTERVAL.toMillis();

    /**
     * Shorter during a recovery: every client reconnects at its start, and the next leader must know the
     * new connections.
     */
    private static final long RECOVERY_BROADCAST_INTERVAL_MILLIS = 100;

    /** The interval during a recovery grows by a millisecond for this many connections. */
    private static final int CONNECTIONS_PER_MILLI = 2;

    /** Covers a mount whose first attempt to reconnect has failed. */
    private static final long RECONNECTION_MILLIS = MooseConstants.RECONNECT_INTERVAL.toMillis() + 500;

    private static final Duration QUERY_TIMEOUT = Duration.ofMillis(500);

    private final MasterEndpoint endpoint;
    private final MasterConnections connections;
    private final MasterFirewall firewall;
    private final IsolationWatch isolation;
    private final ConnectionBroadcaster broadcaster;
    private final Recovery recovery;
    private final HealthCheck health;
    private final RetryUntilDone retries;
    private final LongSupplier currentEpoch;
    private final ChunkserverWatch chunkservers = new ChunkserverWatch(this::listChunkservers, BootClock.nanos());
    private final MountStall mountStall = new MountStall();
    private List<ClientConnection> established = List.of();
    private long linkCheckDue;
    private boolean wasRecovering = true;
    private List<ClientConnection> resetsSuppressedTo = List.of();

    /** Creates the monitor for one leadership. */
    public ConnectionMonitor(
            MasterEndpoint endpoint,
            MasterConnections connections,
            MasterFirewall firewall,
            IsolationWatch isolation,
            ConnectionBroadcaster broadcaster,
            Recovery recovery,
            HealthCheck health,
            RetryUntilDone retries,
            LongSupplier currentEpoch) {
        this.endpoint = endpoint;
        this.connections = connections;
        this.firewall = firewall;
        this.isolation = isolation;
        this.broadcaster = broadcaster;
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
        return Stream.concat(isolation.problem().stream(), chunkservers.problem().stream())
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
        intervalMillis += status.active() ? broadcaster.knownCount() / CONNECTIONS_PER_MILLI : 0;
        retries.run(
                "could not update the list of client connections, so clients would be slow to notice a takeover",
                this::broadcastNow);
        wasRecovering = status.active();
        if (BootClock.nanos() >= linkCheckDue) {
            linkCheckDue = BootClock.nanos() + TimeUnit.MILLISECONDS.toNanos(BROADCAST_INTERVAL_MILLIS);
            retries.run("could not check whether clients can reach this node", isolation::check);
            retries.run("could not check whether chunkservers are connected", this::checkChunkservers);
        }
        return Optional.of(Duration.ofMillis(intervalMillis));
    }

    private void checkChunkservers() throws IOException {
        int port = endpoint.ports().chunkservers();
        chunkservers.check(established.stream().anyMatch(each -> each.port() == port), BootClock.nanos());
    }

    private void broadcastNow() throws IOException {
        Duration unresponsive = health.unresponsiveFor();
        established = wasRecovering || unresponsive.isPositive()
                ? connections.established()
                : connections.recentlyEstablished();
        if (established.isEmpty()) {
            return; // mfsmaster may have just died. Keep the last list, which the next leader needs.
        }
        long epoch = currentEpoch.getAsLong();
        List<ClientConnection> expected = wasRecovering ? recovery.withAwaitedPeers(established) : established;
        // The kernel keeps connections established for a master that does not respond.
        Duration stall = mountStall.update(unresponsive, established).plus(recovery.unresolvedOutage());
        broadcaster.publish(epoch, expected, stall, unresponsive, wasRecovering);
        if (!established.equals(resetsSuppressedTo)) {
            firewall.suppressResetsTo(established);
            resetsSuppressedTo = established;
        }
    }
}
