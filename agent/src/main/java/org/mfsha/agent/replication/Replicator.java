package org.mfsha.agent.replication;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.transport.Link;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.serving.ReplicaThread;
import org.mfsha.core.replica.KnownLeader;
import org.mfsha.moosefs.wire.Route;

/**
 * Keeps at most one {@link ReplicationSession} open, and ensures that entries are acknowledged only to the leader of
 * that session. Used only on the {@link ReplicaThread}, except for {@link #ackService}.
 */
final class Replicator {
    /** Shorter than the leader's acknowledgement timeout, after which it would exclude this standby for seconds. */
    private static final Duration RESTART_TIMEOUT = Duration.ofMillis(400);

    private final Supplier<Config> config;
    private final SharedState shared;
    private final LogFetchClient logFetchClient;
    private final UnmanagedMaster unmanagedMaster;
    private final Cluster cluster;
    private final AckService ackService;
    private Optional<ReplicationSession> session = Optional.empty();

    Replicator(
            Supplier<Config> config,
            SharedState shared,
            LogFetchClient logFetchClient,
            UnmanagedMaster unmanagedMaster,
            Cluster cluster) {
        this.config = config;
        this.shared = shared;
        this.logFetchClient = logFetchClient;
        this.unmanagedMaster = unmanagedMaster;
        this.cluster = cluster;
        this.ackService = new AckService(node -> cluster.network().linksTo(node).all());
    }

    /** Starts a session with the followed leader, or with the unmanaged mfsmaster if no leader is followed. */
    void start(Standby standby, ReplicationSession.Listener listener) throws IOException {
        ackService.follow(shared.followedLeader.map(FollowedLeader::leader));
        session = Optional.of(
                shared.followedLeader.isPresent()
                        ? ReplicationSession.start(
                                shared.followedLeader.get(), standby, ackService.ackSender(), logFetchClient, listener)
                        : ReplicationSession.startFromUnmanagedMaster(
                                unmanagedMaster.sourceOf(standby).orElseThrow(),
                                unmanagedMaster.metaloggerAddress(),
                                standby,
                                ackService.ackSender(),
                                listener));
    }

    /**
     * Returns whether a session is running against the leader's current address. The address can change, because a
     * leader may become known before its ports do, and a network link can fail.
     */
    boolean isReplicating() {
        return session.filter(ReplicationSession::isAlive)
                .filter(open -> shared.followedLeader.isEmpty()
                        || open.master()
                                .equals(shared.followedLeader.get().route().master()))
                .isPresent();
    }

    AckService ackService() {
        return ackService;
    }

    /** Stops replication. No entry from a leader reaches the standby after this returns. */
    void stop() {
        ackService.stop(); // Stop acknowledging first: entries that arrive while the session closes may be lost.
        session.ifPresent(ReplicationSession::close);
        session = Optional.empty();
        ackService.follow(Optional.empty());
    }

    /** Like {@link #stop}, but this node remains a synchronous standby if {@link #start} follows promptly. */
    void stopForRestart() {
        ackService.expectRestart(RESTART_TIMEOUT);
        stop();
    }

    /** Returns the current session, which may have failed; empty after {@link #stop}. */
    Optional<ReplicationSession> session() {
        return session;
    }

    /** Resolves the currently best address of the leader's metalogger port. */
    FollowedLeader locate(KnownLeader leader) throws IOException {
        Link link = cluster.network().linkTo(leader.id());
        int port = cluster.peers()
                .of(leader.id())
                .map(peer -> peer.status().masterPorts())
                .orElse(config.get().master().ports())
                .metaloggers();
        boolean usesSecondaryAddress =
                !link.equals(cluster.network().linksTo(leader.id()).all().getFirst());
        return new FollowedLeader(
                leader,
                new Route(
                        link.local().getAddress(),
                        new InetSocketAddress(link.remote().getAddress(), port)),
                usesSecondaryAddress);
    }
}
