package org.mfsha.core.simulation;

import java.util.Optional;
import java.util.OptionalLong;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.replica.KnownLeader;
import org.mfsha.core.replica.LocalData;
import org.mfsha.core.replica.ReplicaCoordinator;
import org.mfsha.core.replica.ReplicaInputs;
import org.mfsha.core.replica.Step;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.core.simulation.SimStats.ClusterEvent;

/**
 * Models how a candidate maintains its replica. The production {@link ReplicaCoordinator} decides each step. This class
 * executes the steps on an in-memory log, where the real agent uses files and an mfsmaster.
 */
final class SimStandbyController implements ReplicaInputs {
    private static final long METADATA_ID = 42;

    /** A standby that has received nothing for this long is not hot until it has caught up and synced its log. */
    private static final long MAX_LAG = 3_000 * SeededRandom.MILLI;

    /** Delay after a failed replica build; the same as in the real agent. */
    private static final long RETRY_DELAY = 2_000 * SeededRandom.MILLI;

    /**
     * A connection to one mfsmaster: the serial number of its start, the next version it will send, and the time it
     * last sent entries.
     */
    private record Stream(int serial, long next, long receivedAt) {}

    private final Simulation world;
    private final SimNode node;
    private final SimRuntime runtime;
    private final VirtualTime time;
    private final SeededRandom random;
    private Optional<SimReplica> replica = Optional.empty();
    private boolean corrupt;

    // In-memory state of the agent, which is lost in a crash.
    private ReplicaCoordinator coordinator = new ReplicaCoordinator();
    private Optional<KnownLeader> leader = Optional.empty();
    private boolean served;
    private boolean hot;
    private boolean receiving;
    private boolean replicating;
    private Optional<Stream> stream = Optional.empty();
    private Optional<NodeId> connectedTo = Optional.empty();

    /** The end of the leader's log when the stream was opened. */
    private long endAtConnect;

    private boolean building;
    private int buildGeneration;
    private int logGeneration;
    private long retryAt;

    private boolean rejoining;
    private long stalledUntil;

    SimStandbyController(Simulation world, SimNode node, SimRuntime runtime) {
        this.world = world;
        this.node = node;
        this.runtime = runtime;
        this.time = world.time();
        this.random = world.random();
    }

    // ---------------------------------------------------------------- queries

    Optional<SimReplica> replica() {
        return replica;
    }

    boolean isHot() {
        return hot;
    }

    boolean isReplicating() {
        return stream.isPresent();
    }

    long metadataId() {
        return METADATA_ID;
    }

    boolean isConnectedTo(SimNode other) {
        return stream.filter(open -> open.serial() == other.service().serial()).isPresent()
                && leader.filter(leading -> leading.id().equals(other.id())).isPresent();
    }

    // ---------------------------------------------------------------- events and faults

    void startWith(SimReplica data) {
        replica = Optional.of(data);
    }

    void wipe() {
        replica = Optional.empty();
        corrupt = false;
    }

    void onAgentStarted() {
        resetMemoryState();
        int incarnation = node.incarnation();
        time.schedule(random.millis(1, 30), () -> poll(incarnation));
    }

    void onAgentCrash() {
        rejoining = true;
        resetMemoryState();
    }

    private void resetMemoryState() {
        coordinator = new ReplicaCoordinator();
        leader = Optional.empty();
        retryAt = 0;
        stopStandby();
    }

    void follow(NodeId id, Lineage lineage) {
        leader = Optional.of(new KnownLeader(id, lineage));
        served = false;
    }

    /** Stops acting as a standby, because this node is about to serve its replica. */
    void stopFollowing() {
        leader = Optional.empty();
        stopStandby();
    }

    /** Marks the standby's mfsmaster as stopped, cancels any replica build, and stops replicating. */
    void stopStandby() {
        building = false;
        buildGeneration++;
        stopLog();
    }

    private void stopLog() {
        hot = false;
        receiving = false;
        logGeneration++;
        stopReplicating();
    }

