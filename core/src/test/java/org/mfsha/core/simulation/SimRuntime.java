package org.mfsha.core.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.ReplicaStatus.Doubt;
import org.mfsha.core.replica.AcknowledgedPosition;
import org.mfsha.core.replica.Eligibility;
import org.mfsha.core.replica.Eligibility.Condition;
import org.mfsha.core.replica.Eligibility.Observations;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.core.simulation.SimSettings.Fault;

/**
 * Models the part of an agent around the core: it maintains the replica, runs mfsmaster and fetches entries. The
 * replica survives a crash, but the standby is no longer hot afterwards.
 */
final class SimRuntime {
    private static final long SYNC_INTERVAL = 1_000 * SeededRandom.MILLI;

    /** Shorter than in the agent, so that it also expires during a run. */
    private static final long COLD_START_WAIT = 2_000 * SeededRandom.MILLI;

    private final Simulation world;
    private final SimNode node;
    private final VirtualTime time;
    private final SeededRandom random;
    private final SimMasterService service;
    private final SimStandbyController replication;
    private final SimLeaderController leaderController;
    private int fetchGeneration;
    private boolean following;

    /** Why the log may lack acknowledged entries, until the node serves or has caught up with a leader. */
    private Optional<Doubt> doubt = Optional.empty();

    private long lostPowerAt = -1;
    private AcknowledgedPosition acknowledged = AcknowledgedPosition.NONE;

    SimRuntime(Simulation world, SimNode node) {
        this.world = world;
        this.node = node;
        this.time = world.time();
        this.random = world.random();
        this.service = node.service();
        this.replication = new SimStandbyController(world, node, this);
        this.leaderController = new SimLeaderController(world, node, this);
    }

    SimStandbyController replication() {
        return replication;
    }

    SimLeaderController leaderController() {
        return leaderController;
    }

    Optional<SimReplica> replica() {
        return replication.replica();
    }

    /**
     * Returns whether the node still has all entries that precede the latest epoch of the lineage, that is, the data it
     * was elected with.
     */
    boolean hasDataFor(Lineage lineage) {
        return replica()
                .filter(data -> data.log().nextVersion() >= lineage.firstVersionOf(lineage.epoch()))
                .isPresent();
    }

    boolean isHot() {
        return replication.isHot();
    }

    ReplicaStatus replicaStatus() {
        return replica()
                .map(data -> new ReplicaStatus(
                                new Position(data.epoch(), reportedEnd(data)), replication.metadataId(), mayServe())
                        .withDoubt(service.isRunning() ? Optional.of(Doubt.SERVING) : doubtAbout(data)))
                .orElse(ReplicaStatus.EMPTY);
    }

    private Optional<Doubt> doubtAbout(SimReplica data) {
        return lacksAcknowledgedEntries(data) && !world.mutation().hidesLostEntries()
                ? Optional.of(Doubt.ENTRIES_LOST)
                : doubt;
    }

    private boolean lacksAcknowledgedEntries(SimReplica data) {
        return acknowledged.isMissingFrom(data.position(), data.lineage());
    }

    /** Records that the cluster may rely on the whole log of this node. */
    void onAcknowledged() {
        replica().ifPresent(data -> acknowledged = acknowledged.including(data.position(), data.lineage()));
    }

    /** Forgets the acknowledged position, which the agent saves only when it has found that entries are missing. */
    private void forgetAcknowledged() {
        if (replica().filter(this::lacksAcknowledgedEntries).isEmpty()) {
            acknowledged = AcknowledgedPosition.NONE;
        }
    }

    /**
     * Returns the first version that is not reported to other nodes. Entries that a master writes before it serves are
     * excluded, because they may be rolled back.
     */
    private long reportedEnd(SimReplica data) {
        return leaderController
                .starting()
                .map(lineage -> lineage.firstVersionOf(lineage.epoch()))
                .orElse(data.log().nextVersion());
    }

    private boolean mayServe() {
        List<Condition> conditions = new ArrayList<>();
        if (node.isInMaintenance()) {
            Reason.MAINTENANCE.addTo(conditions, Optional.of(""));
        }
        if (world.wallClocks().excludes(node)) {
            Reason.CLOCK_WRONG.addTo(conditions, Optional.of(""));
        }
        if (world.wallClocks().degrades(node)) {
            Reason.DEGRADED.addTo(conditions, Optional.of(""));
        }
        if (conditions.isEmpty() || world.mutation().ignoresExclusion()) {
            return isHot();
        }
        boolean eligible = Eligibility.blockers(new Observations(conditions, following, following, true))
                .isEmpty();
        if (!eligible && !following && !node.isExcluded()) {
            throw new Violation("a preference keeps " + node.id() + " from replacing a lost leader");
        }
        return isHot() && eligible;
    }

    private void setFollowing(boolean value) {
        following = value;
        if (world.wallClocks().degrades(node)) {
            schedule(0, this::reportStatus);
        }
    }

    void reportStatus() {
        node.deliver(new Event.LocalStatusChanged(replicaStatus()));
    }

    // ---------------------------------------------------------------- start and crash

    void onAgentStarted() {
        following = false;
        if (doubt.equals(Optional.of(Doubt.POWER_FAILURE))) {
            node.deliver(new Event.ColdStarted(COLD_START_WAIT));
        }
        replication.onAgentStarted();
        reportStatus();
    }

    void onAgentCrash() {
        doubt = doubt.or(() -> Optional.of(Doubt.AGENT_CRASH));
        forgetAcknowledged();
        if (world.isEnabled(Fault.LOST_ACKNOWLEDGED_ENTRIES) && replication.isReplicating()) {
            replica().ifPresent(data -> data.loseUnsyncedEntries(random.between(0, 3)));
        }
        leaderController.onAgentCrash();
        replication.onAgentCrash();
    }

