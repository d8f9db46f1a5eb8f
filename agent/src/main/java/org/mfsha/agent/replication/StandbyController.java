package org.mfsha.agent.replication;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.master.MasterProcess;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.serving.ActiveMaster;
import org.mfsha.agent.serving.ReplicaThread;
import org.mfsha.agent.storage.QuarantineMarker;
import org.mfsha.agent.storage.ReplicaDirStore;
import org.mfsha.agent.workers.Failures;
import org.mfsha.agent.workers.Workers;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.replica.KnownLeader;
import org.mfsha.core.replica.LocalData;
import org.mfsha.core.replica.ReplicaCoordinator;
import org.mfsha.core.replica.ReplicaInputs;
import org.mfsha.core.replica.Step;
import org.mfsha.linux.BootClock;

/**
 * Implements the standby role by executing the steps that the core's {@link ReplicaCoordinator} chooses: builds
 * replicas and replicates the leader's changelog into them. Used only on the {@link ReplicaThread}, except for the
 * status queries and for {@link #follow}, {@link #onLeaderLost}, {@link #fetchTail} and {@link #abandonFetch}, which
 * return immediately.
 */
final class StandbyController {
    private static final Logger LOG = System.getLogger(StandbyController.class.getName());

    private final Supplier<Config> config;
    private final SharedState shared;
    private final ReplicaThread thread;
    private final ReplicaDirStore store;
    private final ReplicaBuilder builder;
    private final LogFetchClient logFetchClient;
    private final MasterLauncher launcher;
    private final ReplicaThread.Work prepareTakeover;
    private final UnmanagedMaster unmanagedMaster;
    private final EpochRollback rollback;
    private final StandbyReadiness readiness;
    private final EventQueue events;
    private final ReplicaSources sources;
    private final ReplicaCoordinator coordinator = new ReplicaCoordinator();
    private final ReplicaInputs inputs;
    private final BuildExecutor buildExecutor = new BuildExecutor(buildListener(), BootClock::nanos);
    private final BackgroundSync backgroundSync = new BackgroundSync();
    private final Replicator replicator;

    /**
     * Incremented whenever the core names a new source of changelog entries. A fetch from an earlier generation is
     * abandoned.
     */
    private final AtomicInteger fetchGeneration = new AtomicInteger();

    private Optional<Step.Lost> reportedLoss = Optional.empty();
    private Step.Source buildSource = Step.Source.LEADER;
    private boolean closed;

    /** @param prepareTakeover runs whenever a new standby has become hot */
    StandbyController(
            Supplier<Config> config,
            SharedState shared,
            ReplicaThread thread,
            ReplicaDirStore store,
            ReplicaBuilder builder,
            LogFetchClient logFetchClient,
            MasterLauncher launcher,
            ReplicaThread.Work prepareTakeover,
            UnmanagedMaster unmanagedMaster,
            EpochRollback rollback,
            StandbyReadiness readiness,
            Cluster cluster) {
        this.config = config;
        this.shared = shared;
        this.thread = thread;
        this.store = store;
        this.builder = builder;
        this.logFetchClient = logFetchClient;
        this.launcher = launcher;
        this.prepareTakeover = prepareTakeover;
        this.unmanagedMaster = unmanagedMaster;
        this.rollback = rollback;
        this.readiness = readiness;
        this.events = cluster.events();
        this.sources = new ReplicaSources(unmanagedMaster, builder, cluster.history()::recordLoss);
        this.inputs = new AgentReplicaInputs(config, shared, builder, unmanagedMaster, cluster);
        this.replicator = new Replicator(config, shared, logFetchClient, unmanagedMaster, cluster);
    }

