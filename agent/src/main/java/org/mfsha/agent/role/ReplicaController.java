package org.mfsha.agent.role;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.mfsha.agent.backup.archive.ActiveFiles;
import org.mfsha.agent.backup.archive.ArchiveService;
import org.mfsha.agent.backup.verify.VerifyService;
import org.mfsha.agent.backup.verify.VerifyTarget;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.codec.PeerMessage.RecoveryReport;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.cluster.status.RecoveryStatus;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.Guide;
import org.mfsha.agent.config.Key;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.master.SwapWarning;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.replication.StandbyController;
import org.mfsha.agent.replication.StandbyReadiness;
import org.mfsha.agent.replication.loading.ReplicaBuilder;
import org.mfsha.agent.replication.loading.StandbySwap;
import org.mfsha.agent.replication.loading.UnmanagedMaster;
import org.mfsha.agent.replication.state.DiskData;
import org.mfsha.agent.replication.state.EpochUndo;
import org.mfsha.agent.replication.state.ReplicaLifecycle;
import org.mfsha.agent.replication.state.ReplicaState;
import org.mfsha.agent.replication.state.ReplicaThread;
import org.mfsha.agent.replication.stream.LogFetchClient;
import org.mfsha.agent.replication.stream.LogFetchHandler;
import org.mfsha.agent.replication.upkeep.FormatExaminer;
import org.mfsha.agent.replication.upkeep.InterposerRepair;
import org.mfsha.agent.replication.upkeep.RealSizeRefresher;
import org.mfsha.agent.replication.upkeep.ReloadLimit;
import org.mfsha.agent.replication.upkeep.SessionListPoller;
import org.mfsha.agent.serving.AckSubscription;
import org.mfsha.agent.serving.ActiveMaster;
import org.mfsha.agent.serving.ReplayBarrier;
import org.mfsha.agent.serving.ReservationTransfer;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.agent.storage.ColdStartMarker;
import org.mfsha.agent.storage.FinalPositionFile;
import org.mfsha.agent.storage.RejectedEntries;
import org.mfsha.agent.storage.ReplicaDirStore;
import org.mfsha.agent.workers.Failures;
import org.mfsha.agent.workers.Workers;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.replica.Eligibility.Condition;
import org.mfsha.core.replica.Eligibility.Reason;
import org.mfsha.core.replica.Step;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.takeover.replay.RejectedEntry;
import org.mfsha.moosefs.wire.DownloadLimit;
import org.mfsha.moosefs.wire.MasterRelease;

