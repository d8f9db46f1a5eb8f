package org.mfsha.agent.leader;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.leader.changelog.ChangelogTailer;
import org.mfsha.agent.leader.changelog.DiskReserve;
import org.mfsha.agent.leader.changelog.LeaderLog;
import org.mfsha.agent.leader.changelog.Salvage;
import org.mfsha.agent.leader.chunks.ChunkTasks;
import org.mfsha.agent.leader.chunks.RevertedChunkReporter;
import org.mfsha.agent.leader.connections.AbandonedChunkLocks;
import org.mfsha.agent.leader.connections.ChunkserverWakeup;
import org.mfsha.agent.leader.connections.ConnectionBroadcaster;
import org.mfsha.agent.leader.connections.ConnectionMonitor;
import org.mfsha.agent.leader.connections.EvictionFence;
import org.mfsha.agent.leader.connections.HostNames;
import org.mfsha.agent.leader.connections.IsolationWatch;
import org.mfsha.agent.leader.connections.LateAnnouncements;
import org.mfsha.agent.leader.connections.MasterSessions;
import org.mfsha.agent.leader.connections.MountMonitor;
import org.mfsha.agent.leader.connections.UnmountedSessions;
import org.mfsha.agent.leader.health.HangDetector;
import org.mfsha.agent.leader.health.HealthCheck;
import org.mfsha.agent.leader.health.LostReplies;
import org.mfsha.agent.leader.health.ProtectionWatch;
import org.mfsha.agent.leader.sync.StandbyWatch;
import org.mfsha.agent.leader.sync.SyncReplication;
import org.mfsha.agent.leader.tasks.LeaderContext;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.agent.leader.tasks.Leadership;
import org.mfsha.agent.leader.tasks.Leadership.Entry;
import org.mfsha.agent.leader.tasks.Leadership.Kind;
import org.mfsha.agent.leader.tasks.RetryUntilDone;
import org.mfsha.agent.master.GuardedMaster;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.recovery.Recovery;
import org.mfsha.agent.vip.VirtualIp;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.SyncStandbys;
import org.mfsha.core.replica.StepDownPolicy.Cause;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.config.StartupTimer;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.SegmentedChangelog;
import org.mfsha.moosefs.recovery.AbsentMounts;
import org.mfsha.moosefs.recovery.PreviousMaster;
import org.mfsha.moosefs.takeover.clients.PreviousMounts;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Key;
import org.mfsha.node.status.FileSystemStatus;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.ProblemSource;
import org.mfsha.node.status.RecoveryStatus;
import org.mfsha.node.workers.Workers;

/**
 * The serving mfsmaster, with its leader log and the {@link Leadership} that runs the tasks alongside it. Thread-safe.
 */
public final class ActiveMaster implements RevertedChunkReporter.Leader, AutoCloseable {
    private static final Logger LOG = System.getLogger(ActiveMaster.class.getName());

    /**
     * Large enough to keep the number of segments low, and small enough that old segments can be deleted in useful
     * steps.
     */
    private static final long LOG_SEGMENT_BYTES = 64L << 20;

    /**
     * Shorter than the core's timeout for a whole switchover, so that the result of one drain cannot arrive during the
     * next switchover.
     */
    private static final Duration DRAIN_TIMEOUT = Duration.ofMillis(1_500);

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(3);

    /**
     * mfsmaster counts as hung if it uses no CPU time for this long while it saves its metadata. The time is long,
     * because a save uses no CPU time while it waits for a busy disk.
     */
    private static final Duration SAVE_STALL_TIMEOUT = Duration.ofSeconds(30);

    private static final long HELD_REPLIES_POLL_MILLIS = 2;