    /** Starts following a leader and replicating its data. */
    void follow(NodeId leader, Lineage lineage) {
        LOG.log(Level.INFO, "{0} is the leader in epoch {1}", leader, String.valueOf(lineage.epoch()));
        abandonFetch();
        thread.run("follow " + leader, () -> {
            shared.followedLeader = Optional.of(replicator.locate(new KnownLeader(leader, lineage)));
            Optional<MasterProcess> unmanaged = unmanagedMaster.disableAdoption();
            if (unmanaged.isPresent()) {
                LOG.log(
                        Level.ERROR,
                        "an unmanaged mfsmaster (pid {0}) is running in {1} although another node is the leader; stop it",
                        unmanaged.get().pid(),
                        unmanaged.get().directory());
                launcher.removeStaleVirtualIp();
            }
            shared.rollback = Optional.empty();
            readiness.onNewLeader();
            store.rejectedEntries().clear();
            reconcile();
        });
    }

    /**
     * Handles the loss of contact with the leader. Replication from its mfsmaster continues for as long as entries
     * arrive.
     */
    void onLeaderLost() {
        LOG.log(Level.INFO, "no leader is reachable");
        thread.run("handle the loss of the leader", () -> {
            readiness.onLeaderLost();
            events.selfChanged();
        });
    }

    /**
     * Fetches entries from another node until the standby reaches {@code upTo}, or until a later action supersedes the
     * fetch.
     */
    void fetchTail(NodeId from, Position upTo) {
        int generation = fetchGeneration.incrementAndGet();
        thread.run("fetch changelog entries from " + from, () -> {
            Event result;
            try {
                Standby standby = shared.state
                        .ifHot()
                        .orElseThrow(() -> new IOException("this node no longer has a hot standby"));
                new TailFetch(logFetchClient, from, upTo).applyTo(standby, () -> generation == fetchGeneration.get());
                result = new Event.TailFetched(status());
            } catch (IOException e) {
                result = new Event.TailFailed(from, Failures.message(e));
            }
            // The core would mistake the result of an abandoned fetch for that of a later one.
            if (generation == fetchGeneration.get()) {
                events.post(result);
            }
        });
    }

    /**
     * Executes the steps that bring the local data in line with the followed leader, and notifies the core of the
     * resulting status.
     */
    void reconcile() throws IOException {
        executeSteps();
        events.selfChanged();
    }

    private void executeSteps() throws IOException {
        boolean more = shared.rollback.isEmpty();
        while (more) {
            more = switch (nextStep()) {
                case Step.NoChange _ -> false;
                case Step.Wait(String reason) -> {
                    shared.notReadyReason = reason;
                    yield false;
                }
                case Step.BuildReplica build -> {
                    startBuild(build);
                    yield false;
                }
                case Step.Replicate _ -> {
                    // Closing a session can append more entries, so decide again afterwards.
                    boolean hadSession = replicator.session().isPresent();
                    replicator.stop();
                    if (!hadSession) {
                        Standby standby = shared.state.ifHot().orElseThrow();
                        replicator.start(standby, sessionListener(standby, shared.followedLeader));
                    }
                    yield hadSession;
                }
                case Step.StopReplicating _ -> {
                    replicator.stop();
                    yield true;
                }
                case Step.Discard(String reason, boolean committed) -> {
                    Standby standby = shared.state.ifHot().orElseThrow();
                    if (committed) {
                        stopStandby(standby, reason);
                    } else {
                        quarantine(standby, ReplicaDirStore.DIVERGED, reason);
                    }
                    yield true;
                }
            };
        }
    }

    private Step nextStep() {
        return coordinator.next(
                localData(), shared.followedLeader.map(FollowedLeader::leader), inputs, BootClock.nanos());
    }

    private LocalData localData() {
        return switch (shared.state) {
            case ReplicaState.NoData _ -> new LocalData.None();
            case ReplicaState.OnDisk(DiskData data) -> data.toLocalData();
            case ReplicaState.Hot(Standby standby) ->
                new LocalData.Standby(standby.position(), standby.replica().metadataId(), replicator.isReplicating());
            case ReplicaState.Serving _ -> new LocalData.Served();
        };
    }

    private void stopStandby(Standby standby, String reason) throws IOException {
        replicator.stop();
        LOG.log(
                Level.WARNING,
                "stopping the standby on replica {0}: {1}",
                standby.replica().directory(),
                reason);
        shared.notReadyReason = "rebuilding the replica: " + reason;
        standby.stop();
        shared.state = new ReplicaState.OnDisk(DiskData.of(standby));
    }

