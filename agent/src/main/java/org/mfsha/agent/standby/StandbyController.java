package org.mfsha.agent.standby;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.MissedTakeovers;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.cluster.StepDown;
import org.mfsha.agent.cluster.copies.CopyVerifier;
import org.mfsha.agent.leader.ActiveMaster;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.master.standby.LoadKilledException;
import org.mfsha.agent.master.standby.ReplicaLog;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.standby.loading.BuildExecutor;
import org.mfsha.agent.standby.loading.LogPreparation;
import org.mfsha.agent.standby.loading.ReplicaBuilder;
import org.mfsha.agent.standby.loading.ReplicaSources;
import org.mfsha.agent.standby.loading.StandbySwap;
import org.mfsha.agent.standby.loading.UnmanagedMaster;
import org.mfsha.agent.standby.state.DiskData;
import org.mfsha.agent.standby.state.EpochUndo;
import org.mfsha.agent.standby.state.FollowedLeader;
import org.mfsha.agent.standby.state.ReceivedLog;
import org.mfsha.agent.standby.state.ReplicaLifecycle;
import org.mfsha.agent.standby.state.ReplicaState;
import org.mfsha.agent.standby.state.ReplicaThread;
import org.mfsha.agent.standby.stream.LogFetchClient;
import org.mfsha.agent.standby.stream.TailFetch;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.ReplicaStatus.Doubt;
import org.mfsha.core.replica.AcknowledgedPosition;
import org.mfsha.core.replica.KnownLeader;
import org.mfsha.core.replica.LocalData;
import org.mfsha.core.replica.ReplicaCoordinator;
import org.mfsha.core.replica.ReplicaInputs;
import org.mfsha.core.replica.Step;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.wire.MasterRelease;
import org.mfsha.node.config.Config;
import org.mfsha.node.installation.MasterProcess;
import org.mfsha.node.storage.QuarantineMarker;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Implements the standby role by executing the steps that the core's {@link ReplicaCoordinator} chooses: builds
 * replicas and replicates the leader's changelog into them. Used only on the {@link ReplicaThread}, except for the
 * status queries and for {@link #follow}, {@link #onLeaderLost}, {@link #fetchTail} and {@link #abandonFetch}, which
 * return immediately.
 */
public final class StandbyController {
    private static final Logger LOG = System.getLogger(StandbyController.class.getName());

    /**
     * How often the controller checks whether a new leader has started to serve. It must poll, because the heartbeat
     * that shows this raises no event.
     */
    private static final Duration LEADER_POLL_INTERVAL = Duration.ofMillis(50);

    private static final int LEADER_POLLS = 60;

    private final Supplier<Config> config;
    private final ReplicaLifecycle lifecycle;
    private final ReplicaThread thread;
    private final ReplicaDirStore store;
    private final ReplicaBuilder builder;
    private final LogFetchClient logFetchClient;
    private final MasterLauncher launcher;
    private final ReplicaThread.Work prepareTakeover;
    private final UnmanagedMaster unmanagedMaster;
    private final EpochUndo epochUndo;
    private final StandbyReadiness readiness;
    private final EventQueue events;
    private final StepDown stepDown;
    private final ReplicaSources sources;
    private final ReplicaCoordinator coordinator = new ReplicaCoordinator();
    private final ReplicaInputs inputs;
    private final BuildExecutor buildExecutor = new BuildExecutor(buildListener(), BootClock::nanos);
    private final BackgroundSync backgroundSync = new BackgroundSync();
    private final CopyVerifier copies;
    private final Replicator replicator;
    private final LogPreparation preparation;

    /**
     * Incremented whenever the core names a new source of changelog entries. A fetch from an earlier generation is
     * abandoned.
     */
    private final AtomicInteger fetchGeneration = new AtomicInteger();

    private Optional<Step.Lost> reportedLoss = Optional.empty();
    private Step.Source buildSource = Step.Source.LEADER;
    private int skippedEntries;
    private boolean hasLostEntries;
    private boolean closed;

    /** @param prepareTakeover runs whenever a new standby has become hot */
    public StandbyController(
            Supplier<Config> config,
            ReplicaLifecycle lifecycle,
            ReplicaThread thread,
            CandidateHost host,
            ReplicaBuilder builder,
            LogFetchClient logFetchClient,
            ReplicaThread.Work prepareTakeover,
            EpochUndo epochUndo,
            StandbyReadiness readiness,
            ClusterState cluster,
            Network network,
            EventQueue events,
            StepDown stepDown) {
        this.config = config;
        this.lifecycle = lifecycle;
        this.thread = thread;
        this.store = host.store();
        this.builder = builder;
        this.logFetchClient = logFetchClient;
        this.launcher = host.launcher();
        this.copies = host.copies();
        this.prepareTakeover = prepareTakeover;
        this.unmanagedMaster = host.unmanagedMaster();
        this.epochUndo = epochUndo;
        this.readiness = readiness;
        this.events = events;
        this.stepDown = stepDown;
        var missed = new MissedTakeovers(cluster.history(), network);
        this.sources = new ReplicaSources(unmanagedMaster, builder, (epoch, changes) -> {
            missed.fetch(epoch, cluster.peers().reachableNodes());
            cluster.history().recordLoss(epoch, changes);
        });
        this.inputs =
                new AgentReplicaInputs(config, lifecycle, builder, unmanagedMaster, cluster.peers(), cluster.view());
        this.preparation = new LogPreparation(lifecycle, thread, store, builder, sources);
        builder.cancelLoadsWhile(buildExecutor::isObsolete);
        this.replicator = new Replicator(
                config,
                lifecycle,
                logFetchClient,
                unmanagedMaster,
                network,
                cluster.peers(),
                events,
                () -> builder.runningRelease(lifecycle.state()).map(MasterRelease::version),
                copies::observe);
    }

    /**
     * Starts the controller. It first reports lost entries that a previous run of the agent has left unreported, and
     * then builds the replica.
     */
    public void start() throws IOException {
        preparation.reportLosses();
        reconcile();
    }

    /** Starts following a leader and replicating its data. */
    public void follow(NodeId leader, Lineage lineage) {
        LOG.log(Level.INFO, "{0} is the leader in epoch {1}", leader, String.valueOf(lineage.epoch()));
        abandonFetch();
        thread.run("follow " + leader, () -> {
            lifecycle.follow(Optional.of(replicator.locate(new KnownLeader(leader, lineage))));
            Optional<MasterProcess> unmanaged = unmanagedMaster.disableAdoption();
            if (unmanaged.isPresent()) {
                LOG.log(
                        Level.ERROR,
                        "an unmanaged mfsmaster (pid {0}) is running in {1} "
                                + "although another node is the leader; stop it",
                        unmanaged.get().pid(),
                        unmanaged.get().directory());
                launcher.removeStaleVirtualIp();
            }
            lifecycle.setRollback(Optional.empty());
            readiness.onNewLeader();
            store.rejectedEntries().clear();
            reconcileUntilServing(lifecycle.followedLeader().orElseThrow().leader(), LEADER_POLLS);
        });
    }

    private void reconcileUntilServing(KnownLeader leader, int polls) throws IOException {
        if (polls > 0 && !inputs.isServing(leader) && !closed) {
            thread.runAfter(
                    LEADER_POLL_INTERVAL,
                    () -> thread.run("follow " + leader.id(), () -> reconcileUntilServing(leader, polls - 1)));
        }
        reconcile();
    }

    /**
     * Handles the loss of contact with the leader. Replication from its mfsmaster continues for as long as entries
     * arrive.
     */
    public void onLeaderLost() {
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
    public void fetchTail(NodeId from, Position upTo) {
        int generation = fetchGeneration.incrementAndGet();
        thread.run("fetch changelog entries from " + from, () -> {
            Event result;
            try {
                Standby standby = lifecycle
                        .state()
                        .ifHot()
                        .orElseThrow(() -> new IOException("this node no longer has a hot standby"));
                new TailFetch(logFetchClient, from, upTo, copies::observe)
                        .applyTo(standby, () -> generation == fetchGeneration.get());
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
    public void reconcile() throws IOException {
        executeSteps();
        events.selfChanged();
    }

    private void executeSteps() throws IOException {
        boolean more = !lifecycle.isRollingBack() && !closed;
        while (more) {
            more = switch (nextStep()) {
                case Step.NoChange _ -> false;
                case Step.Wait(String reason) -> {
                    lifecycle.explain(reason);
                    yield false;
                }
                case Step.BuildReplica build -> {
                    startBuild(build);
                    yield false;
                }
                case Step.PrepareLog prepare -> {
                    preparation.start(prepare, this::onLogPrepared);
                    yield false;
                }
                case Step.Replicate _ -> {
                    // Closing a stream can append more entries, so decide again afterwards.
                    boolean hadStream = replicator.stream().isPresent();
                    replicator.stop();
                    if (!hadStream) {
                        replicator.start(this::onReplicationFailed);
                    }
                    yield hadStream || replicator.isReplicating();
                }
                case Step.StopReplicating _ -> {
                    replicator.stop();
                    yield true;
                }
                case Step.Discard(String reason, boolean committed) -> {
                    if (committed) {
                        stopFollowing(reason);
                    } else {
                        quarantine(ReplicaDirStore.DIVERGED, reason);
                    }
                    yield true;
                }
            };
        }
    }

    private void onLogPrepared(LogPreparation.Outcome outcome) throws IOException {
        if (outcome == LogPreparation.Outcome.OBSOLETE) {
            coordinator.onLogAbandoned();
        } else {
            coordinator.onLogPrepared(outcome == LogPreparation.Outcome.FAILED);
        }
        if (outcome == LogPreparation.Outcome.REPLACED) {
            // A running build is now useless: its directory has a lower number than the new one, so a restarted agent
            // would not choose it.
            buildExecutor.invalidate();
        }
        reconcile();
    }

    private Step nextStep() {
        return coordinator.next(
                localData(), lifecycle.followedLeader().map(FollowedLeader::leader), inputs, BootClock.nanos());
    }

    private LocalData localData() {
        return switch (lifecycle.state()) {
            case ReplicaState.NoData _ -> new LocalData.None();
            case ReplicaState.OnDisk(DiskData data) -> data.toLocalData();
            case ReplicaState.Receiving(ReceivedLog log) -> log.toLocalData(replicator.isReplicating());
            case ReplicaState.Hot(Standby standby) ->
                new LocalData.Standby(standby.position(), standby.replica().metadataId(), replicator.isReplicating());
            case ReplicaState.Serving _ -> new LocalData.Served();
        };
    }

    /** Stops replicating, and stops the standby if there is one. The files stay in use. */
    private void stopFollowing(String reason) throws IOException {
        replicator.stop();
        lifecycle.explain("rebuilding the replica: " + reason);
        if (lifecycle.state() instanceof ReplicaState.Hot(Standby standby)) {
            LOG.log(
                    Level.WARNING,
                    "stopping the standby on replica {0}: {1}",
                    standby.replica().directory(),
                    reason);
            standby.stop();
            lifecycle.unload(DiskData.of(standby));
        } else if (lifecycle.state() instanceof ReplicaState.Receiving(ReceivedLog log)) {
            LOG.log(Level.WARNING, "no longer storing entries in replica {0}: {1}", log.directory(), reason);
            lifecycle.unload(log.snapshot());
        }
    }

    /**
     * Closes the standby after a takeover that served no client, and removes the last epoch of the lineage and the
     * takeover entries from its replica. The data that preceded them is used to build a new replica.
     */
    public void undoTakeover(Standby standby, Lineage lineage, String reason) {
        recordRejectedEntry(standby);
        Lineage previousLineage = lineage.beforeLatestLog();
        long end = lineage.firstVersionOf(lineage.epoch());
        lifecycle.explain("rebuilding the replica after a failed takeover: " + reason);
        lifecycle.unload(DiskData.of(standby).truncatedAt(end, previousLineage));
        try {
            standby.close();
        } catch (IOException | RuntimeException e) {
            LOG.log(Level.ERROR, "could not close the standby after the failed takeover", e);
        }
        var marker = new QuarantineMarker(end, "the takeover for epoch " + lineage.epoch() + " failed: " + reason);
        epochUndo.add(standby.replica().directory(), marker, previousLineage);
    }

    /** Rebuilds the standby without the given entries, which stay in the replaced files. */
    public void truncate(Step.Lost lost) throws IOException {
        if (lifecycle.state() instanceof ReplicaState.Hot(Standby standby)
                && standby.replica().checkpointVersion() <= lost.fromVersion()) {
            String reason = "`mfsha failover` discards the diverged entries from version " + lost.fromVersion();
            stopFollowing(reason);
            DiskData data = DiskData.of(standby);
            lifecycle.replaceFiles(data.truncatedAt(lost.fromVersion(), data.lineage()));
            epochUndo.add(data.directory(), new QuarantineMarker(lost.fromVersion(), reason), data.lineage());
            data.close();
            sources.tryReportLostChanges(data, lost);
            reconcile();
        }
    }

    /**
     * Stops replicating and quarantines the replica, which is not part of the committed history. The replica must not
     * be used for a takeover or as a source of changelog entries.
     */
    void quarantine(String label, String reason) throws IOException {
        replicator.stop();
        ReplicaState before = lifecycle.state();
        Path directory = before.ifUnloaded()
                .map(DiskData::directory)
                .orElseGet(() -> before.ifHot().orElseThrow().replica().directory());
        if (before.ifHot().isEmpty()) {
            buildExecutor.invalidate(); // A running build may be loading a copy of these files.
        }
        lifecycle.discard();
        lifecycle.explain("rebuilding the replica: " + reason);
        try { // The marker invalidates the replica even if the agent exits before the directory is moved.
            new QuarantineMarker(0, reason).write(directory);
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not write the quarantine marker into an invalid replica directory", e);
        }
        StandbySwap.release(before);
        Path quarantinePath = store.archive(directory, label);
        LOG.log(Level.ERROR, "quarantined replica {0} as {1}: {2}", directory, quarantinePath, reason);
    }

    private void onReplicationFailed(BooleanSupplier isCurrentStream, String reason, boolean diverged) {
        thread.run("replace a replica that cannot continue to replicate", () -> {
            if (isCurrentStream.getAsBoolean()) {
                if (diverged) {
                    quarantine(ReplicaDirStore.DIFFERS, reason);
                } else {
                    stopFollowing(reason);
                    coordinator.onReplicationFailed();
                }
                reconcile();
            }
        });
    }

    private void startBuild(Step.BuildReplica step) {
        Optional<String> reason = builder.versions(lifecycle).installedTooOldReason();
        if (reason.isPresent()) {
            // mfsmaster would exit every time it tried to load the leader's checkpoint.
            lifecycle.explain(reason.get());
        } else {
            lifecycle.acknowledgeOwnLog(); // The build may find fewer entries in the files.
            Optional<DiskData> data = lifecycle.state().ifUnloaded();
            ReplicaSources.BuildRequest request = sources.buildRequest(step, data, lifecycle.followedLeader());
            String description = lifecycle.state().ifHot().isPresent()
                    ? request.description() + " to replace the current replica"
                    : request.description();
            if (buildExecutor.tryStart(description, request.build())) {
                lifecycle.explain("building a replica " + description);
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
            public void onFailed(long buildId, String description, Throwable failure) {
                thread.run("record a failed replica build", () -> onBuildFailed(buildId, description, failure));
            }
        };
    }

    private void onBuildSucceeded(long buildId, Standby standby) throws IOException, InterruptedException {
        if (!buildExecutor.finish(buildId, true) || closed || !StandbySwap.mayReplace(lifecycle.state(), standby)) {
            StandbySwap.discard(standby, store, "it is no longer needed");
            reconcile();
            return;
        }
        ReplicaState before = lifecycle.state();
        if (!commit(standby)) {
            buildExecutor.backOff();
            coordinator.onBuildFailed(buildSource);
            StandbySwap.discard(standby, store, "it could not be completed");
            reconcile();
            return;
        }
        Optional<Step.Lost> unreportedLoss =
                lostChanges(before).filter(lost -> !reportedLoss.equals(Optional.of(lost)));
        coordinator.onReplicaBuilt();
        stepDown.onLoaded(standby.loadTime());
        store.rejectedEntries().clear();
        lifecycle.explain("");
        LOG.log(
                Level.INFO,
                "hot standby is loaded at log position {0}, replica {1}",
                standby.position(),
                standby.replica().directory());
        var _ = standby.exited()
                .thenAccept(reason -> thread.run(
                        "handle the exit of the standby mfsmaster", () -> onStandbyFailed(standby, reason, false)));
        CompletableFuture<Void> lossReported = preparation.lossReported();
        try {
            // Replication starts before the old standby is released, because a large mfsmaster exits slowly.
            reconcile();
        } finally {
            StandbySwap.release(before); // Until the state changed, other threads could use the old data.
            Workers.startVirtual("quarantine", () -> {
                if (unreportedLoss.isPresent() && before instanceof ReplicaState.OnDisk(DiskData data)) {
                    sources.tryReportLostChanges(data, unreportedLoss.get());
                }
                var _ = lossReported.whenComplete((_, _) ->
                        thread.run("quarantine the replaced replicas", () -> quarantineOtherReplicas(standby)));
            });
        }
        prepareTakeover.run();
    }

    /** Completes a new replica, and returns whether it has replaced the current data. Replication continues in it. */
    private boolean commit(Standby standby) {
        if (lifecycle.state().ifFollowing().isPresent() && !StandbySwap.copyBacklog(lifecycle.state(), standby)) {
            return false;
        }
        return replicator.replaceLog(standby, () -> {
            boolean complete = StandbySwap.commit(
                    lifecycle.state(), standby, lifecycle.followedLeader().map(FollowedLeader::leader), inputs);
            if (complete) {
                lifecycle.onLoaded(standby);
            }
            return complete;
        });
    }

    /**
     * Returns the uncommitted entries in this node's current files. They may have been identified only after the last
     * build started, and thus not have been reported yet.
     */
    private Optional<Step.Lost> lostChanges(ReplicaState state) {
        return state instanceof ReplicaState.OnDisk(DiskData data)
                ? lifecycle
                        .followedLeader()
                        .flatMap(leader -> ReplicaCoordinator.lostEntries(data.toLocalData(), leader.leader(), inputs))
                : Optional.empty();
    }

    private void onBuildFailed(long buildId, String description, Throwable failure) throws IOException {
        if (buildExecutor.finish(buildId, false)) {
            String reason = Failures.message(failure);
            boolean rejected = store.rejectedEntries().blocking().isPresent();
            if (failure instanceof LoadKilledException || rejected || isMasterTooOld()) {
                coordinator.onBuildKilled();
            } else {
                coordinator.onBuildFailed(buildSource);
                if (buildSource == Step.Source.LOCAL_FILES) {
                    distrustLocalFiles(reason);
                }
            }
            lifecycle.explain("could not build a replica " + description + " (" + reason + "); retrying");
            events.selfChanged();
        } else {
            reconcile();
        }
    }

    /**
     * Scans the local files again, because they may be damaged, and reports the position that they really reach.
     * Otherwise other nodes would wait for entries that this node cannot provide.
     */
    private void distrustLocalFiles(String reason) throws IOException {
        if (lifecycle.state() instanceof ReplicaState.Receiving) {
            stopFollowing(reason);
        }
        if (!(lifecycle.state() instanceof ReplicaState.OnDisk(DiskData data))) {
            return;
        }
        try {
            lifecycle.replaceFiles(data.rescan());
            data.close();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not scan replica {0}: {1}", data.directory(), e.getMessage());
        }
    }

    /**
     * Stops using a log whose mfsmaster has exited or whose files have failed, and builds a new replica. Files with a
     * rejected entry are kept as this node's copy of the metadata: the entry can be skipped, and MooseFS 3 saves only
     * on the hour.
     */
    public void onStandbyFailed(ReplicaLog log, String reason, boolean filesFailed) throws IOException {
        if (lifecycle.state().ifFollowing().equals(Optional.of(log)) && !closed) {
            if (log instanceof Standby standby) {
                recordRejectedEntry(standby);
            }
            stopFollowing(reason);
            coordinator.onStandbyFailed(filesFailed);
            reconcile();
        }
    }

    /**
     * Returns whether the standby's mfsmaster is too old for the leader's metadata. If so, an entry that it rejects
     * does not show that the files are damaged, and they still count as a valid copy of the leader's metadata.
     */
    private boolean isMasterTooOld() {
        return builder.runningTooOldReason(lifecycle).isPresent();
    }

    /** Records the changelog entry, if any, that made the standby's mfsmaster exit. */
    private void recordRejectedEntry(Standby standby) {
        standby.rejectedEntry().ifPresent(store.rejectedEntries()::rejected);
    }

    /** Moves all replica directories except the current one to the quarantine. Metadata is never deleted here. */
    private void quarantineOtherReplicas(Standby current) throws IOException {
        if (!lifecycle.state().ifHot().equals(Optional.of(current))) {
            return; // The standby has already been stopped, so the other replicas may still be needed.
        }
        epochUndo.writePending(); // Write pending markers first, so that they move with their directories.
        Path directory = current.replica().directory();
        for (Path other : store.replicaDirsExcept(List.of(directory))) {
            if (isBuildingReplica() && other.compareTo(directory) > 0) {
                continue; // A standby that is outdated from its start already has a successor in preparation.
            }
            LOG.log(Level.INFO, "moved a replaced replica to {0}", store.archive(other, "replaced"));
        }
    }

    /**
     * Polls for conditions that raise no event: the replica is due for a rebuild, the leader has become reachable, or
     * the initial metadata may now be created or imported.
     */
    public void check() throws IOException {
        epochUndo.writePending();
        Optional<KnownLeader> leader = lifecycle
                .followedLeader()
                .map(FollowedLeader::leader)
                .filter(known -> config.get().cluster().node(known.id().name()).isPresent());
        if (leader.isPresent()) {
            lifecycle.follow(Optional.of(replicator.locate(leader.get())));
        }
        int skipped = store.rejectedEntries().skippedCount();
        if (skipped != skippedEntries) {
            skippedEntries = skipped;
            coordinator.onEntrySkipped();
        }
        ReplicaState before = lifecycle.state();
        executeSteps();
        fsyncInBackground();
        Optional<ReplicaLog> log = lifecycle.state().ifFollowing();
        boolean readinessChanged = log.isPresent() && readiness.check(log.get());
        if (lifecycle.state().ifServing().isPresent() || readiness.isCaughtUp()) {
            readinessChanged |= lifecycle.coldStart().doubt().isPresent();
            lifecycle.coldStart().onRecovered();
        }
        boolean hadLostEntries = hasLostEntries;
        hasLostEntries = status().doubt().equals(Optional.of(Doubt.ENTRIES_LOST));
        if (readinessChanged
                || hasLostEntries != hadLostEntries
                || !lifecycle.state().equals(before)) {
            events.selfChanged();
        }
        if (hasLostEntries) {
            saveAcknowledged();
        }
    }

    private void saveAcknowledged() {
        try {
            lifecycle.acknowledged().save();
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not record that this node lacks entries; retrying: {0}", e.getMessage());
        }
    }

    private void fsyncInBackground() {
        switch (lifecycle.state()) {
            case ReplicaState.Hot(Standby standby) -> fsyncInBackground(standby, standby.changelog());
            case ReplicaState.Receiving(ReceivedLog log) -> fsyncInBackground(log, log.changelog());
            case ReplicaState.Serving(ActiveMaster activeMaster) ->
                backgroundSync.fsync(activeMaster.changelogs().getLast(), activeMaster::markLeaderLogUnsynced);
            case ReplicaState.OnDisk(DiskData data)
            when !data.readableLogs().isEmpty() ->
                backgroundSync.fsync(data.readableLogs().getLast(), reason -> LOG.log(Level.ERROR, "{0}", reason));
            default -> {}
        }
    }

    private void fsyncInBackground(ReplicaLog log, ChangelogFile changelog) {
        backgroundSync.fsync(
                changelog,
                reason ->
                        thread.run("replace a replica after a failed fsync", () -> onStandbyFailed(log, reason, true)));
    }

    /**
     * Handles a replica that verification found to differ from the leader's metadata. If the hot standby still uses it,
     * the replica is quarantined and a new one is built from the leader. The replica must not be used for a takeover or
     * as a source of changelog entries.
     */
    public void markCorrupt(Path replicaDir) throws IOException {
        if (lifecycle.state() instanceof ReplicaState.Hot(Standby standby)
                && standby.replica().directory().equals(replicaDir)) {
            quarantine(
                    ReplicaDirStore.DIFFERS, "verification found that the replica differs from the leader's metadata");
            reconcile();
        }
    }

    /**
     * Returns the replica status that this node reports. The log position includes entries that have arrived but are
     * not appended yet: they are appended before another node fetches them or this node takes over.
     */
    public ReplicaStatus status() {
        // The acknowledgements are read before the position, so that an entry that has just arrived is not missed.
        long acknowledgedOnStream = replicator.ackService().ackSender().acknowledgedVersion();
        AcknowledgedPosition acknowledged = lifecycle.acknowledged().get();
        long received = replicator.ackService().ackSender().receivedVersion();
        ReplicaState state = lifecycle.state();
        ReplicaStatus status = state.status();
        Position appended = state instanceof ReplicaState.OnDisk ? lifecycle.finalPosition() : status.position();
        var position = new Position(appended.epoch(), Math.max(appended.version(), received));
        boolean lacksEntries =
                position.version() < acknowledgedOnStream || acknowledged.isMissingFrom(position, state.lineage());
        Optional<Doubt> doubt = lacksEntries
                ? Optional.of(Doubt.ENTRIES_LOST)
                : lifecycle.coldStart().doubt();
        return new ReplicaStatus(
                position,
                status.metadataId(),
                status.hot() && readiness.isReady(),
                (status.hot() || state instanceof ReplicaState.Receiving) && readiness.isCaughtUp(),
                state instanceof ReplicaState.Serving ? Optional.of(Doubt.SERVING) : doubt);
    }

    /** Abandons the fetch in progress, if any. Its result is not posted to the core. */
    public void abandonFetch() {
        fetchGeneration.incrementAndGet();
    }

    /** Returns whether a replica build is running. */
    public boolean isBuildingReplica() {
        return buildExecutor.isBusy() || preparation.isRunning();
    }

    /** Forgets the followed leader and abandons any replica build, because this node is about to take over. */
    public void leaveStandbyRole() {
        buildExecutor.abandon();
        lifecycle.follow(Optional.empty());
    }

    /** Returns the owner of the replication stream. */
    public Replicator replicator() {
        return replicator;
    }

    /** Stops replication. Builds that finish later are discarded. */
    public void close() {
        closed = true;
        replicator.stop();
    }
}