    private final Standby promoted;
    private final long takeoverEpoch;
    private final LeaderContext context;
    private final SegmentedChangelog logSegments;
    private final LeaderLog leaderLog;
    private final ChangelogTailer tailer;
    private final HealthCheck health;
    private final DiskReserve reserve;
    private final CountDownLatch closed;
    private final RetryUntilDone retries;
    private final Leadership leadership;
    private final ChunkTasks chunks;
    private final HostNames hostNames;
    private final MountMonitor mounts;
    private final EvictionFence fence;
    private final AbandonedChunkLocks abandonedLocks;
    private final ClientBlocker clientBlocker;
    private final Recovery recovery;
    private final SyncReplication sync;
    private final ConnectionMonitor connections;
    private final LateAnnouncements announcements;
    private final RevertedChunkReporter reverted;
    private final LostReplies lostReplies = new LostReplies();
    private volatile Optional<Problem> lostRepliesProblem = Optional.empty();
    private volatile Lineage lineage;
    private volatile Optional<Position> drainedAt = Optional.empty();

    /**
     * Whether {@link #saveAndExit} has asked mfsmaster to save. mfsmaster then rotates its changelog, so the agent may
     * miss the last entries.
     */
    private volatile boolean wasAskedToSave;

    private ActiveMaster(
            Standby promoted,
            ChangelogFile firstSegment,
            Recovery recovery,
            PreviousMounts previousMounts,
            ChunkTasks chunks,
            HostNames hostNames,
            Config settings,
            LeaderContext context,
            CountDownLatch closed) {
        this.context = context;
        ClusterState cluster = context.cluster();
        VirtualIp virtualIp = context.virtualIp();
        EventQueue events = context.events();
        long firstVersion = firstSegment.nextVersion(); // Must be read before the tailer appends entries.
        this.recovery = recovery;
        this.promoted = promoted;
        this.chunks = chunks;
        this.hostNames = hostNames;
        this.closed = closed;
        this.retries = new RetryUntilDone(closed);
        this.clientBlocker =
                new ClientBlocker(virtualIp.firewall()::blockClients, virtualIp.firewall()::unblockClients, retries);
        this.logSegments = new SegmentedChangelog(firstSegment, LOG_SEGMENT_BYTES);
        this.lineage = promoted.lineage();
        this.takeoverEpoch = lineage.epoch();
        this.leaderLog = new LeaderLog(logSegments, context.copies()::observe);
        var localMaster = new InetSocketAddress(
                context.launcher().nodeAddress(), virtualIp.endpoint().ports().metaloggers());
        this.tailer = new ChangelogTailer(directory(), localMaster, leaderLog, events::selfChanged);
        this.sync = new SyncReplication(settings.synchronous(), firstVersion, master().interposer(), BootClock.nanos());
        this.reserve = new DiskReserve(
                List.of(promoted.replica()::changelog, () -> logSegments.last().file()),
                tailer::isFileIncomplete,
                description -> context.stepDown()
                        .reportImpaired(Cause.DISK_FULL, Optional.empty(), Duration.ZERO, description));
        this.health = new HealthCheck(
                virtualIp.endpoint(),
                master()::cpuTime,
                () -> Duration.ofMillis(cluster.members().config().value(Key.MASTER_HANG_MILLIS)),
                HangDetector.countConsecutiveFailures(lineage),
                (reason, lasted) -> context.stepDown().reportHang(new Event.MasterHangs(takeoverEpoch, reason), lasted),
                () -> context.stepDown().reportResponsive(new Event.MasterResponsive(takeoverEpoch)),
                () -> sync.waitForStandbys(BootClock.nanos()).isPresent(),
                tailer::recordMasterVersion);
        this.connections = new ConnectionMonitor(
                virtualIp.endpoint(),
                virtualIp.connections(),
                virtualIp.firewall(),
                new IsolationWatch(virtualIp.links(), context.network(), context.stepDown()),
                new ConnectionBroadcaster(context.connections(), cluster.health(), context.network()),
                recovery,
                health,
                retries,
                this::epoch);
        this.announcements = new LateAnnouncements(virtualIp.announcements()::announceAgain, this::awaitsPeers);
        this.reverted = new RevertedChunkReporter(this, tailer, firstVersion, cluster.history());
        this.mounts = new MountMonitor(
                virtualIp.endpoint(),
                master().interposer(),
                recovery.formerPeers(),
                previousMounts,
                settings.virtualIpAddresses(),
                hostNames);
        this.fence = EvictionFence.of(
                context.evictions(), cluster, context.network(), epoch(), master().interposer(), mounts, hostNames);
        this.abandonedLocks = new AbandonedChunkLocks(
                master().interposer()::chunkLocks, chunks.unlocker(), mounts::hostOf, recovery::mountEnded);
        // The recovery is cancelled before the deletions are forgotten, because it would then enable the chunk jobs.
        this.leadership = new Leadership(
                closed,
                tasks(),
                List.of(
                        health::close,
                        recovery::cancel,
                        context.deletions()::stopServing,
                        recovery::close,
                        tailer::close));
    }