    /** Rebuilds the standby without the given entries, which stay in the replaced files. */
    void truncate(Step.Lost lost) throws IOException {
        if (shared.state instanceof ReplicaState.Hot(Standby standby)
                && standby.replica().checkpointVersion() <= lost.fromVersion()) {
            String reason = "`mfsha failover` discards the diverged entries from version " + lost.fromVersion();
            stopStandby(standby, reason);
            DiskData data = DiskData.of(standby);
            shared.state = new ReplicaState.OnDisk(data.truncatedAt(lost.fromVersion(), data.lineage()));
            rollback.add(data.directory(), new QuarantineMarker(lost.fromVersion(), reason), data.lineage());
            data.close();
            sources.tryReportLostChanges(data, lost);
            reconcile();
        }
    }

    /**
     * Stops the standby and quarantines its replica, which is not part of the committed history. The replica must not
     * be used for a takeover or as a source of changelog entries.
     */
    void quarantine(Standby standby, String label, String reason) throws IOException {
        replicator.stop();
        shared.state = new ReplicaState.NoData();
        shared.notReadyReason = "rebuilding the replica: " + reason;
        try { // The marker invalidates the replica even if the agent exits before the directory is moved.
            new QuarantineMarker(0, reason).write(standby.replica().directory());
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not write the quarantine marker into an invalid replica directory", e);
        }
        standby.close();
        Path quarantinePath = store.archive(standby.replica().directory(), label);
        LOG.log(
                label.equals(ReplicaDirStore.REINIT) ? Level.INFO : Level.ERROR,
                "quarantined replica {0} as {1}: {2}",
                standby.replica().directory(),
                quarantinePath,
                reason);
    }

    private ReplicationSession.Listener sessionListener(Standby standby, Optional<FollowedLeader> leader) {
        return new ReplicationSession.Listener() {
            @Override
            public void onAdvanced() {
                events.selfChanged();
            }

            @Override
            public void onFailed(String reason, boolean diverged) {
                thread.run("replace a standby that cannot continue to replicate", () -> {
                    if (!shared.followedLeader.map(FollowedLeader::leader).equals(leader.map(FollowedLeader::leader))
                            || !shared.state.ifHot().equals(Optional.of(standby))) {
                        return; // The standby has already been replaced, or the leader has changed.
                    }
                    if (diverged) {
                        quarantine(standby, ReplicaDirStore.DIFFERS, reason);
                        reconcile();
                    } else {
                        onStandbyFailed(standby, reason);
                    }
                });
            }
        };
    }

    private void startBuild(Step.BuildReplica step) {
        Optional<String> reason = builder.versions(shared.leaderMasterVersion()).installedTooOldReason();
        if (reason.isPresent()) {
            shared.notReadyReason =
                    reason.get(); // mfsmaster would exit every time it tried to load the leader's checkpoint.
        } else if (!closed) {
            Optional<DiskData> data = shared.state instanceof ReplicaState.OnDisk(DiskData localData)
                    ? Optional.of(localData)
                    : Optional.empty();
            ReplicaSources.BuildRequest request = sources.buildRequest(step, data, shared.followedLeader);
            String description = shared.state.ifHot().isPresent()
                    ? request.description() + " to replace the current replica"
                    : request.description();
            if (buildExecutor.tryStart(description, request.build())) {
                shared.notReadyReason = "building a replica " + description;
                reportedLoss = step.lost();
                buildSource = step.source();
            }
        }
    }

    private BuildExecutor.BuildListener buildListener() {
        return new BuildExecutor.BuildListener() {
            @Override
            public void onBuilt(long buildId, Standby standby) {
                thread.run("activate the new replica", () -> StandbyController.this.onBuildSucceeded(buildId, standby));
            }

            @Override
            public void onFailed(long buildId, String description, String reason) {
                thread.run("record a failed replica build", () -> onBuildFailed(buildId, description, reason));
            }
        };
    }