    /** Handles the exit of the standby's mfsmaster. */
    void onStandbyExit() {
        stopStandby();
        coordinator.onStandbyFailed(false);
    }

    /** Deletes the replica. A new one can only be built from a leader. */
    void loseReplica() {
        stopStandby();
        replica = Optional.empty();
    }

    /** Corrupts the replica: mfsmaster can no longer load it, but its entries remain readable. */
    void corruptReplica() {
        stopStandby();
        corrupt = true;
    }

    /** Discards the diverged entries of a hot standby, which must then be rebuilt. */
    void truncate(long fromVersion) {
        if (hot) {
            stopStandby();
            replica.orElseThrow().log().truncate((int) fromVersion - 1);
            world.faultHistory().recordFault(node.id());
            runtime.reportStatus();
        }
    }

    /** Blocks entries from the leader for the given duration. */
    void stall(long nanos) {
        stalledUntil = time.now() + nanos;
    }

    void unstall() {
        stalledUntil = 0;
    }

    private void poll(int incarnation) {
        if (node.incarnation() != incarnation || !node.hasReplica()) {
            return;
        }
        if (node.isResponsive()) {
            runtime.tick();
            if (!node.service().isRunning()) {
                served |= leader.filter(this::isServing).isPresent();
                runSteps();
                if (replicating && time.now() >= stalledUntil) {
                    replicate(leader.orElseThrow());
                }
            }
        }
        time.schedule(random.millis(10, 40), () -> poll(incarnation));
    }

    // ---------------------------------------------------------------- steps

    private void runSteps() {
        boolean hasNextStep = true;
        while (hasNextStep) {
            hasNextStep = switch (coordinator.next(localData(), leader, this, time.now())) {
                case Step.NoChange _, Step.Wait _ -> false;
                case Step.BuildReplica(Step.Source source, Optional<Step.Lost> lost) -> {
                    build(source, lost);
                    yield false;
                }
                case Step.PrepareLog prepare -> {
                    prepareLog(prepare);
                    yield false;
                }
                case Step.Replicate _ -> {
                    replicating = true;
                    yield true;
                }
                case Step.StopReplicating _ -> {
                    receiveInFlightEntries();
                    stopReplicating();
                    yield true;
                }
                case Step.Discard(String _, boolean isValidHistory) -> {
                    discard(isValidHistory);
                    yield true;
                }
            };
        }
    }

    /** Receives the previous leader's last entries, which may already be buffered on this host. */
    private void receiveInFlightEntries() {
        SimNode old = world.node(connectedTo.orElse(node.id()));
        stream.filter(open -> isReachable(old) && open.serial() == old.service().serial())
                .ifPresent(open -> receive(open, old));
    }

    private LocalData localData() {
        if (replica.isEmpty()) {
            return new LocalData.None();
        }
        if (receiving) {
            return new LocalData.Log(
                    replica.get().lineage(), replica.get().log().nextVersion(), METADATA_ID, replicating);
        }
        return hot
                ? new LocalData.Standby(replica.get().position(), METADATA_ID, replicating)
                : new LocalData.Files(replica.get().lineage(), OptionalLong.empty(), METADATA_ID);
    }

    private void stopReplicating() {
        replicating = false;
        stream = Optional.empty();
    }

    private void discard(boolean isValidHistory) {
        stopStandby();
        if (!isValidHistory) {
            world.stats().count(ClusterEvent.QUARANTINE);
            wipe();
        }
        runtime.reportStatus();
    }

    // ---------------------------------------------------------------- replica builds

    private void prepareLog(Step.PrepareLog step) {
        int generation = logGeneration;
        KnownLeader from = leader.orElseThrow();
        runtime.schedule(random.millis(5, 100), () -> {
            if (generation != logGeneration || hot) {
                coordinator.onLogAbandoned();
                return;
            }
            Optional<SimReplica> prepared = step.source() == Step.Source.LEADER ? downloadFrom(from) : replica;
            coordinator.onLogPrepared(prepared.isEmpty());
            prepared.ifPresent(data -> {
                if (step.source() == Step.Source.LEADER) {
                    world.stats().count(ClusterEvent.REBUILD);
                    world.invariants().onCaughtUp(node);
                    corrupt = false;
                    cancelBuild();
                } else if (dropLostEntries(step.lost())) {
                    cancelBuild();
                }
                data.merge();
                replica = prepared;
                receiving = true;
                runtime.reportStatus();
            });
        });
    }

