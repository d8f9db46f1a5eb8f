package org.mfsha.agent.role;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.mfsha.agent.backup.archive.ActiveFiles;
import org.mfsha.agent.backup.archive.ArchiveService;
import org.mfsha.agent.backup.verify.VerifyService;
import org.mfsha.agent.backup.verify.VerifyTarget;
import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.cluster.StepDown;
import org.mfsha.agent.leader.ActiveMaster;
import org.mfsha.agent.leader.ReplayBarrier;
import org.mfsha.agent.leader.tasks.LeaderContext;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.standby.CandidateHost;
import org.mfsha.agent.standby.StandbyController;
import org.mfsha.agent.standby.StandbyReadiness;
import org.mfsha.agent.standby.loading.ReplicaBuilder;
import org.mfsha.agent.standby.loading.StandbySwap;
import org.mfsha.agent.standby.loading.UnmanagedMaster;
import org.mfsha.agent.standby.state.DiskData;
import org.mfsha.agent.standby.state.EpochUndo;
import org.mfsha.agent.standby.state.ReplicaLifecycle;
import org.mfsha.agent.standby.state.ReplicaState;
import org.mfsha.agent.standby.state.ReplicaThread;
import org.mfsha.agent.standby.stream.LogFetchClient;
import org.mfsha.agent.standby.stream.LogFetchHandler;
import org.mfsha.agent.standby.upkeep.FormatExaminer;
import org.mfsha.agent.standby.upkeep.InterposerRepair;
import org.mfsha.agent.standby.upkeep.RealSizeRefresher;
import org.mfsha.agent.standby.upkeep.ReloadLimit;
import org.mfsha.agent.standby.upkeep.SessionListPoller;
import org.mfsha.agent.takeover.ReservationTransfer;
import org.mfsha.agent.takeover.Takeover;
import org.mfsha.agent.vip.MasterFirewall;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.ReplicaStatus.Doubt;
import org.mfsha.core.replica.Eligibility.Condition;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.core.replica.Step;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;
import org.mfsha.moosefs.wire.DownloadLimit;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Key;
import org.mfsha.node.status.NodeReport.Serving;
import org.mfsha.node.status.ProblemRegistry;
import org.mfsha.node.status.RecoveryStatus;
import org.mfsha.node.storage.AcknowledgedPositionFile;
import org.mfsha.node.storage.ColdStartMarker;
import org.mfsha.node.storage.FinalDrainFile;
import org.mfsha.node.storage.FinalPositionFile;
import org.mfsha.node.storage.RejectedEntries;
import org.mfsha.node.storage.ReplicaContents;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.workers.Workers;

/**
 * Owns a candidate's metadata: creates the components that manage it, and handles the replication
 * requests of other agents. {@link StandbyController} implements the standby role and {@link LeaderController} the
 * leader role. Both run on the {@link ReplicaThread} and keep the current state in {@link ReplicaLifecycle}, so actions
 * do not block the caller. Thread-safe.
 */
