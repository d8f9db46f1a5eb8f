package org.mfsha.agent.serving;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.codec.ClientConnection;
import org.mfsha.agent.cluster.status.RecoveryStatus;
import org.mfsha.agent.config.MasterConfig;
import org.mfsha.agent.master.GuardedMaster;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.serving.proxy.Recovery;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.AckKey;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.SegmentedChangelog;

/**
 * The serving mfsmaster and the tasks that the leader runs alongside it: the leader log, disk space preallocation, the
 * health check, synchronous replication, the recovery after the takeover, and the broadcast of client connections to
 * the other nodes. Thread-safe.
 */
public final class ActiveMaster implements AutoCloseable {
    private static final Logger LOG = System.getLogger(ActiveMaster.class.getName());
    private static final long BROADCAST_INTERVAL_MILLIS = 1_000;

    /**
     * Shorter during a recovery: every client reconnects at its start and at its end, and the next leader must know the
     * new connections.
     */
    private static final long RECOVERY_BROADCAST_INTERVAL_MILLIS = 100;

    /**
     * The number of consecutive failed link checks that triggers a switchover. A restarting switch also takes the
     * standby's link down, and the standby needs time to report that.
     */
    private static final int MAX_FAILED_LINK_CHECKS = 3;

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

    private static final long REPLY_QUEUE_POLL_MILLIS = 2;

    /**
     * The delay before setting up synchronous replication is retried. The cause may be temporary, such as a full disk
     * or another program that occupies the packet queue.
     */
    private static final Duration SYNC_RETRY_INTERVAL = Duration.ofSeconds(30);

    private final Standby promoted;
    private final long takeoverEpoch;
    private final VirtualIp virtualIp;
    private final SegmentedChangelog logSegments;
    private final LeaderLog leaderLog;
    private final ChangelogTailer tailer;
    private final HealthCheck health;
    private final DiskReserve reserve;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final RetryUntilDone retries = new RetryUntilDone(closed);
    private final ClientBlocker clientBlocker;
    private volatile Lineage lineage;
    private List<ClientConnection> resetsSuppressedTo = List.of(); // Used only by the broadcast thread.
    private int failedLinkChecks; // Used only by the broadcast thread.
    private boolean sawHotStandby; // Used only by the broadcast thread.
    private volatile Optional<String> switchoverProblem = Optional.empty();
    private final Recovery recovery;
    private final LeaderContext context;
    private volatile Optional<SyncReplication> syncReplication = Optional.empty();
    private volatile Optional<String> syncProblem = Optional.empty();
    private volatile SynchronousStandbys.Mode syncMode;

    /**
     * The version of the first entry that cannot have been acknowledged to clients, because the firewall has been
     * dropping all replies that bypass the reply queue. Guarded by {@code this}.
     */
    private OptionalLong repliesBlockedFrom;

    /** The callbacks and queries that the serving master needs from the rest of the agent. */
    public interface LeaderContext {
        /** Called when the leader's log position has advanced. */
        void onAdvanced();

        /** Called repeatedly while mfsmaster is hung. */
        void onMasterHung(String reason);

        /** Called when mfsmaster is no longer hung. */
        void onMasterResponsive();

        /**
         * Requests a switchover to any other node.
         *
         * @throws IOException with the reason, if a switchover is currently not possible
         */
        void requestSwitchover() throws IOException;

        /**
         * Returns why clients cannot reach this node although other nodes can, or empty if there is no sign of that.
         */
        Optional<String> isolationReason();

        /** Returns whether a reachable node is ready to take over. */
        boolean hasHotStandby();

        /** Returns the IDs of all candidates except this node. */
        Set<NodeId> otherCandidates();

        /**
         * Subscribes to a standby's acknowledgements of this epoch's entries.
         *
         * @throws IOException if the standby does not follow this leader
         */
        AckSubscription subscribeToAcks(NodeId standby, long epoch, AckKey key) throws IOException;

        /** Proposes a new in-sync set to the core, which responds through {@link ActiveMaster#onInSyncSetAgreed}. */
        void proposeInSyncSet(long epoch, SynchronousStandbys.Awaited awaited);

        /** Returns the lease expiry on {@code CLOCK_BOOTTIME}. */
        long leaseUntilNanos();

        /** Sends the leader's connections to the other nodes, with the time for which its clients may have been retrying. */
        void broadcastConnections(long epoch, List<ClientConnection> connections, Duration stall);
    }