    private void onBuildSucceeded(long buildId, Standby standby) throws IOException, InterruptedException {
        if (!buildExecutor.finish(buildId, true) || closed || !StandbySwap.mayReplace(shared.state, standby)) {
            StandbySwap.discard(standby, store, "it is no longer needed");
            return;
        }
        if (!commit(standby)) {
            buildExecutor.backOff();
            coordinator.onBuildFailed();
            StandbySwap.discard(standby, store, "it could not be completed");
            reconcile();
            return;
        }
        ReplicaState before = shared.state;
        Optional<Step.Lost> unreportedLoss = lostChanges().filter(lost -> !reportedLoss.equals(Optional.of(lost)));
        coordinator.onReplicaBuilt();
        store.rejectedEntries().clear();
        shared.state = new ReplicaState.Hot(standby);
        shared.notReadyReason = "";
        LOG.log(
                Level.INFO,
                "hot standby is loaded at log position {0}, replica {1}",
                standby.position(),
                standby.replica().directory());
        var _ = standby.exited()
                .thenAccept(reason ->
                        thread.run("handle the exit of the standby mfsmaster", () -> onStandbyFailed(standby, reason)));
        try {
            reconcile(); // Restarts replication first: clients are waiting, and a large mfsmaster exits slowly.
        } finally {
            StandbySwap.release(before); // Until the state changed, other threads could use the old data.
            Workers.startVirtual("quarantine", () -> {
                if (unreportedLoss.isPresent() && before instanceof ReplicaState.OnDisk(DiskData data)) {
                    sources.tryReportLostChanges(data, unreportedLoss.get());
                }
                thread.run("quarantine the replaced replicas", () -> quarantineOtherReplicas(standby));
            });
        }
        prepareTakeover.run();
    }

    /** Completes a new replica, and returns whether it may replace the current data. */
    private boolean commit(Standby standby) {
        if (shared.state instanceof ReplicaState.Hot current) {
            if (!StandbySwap.copyBacklog(current, standby)) {
                return false;
            }
            replicator.stopForRestart();
        }
        return StandbySwap.commit(shared.state, standby, shared.followedLeader.map(FollowedLeader::leader), inputs);
    }

    /**
     * Returns the uncommitted entries in this node's current files. They may have been identified only after the last
     * build started, and thus not have been reported yet.
     */
    private Optional<Step.Lost> lostChanges() {
        return nextStep() instanceof Step.BuildReplica(Step.Source _, Optional<Step.Lost> lost)
                ? lost
                : Optional.empty();
    }

    private void onBuildFailed(long buildId, String description, String reason) {
        if (buildExecutor.finish(buildId, false)) {
            shared.notReadyReason = "could not build a replica " + description + " (" + reason + "); retrying";
            if (buildSource == Step.Source.LOCAL_FILES && shared.state instanceof ReplicaState.OnDisk(DiskData data)) {
                rescan(data);
            }
            coordinator.onBuildFailed();
            events.selfChanged();
        }
    }

    /** Lowers the reported position if the files no longer reach it. Other nodes would wait for the missing entries. */
    private void rescan(DiskData data) {
        try {
            shared.state = new ReplicaState.OnDisk(data.rescan());
            data.close();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not scan replica {0}: {1}", data.directory(), e.getMessage());
        }
    }

    /** Stops and rebuilds a standby whose mfsmaster has exited or that cannot continue to replicate. */
    void onStandbyFailed(Standby standby, String reason) throws IOException {
        boolean current = shared.state instanceof ReplicaState.Hot(Standby hot) && hot == standby;
        if (current && !closed) {
            recordRejectedEntry(standby);
            stopStandby(standby, reason);
            coordinator.onStandbyFailed();
            reconcile();
        }
    }

    /** Records the changelog entry, if any, that made the standby's mfsmaster exit. */
    void recordRejectedEntry(Standby standby) {
        standby.master().rejectedEntry().ifPresent(store.rejectedEntries()::rejected);
    }

