package org.mfsha.agent.standby;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.master.standby.ReplicaLog;
import org.mfsha.agent.network.transport.Link;
import org.mfsha.agent.standby.loading.UnmanagedMaster;
import org.mfsha.agent.standby.state.CurrentLog;
import org.mfsha.agent.standby.state.FollowedLeader;
import org.mfsha.agent.standby.state.ReplicaLifecycle;
import org.mfsha.agent.standby.state.ReplicaThread;
import org.mfsha.agent.standby.stream.AckService;
import org.mfsha.agent.standby.stream.LogFetchClient;
import org.mfsha.agent.standby.stream.ReplicationStream;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.replica.KnownLeader;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Route;
import org.mfsha.node.config.Config;

/**
 * Keeps at most one {@link ReplicationStream} open, and ensures that entries are acknowledged only to the leader of
 * that stream. Used only on the {@link ReplicaThread}, except for {@link #ackService}.
 */
public final class Replicator {
    private final Supplier<Config> config;
    private final ReplicaLifecycle lifecycle;
    private final LogFetchClient logFetchClient;
    private final UnmanagedMaster unmanagedMaster;
    private final Network network;
    private final PeerTable peers;
    private final EventQueue events;
    private final Supplier<Optional<MooseVersion>> localVersion;
    private final Consumer<ChangelogEntry> observer;
    private final AckService ackService;
    private Optional<ReplicationStream> stream = Optional.empty();
    private Optional<CurrentLog> currentLog = Optional.empty();

    /**
     * Receives the report that a replication stream cannot continue, on the stream's thread; see
     * {@link ReplicationStream.Listener#onFailed}.
     */
    interface FailureListener {
        /** Handles a failure. {@code isCurrent} tests, on the {@link ReplicaThread}, whether the stream still runs. */
        void onFailed(BooleanSupplier isCurrent, String reason, boolean diverged);
    }

    Replicator(
            Supplier<Config> config,
            ReplicaLifecycle lifecycle,
            LogFetchClient logFetchClient,
            UnmanagedMaster unmanagedMaster,
            Network network,
            PeerTable peers,
            EventQueue events,
            Supplier<Optional<MooseVersion>> localVersion,
            Consumer<ChangelogEntry> observer) {
        this.config = config;
        this.lifecycle = lifecycle;
        this.logFetchClient = logFetchClient;
        this.unmanagedMaster = unmanagedMaster;
        this.network = network;
        this.peers = peers;
        this.events = events;
        this.localVersion = localVersion;
        this.observer = observer;
        this.ackService = new AckService(node -> network.linksTo(node).all());
    }

    /** Starts a stream with the followed leader, or with the unmanaged mfsmaster if no leader is followed. */
    void start(FailureListener onFailure) throws IOException {
        var log = new CurrentLog(lifecycle.state().ifFollowing().orElseThrow(), observer);
        var listener = new ReplicationStream.Listener() {
            @Override
            public void onAdvanced() {
                events.selfChanged();
            }

            @Override
            public void onFailed(String reason, boolean diverged) {
                onFailure.onFailed(() -> currentLog.equals(Optional.of(log)), reason, diverged);
            }
        };
        ackService.follow(lifecycle.followedLeader().map(FollowedLeader::leader));
        stream = Optional.of(
                lifecycle.followedLeader().isPresent()
                        ? ReplicationStream.start(
                                lifecycle.followedLeader().get(),
                                masterVersionOf(lifecycle.followedLeader().get()),
                                peers::leaderPosition,
                                log,
                                ackService.ackSender(),
                                logFetchClient,
                                listener)
                        : ReplicationStream.startFromUnmanagedMaster(
                                lifecycle
                                        .state()
                                        .ifHot()
                                        .flatMap(unmanagedMaster::sourceOf)
                                        .orElseThrow(),
                                unmanagedMaster.metaloggerAddress(),
                                localVersion.get(), // The standby runs the program of the same installation.
                                log,
                                ackService.ackSender(),
                                listener));
        currentLog = Optional.of(log);
    }

    private Supplier<Optional<MooseVersion>> masterVersionOf(FollowedLeader followed) {
        return () -> peers.of(followed.leader().id())
                .flatMap(seen -> MooseVersion.parse(seen.status().masterVersion()));
    }

    /** Continues the stream, if there is one, in another log; see {@link CurrentLog#replace}. */
    boolean replaceLog(ReplicaLog replacement, BooleanSupplier complete) {
        return currentLog.isPresent() ? currentLog.get().replace(replacement, complete) : complete.getAsBoolean();
    }

    /**
     * Returns whether a stream is running against the leader's current address. The address can change, because a
     * leader may become known before its ports do, and a network link can fail.
     */
    boolean isReplicating() {
        return stream.filter(ReplicationStream::isAlive)
                .filter(open -> lifecycle.followedLeader().isEmpty()
                        || open.master()
                                .equals(lifecycle.followedLeader().get().route().master()))
                .isPresent();
    }

    /** Returns the service that acknowledges entries to the leader. Thread-safe. */
    public AckService ackService() {
        return ackService;
    }

    /** Stops replication. No entry from a leader reaches the standby after this returns. */
    public void stop() {
        ackService.stop(); // Stop acknowledging first: entries that arrive while the stream closes may be lost.
        stream.ifPresent(ReplicationStream::close);
        recordAcknowledged();
        stream = Optional.empty();
        currentLog = Optional.empty();
        ackService.follow(Optional.empty());
    }

    private void recordAcknowledged() {
        long version = ackService.ackSender().acknowledgedVersion();
        if (version > 0) {
            Lineage lineage = lifecycle.state().lineage();
            lifecycle.acknowledged().include(new Position(lineage.epoch(), version), lineage);
            ackService.ackSender().forgetAcknowledged();
        }
    }

    /** Returns the current stream, which may have failed; empty after {@link #stop}. */
    public Optional<ReplicationStream> stream() {
        return stream;
    }

    /** Resolves the currently best address of the leader's metalogger port. */
    FollowedLeader locate(KnownLeader leader) throws IOException {
        Link link = network.linkTo(leader.id());
        int port = peers.of(leader.id())
                .map(peer -> peer.status().masterPorts())
                .orElse(config.get().master().ports())
                .metaloggers();
        boolean usesSecondaryAddress =
                !link.equals(network.linksTo(leader.id()).all().getFirst());
        return new FollowedLeader(
                leader,
                new Route(
                        link.local().getAddress(),
                        new InetSocketAddress(link.remote().getAddress(), port)),
                usesSecondaryAddress);
    }
}