public final class ReplicaController
        implements VerifyService.VerifySource, ArchiveService.ArchiveSource, AutoCloseable {
    private static final Logger LOG = System.getLogger(ReplicaController.class.getName());
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
    private static final int SCAN_TIMEOUT_MINUTES = 10;
    private static final Duration FINAL_FSYNC_TIMEOUT = Duration.ofSeconds(5);

    /**
     * How long this node waits for the other candidates after its host has lost power or crashed. It covers hosts that
     * boot at different speeds, and leaves most of the two minutes for which clients retry.
     */
    private static final Duration COLD_START_WAIT = Duration.ofSeconds(30);

    private volatile Config config;
    private final ReplicaDirStore store;
    private final EpochUndo epochUndo;
    private final DownloadLimit downloadLimit = new DownloadLimit(() -> config.value(Key.DOWNLOAD_BYTES_PER_SECOND));
    private final MasterLauncher launcher;
    private final MasterFirewall firewall;
    private final UnmanagedMaster unmanagedMaster;
    private final ReplyRecords replyRecords;
    private final ClusterState cluster;
    private final EventQueue events;

    private final ReplicaLifecycle lifecycle;
    private final ReplicaThread thread;
    private final StandbyController standbyController;
    private final LeaderController leaderController;
    private final Takeover takeover;
    private final Rollback rollback;
    private final FinalDrainFile drains;
    private final ReplicaReport report;
    private final InterposerRepair interposerRepair;

    /**
     * Connects the components without starting them.
     *
     * @param failed counted down after a fatal error; the process then exits
     * @param hostConditions supplies the conditions, other than those of the replica, that may prevent a takeover
     */
    public ReplicaController(
            Config config,
            CandidateHost host,
            ClusterState cluster,
            Network network,
            EventQueue events,
            StepDown stepDown,
            ProblemRegistry problems,
            CountDownLatch failed,
            LeaderContext leaderContext,
            Supplier<List<Condition>> hostConditions)
            throws IOException {
        var logFetchClient = new LogFetchClient(network, host.replyRecords());
        this.replyRecords = host.replyRecords();
        this.epochUndo = new EpochUndo(host.store());
        this.config = config;
        this.store = host.store();
        var builder = new ReplicaBuilder(store, host.launcher(), logFetchClient, downloadLimit);
        this.launcher = host.launcher();
        this.firewall = host.virtualIp().firewall();
        this.unmanagedMaster = host.unmanagedMaster();
        this.cluster = cluster;
        this.events = events;

        Path dataPath = config.local().dataPath();
        this.lifecycle = new ReplicaLifecycle(
                cluster.peers(), ColdStartMarker.open(dataPath), new AcknowledgedPositionFile(dataPath));
        this.drains = new FinalDrainFile(dataPath);
        this.thread = new ReplicaThread(failed::countDown);
        var readiness = new StandbyReadiness(cluster.peers(), () -> {
            List<Condition> found = new ArrayList<>(hostConditions.get());
            Reason.TAKEOVER_FAILED.addTo(found, takeover().blocker());
            Reason.INTERPOSER_INACTIVE.addTo(found, interposerBlocker());
            Reason.MOOSEFS_OUTDATED.addTo(found, builder.runningTooOldReason(lifecycle));
            Reason.AWAITING_ADOPTION.addTo(found, unmanagedMaster.blocker());
            return found;
        });
        this.standbyController = new StandbyController(
                () -> this.config,
                lifecycle,
                thread,
                host,
                builder,
                logFetchClient,
                () -> takeover().prepareInAdvance(),
                epochUndo,
                readiness,
                cluster,
                network,
                events,
                stepDown);
        this.leaderController = new LeaderController(
                lifecycle,
                thread,
                standbyController,
                host.virtualIp().announcements(),
                new ReservationTransfer(firewall, network),
                events);
        this.takeover = new Takeover(
                () -> this.config,
                host,
                cluster,
                events,
                leaderContext,
                lifecycle,
                thread,
                standbyController,
                leaderController.lease(),
                leaderController.reservations());
        this.rollback = new Rollback(
                lifecycle,
                thread,
                store,
                cluster.members(),
                cluster.view(),
                cluster.history(),
                events,
                host.connections());
        this.report = new ReplicaReport(
                lifecycle,
                host,
                builder,
                readiness,
                () -> cluster.view().synchronousNodes().contains(self()));
        problems.register(report::standbyProblems);
        this.interposerRepair = new InterposerRepair(launcher.interposerVerdict(), lifecycle, new ReloadLimit());
        problems.registerSingle(interposerRepair::problem);
    }

    /** Returns the rate limit that all of this node's checkpoint downloads share. */
    public DownloadLimit downloadLimit() {
        return downloadLimit;
    }

    /** Returns the final drain of the last leader that was stopped, which is evidence for a takeover. */
    public FinalDrainFile drains() {
        return drains;
    }

    /** Returns the executor of {@code mfsha rollback}. */
    public Rollback rollback() {
        return rollback;
    }

    /** Returns the executor of {@code mfsha reinit}. */
    public Reinit reinit() {
        return new Reinit(
                lifecycle,
                thread,
                standbyController,
                report,
                cluster.view(),
                cluster.peers(),
                store.archiveDirectory());
    }

    /** Returns the description of the replica for the status and the heartbeats. */
    public ReplicaReport report() {
        return report;
    }

    /** Returns the owner of the standby role. */
    public StandbyController standby() {
        return standbyController;
    }

    /** Returns the executor of the change from the standby role to the leader role. */
    public Takeover takeover() {
        return takeover;
    }

    /** Returns the owner of the leader role. */
    public LeaderController leader() {
        return leaderController;
    }

    /**
     * Scans the data on disk and starts building a replica from it. Returns when the scan is complete. The node must
     * not vote before then, because other nodes would assume that it has no data.
     *
     * @throws IOException if the scan takes longer than {@link #SCAN_TIMEOUT_MINUTES} minutes
     */
    public void start() throws IOException, InterruptedException {
        if (lifecycle.coldStart().isCold()) {
            LOG.log(Level.WARNING, "this host has lost power or crashed: its last changelog entries may be missing");
            events.post(new Event.ColdStarted(COLD_START_WAIT.toNanos()));
        }
        var scanned = new CountDownLatch(1);
        thread.run("scan the replicas on disk", () -> {
            try {
                store.newestReplicaDir().ifPresent(this::loadFromDisk);
                // The core must know this node's log position before it replies to another node.
                events.selfChanged();
            } finally {
                scanned.countDown();
            }
            standbyController.start();
        });
        if (!scanned.await(SCAN_TIMEOUT_MINUTES, TimeUnit.MINUTES)) {
            throw new IOException("could not read the newest replica within " + SCAN_TIMEOUT_MINUTES + " minutes");
        }
        thread.repeat(CHECK_INTERVAL, "run the periodic replica check", standbyController::check);
    }

    /** Returns the task that finds out which metadata format this host's mfsmaster writes. */
    public Workers.PeriodicTask formatCheck() {
        return new FormatExaminer(launcher, cluster.members(), cluster.peers())::examineIfNeeded;
    }

    /** Returns the task that repeats a self-test of the interposer that has not passed. */
    public Workers.PeriodicTask selfTest() {
        return interposerRepair::attempt;
    }

    /** Returns the task that keeps the copy of the leader's absent mounts current. */
    public Workers.PeriodicTask absentMountsCopy() {
        return () -> {
            takeover.absentMounts().refresh();
            return true; // With a backoff, the copy would be too old after the next takeover.
        };
    }

    /** Returns the task of a {@link SessionListPoller}. */
    public Workers.PeriodicTask sessionListPoll() {
        return new SessionListPoller(config).whileHot(lifecycle);
    }

    /** Returns the task of a {@link RealSizeRefresher}. */
    public Workers.PeriodicTask realSizeRefresh() {
        return new RealSizeRefresher(
                        lifecycle, cluster.history(), cluster.view(), launcher.saveRequest(), unmanagedMaster)
                .whileHot(lifecycle);
    }

    /** Sets the initial state from the newest replica directory that the agent found at startup. */
    private void loadFromDisk(Path replicaDir) {
        try {
            Lineage lineage = store.lineage(replicaDir);
            DiskData data = DiskData.scan(replicaDir, store.leaderLogs(lineage), lineage);
            DiskData found = epochUndo.withoutInterruptedTakeover(data);
            if (isDamagedLogOfCrashedLeader(found)) { // Nothing records where it has ended.
                var end = new Position(found.lineage().epoch(), Long.MAX_VALUE);
                lifecycle.acknowledged().include(end, found.lineage());
                lifecycle.acknowledged().save();
            }
            lifecycle.onScanned(found);
        } catch (IOException e) {
            String reason = "could not use the newest replica on disk: " + e.getMessage();
            report.onScanFailed(reason);
            LOG.log(Level.ERROR, reason, e);
        }
    }

    private boolean isDamagedLogOfCrashedLeader(DiskData data) {
        return lifecycle.coldStart().doubt().equals(Optional.of(Doubt.AGENT_CRASH))
                && data.cutoffVersion().isEmpty()
                && data.scanned().flatMap(ReplicaContents::damage).isPresent()
                && data.lineage()
                        .last()
                        .filter(last -> last.leader().equals(self()))
                        .isPresent();
    }

    /** Starts to rebuild the standby without its diverged entries; see {@link Action.TruncateLog}. */
    public void truncateLog(long fromVersion, long epoch) {
        thread.run(
                "discard the diverged changelog entries",
                () -> standbyController.truncate(new Step.Lost(fromVersion, epoch)));
    }

    /** Fsyncs the replicated changelog, on the calling thread. */
    public void fsync() throws IOException {
        StandbySwap.fsync(() -> lifecycle.state().ifFollowing());
    }

    /** Returns the replica status that this node reports to the core and to other nodes. */
    public ReplicaStatus status() {
        return standbyController.status();
    }

    /** Returns whether this node has a standby that has loaded its replica. Does not block. */
    public boolean isLoaded() {
        return lifecycle.state() instanceof ReplicaState.Hot;
    }

    private NodeId self() {
        return new NodeId(config.cluster().self().name());
    }

    /** Returns the changelog entries that this node's mfsmaster cannot replay. */
    public RejectedEntries rejectedEntries() {
        return store.rejectedEntries();
    }

    /** Applies a reloaded configuration. Some settings take effect immediately, others at the next takeover. */
    public void reconfigure(Config newConfig) {
        config = newConfig;
        thread.run(
                "update the hosts that may read the metadata",
                () -> firewall.allowMetaloggers(newConfig.metadataReaders()));
        thread.run("apply the reloaded replication settings", () -> {
            takeover.prepareInAdvance();
            lifecycle.state().ifServing().ifPresent(activeMaster -> activeMaster.setSyncMode(newConfig.synchronous()));
        });
    }

    /**
     * Signals the serving mfsmaster, if any, to reload its configuration if that has changed. A takeover in progress
     * finishes first.
     *
     * @return a future that completes when the signal has been sent
     */
    public CompletableFuture<Void> reloadMaster() {
        var done = new CompletableFuture<Void>();
        thread.run("reload mfsmaster's configuration", () -> {
            try {
                Optional<ActiveMaster> activeMaster = lifecycle.state().ifServing();
                if (activeMaster.isPresent()) {
                    firewall.revealClientCloses();
                    activeMaster.get().reloadIfChanged();
                }
                done.complete(null);
            } catch (IOException e) {
                done.completeExceptionally(e);
            }
        });
        return done;
    }

    /** Returns whether this node has no data that could become the cluster's metadata. */
    public boolean isBlank() {
        return lifecycle.state() instanceof ReplicaState.NoData
                && !standbyController.isBuildingReplica()
                && !unmanagedMaster.hasInstallation();
    }

    /**
     * Returns whether an existing MooseFS installation on this host may become the cluster's metadata but is not loaded
     * yet, so that its log position cannot be reported.
     */
    public boolean isImportingInstallation() {
        return lifecycle.state() instanceof ReplicaState.NoData
                && unmanagedMaster.mayImportData()
                && unmanagedMaster.hasImportPermit()
                && unmanagedMaster.hasInstallation();
    }

    private Optional<String> interposerBlocker() {
        return lifecycle
                .state()
                .ifHot()
                .filter(standby -> standby.interposerBlocker().isPresent())
                .map(standby -> standby.interposerDefect().isPresent()
                        ? "its interposer is inactive, so it could lose confirmed changes: solve the problem"
                                + " interposer-inactive"
                        : "its interposer has not passed the self-test, so it could lose confirmed changes");
    }

    /** Adds the handlers of the requests that concern this node's replica or its leadership. */
    public void addHandlers(RequestHandlers handlers) {
        var log = new LogFetchHandler(lifecycle::availableLog, replyRecords);
        handlers.add(Requests.FETCH_LOG, log::fetch)
                .addStreaming(Requests.SUBSCRIBE, standbyController.replicator().ackService()::serve)
                .add(
                        Requests.AWAIT_REPLAY,
                        version -> ReplayBarrier.reply(lifecycle.state().ifHot(), version))
                .add(
                        Requests.RESERVATIONS,
                        epoch -> leaderController.reservations().offered(epoch.value()))
                .add(Requests.ABSENT_MOUNTS, _ -> takeover.absentMounts().reply());
    }

    /** Returns the files to archive, or empty if this node is neither a hot standby nor the leader. */
    @Override
    public Optional<ActiveFiles> activeFiles() {
        return lifecycle.state().activeFiles();
    }

    @Override
    public Optional<Duration> registrationDuration() {
        return report.serving()
                .map(Serving::recovery)
                .filter(status -> status.phase() == RecoveryStatus.Phase.REGISTRATION)
                .map(status -> Duration.ofMillis(status.elapsedMillis()));
    }

    /** Deletes the segments of the leader log that contain only entries before {@code version}. */
    @Override
    public void dropEntriesBefore(long version) throws IOException {
        Optional<ActiveMaster> activeMaster = lifecycle.state().ifServing();
        if (activeMaster.isPresent()) {
            activeMaster.get().dropEntriesBefore(version);
        }
    }

    /**
     * Returns the hot standby to verify and the leader to compare it with, or empty if this node is not a hot standby
     * that follows a leader.
     */
    @Override
    public Optional<VerifyTarget> verifyTarget() {
        return lifecycle
                .state()
                .ifHot()
                .flatMap(standby -> lifecycle
                        .followedLeader()
                        .map(leader -> new VerifyTarget(
                                standby.replica().directory(),
                                standby.replica().checkpointVersion(),
                                standby.nextVersion(),
                                standby.replica().metadataId(),
                                standby.pid(),
                                leader.leader().id().name(),
                                leader.route())));
    }

    @Override
    public boolean isPaused() {
        return cluster.view().isPaused();
    }

    @Override
    public void markCorrupt(Path replicaDir) {
        thread.run(
                "quarantine a replica that differs from the leader's metadata",
                () -> standbyController.markCorrupt(replicaDir));
    }

    /** Stops all mfsmaster processes. The files remain on disk. */
    @Override
    public void close() throws IOException {
        leaderController.lease().killNow();
        thread.close(() -> {
            standbyController.close();
            switch (lifecycle.state()) {
                case ReplicaState.Hot(Standby standby) -> standby.close();
                case ReplicaState.Serving(var activeMaster) -> activeMaster.close();
                default -> {}
            }
        });
        Thread fsync = Workers.startVirtual("fsync", this::fsyncAfterClose);
        try {
            if (!fsync.join(FINAL_FSYNC_TIMEOUT)) {
                LOG.log(Level.WARNING, "the final fsync of the changelog did not finish in time");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void fsyncAfterClose() {
        try {
            // No final position is recorded with external election, because a second master may have acknowledged
            // changes at the same time.
            Optional<Position> end = config.cluster().isExternal()
                    ? Optional.empty()
                    : lifecycle.state().ifServing().flatMap(ActiveMaster::finalPosition);
            List<ChangelogFile> logs = lifecycle.state().availableLog().changelogs();
            if (!logs.isEmpty()) {
                DurableFile.fsyncFile(logs.getLast().file());
            }
            lifecycle.acknowledgeOwnLog();
            lifecycle.acknowledged().save();
            lifecycle.coldStart().onStopped();
            end.ifPresent(new FinalPositionFile(config.local().dataPath())::write);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not fsync the changelog after the stop: {0}", e.getMessage());
        }
    }
}