    /** Moves all replica directories except the current one to the quarantine. Metadata is never deleted here. */
    private void quarantineOtherReplicas(Standby current) throws IOException {
        if (!shared.state.ifHot().equals(Optional.of(current))) {
            return; // The standby has already been stopped, so the other replicas may still be needed.
        }
        rollback.writePending(); // Write pending markers first, so that they move with their directories.
        for (Path other : store.replicaDirsExcept(List.of(current.replica().directory()))) {
            LOG.log(Level.INFO, "moved a replaced replica to {0}", store.archive(other, "replaced"));
        }
    }

    /**
     * Polls for conditions that raise no event: the replica is due for a rebuild, the leader has become reachable, or
     * the initial metadata may now be created or imported.
     */
    void check() throws IOException {
        rollback.writePending();
        Optional<KnownLeader> leader = shared.followedLeader
                .map(FollowedLeader::leader)
                .filter(known -> config.get().cluster().node(known.id().name()).isPresent());
        if (leader.isPresent()) {
            shared.followedLeader = Optional.of(replicator.locate(leader.get()));
        }
        ReplicaState before = shared.state;
        executeSteps();
        fsyncInBackground();
        boolean readinessChanged =
                shared.state instanceof ReplicaState.Hot(Standby standby) && readiness.check(standby);
        if (shared.state.ifServing().isPresent() || readiness.isCaughtUp()) {
            shared.coldStart.onRecovered();
        }
        if (readinessChanged || !shared.state.equals(before)) {
            events.selfChanged();
        }
    }

    private void fsyncInBackground() {
        switch (shared.state) {
            case ReplicaState.Hot(Standby standby) ->
                backgroundSync.fsync(
                        standby.changelog(),
                        reason -> thread.run(
                                "replace a standby after a failed fsync", () -> onStandbyFailed(standby, reason)));
            case ReplicaState.Serving(ActiveMaster activeMaster) ->
                backgroundSync.fsync(activeMaster.changelogs().getLast(), activeMaster::markLeaderLogUnsynced);
            case ReplicaState.OnDisk(DiskData data)
            when !data.readableLogs().isEmpty() ->
                backgroundSync.fsync(data.readableLogs().getLast(), reason -> LOG.log(Level.ERROR, "{0}", reason));
            default -> {}
        }
    }

    /**
     * Handles a replica that verification found to differ from the leader's metadata. If the hot standby still uses it,
     * the replica is quarantined and a new one is built from the leader. The replica must not be used for a takeover or
     * as a source of changelog entries.
     */
    void markCorrupt(Path replicaDir) throws IOException {
        if (shared.state instanceof ReplicaState.Hot(Standby standby)
                && standby.replica().directory().equals(replicaDir)) {
            quarantine(
                    standby,
                    ReplicaDirStore.DIFFERS,
                    "verification found that the replica differs from the leader's metadata");
            reconcile();
        }
    }

    /**
     * Returns the replica status that this node reports. The log position includes entries that have arrived but are
     * not appended yet: they are appended before another node fetches them or this node takes over.
     */
    ReplicaStatus status() {
        ReplicaStatus status = shared.state.status();
        Position appended = shared.state instanceof ReplicaState.OnDisk ? shared.finalPosition() : status.position();
        long received = replicator.ackService().ackSender().receivedVersion();
        return new ReplicaStatus(
                new Position(appended.epoch(), Math.max(appended.version(), received)),
                status.metadataId(),
                status.hot() && readiness.isReady(),
                status.hot() && readiness.isCaughtUp());
    }

    /** Abandons the fetch in progress, if any. Its result is not posted to the core. */
    void abandonFetch() {
        fetchGeneration.incrementAndGet();
    }

    /** Returns whether a replica build is running. */
    boolean isBuildingReplica() {
        return buildExecutor.isBusy();
    }

    /** Forgets the followed leader and abandons any replica build, because this node is about to take over. */
    void leaveStandbyRole() {
        buildExecutor.abandon();
        shared.followedLeader = Optional.empty();
    }

    Replicator replicator() {
        return replicator;
    }

    /** Stops replication. Builds that finish later are discarded. */
    void close() {
        closed = true;
        replicator.stop();
    }
}