    private ActiveMaster(
            Standby promoted,
            VirtualIp virtualIp,
            ChangelogFile firstSegment,
            InetSocketAddress localMaster,
            Duration hangTimeout,
            SynchronousStandbys.Mode syncMode,
            Recovery recovery,
            LeaderContext context) {
        this.recovery = recovery;
        this.promoted = promoted;
        this.syncMode = syncMode;
        this.repliesBlockedFrom = syncMode == SynchronousStandbys.Mode.STRICT
                ? OptionalLong.of(firstSegment.nextVersion())
                : OptionalLong.empty();
        this.virtualIp = virtualIp;
        this.context = context;
        this.clientBlocker = new ClientBlocker(virtualIp::blockClients, virtualIp::unblockClients, retries);
        this.logSegments = new SegmentedChangelog(firstSegment, LOG_SEGMENT_BYTES);
        this.lineage = promoted.lineage();
        this.takeoverEpoch = lineage.epoch();
        this.leaderLog = new LeaderLog(this.logSegments);
        this.tailer = ChangelogTailer.start(directory(), localMaster, leaderLog, context::onAdvanced);
        this.reserve = new DiskReserve(
                List.of(
                        promoted.replica()::changelog,
                        () -> this.logSegments.last().file()),
                tailer::isFileIncomplete,
                context::requestSwitchover);
        Thread.ofPlatform().daemon().name("disk-reserve").start(() -> reserve.runUntil(closed));
        this.health = new HealthCheck(
                virtualIp.clientEndpoint(),
                master()::cpuTime,
                hangTimeout,
                HangDetector.countConsecutiveFailures(lineage),
                context::onMasterHung,
                context::onMasterResponsive,
                // An mfsmaster that the guard has suspended sends nothing at all, while a second network can keep its
                // lease alive. Held replies must not mask that.
                () -> isHoldingReplies() && master().problem().isEmpty(),
                tailer::recordMasterVersion);
    }

    /**
     * Starts the leader's tasks. Called as soon as mfsmaster is listening.
     *
     * @param result the result of the takeover
     * @param recovery the recovery, already started; it is closed when the returned object is closed
     */
    public static ActiveMaster start(
            Standby promoted,
            VirtualIp virtualIp,
            KnownConnections knownConnections,
            MasterConfig config,
            MasterLauncher launcher,
            Takeover.TakeoverResult result,
            Recovery recovery,
            LeaderContext context) {
        var activeMaster = new ActiveMaster(
                promoted,
                virtualIp,
                result.leaderLog(),
                new InetSocketAddress(launcher.nodeAddress(), virtualIp.ports().metaloggers()),
                Duration.ofMillis(config.hangMillis()),
                config.synchronous(),
                recovery,
                context);
        activeMaster.undrain(); // The takeover tried to unblock clients only once; this retries.
        Thread.ofPlatform()
                .daemon()
                .name("broadcast-connections")
                .start(() -> activeMaster.runBroadcastLoop(knownConnections, context));
        activeMaster.setSyncMode(config.synchronous());
        return activeMaster;
    }

    /** Returns the mfsmaster process, which runs under the guard. */
    public GuardedMaster master() {
        return promoted.master();
    }

    /** Returns the replica directory that mfsmaster uses as its data directory. */
    public Path directory() {
        return promoted.replica().directory();
    }

    /**
     * Returns the changelog files that other nodes can fetch from: the replica's changelog, followed by the segments of
     * the leader log.
     */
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
    public Position position() {
        return new Position(lineage.epoch(), logSegments.nextVersion());
    }

    /** Returns the lineage, whose last epoch is the one being served. */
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
     * @return the final log position
     */
    public Position drain(long requestedNanos) throws IOException, InterruptedException {
        long deadline = requestedNanos + DRAIN_TIMEOUT.toNanos();
        recovery.paused(Recovery.Pause.DRAINING, true);
        clientBlocker.block();
        var end = new Position(lineage.epoch(), tailer.drain(deadline));
        // Wait for queued replies to be delivered. A client that gets no reply retries on the new leader, where a
        // non-idempotent operation can fail.
        awaitReleasedReplies(deadline);
        // A reply to a proxied client is held twice: on its way to the proxy, and on its way from there.
        recovery.awaitRelayed(deadline);
        awaitReleasedReplies(deadline);
        return end;
    }

    private void awaitReleasedReplies(long deadline) throws InterruptedException {
        boolean stopped = false;
        while (!stopped && isHoldingReplies() && BootClock.nanos() < deadline) {
            stopped = closed.await(
                    REPLY_QUEUE_POLL_MILLIS, TimeUnit.MILLISECONDS); // The queue does not signal that it is empty.
        }
    }