    /**
     * Starts the recovery and the leader's tasks. Call this when mfsmaster is listening, and the append reservations
     * have been restored.
     *
     * @param firstSegment the first segment of the leader log, still empty
     * @param recovery prepared, but not started; it is closed when the result is closed
     * @param settings the configuration with which the takeover was prepared
     */
    public static ActiveMaster start(
            Standby promoted,
            ChangelogFile firstSegment,
            Recovery recovery,
            PreviousMaster previous,
            Config settings,
            LeaderContext context) {
        var closed = new CountDownLatch(1);
        context.deletions().startServing(BootClock.nanos());
        HostNames hostNames = HostNames.using(context.cluster().members());
        ChunkTasks chunks = ChunkTasks.of(promoted, previous.chunks(), settings, context, hostNames, closed);
        // The placeholders outlast the leadership, because mfsmaster may run jobs until it has stopped.
        var _ = promoted.master()
                .stopped()
                .thenRun(() -> Workers.startVirtual("close-placeholders", chunks::closePlaceholders));
        recovery.start(previous, chunks); // First, because the clients are waiting.

        var active = new ActiveMaster(
                promoted, firstSegment, recovery, previous.mounts(), chunks, hostNames, settings, context, closed);
        active.undrain(); // The takeover tried to unblock clients only once; this retries.
        active.leadership.start();
        active.registerProblemSources();
        recovery.watchHeldReplies(active.sync::heldSinceNanos);
        return active;
    }

    private List<Entry> tasks() {
        Interposer interposer = master().interposer();
        var wakeup = new ChunkserverWakeup(connections, context.chunkservers());
        LeaderTask replies = LeaderTask.every(LostReplies.INTERVAL, this::reportLostReplies);
        var unmounted = new UnmountedSessions(
                recovery.unmountedSessions(), session -> sessions().remove(session));
        ClusterState cluster = context.cluster();
        var standbys = new StandbyWatch(
                sync,
                interposer,
                cluster.members(),
                cluster.peers(),
                cluster.health(),
                context.network(),
                context.events(),
                this::epoch,
                closed);
        List<Entry> tasks = new ArrayList<>();
        // First, because all replies wait for its first round.
        tasks.add(new Entry("sync-replication", Kind.ESSENTIAL, standbys));
        tasks.addAll(chunks.entries(interposer, recovery.pacing(), abandonedLocks));
        tasks.addAll(List.of(
                new Entry("mount-monitor", Kind.VIRTUAL, mounts),
                new Entry("eviction-fence", Kind.OPTIONAL, fence),
                new Entry("abandoned-chunk-locks", Kind.VIRTUAL, abandonedLocks),
                new Entry("unmounted-sessions", Kind.VIRTUAL, unmounted),
                new Entry("host-names", Kind.BACKGROUND, hostNames),
                new Entry("announce-again", Kind.VIRTUAL, announcements),
                new Entry("changelog-tailer", Kind.ESSENTIAL, tailer),
                new Entry("disk-reserve", Kind.OPTIONAL, reserve),
                // On a virtual thread, each probe would wake three other threads.
                new Entry("health-check", Kind.ESSENTIAL, health),
                new Entry("broadcast-connections", Kind.OPTIONAL, connections),
                new Entry("wake-chunkservers", Kind.OPTIONAL, wakeup),
                new Entry("lost-replies", Kind.VIRTUAL, replies),
                new Entry("reverted-chunks", Kind.BACKGROUND, reverted),
                new Entry(
                        "proxy-protection",
                        Kind.VIRTUAL,
                        ProtectionWatch.of(
                                () -> recovery.obstacle().map(reason -> new ProtectionWatch.Failure(reason, true)),
                                context.stepDown()))));
        return tasks;
    }

