package org.mfsha.agent.standby;

import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.network.messages.PeerStatus;
import org.mfsha.agent.standby.loading.ReplicaBuilder;
import org.mfsha.agent.standby.loading.UnmanagedMaster;
import org.mfsha.agent.standby.state.ReplicaLifecycle;
import org.mfsha.core.NodeId;
import org.mfsha.core.replica.KnownLeader;
import org.mfsha.core.replica.ReplicaCoordinator;
import org.mfsha.core.replica.ReplicaInputs;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Key;

/** Supplies the facts that the core's {@link ReplicaCoordinator} bases its decisions on. */
final class AgentReplicaInputs implements ReplicaInputs {
    private final Supplier<Config> config;
    private final ReplicaLifecycle lifecycle;
    private final ReplicaBuilder builder;
    private final UnmanagedMaster unmanagedMaster;
    private final PeerTable peers;
    private final CurrentView view;

    AgentReplicaInputs(
            Supplier<Config> config,
            ReplicaLifecycle lifecycle,
            ReplicaBuilder builder,
            UnmanagedMaster unmanagedMaster,
            PeerTable peers,
            CurrentView view) {
        this.config = config;
        this.lifecycle = lifecycle;
        this.builder = builder;
        this.unmanagedMaster = unmanagedMaster;
        this.peers = peers;
        this.view = view;
    }

    @Override
    public boolean isServing(KnownLeader leader) {
        // A leader reports its log position as soon as it is serving. Before that, it rejects replication.
        return peers.leaderPosition()
                .filter(position -> position.epoch() >= leader.epoch())
                .isPresent();
    }

    @Override
    public boolean hasServed(KnownLeader leader) {
        return peers.latestServedEpoch() >= leader.epoch();
    }

    @Override
    public OptionalLong leaderMetadataId() {
        return peers.leaderMetadataId().stream().mapToLong(Long::longValue).findFirst();
    }

    @Override
    public boolean isStandbyOutdated() {
        return !view.isPaused()
                && lifecycle
                        .state()
                        .ifHot()
                        .filter(standby -> isOld(standby) && !builder.wouldLoseInterposer(standby))
                        .isPresent();
    }

    private boolean isOld(Standby standby) {
        Duration maxAge = Duration.ofHours(config.get().value(Key.REPLICA_MAX_AGE_HOURS));
        return isDueForRenewal(standby.age(), maxAge, standby::needsCheckpoint)
                || standby.isSuperseded()
                || builder.replaysWithOwnSettings(standby)
                || builder.versions(lifecycle).isReplaced();
    }

    /** A standby that needs a new checkpoint for its takeover is renewed at half the maximum age. */
    static boolean isDueForRenewal(Duration age, Duration maxAge, BooleanSupplier needsCheckpoint) {
        return age.compareTo(maxAge) > 0 || (age.compareTo(maxAge.dividedBy(2)) > 0 && needsCheckpoint.getAsBoolean());
    }

    @Override
    public boolean standbyNeedsRestart() {
        boolean tooOld = builder.runningTooOldReason(lifecycle).isPresent();
        return (tooOld && builder.versions(lifecycle).isReplaced())
                || lifecycle
                        .state()
                        .ifHot()
                        .filter(this::isBlockedUntilReplaced)
                        .isPresent();
    }

    /**
     * Returns whether the standby must be restarted from its own files. It cannot take over without the interposer,
     * and there is no leader from which it could download a new replica.
     */
    private boolean isBlockedUntilReplaced(Standby standby) {
        return standby.isSuperseded()
                && standby.interposerBlocker().isPresent()
                && peers.leaderPosition().isEmpty();
    }

    @Override
    public boolean isFromUnmanagedMaster() {
        return lifecycle.state().ifHot().flatMap(unmanagedMaster::sourceOf).isPresent();
    }

    @Override
    public boolean hasUnfollowedUnmanagedMaster() {
        return unmanagedMaster.isRunningButNotSourceOf(lifecycle.state().ifHot());
    }

    @Override
    public boolean mayImportMetadata() {
        return unmanagedMaster.mayImportData();
    }

    @Override
    public boolean awaitsUnmanagedMaster() {
        return unmanagedMaster.isAwaited();
    }

    @Override
    public boolean hasImportPermit() {
        return unmanagedMaster.hasImportPermit();
    }

    @Override
    public boolean hasInstallation() {
        return unmanagedMaster.hasInstallation();
    }

    @Override
    public boolean mayCreateMetadata() {
        ClusterConfig nodes = config.get().cluster();
        List<PeerStatus> others = peers.reachable();
        boolean allVotersReachable = nodes.peers().stream()
                .filter(peer -> peer.kind().votes())
                .allMatch(peer -> peers.isReachable(new NodeId(peer.name())));
        return allVotersReachable
                && others.stream().allMatch(PeerStatus::blank)
                && nodes.candidates().getFirst().equals(nodes.self());
    }
}