    /** Handles a power cut, which may lose entries that were not synced. */
    void onPowerCut() {
        doubt = world.mutation().hidesPowerFailure() ? Optional.empty() : Optional.of(Doubt.POWER_FAILURE);
        lostPowerAt = time.now();
        if (world.isEnabled(Fault.LOST_TAIL)
                && replica().filter(data -> data.losePageCache(random)).isPresent()) {
            world.stats().count(Fault.LOST_TAIL);
        }
    }

    /** Records that the node serves, or has caught up with a leader. */
    void onRecovered() {
        doubt = Optional.empty();
    }

    /** Returns the time of the host's last power cut, or -1. */
    long lostPowerAt() {
        return lostPowerAt;
    }

    // ---------------------------------------------------------------- standby

    /** Performs periodic work. Called every 10 to 40 ms. */
    void tick() {
        replica().ifPresent(data -> data.syncEvery(SYNC_INTERVAL, time.now()));
        if (service.isListening()) {
            onRecovered();
        }
        if (service.isRunning()) {
            reportStatus();
            leaderController.checkStandbys();
        }
    }

    boolean stall(long nanos) {
        world.faultHistory().recordReplicationFault(node.id());
        replication.stall(nanos);
        return true;
    }

    /** Makes the standby's mfsmaster crash. Returns false if the standby was not hot. */
    boolean crashStandbyMaster() {
        boolean wasHot = isHot();
        if (wasHot) {
            replication.onStandbyExit();
            reportStatus();
        }
        return wasHot;
    }

    /** Deletes the replica. A new one can only be built from a leader. */
    boolean loseReplica() {
        return injectReplicaFault(replication::loseReplica);
    }

    /** Corrupts the replica: mfsmaster can no longer load it, but its entries remain readable. */
    boolean corruptReplica() {
        return injectReplicaFault(replication::corruptReplica);
    }

    /** Cuts off the end of the log, as after damage to a file. A node that is being elected is spared. */
    boolean loseLastEntries() {
        return node.isResponsiveFor(0)
                && node.view()
                        .filter(view ->
                                view.campaignStage().isEmpty() && view.leading().isEmpty())
                        .isPresent()
                && injectReplicaFault(() -> {
                    onAcknowledged();
                    replication.stopStandby();
                    replica().orElseThrow().loseUnsyncedEntries(random.between(1, 30));
                });
    }

    private boolean injectReplicaFault(Runnable fault) {
        if (!node.isUp() || service.isRunning() || replica().isEmpty()) {
            return false;
        }
        world.faultHistory().recordFault(node.id());
        fault.run();
        reportStatus();
        return true;
    }

    // ---------------------------------------------------------------- actions

    void execute(Action action) {
        switch (action) {
            case Action.Follow(NodeId leader, Lineage lineage) -> {
                replication.follow(leader, lineage);
                setFollowing(true);
                fetchGeneration++;
            }
            case Action.LoseLeader _ -> setFollowing(false); // The standby keeps replicating from its previous leader.
            case Action.FetchTail(NodeId from, Position upTo) -> fetch(from, upTo);
            case Action.TruncateLog(long fromVersion, long _) -> replication.truncate(fromVersion);
            default -> leaderController.execute(action);
        }
    }

    private void fetch(NodeId from, Position upTo) {
        boolean slow = world.isEnabled(Fault.SLOW_FETCH);
        if (slow) {
            world.stats().count(Fault.SLOW_FETCH);
        }
        int current = ++fetchGeneration;
        schedule(slow ? random.millis(1, 1500) : random.millis(0.5, 10), () -> {
            if (fetchGeneration
                    == current) { // Cancelled if this node has since followed a leader, become leader or started
                // another fetch.
                completeFetch(from, upTo);
            }
        });
    }

    private void completeFetch(NodeId from, Position upTo) {
        SimNode peer = world.node(from);
        Optional<SimReplica> remote = peer.runtime().replica();
        boolean available = isHot()
                && peer.isResponsive()
                && world.network().isConnected(node.id(), from)
                && remote.filter(data -> peer.runtime().reportedEnd(data) >= upTo.version())
                        .filter(data -> data.lineage()
                                        .relationOf(replica().orElseThrow().position())
                                instanceof Lineage.Relation.Prefix)
                        .isPresent();
        if (!available) {
            node.deliver(new Event.TailFailed(from, "the peer is unreachable or its history has diverged"));
            return;
        }
        SimReplica local = replica().orElseThrow();
        SimChangelog tail = remote.orElseThrow().log();
        if (local.log().nextVersion() < upTo.version()) { // A leader may have sent these entries in the meantime.
            world.invariants().onReplicationStarted(node.id(), local.log(), from, tail);
            local.log().extendFrom(tail, (int) upTo.version() - 1);
        }
        Lineage fetched = remote.get().lineage().fetchedUpTo(upTo);
        if (fetched.epoch() > local.epoch()) {
            local.setLineage(fetched);
        }
        world.invariants().onCaughtUp(node);
        node.deliver(new Event.TailFetched(replicaStatus()));
    }

    void cancelFetch() {
        fetchGeneration++;
    }

    /** Schedules a task, which is dropped if the agent exits first. */
    void schedule(long delay, Runnable work) {
        int incarnation = node.incarnation();
        time.schedule(delay, () -> {
            if (node.incarnation() == incarnation) {
                work.run();
            }
        });
    }
}