    private boolean awaitsPeers() {
        return mounts.awaitsPeers() || !absentMounts().mounts().isEmpty();
    }

    /** See {@link Recovery#absentMounts}. */
    public AbsentMounts absentMounts() {
        return recovery.absentMounts();
    }

    private void reportLostReplies() {
        String effect = "replies were lost while mfsmaster could not send, so some writes may wait for two minutes";
        boolean hung = health.isHangTolerated();
        lostRepliesProblem = lostReplies.needsRecovery(master().interposer().observe(), hung, BootClock.nanos())
                ? context.stepDown()
                        .reportImpaired(Cause.NEEDS_RECOVERY, Optional.empty(), Duration.ZERO, effect)
                        .map(refusal -> ProblemId.REPLIES_LOST.local(
                                effect, "a switchover would end that, but " + refusal, "restore a standby, or wait"))
                : Optional.empty();
    }

    /**
     * Schedules the end of each {@link StartupTimer} override. When its time has passed, mfsmaster is reloaded with the
     * operator's own value for that setting.
     */
    public void scheduleEndOfOverrides(MasterLauncher launcher) {
        for (StartupTimer timer : StartupTimer.values()) {
            retries.runAfter(
                    launcher.overrideDuration(timer),
                    "could not restore the configured value of " + timer.key(),
                    () -> {
                        launcher.endOverride(timer, directory());
                        master().reload();
                    });
        }
    }

    /** Makes mfsmaster reload the configuration if that has changed, and protects the mounts that it disconnects. */
    public void reloadIfChanged() throws IOException {
        recovery.beforeReload();
        context.launcher().reloadIfChanged(directory(), master());
    }

    private long epoch() {
        return lineage.epoch();
    }

    /** Returns the mfsmaster process, which runs under the guard. */
    @Override
    public GuardedMaster master() {
        return promoted.master();
    }

    /** Returns the replica directory that mfsmaster uses as its data directory. */
    @Override
    public Path directory() {
        return promoted.replica().directory();
    }

    /**
     * Returns the changelog files that other nodes can fetch from: the replica's changelog, followed by the segments of
     * the leader log.
     */
    @Override
    public List<ChangelogFile> changelogs() {
        return Stream.concat(Stream.of(promoted.changelog()), logSegments.segments().stream())
                .toList();
    }

    /** Returns the paths of the leader log's segments, oldest first. */
    public List<Path> leaderLogFiles() {
        return logSegments.segments().stream().map(ChangelogFile::file).toList();
    }

    /**
     * Deletes old segments of the leader log. The caller guarantees that all entries before {@code version} are stored
     * elsewhere.
     */
    public void dropEntriesBefore(long version) throws IOException {
        leaderLog.dropBefore(version);
    }

    /** Records that the entries written to the leader log so far may not be on disk. */
    public void markLeaderLogUnsynced(String reason) {
        leaderLog.markUnsynced(reason);
    }

    /** Returns the ID that MooseFS assigned to the metadata. */
    public long metadataId() {
        return promoted.replica().metadataId();
    }