    private void cancelBuild() {
        building = false;
        buildGeneration++;
    }

    private void build(Step.Source source, Optional<Step.Lost> lost) {
        if (building || time.now() < retryAt) {
            return;
        }
        building = true;
        int generation = ++buildGeneration;
        Optional<KnownLeader> from = leader;
        runtime.schedule(random.millis(20, 300), () -> {
            if (generation == buildGeneration) {
                if (source == Step.Source.LEADER) {
                    load(generation, downloadFrom(from.orElseThrow()));
                } else {
                    buildFromLocalFiles(receiving ? Optional.empty() : lost);
                }
            }
        });
    }

    private void buildFromLocalFiles(Optional<Step.Lost> lost) {
        if (corrupt) {
            onBuildFailed(Step.Source.LOCAL_FILES);
            return;
        }
        dropLostEntries(lost);
        replica.orElseThrow().merge();
        activate(replica.get());
    }

    private boolean dropLostEntries(Optional<Step.Lost> lost) {
        SimChangelog log = replica.orElseThrow().log();
        Optional<Step.Lost> present = lost.filter(beyond -> beyond.fromVersion() < log.nextVersion());
        present.ifPresent(beyond -> {
            world.stats().count(ClusterEvent.QUARANTINE);
            log.truncate((int) beyond.fromVersion() - 1);
        });
        return present.isPresent();
    }

    /**
     * Returns a copy of the leader's current data; empty if the leader is unreachable or does not serve the epoch that
     * this node follows.
     */
    private Optional<SimReplica> downloadFrom(KnownLeader from) {
        SimNode serving = world.node(from.id());
        return isReachable(serving) && serving.service().epoch() == from.epoch()
                ? Optional.of(new SimReplica(
                        from.lineage(),
                        serving.runtime().replica().orElseThrow().log().copyAsCheckpoint()))
                : Optional.empty();
    }

    /** Loads a downloaded replica. It replaces the old replica only after mfsmaster has loaded it. */
    private void load(int generation, Optional<SimReplica> copy) {
        if (copy.isEmpty()) {
            onBuildFailed(Step.Source.LEADER);
            return;
        }
        runtime.schedule(random.millis(20, 300), () -> {
            if (generation == buildGeneration && receiving && !catchUp(copy.get())) {
                building = false;
            } else if (generation == buildGeneration) {
                world.stats().count(ClusterEvent.REBUILD);
                activate(copy.get());
                world.invariants().onCaughtUp(node);
            }
        });
    }

    /** Copies the entries that were received during the build, and returns whether the new replica may be used. */
    private boolean catchUp(SimReplica newReplica) {
        SimReplica current = replica.orElseThrow();
        if (!(current.lineage().relationOf(newReplica.position()) instanceof Lineage.Relation.Prefix)) {
            return false;
        }
        if (!world.mutation().dropsEntriesReceivedWhileLoading()) {
            newReplica.log().extendFrom(current.log(), current.log().size());
        }
        newReplica.setLineage(current.lineage());
        newReplica.merge();
        return true;
    }

    private void activate(SimReplica newReplica) {
        receiving = false;
        building = false;
        replica = Optional.of(newReplica);
        corrupt = false;
        hot = true;
        coordinator.onReplicaBuilt();
        runtime.reportStatus();
    }

    private void onBuildFailed(Step.Source source) {
        building = false;
        retryAt = time.now() + RETRY_DELAY;
        coordinator.onBuildFailed(source);
    }

    // ---------------------------------------------------------------- changelog streaming

    private boolean isReachable(SimNode other) {
        return other.service().isReachable() && world.network().isConnected(node.id(), other.id());
    }