    /** Returns the epoch in which this node took over. Unlike the epoch of {@link #lineage}, it never changes. */
    public long takeoverEpoch() {
        return takeoverEpoch;
    }

    /** Returns the progress or the result of the recovery after this node's takeover. */
    public RecoveryStatus recovery() {
        return recovery.status();
    }

    /** Applies a synchronous replication mode. The operator can change the mode while this node is serving. */
    public synchronized void setSyncMode(SynchronousStandbys.Mode mode) {
        syncMode = mode;
        syncProblem = Optional.empty();
        syncReplication.ifPresent(sync -> {
            sync.setMode(mode);
            stopSyncIfFinished(sync);
        });
        try {
            if (mode == SynchronousStandbys.Mode.STRICT) {
                blockReplies();
            } else {
                repliesBlockedFrom = OptionalLong.empty();
                retries.runAfter(
                        Duration.ZERO,
                        "could not remove the firewall rule that drops replies to clients",
                        this::unblockReplies);
            }
            if (syncReplication.isEmpty() && mode != SynchronousStandbys.Mode.OFF && closed.getCount() > 0) {
                syncReplication = Optional.of(new SyncReplication(
                        mode,
                        directory(),
                        logSegments.nextVersion(),
                        repliesBlockedFrom,
                        virtualIp,
                        new SyncContextAdapter()));
            }
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not set up the reply queue for synchronous replication", e);
            scheduleSyncRetry(String.valueOf(e.getMessage()));
        }
    }

    /** Makes the firewall drop all replies that bypass the reply queue, since they cannot wait for a standby. */
    private void blockReplies() throws IOException {
        virtualIp.dropUnqueuedReplies(true);
        if (repliesBlockedFrom.isEmpty()) {
            var _ = tailer.poll();
            repliesBlockedFrom = OptionalLong.of(logSegments.nextVersion());
        }
    }

    /** Stops dropping replies, unless the mode has been set back to strict in the meantime. */
    private synchronized void unblockReplies() throws IOException {
        if (syncMode != SynchronousStandbys.Mode.STRICT) {
            virtualIp.dropUnqueuedReplies(false);
        }
    }

    /** Returns whether mfsmaster's replies are currently being queued or dropped instead of delivered. */
    private boolean isHoldingReplies() {
        return syncReplication
                .map(SyncReplication::isHoldingReplies)
                .orElse(syncMode == SynchronousStandbys.Mode.STRICT);
    }

    /** Returns the recent mean time that a reply waited for synchronous standbys, or empty if it was not measured. */
    public Optional<Long> meanReplyWaitMicros() {
        return syncReplication.flatMap(SyncReplication::meanReplyWaitMicros);
    }

    private void scheduleSyncRetry(String reason) {
        syncProblem = Optional.of((syncMode == SynchronousStandbys.Mode.STRICT
                        ? "clients are blocked because SYNCHRONOUS is strict and synchronous replication does not work on this host: "
                        : "synchronous replication is not active: ")
                + reason);
        retries.runAfter(SYNC_RETRY_INTERVAL, "synchronous replication is not active", () -> setSyncMode(syncMode));
    }

    /** Called by the core when a quorum has recorded the in-sync set. */
    public void onInSyncSetAgreed(Set<NodeId> standbys) {
        syncReplication.ifPresent(sync -> {
            sync.onInSyncSetAgreed(standbys);
            stopSyncIfFinished(sync);
        });
    }

    /**
     * Removes the reply queue in the background once synchronous replication has been turned off and the in-sync set is
     * empty.
     */
    private void stopSyncIfFinished(SyncReplication sync) {
        if (sync.isFinished()) {
            Thread.ofVirtual().name("reply-queue-close").start(() -> {
                try {
                    stopSync(sync);
                } catch (IOException e) {
                    LOG.log(
                            Level.ERROR,
                            "could not remove the reply queue after synchronous replication was turned off",
                            e);
                }
            });
        }
    }

    private synchronized void stopSync(SyncReplication sync) throws IOException {
        boolean stillNeeded =
                !sync.isFinished() && closed.getCount() > 0; // It may have been turned on again in the meantime.
        if (!stillNeeded && syncReplication.equals(Optional.of(sync))) {
            syncReplication = Optional.empty();
            sync.failure().ifPresent(this::scheduleSyncRetry);
            sync.close();
        }
    }

    private final class SyncContextAdapter implements SyncReplication.SyncContext {
        @Override
        public Set<NodeId> otherCandidates() {
            return context.otherCandidates();
        }

        @Override
        public AckSubscription subscribeToAcks(NodeId standby, AckKey key) throws IOException {
            return context.subscribeToAcks(standby, lineage.epoch(), key);
        }