    /** Returns the leader's log position. */
    @Override
    public Position position() {
        return new Position(lineage.epoch(), logSegments.nextVersion());
    }

    /** Returns the lineage, whose last epoch is the one being served. */
    @Override
    public Lineage lineage() {
        return lineage;
    }

    /** Applies an epoch bump: the same log continues under a higher epoch. */
    public void enterEpoch(Lineage newLineage) throws IOException {
        promoted.enterEpoch(newLineage);
        lineage = newLineage;
    }

    /**
     * Handles the suspension of mfsmaster after the loss of the lease. Brings the leader log up to date, because the
     * next leader will query this node's log position.
     */
    public void onSuspended() {
        health.setSuspended(true);
        recovery.paused(Recovery.Pause.LEASE_LOST, true);
        var _ = tailer.poll();
    }

    /** Handles the resumption of mfsmaster after a suspension. */
    public void onResumed() {
        health.setSuspended(false);
        recovery.paused(Recovery.Pause.LEASE_LOST, false);
    }

    /**
     * Blocks all clients and waits until every entry that was acknowledged to them has reached the agent.
     *
     * @param requestedNanos the time at which the drain was requested, on {@code CLOCK_BOOTTIME}
     * @param replayedBy the successor whose mfsmaster must replay the entries, or the drain fails
     * @return the final log position
     */
    public Position drain(long requestedNanos, Optional<NodeId> replayedBy) throws IOException, InterruptedException {
        if (drainedAt.isPresent()) {
            return drainedAt.get();
        }
        long deadline = requestedNanos + DRAIN_TIMEOUT.toNanos();
        recovery.paused(Recovery.Pause.DRAINING, true);
        clientBlocker.block();
        var end = new Position(lineage.epoch(), tailer.drain(deadline));
        Duration remaining = Duration.ofNanos(deadline - BootClock.nanos());
        if (replayedBy.isPresent()
                && !ReplayBarrier.await(context.network(), replayedBy.get(), end.version(), remaining)) {
            throw new IOException(replayedBy.get() + " did not catch up in time: it has not replayed the last entries");
        }
        // Wait for held replies to be delivered. A client that gets no reply retries on the new leader, where a
        // non-idempotent operation can fail.
        awaitReleasedReplies(deadline);
        recovery.awaitRelayed(deadline);
        drainedAt = Optional.of(end);
        return end;
    }

    /** See {@link Recovery#sessionsWithUnknownReservations}. */
    public Set<Long> sessionsWithUnknownReservations() {
        return recovery.sessionsWithUnknownReservations();
    }

