package org.mfsha.agent.replication;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.transport.Link;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.master.standby.ReplicaLog;
import org.mfsha.agent.serving.ReplicaThread;
import org.mfsha.core.replica.KnownLeader;
import org.mfsha.moosefs.wire.Route;

/**
 * Keeps at most one {@link ReplicationSession} open, and ensures that entries are acknowledged only to the leader of
 * that session. Used only on the {@link ReplicaThread}, except for {@link #ackService}.
 */
final class Replicator {
    private final Supplier<Config> config;
    private final SharedState shared;
    private final LogFetchClient logFetchClient;
    private final UnmanagedMaster unmanagedMaster;
    private final Cluster cluster;
    private final AckService ackService;
    private Optional<ReplicationSession> session = Optional.empty();
    private Optional<CurrentLog> currentLog = Optional.empty();

    /**
     * Receives the report that a replication session cannot continue, on the session's thread; see
     * {@link ReplicationSession.Listener#onFailed}.
     */
    interface FailureListener {
        /** Handles a failure. {@code isCurrent} tests, on the {@link ReplicaThread}, whether the session still runs. */
        void onFailed(BooleanSupplier isCurrent, String reason, boolean diverged);
    }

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
    void start(FailureListener onFailure) throws IOException {
        var log = new CurrentLog(shared.state.ifFollowing().orElseThrow());
        var listener = new ReplicationSession.Listener() {
            @Override
            public void onAdvanced() {
                cluster.events().selfChanged();
            }

            @Override
            public void onFailed(String reason, boolean diverged) {
                onFailure.onFailed(() -> currentLog.equals(Optional.of(log)), reason, diverged);
            }
        };
        ackService.follow(shared.followedLeader.map(FollowedLeader::leader));
        session = Optional.of(
                shared.followedLeader.isPresent()
                        ? ReplicationSession.start(
                                shared.followedLeader.get(),
                                cluster.peers()::leaderPosition,
                                log,
                                ackService.ackSender(),
                                logFetchClient,
                                listener)
                        : ReplicationSession.startFromUnmanagedMaster(
                                shared.state
                                        .ifHot()
                                        .flatMap(unmanagedMaster::sourceOf)
                                        .orElseThrow(),
                                unmanagedMaster.metaloggerAddress(),
                                log,
                                ackService.ackSender(),
                                listener));
        currentLog = Optional.of(log);
    }

    /** Continues the session, if there is one, in another log; see {@link CurrentLog#replace}. */
    boolean replaceLog(ReplicaLog replacement, BooleanSupplier complete) {
        return currentLog.isPresent() ? currentLog.get().replace(replacement, complete) : complete.getAsBoolean();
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
        currentLog = Optional.empty();
        ackService.follow(Optional.empty());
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