        @Override
        public void proposeInSyncSet(SynchronousStandbys.Awaited awaited) {
            context.proposeInSyncSet(lineage.epoch(), awaited);
        }

        @Override
        public boolean isChangelogIncomplete() {
            return tailer.isFileIncomplete();
        }

        @Override
        public long leaseUntilNanos() {
            return context.leaseUntilNanos();
        }
    }

    /** Unblocks the clients after a drain. */
    public void undrain() {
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

    private void runBroadcastLoop(KnownConnections knownConnections, LeaderContext context) {
        try {
            long linkCheckDue = BootClock.nanos();
            long intervalMillis;
            do {
                intervalMillis =
                        recovery.status().active() ? RECOVERY_BROADCAST_INTERVAL_MILLIS : BROADCAST_INTERVAL_MILLIS;
                retries.run(
                        "could not update the list of client connections, so clients would be slow to notice a takeover",
                        () -> broadcastNow(knownConnections, context));
                if (BootClock.nanos() >= linkCheckDue) {
                    linkCheckDue = BootClock.nanos() + TimeUnit.MILLISECONDS.toNanos(BROADCAST_INTERVAL_MILLIS);
                    retries.run("could not check whether clients can reach this node", this::switchOverIfIsolated);
                }
            } while (!closed.await(intervalMillis, TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Requests a switchover if clients cannot reach this node. If the nodes have a separate network, the others still
     * reach this node over it, so none of them would take over.
     */
    private void switchOverIfIsolated() throws IOException {
        Optional<String> reason =
                virtualIp.hasLink() ? context.isolationReason() : Optional.of(virtualIp.linkDownMessage());
        failedLinkChecks = reason.isEmpty() ? 0 : failedLinkChecks + 1;
        boolean hadHotStandby = sawHotStandby;
        sawHotStandby = context.hasHotStandby();
        try {
            if (failedLinkChecks >= MAX_FAILED_LINK_CHECKS) {
                if (!hadHotStandby) { // When a network comes back, a standby may notice it just before this node does.
                    throw new IOException("no hot standby is available");
                }
                context.requestSwitchover();
                LOG.log(Level.WARNING, "requested a switchover to another node: {0}", reason.orElseThrow());
            }
            switchoverProblem = Optional.empty();
        } catch (IOException e) {
            Optional<String> problem = reason.map(cause -> cause + "; no other node can take over: " + e.getMessage());
            if (switchoverProblem.isEmpty()) {
                LOG.log(Level.ERROR, problem.orElseThrow());
            }
            switchoverProblem = problem;
        }
    }

    private void broadcastNow(KnownConnections knownConnections, LeaderContext context) throws IOException {
        List<ClientConnection> connections = virtualIp.established();
        if (connections.isEmpty()) {
            return; // mfsmaster may have just died. Keep the last list, which the next leader needs.
        }
        long epoch = lineage.epoch();
        List<ClientConnection> expected = recovery.withAwaitedPeers(connections);
        // The kernel keeps connections established for a master that does not respond.
        Duration stall = health.unresponsiveFor().plus(recovery.unresolvedOutage());
        knownConnections.replace(epoch, expected, stall);
        context.broadcastConnections(epoch, expected, stall);
        if (!connections.equals(resetsSuppressedTo)) {
            virtualIp.suppressResetsTo(connections);
            resetsSuppressedTo = connections;
        }
    }

    /** Returns the current problems that need an operator's attention. */
    public List<String> problems() {
        return Stream.of(
                        retries.problems(),
                        recovery.problems(),
                        leaderLog.problem().stream().toList(),
                        reserve.problem().stream().toList(),
                        master().problem().stream().toList(),
                        health.problem().stream().toList(),
                        switchoverProblem.stream().toList(),
                        syncProblem.stream().toList(),
                        syncReplication.flatMap(SyncReplication::problem).stream()
                                .toList())
                .flatMap(List::stream)
                .toList();
    }

    /** Stops the leader's tasks and mfsmaster. The entries remain readable through {@link #changelogs}. */
    @Override
    public void close() throws IOException {
        closed.countDown();
        health.close();
        try (tailer;
                recovery) {
            stopSyncReplication();
        } finally {
            promoted.stop();
        }
    }

    /**
     * Stops synchronous replication. Synchronized, so that it also stops an instance that is being started
     * concurrently.
     */
    private synchronized void stopSyncReplication() throws IOException {
        if (syncReplication.isPresent()) {
            stopSync(syncReplication.get());
        }
    }
}