    private void awaitReleasedReplies(long deadline) throws InterruptedException {
        boolean stopped = false;
        while (!stopped && sync.heldSinceNanos().isPresent() && BootClock.nanos() < deadline) {
            // The interposer does not signal that it has released everything.
            stopped = closed.await(HELD_REPLIES_POLL_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    /** Returns the epoch in which this node took over. Unlike the epoch of {@link #lineage}, it never changes. */
    @Override
    public long takeoverEpoch() {
        return takeoverEpoch;
    }

    /** Returns the progress or the result of the recovery after this node's takeover. */
    public RecoveryStatus recovery() {
        return recovery.status(mounts::nameOf);
    }

    /** Returns the access to mfsmaster's sessions. */
    public MasterSessions sessions() {
        return new MasterSessions(
                context.virtualIp().endpoint(),
                metadataId(),
                master().interposer(),
                recovery,
                mounts,
                fence,
                abandonedLocks);
    }

    /** Returns the latest description of the file system. Does not block. */
    public FileSystemStatus fileSystem() {
        return chunks.fileSystem(mounts.mounts());
    }

    /** Applies a synchronous replication mode. The operator can change the mode while this node is serving. */
    public void setSyncMode(SynchronousStandbys.Mode mode) {
        sync.setMode(mode);
    }

    /** Returns the recent mean time that a reply waited for synchronous standbys, or empty if it was not measured. */
    public Optional<Long> meanReplyWaitMicros() {
        return sync.meanReplyWaitMicros();
    }

    /** Called on the core thread when a quorum has recorded the in-sync set. */
    public void onInSyncSetAgreed(SyncStandbys request) {
        sync.onInSyncSetAgreed(request);
    }

    /** Unblocks the clients after a drain. */
    public void undrain() {
        drainedAt = Optional.empty();
        clientBlocker.unblock();
        recovery.paused(Recovery.Pause.DRAINING, false);
    }

    /**
     * Copies the remaining entries of the failed mfsmaster from its changelog file to the leader log. If the file has a
     * gap, only the entries before the gap are copied.
     */
    public void salvage() throws IOException {
        tailer.close();
        Salvage.appendTail(directory(), logSegments.last());
    }

    /**
     * Lets mfsmaster save its metadata, and waits for its exit. Does nothing if mfsmaster is unhealthy, and stops
     * waiting if it hangs. The latest changes are then only in the changelogs, as after any other stop.
     *
     * @param mayContinue polled every second; the wait ends when it returns false
     */
    public void saveAndExit(BooleanSupplier mayContinue) throws InterruptedException {
        if (!health.problems().isEmpty()) {
            return;
        }
        wasAskedToSave = true;
        health.close(); // The health check would mistake the closed ports for a hang.
        var exited = new CountDownLatch(1);
        var _ = master().stopped().thenRun(exited::countDown);
        master().terminate();
        Duration cpuTime = master().cpuTime();
        long progressAt = BootClock.nanos();
        while (!exited.await(1, TimeUnit.SECONDS)) {
            Duration current = master().cpuTime();
            if (!current.equals(cpuTime)) {
                cpuTime = current;
                progressAt = BootClock.nanos();
            }
            if (!mayContinue.getAsBoolean() || BootClock.nanos() - progressAt > SAVE_STALL_TIMEOUT.toNanos()) {
                LOG.log(Level.WARNING, "mfsmaster did not finish saving its metadata, and will be killed");
                return;
            }
        }
    }

    /**
     * Copies the last entries of an mfsmaster that {@link #close} has stopped, and returns the end of its log.
     * mfsmaster writes each entry to its changelog before it replies (changelog.c, changelog_mr; 3.0.117 and 4.59.2),
     * but it continues if that write fails.
     *
     * @return empty unless mfsmaster has exited, and there is no sign that its changelog may be incomplete
     */
    public Optional<Position> finalPosition() {
        // The guard has exited, but another thread may still be reading its report of mfsmaster's exit.
        boolean hasExited = master().exited()
                .thenApply(_ -> true)
                .completeOnTimeout(false, STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        if (!hasExited
                || wasAskedToSave
                || tailer.isFileIncomplete()
                || !reserve.problems().isEmpty()
                || leaderLog.problem().isPresent()) {
            return Optional.empty();
        }
        try {
            Salvage.appendTail(directory(), logSegments.last());
            return Optional.of(position());
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not copy the last entries of the stopped mfsmaster: {0}", e.getMessage());
            return Optional.empty();
        }
    }

    /** The tasks are registered in any case. The other sources are the components that have no thread of their own. */
    private void registerProblemSources() {
        leadership.register(
                context.problems(),
                retries::problems,
                sync::slowStandbys,
                ProblemSource.of(() -> sync.problem(BootClock.nanos())),
                ProblemSource.of(() -> lostRepliesProblem),
                ProblemSource.of(recovery::proxyProblem),
                ProblemSource.of(recovery::registrationProblem),
                ProblemSource.of(leaderLog::problem),
                ProblemSource.of(master()::problem));
    }

    /** Stops the leader's tasks and mfsmaster. The entries remain readable through {@link #changelogs}. */
    @Override
    public void close() throws IOException {
        try {
            leadership.close();
        } finally {
            promoted.stop();
        }
    }
}