/**
 * Owns a candidate's metadata: creates the components that manage it, reports its state, and handles the replication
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

    /** Why the replica that the agent found at startup cannot be used, if that is the case. */
    private volatile Optional<String> scanFailure = Optional.empty();

    private volatile Config config;
    private final ReplicaDirStore store;
    private final EpochUndo epochUndo;
    private final DownloadLimit downloadLimit = new DownloadLimit(() -> config.value(Key.DOWNLOAD_BYTES_PER_SECOND));
    private final ReplicaBuilder builder;
    private final MasterLauncher launcher;
    private final VirtualIp virtualIp;
    private final UnmanagedMaster unmanagedMaster;
    private final Cluster cluster;
    private final ReplicaLifecycle lifecycle;
    private final ReplicaThread thread;
    private final StandbyReadiness readiness;
    private final StandbyController standbyController;
    private final LeaderController leaderController;
    private final Rollback rollback;

    /**
     * @param hostConditions supplies the conditions, other than those of the replica, that may prevent a takeover
     */
    public ReplicaController(
            Config config,
            ReplicaDirStore store,
            MasterLauncher launcher,
            VirtualIp virtualIp,
            KnownConnections knownConnections,
            UnmanagedMaster unmanagedMaster,
            Cluster cluster,
            Supplier<List<Condition>> hostConditions)
            throws IOException {
        var logFetchClient = new LogFetchClient(cluster.network()::request);
        this.epochUndo = new EpochUndo(store);
        this.config = config;
        this.store = store;
        this.builder = new ReplicaBuilder(store, launcher, logFetchClient, downloadLimit);
        this.launcher = launcher;
        this.virtualIp = virtualIp;
        this.unmanagedMaster = unmanagedMaster;
        this.cluster = cluster;
        this.lifecycle = new ReplicaLifecycle(
                cluster.peers(), ColdStartMarker.open(config.local().dataPath()));
        this.thread = new ReplicaThread(cluster.failed()::countDown);
        this.readiness = new StandbyReadiness(cluster.peers(), () -> {
            List<Condition> found = new ArrayList<>(hostConditions.get());
            Reason.TAKEOVER_FAILED.addTo(found, leader().blocker());
            Reason.INTERPOSER_INACTIVE.addTo(found, strictModeBlocker());
            Reason.MOOSEFS_OUTDATED.addTo(found, builder.runningTooOldReason(lifecycle));
            Reason.AWAITING_ADOPTION.addTo(found, unmanagedMaster.blocker());
            return found;
        });
        this.standbyController = new StandbyController(
                () -> this.config,
                lifecycle,
                thread,
                store,
                builder,
                logFetchClient,
                launcher,
                this::prepareTakeover,
                unmanagedMaster,
                epochUndo,
                readiness,
                cluster);
        this.rollback = new Rollback(lifecycle, thread, store, cluster, knownConnections);
        var roleChange = new RoleChange(
                lifecycle, thread, standbyController, unmanagedMaster, epochUndo, virtualIp, knownConnections);
        this.leaderController = new LeaderController(
                () -> this.config, roleChange, thread, store, launcher, virtualIp, knownConnections, cluster);
    }

    /** Returns the rate limit that all of this node's checkpoint downloads share. */
    public DownloadLimit downloadLimit() {
        return downloadLimit;
    }

    /** Returns the executor of {@code mfsha rollback}. */
    public Rollback rollback() {
        return rollback;
    }

    /**
     * Executes {@code mfsha reinit}: starts to build a new replica from the leader. The present one stays in use until
     * the new one is loaded, so this node can still take over, and keeps storing the leader's changes.
     */
    public String reinit(boolean dryRun) throws OperationException {
        try {
            return thread.call(Duration.ofSeconds(30), () -> startReinit(dryRun));
        } catch (IOException e) {
            throw new OperationException(Failures.message(e));
        } catch (InterruptedException e) {
            throw CoreClient.interrupted();
        }
    }

    private String startReinit(boolean dryRun) throws IOException {
        if (lifecycle.state() instanceof ReplicaState.Serving) {
            throw new IOException("this node is the leader: run the command when it is a standby");
        }
        NodeId leader = leaderForReinit();
        Standby standby = lifecycle
                .state()
                .ifHot()
                .orElseThrow(() -> new IOException("the replica is already being rebuilt: " + describeBuild()));
        if (dryRun) {
            return "The metadata will be downloaded again from " + leader + ", and loaded by a second mfsmaster.\n"
                    + "The present replica stays in use until then, and is moved to " + store.archiveDirectory() + ".";
        }
        standby.markSuperseded();
        standbyController.reconcile();
        return "downloading the metadata from " + leader;
    }

    private NodeId leaderForReinit() throws IOException {
        Optional<NodeId> leader = cluster.view().get().leader();
        if (leader.isEmpty() || cluster.peers().leaderPosition().isEmpty()) {
            throw new IOException("no other node is serving as the leader, so this node keeps its replica");
        }
        if (cluster.isPaused()) {
            throw new IOException("no replica is replaced during a pause: `mfsha status` shows when it ends");
        }
        return leader.get();
    }

    /**
     * Returns what {@link #reinit} is doing, or an empty string once the new replica is in use. Does not block.
     *
     * @throws OperationException if it cannot continue
     */
    public String reinitState() throws OperationException {
        if (lifecycle.state().ifHot().filter(standby -> !standby.isSuperseded()).isPresent()) {
            return "";
        }
        try {
            NodeId leader = leaderForReinit();
            String reason = lifecycle.notReadyReason();
            return reason.isEmpty() ? "waiting for " + leader : reason;
        } catch (IOException e) {
            throw new OperationException("the replica was not replaced: " + Failures.message(e));
        }
    }

    /** Returns the owner of the leader role. */
    public LeaderController leader() {
        return leaderController;
    }

    /**
     * Prepares a takeover in advance if there is a hot standby. Does nothing while the standby waits to adopt an
     * unmanaged mfsmaster, which must not be disturbed.
     */
    private void prepareTakeover() throws IOException {
        if (lifecycle
                .state()
                .ifHot()
                .filter(standby -> unmanagedMaster.sourceOf(standby).isEmpty())
                .isPresent()) {
            leaderController.prepareForTakeover();
        }
    }

    /**
     * Scans the data on disk and starts building a replica from it. Returns when the scan is complete. The node must
     * not vote before then, because other nodes would assume that it has no data.
     *
     * @throws IOException if the scan takes longer than {@link #SCAN_TIMEOUT_MINUTES} minutes
     */
    public void start() throws IOException {
        if (lifecycle.coldStart().isCold()) {
            LOG.log(Level.WARNING, "this host has lost power or crashed: its last changelog entries may be missing");
            cluster.events().post(new Event.ColdStarted(COLD_START_WAIT.toNanos()));
        }
        var scanned = new CountDownLatch(1);
        thread.run("scan the replicas on disk", () -> {
            try {
                store.newestReplicaDir().ifPresent(this::loadFromDisk);
                // The core must know this node's log position before it replies to another node.
                cluster.events().selfChanged();
            } finally {
                scanned.countDown();
            }
            standbyController.start();
        });
        try {
            if (!scanned.await(SCAN_TIMEOUT_MINUTES, TimeUnit.MINUTES)) {
                throw new IOException("could not read the newest replica within " + SCAN_TIMEOUT_MINUTES + " minutes");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while scanning the replicas on disk", e);
        }
        thread.repeat(CHECK_INTERVAL, "run the periodic replica check", standbyController::check);
        var formats = new FormatExaminer(launcher, cluster);
        Workers.startPeriodic("metadata-format", CHECK_INTERVAL, cluster.failed(), formats::examineIfNeeded);
        var repair = new InterposerRepair(launcher.interposerVerdict(), lifecycle, new ReloadLimit());
        Workers.startPeriodic("self-test", CHECK_INTERVAL, cluster.failed(), repair::attempt);
        new SessionListPoller(config).start("session-list", lifecycle, cluster);
        new RealSizeRefresher(lifecycle, cluster, launcher.saveRequest(), unmanagedMaster)
                .start("real-sizes", lifecycle, cluster);
    }

    /** Sets the initial state from the newest replica directory that the agent found at startup. */
    private void loadFromDisk(Path replicaDir) {
        try {
            Lineage lineage = store.lineage(replicaDir);
            DiskData data = DiskData.scan(replicaDir, store.leaderLogs(lineage), lineage);
            lifecycle.onScanned(epochUndo.withoutInterruptedTakeover(data));
        } catch (IOException e) {
            String reason = "could not use the newest replica on disk: " + e.getMessage();
            scanFailure = Optional.of(reason);
            LOG.log(Level.ERROR, reason, e);
        }
    }

    /** Starts following a leader and replicating its data. */
    public void follow(NodeId leader, Lineage lineage) {
        standbyController.follow(leader, lineage);
    }

    /** Handles the loss of contact with the leader. */
    public void onLeaderLost() {
        standbyController.onLeaderLost();
    }

    /** Starts fetching entries from another node, and posts the result to the core; see {@link Action.FetchTail}. */
    public void fetchTail(NodeId from, Position upTo) {
        standbyController.fetchTail(from, upTo);
    }

    /** Starts to rebuild the standby without its diverged entries; see {@link Action.TruncateLog}. */
    public void truncateLog(long fromVersion, long epoch) {
        thread.run(
                "discard the diverged changelog entries",
                () -> standbyController.truncate(new Step.Lost(fromVersion, epoch)));
    }

    /** Returns the lowest version at which the standby's log can be truncated, which is that of its checkpoint. */
    public long checkpointVersion() {
        return lifecycle
                .state()
                .ifHot()
                .map(standby -> standby.replica().checkpointVersion())
                .orElse(0L);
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

    /**
     * Returns why this node cannot take over immediately, most important first; empty if it can or is already serving.
     */
    public List<Condition> blockers() {
        return switch (lifecycle.state()) {
            case ReplicaState.Hot _ -> readiness.blockers();
            case ReplicaState.Serving _ -> List.of();
            default -> List.of(new Condition(Reason.NO_REPLICA, describeBuild()));
        };
    }

    private String describeBuild() {
        // A newer mfsmaster can probably replay an entry that an older one has rejected, so it must not be skipped.
        boolean tooOld = builder.runningTooOldReason(lifecycle).isPresent();
        return (tooOld
                                ? Optional.<RejectedEntry>empty()
                                : store.rejectedEntries().blocking())
                        .map(entry -> entry.describe() + ", see `mfsha skip-entry --help`; ")
                        .orElse("")
                + (lifecycle.state() instanceof ReplicaState.Receiving
                                && cluster.view().synchronousNodes().contains(self())
                        ? "it has all acknowledged changes; "
                        : "")
                + lifecycle.notReadyReason()
                + builder.progress().map(progress -> " (" + progress + ")").orElse("")
                + describeScanFailure();
    }

    private String describeScanFailure() {
        if (!(lifecycle.state() instanceof ReplicaState.NoData)
                || lifecycle.followedLeader().isPresent()) {
            return "";
        }
        return scanFailure
                .map(reason -> "; " + reason + "; if no other candidate has the metadata, see "
                        + Guide.TROUBLESHOOTING.section("Serve without mfsha"))
                .orElse("");
    }

    private NodeId self() {
        return new NodeId(config.cluster().self().name());
    }

    /** Returns how many entries before a version the standby's mfsmaster has yet to replay; 0 without a standby. */
    public long unreplayedBefore(long version) {
        long replayed = lifecycle.state().ifHot().map(Standby::replayedVersion).orElse(version);
        return Math.max(0, version - replayed);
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
                () -> virtualIp.allowMetaloggers(newConfig.metadataReaders()));
        thread.run("apply the reloaded replication settings", () -> {
            prepareTakeover();
            lifecycle.state().ifServing().ifPresent(activeMaster -> activeMaster.setSyncMode(newConfig.synchronous()));
        });
    }

    /**
     * Returns the recent mean time that a reply to a client waited for synchronous standbys, or empty if it was not
     * measured.
     */
    public Optional<Long> meanReplyWaitMicros() {
        return lifecycle.state().ifServing().flatMap(ActiveMaster::meanReplyWaitMicros);
    }

    /** Returns the state of the recovery after this node's takeover, or empty if this node is not serving. */
    public Optional<RecoveryReport> recovery() {
        return lifecycle
                .state()
                .ifServing()
                .map(activeMaster -> new RecoveryReport(activeMaster.takeoverEpoch(), activeMaster.recovery()));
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
                    virtualIp.revealClientCloses();
                    launcher.reloadIfChanged(
                            activeMaster.get().directory(), activeMaster.get().master());
                }
                done.complete(null);
            } catch (IOException e) {
                done.completeExceptionally(e);
            }
        });
        return done;
    }

    /** Returns the address and mount point of each client session in this node's standby. */
    public List<String> mounts() {
        return lifecycle.state().ifHot().map(Standby::mounts).orElse(List.of());
    }

    /** Returns the timestamp of this node's last entry before a version in Unix seconds, or empty if it is unknown. */
    public OptionalLong lastEntryTimeSeconds(long beforeVersion) {
        ReplicaState state = lifecycle.state();
        try {
            return state
                    .availableLog()
                    .readFrom(Math.min(beforeVersion, state.position().version()) - 1)
                    .stream()
                    .findFirst()
                    .map(ChangelogEntry::seconds)
                    .orElse(OptionalLong.empty());
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not read the last changelog entry", e);
            return OptionalLong.empty();
        }
    }

    /** Returns the {@link MasterRelease#text} of this node's mfsmaster, or an empty string if none has been started. */
    public String masterVersion() {
        return builder.runningRelease(lifecycle.state())
                .map(MasterRelease::text)
                .orElse("");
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

    /**
     * Returns the current problems of the serving master, or on a standby those that would affect clients after a
     * takeover.
     */
    public List<Problem> problems() {
        ReplicaState state = lifecycle.state();
        List<Problem> problems = new ArrayList<>();
        state.ifServing().map(ActiveMaster::problems).ifPresent(problems::addAll);
        state.ifHot().ifPresent(standby -> {
            standby.problem()
                    .map(ProblemId.STANDBY_TRACKING_INCOMPLETE::problem)
                    .ifPresent(problems::add);
            swapProblem(standby).map(ProblemId.STANDBY_SWAPPED::problem).ifPresent(problems::add);
            standby.master()
                    .interposerProblem()
                    .map(ProblemId.INTERPOSER_INACTIVE::problem)
                    .ifPresent(problems::add);
        });
        launcher.interposerVerdict()
                .problem()
                .map(ProblemId.CHECK_FAILED::problem)
                .ifPresent(problems::add);
        return problems;
    }

    /** Returns why the standby could not keep the promise of strict mode as the leader. */
    private Optional<String> strictModeBlocker() {
        Optional<Standby> inactive = lifecycle.state().ifHot().filter(Standby::lacksInterposer);
        return inactive.isPresent() && config.synchronous() == SynchronousStandbys.Mode.STRICT
                ? Optional.of("SYNCHRONOUS is strict, but its interposer is inactive: solve the problem"
                        + " interposer-inactive, or set SYNCHRONOUS = on and run `mfsha reload` on that node")
                : Optional.empty();
    }

    private static Optional<String> swapProblem(Standby standby) {
        try {
            return SwapWarning.forStandby(standby.pid(), Path.of("/proc"));
        } catch (IOException _) {
            return Optional.empty(); // mfsmaster has just exited, which is reported separately.
        }
    }

    /** Returns why this node's serving mfsmaster terminated, if it did so within the last day and was not killed. */
    public Optional<String> recentTermination() {
        return leaderController.recentTermination();
    }

    /** Returns whether {@link #handle} handles requests with this name. */
    public boolean canHandle(String request) {
        return request.equals(LogFetchHandler.REQUEST)
                || request.equals(AckSubscription.REQUEST)
                || request.equals(ReplayBarrier.REQUEST)
                || request.equals(ReservationTransfer.REQUEST);
    }

    /** Handles another agent's request for changelog entries, acknowledgements, reservations or the replay. */
    public void handle(String request, InputStream body, OutputStream response) throws IOException {
        if (request.equals(AckSubscription.REQUEST)) {
            standbyController.replicator().ackService().handle(body, response);
        } else if (request.equals(ReplayBarrier.REQUEST)) {
            ReplayBarrier.handle(lifecycle.state().ifHot(), body, response);
        } else if (request.equals(ReservationTransfer.REQUEST)) {
            leaderController.reservations().handle(body, response);
        } else {
            new LogFetchHandler(() -> lifecycle.state().availableLog()).handle(body, response);
        }
    }

    /** Returns the files to archive, or empty if this node is neither a hot standby nor the leader. */
    @Override
    public Optional<ActiveFiles> activeFiles() {
        return lifecycle.state().activeFiles();
    }

    @Override
    public Optional<Duration> registrationDuration() {
        return recovery()
                .map(RecoveryReport::status)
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
        return cluster.isPaused();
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
        leaderController.killNow();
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
            lifecycle.coldStart().onStopped();
            end.ifPresent(new FinalPositionFile(config.local().dataPath())::write);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not fsync the changelog after the stop: {0}", e.getMessage());
        }
    }
}