    private void replicate(KnownLeader from) {
        SimNode serving = world.node(from.id());
        if (!isReachable(serving)
                || stream.filter(open -> open.serial() != serving.service().serial())
                        .isPresent()) {
            stream = Optional.empty();
        } else if (stream.isPresent()) {
            receive(stream.get(), serving);
        } else if (serving.service().epoch() == from.epoch()) {
            connect(from, serving);
        }
    }

    private void receive(Stream open, SimNode serving) {
        SimChangelog remote = serving.runtime().replica().orElseThrow().log();
        SimChangelog local = replica.orElseThrow().log();
        long end = remote.nextVersion() - random.between(0, 2);
        for (long version = open.next(); version < end; version++) {
            if (version > local.nextVersion() && !world.mutation().ignoresLogGaps()) {
                world.stats().count(ClusterEvent.GAP_FILLED);
                local.extendFrom(remote, (int) version - 1);
            }
            if (version >= local.nextVersion()) {
                local.append(version, remote.entryIdAt(version));
            }
        }
        stream = Optional.of(new Stream(open.serial(), Math.max(open.next(), end), time.now()));
        if (world.election().synchronousMode() != SynchronousStandbys.Mode.OFF) {
            long ackedVersion = local.nextVersion();
            runtime.onAcknowledged();
            if (!hot) {
                world.stats().count(ClusterEvent.ACK_WHILE_LOADING);
            }
            world.network()
                    .transmit(
                            node.id(),
                            serving.id(),
                            () -> serving.runtime()
                                    .leaderController()
                                    .onStandbyAck(node.id(), open.serial(), ackedVersion));
        }
        if (time.now() - open.receivedAt() >= MAX_LAG) {
            replica.get().fsync();
        }
        if (local.nextVersion() >= endAtConnect) {
            runtime.onRecovered();
        }
        world.invariants().onReplicated(node);
        runtime.reportStatus();
    }

    private void connect(KnownLeader from, SimNode serving) {
        SimChangelog remote = serving.runtime().replica().orElseThrow().log();
        SimReplica local = replica.orElseThrow();
        world.invariants().onReplicationStarted(node.id(), local.log(), from.id(), remote);
        local.setLineage(from.lineage());
        connectedTo = Optional.of(from.id());
        endAtConnect = remote.nextVersion();
        long first = firstStreamedVersion(local.log(), remote);
        stream = Optional.of(new Stream(serving.service().serial(), first, time.now() - MAX_LAG));
        if (rejoining) {
            rejoining = false;
            world.stats().count(ClusterEvent.REJOIN);
        }
        runtime.reportStatus();
    }

    /**
     * Returns the first version that the leader's mfsmaster sends. It may no longer have the entries that the standby
     * lacks, and skips them without an error.
     */
    private long firstStreamedVersion(SimChangelog local, SimChangelog remote) {
        long next = local.nextVersion();
        return random.chance(0.2) ? Math.clamp(next + random.between(-20, 20), 1, remote.nextVersion()) : next;
    }

    // ---------------------------------------------------------------- inputs of the coordinator

    @Override
    public boolean isServing(KnownLeader leading) {
        SimNode serving = world.node(leading.id());
        return isReachable(serving) && serving.service().epoch() >= leading.epoch();
    }

    @Override
    public boolean hasServed(KnownLeader leading) {
        return served;
    }

    @Override
    public OptionalLong leaderMetadataId() {
        return OptionalLong.of(METADATA_ID);
    }

    @Override
    public boolean isStandbyOutdated() {
        return false;
    }

    @Override
    public boolean standbyNeedsRestart() {
        return false;
    }

    @Override
    public boolean isFromUnmanagedMaster() {
        return false;
    }

    @Override
    public boolean hasUnfollowedUnmanagedMaster() {
        return false;
    }

    @Override
    public boolean mayImportMetadata() {
        return false;
    }

    @Override
    public boolean awaitsUnmanagedMaster() {
        return false;
    }

    @Override
    public boolean hasImportPermit() {
        return true;
    }

    @Override
    public boolean hasInstallation() {
        return false;
    }

    @Override
    public boolean mayCreateMetadata() {
        return false;
    }
}
