package org.mfsha.agent.role;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.Key;
import org.mfsha.agent.master.GuardedMaster;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.replication.state.ReplicaThread;
import org.mfsha.agent.serving.ActiveMaster;
import org.mfsha.agent.serving.Adoption;
import org.mfsha.agent.serving.ChunkOperationResolver;
import org.mfsha.agent.serving.ReservationTransfer;
import org.mfsha.agent.serving.StandbyPromotion;
import org.mfsha.agent.serving.SyncReplication;
import org.mfsha.agent.serving.TakeoverRequest;
import org.mfsha.agent.serving.proxy.Recovery;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.agent.storage.ReplicaDirStore;
import org.mfsha.agent.workers.Failures;
import org.mfsha.agent.workers.Workers;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.takeover.commands.ChunkResolution;
import org.mfsha.moosefs.takeover.ids.LostTail;

/**
 * Owns the leader role: executes the core's actions from the takeover until the node stops serving, and holds the lease
 * and the mfsmaster process for that time. Thread-safe.
 *
 * <p>The core thread calls the method for each action, and none of them blocks. Commands for the guard are sent on the
 * calling thread, so that a busy {@link ReplicaThread} cannot delay them. The remaining work is queued on that thread,
 * and its result is posted to the core as the event that the {@link Action} specifies. All times are in nanoseconds on
 * {@code CLOCK_BOOTTIME}.
 */
public final class LeaderController {
    private static final Logger LOG = System.getLogger(LeaderController.class.getName());
    /** Limits each step of a takeover other than the replay. Only an unresponsive disk makes one take longer. */
    private static final Duration TAKEOVER_TIMEOUT = Duration.ofSeconds(30);

    /**
     * The longest time for which mfsmaster may save its metadata in {@link #saveAndStop}. Saving 100 million inodes
     * takes several minutes.
     */
    public static final Duration SAVE_TIMEOUT = Duration.ofMinutes(15);

    private static final Duration TERMINATION_REPORT_PERIOD = Duration.ofDays(1);

    /** A lease expiry far in the past. It is not 0, which would mean "no time". */
    private static final long EXPIRED = 1;

    private final Supplier<Config> config;
    private final LocalReplica replica;
    private final ReplicaThread thread;
    private final ReplicaDirStore store;
    private final MasterLauncher launcher;
    private final VirtualIp virtualIp;
    private final KnownConnections knownConnections;
    private final Cluster cluster;
    private final EventQueue events;
    private final ReservationTransfer reservations;
    private final TakeoverBackoff backoff = new TakeoverBackoff();

    /** Empty while this node is not the leader. The core thread writes it, and the takeover reads it. */
    private final AtomicReference<Optional<Lease>> lease = new AtomicReference<>(Optional.empty());

    /** Wakes a takeover that waits for a change of {@link #lease}. */
    private final BlockingQueue<Boolean> leaseChanged = new ArrayBlockingQueue<>(1);

    /** The mfsmaster that is being promoted or is serving. */
    private volatile Optional<GuardedMaster> process = Optional.empty();

    /** Whether the guard of {@link #process} enforces the lease, and must therefore receive every renewal. */
    private volatile boolean guardArmed;

    /** Whether the agent is shutting down, and has asked mfsmaster to exit. */
    private volatile boolean exitExpected;

    private volatile CompletableFuture<Void> lastStop = CompletableFuture.completedFuture(null);
    private volatile Optional<Termination> termination = Optional.empty();

    /** @param epoch the epoch in which the leadership started; epoch bumps do not change it */
    private record Lease(long epoch, long untilNanos) {}

    private record Termination(long atNanos, String message) {}

    /** @param config supplies the current configuration */
    public LeaderController(
            Supplier<Config> config,
            LocalReplica replica,
            ReplicaThread thread,
            ReplicaDirStore store,
            MasterLauncher launcher,
            VirtualIp virtualIp,
            KnownConnections knownConnections,
            Cluster cluster) {
        this.config = config;
        this.replica = replica;
        this.thread = thread;
        this.store = store;
        this.launcher = launcher;
        this.virtualIp = virtualIp;
        this.knownConnections = knownConnections;
        this.cluster = cluster;
        this.events = cluster.events();
        this.reservations = new ReservationTransfer(virtualIp, cluster.network());
    }

    /** Returns the component that passes the append reservations to this node's successor. */
    public ReservationTransfer reservations() {
        return reservations;
    }

    /**
     * Prepares as much of a takeover as possible in advance. Called on the replica thread when a standby has become
     * hot. With an external failover manager, no rules that block clients are installed yet, because the manager may
     * still assign the virtual IP to the setup that mfsha is replacing.
     */
    public void prepareForTakeover() throws IOException {
        if (config.get().cluster().isExternal()) {
            virtualIp.applyNonBlockingRules(); // promote() installs the rules.
        } else {
            virtualIp.prepareTakeover();
        }
        virtualIp.warmUp();
        Recovery.warmUp();
    }

    /** Starts the takeover that makes this node's standby the serving master. */
    public void startServing(TakeoverRequest request) {
        long epoch = request.epoch();
        replica.abandonFetch();
        LOG.log(Level.INFO, "elected leader for epoch {0}; starting the takeover", String.valueOf(epoch));
        // Discard the previous expiry, because a pause may have extended it by hours.
        lease.set(Optional.of(new Lease(epoch, request.leaseUntilNanos())));
        thread.runWithin(TAKEOVER_TIMEOUT, request.phases()::progressAtNanos, "serve in epoch " + epoch, () -> {
            Optional<String> failure = takeOver(request.withEvidenceOfShutdown(cluster.health()::finalPositionOf));
            // The core waits for one of these two events, so one must always be posted.
            events.post(
                    failure.isPresent()
                            ? new Event.MasterFailed(epoch, failure.get())
                            : new Event.MasterListening(epoch));
        });
        thread.run("update the replica after the takeover", replica::reconcile);
    }

    /** Runs the takeover. Returns the reason for its failure, or empty if mfsmaster is listening. */
    private Optional<String> takeOver(TakeoverRequest request) throws InterruptedException {
        if (leaseOf(request.epoch()).isEmpty()) {
            return Optional.of("the leadership ended before the takeover could start"); // The replica remains usable.
        }
        cluster.health().awaitAdoptedConfig();
        cluster.peers().awaitClocks(cluster.members().cluster());
        // The voters may have revealed a newer configuration or a wrong clock.
        Optional<String> danger = cluster.outdatedConfigReason().or(cluster::unsafeClockReason);
        if (danger.isPresent()) {
            return danger;
        }
        LocalReplica.Detached detached;
        try {
            detached = replica.detachStandby(request, () -> leaseUntilNanos(request.epoch()));
        } catch (IOException e) {
            return Optional.of(Failures.message(e));
        }
        Standby standby = detached.standby();
        try {
            replica.onServing(promote(standby, request, detached.adoption()));
            backoff.recordSuccess();
            return Optional.empty();
        } catch (IOException | RuntimeException e) {
            // An IOException guarantees that no client was served. After any other failure with the gate open, clients
            // may have been served, so the epoch must be kept: the agent exits, and finds the data at its next start.
            if (standby.wasGateOpened() && e instanceof RuntimeException unexpected) {
                throw unexpected;
            }
            LOG.log(Level.ERROR, "takeover failed", e);
            String reason = Failures.message(e);
            replica.undo(standby, request.lineage(), reason);
            thread.runAfter(backoff.recordFailure(reason), events::selfChanged);
            return Optional.of(reason);
        }
    }

    /**
     * Promotes a standby and starts the leader's tasks. Returns when mfsmaster is listening and the virtual IP has been
     * announced.
     *
     * @param adoption present if this takeover replaces an unmanaged mfsmaster
     * @throws IOException if the takeover failed before any client was served
     */
    private ActiveMaster promote(Standby standby, TakeoverRequest request, Optional<Adoption.Result> adoption)
            throws IOException, InterruptedException {
        boolean adopted = adoption.isPresent();
        var fetched = reservations.fetch(request, adoption);
        Config settings = config.get(); // A concurrent reload takes effect after the takeover.
        GuardedMaster master = standby.master();
        process = Optional.of(master);
        guardArmed = false;
        master.onGuardSuspended(events::guardSuspended);
        long epoch = request.epoch();
        boolean listening = false;
        Recovery.Predecessor predecessor = request.predecessor(
                config.get().cluster(), knownConnections, cluster.chunkservers(), virtualIp.ports());
        Recovery recovery = Recovery.prepare(virtualIp, predecessor, cluster, master.interposer(), settings);
        request.phases().endPhase("prepare-proxy");
        try {
            // An unmanaged predecessor may have reloaded files that were edited after this agent had read them.
            if (request.previousLeader().isEmpty() && launcher.configStore().rereadUnlessApplied()) {
                launcher.configChanged();
            }
            launcher.reloadIfChanged(standby.replica().directory(), master);
            if (config.get().cluster().isExternal() && !adopted) {
                prepareFirewall();
            }
            Optional<String> unheld = master.interposer().problem();
            if (settings.synchronous() == SynchronousStandbys.Mode.STRICT && unheld.isPresent()) {
                throw new IOException("SYNCHRONOUS is strict, but replies cannot be held: " + unheld.get());
            }
            SyncReplication.prepareTakeover(settings.synchronous(), master.interposer());
            LostTail lost = adoption.map(Adoption.Result::lostTail).orElseGet(() -> lostTail(request));
            ChunkResolution chunks = ChunkOperationResolver.run(
                    standby.checkChunkOperations(lost, predecessor.lostHost(), recovery.isProxying()),
                    cluster.chunkservers(),
                    standby,
                    launcher,
                    () -> leaseOf(epoch).isPresent(),
                    request.phases());
            var takeover =
                    new StandbyPromotion(virtualIp, Duration.ofMillis(settings.value(Key.START_TIMEOUT_MILLIS)), lost);
            StandbyPromotion.Result result = takeover.run(
                    standby,
                    request.lineage(),
                    takeoverLease(epoch),
                    store.leaderLog(epoch),
                    recovery.isProxying(),
                    request.phases());
            listening = true;
            Instant listeningAt = Instant.ofEpochMilli(System.currentTimeMillis());
            Set<Long> carriedOver = recovery.isProxying() ? reservations.restore(fetched) : Set.of();
            boolean complete = adoption.map(Adoption.Result::drained).orElse(request.hasAllAcked());
            Path replicaDir = standby.replica().directory();
            recovery.start(
                    result.inherited(),
                    chunks,
                    cluster.history().hasRecentUnverifiedChunks(),
                    result.mounts(),
                    carriedOver,
                    complete,
                    adoption.map(Adoption.Result::drained)
                            .orElseGet(() -> request.areAllChangesAnswered(cluster.history()::of)),
                    () -> launcher.allowReplication(replicaDir),
                    () -> launcher.allowClients(replicaDir),
                    master::reload);
            var activeMaster = new ActiveMaster(
                    standby,
                    result.leaderLog(),
                    recovery,
                    settings.synchronous(),
                    launcher.nodeAddress(),
                    virtualIp,
                    knownConnections,
                    cluster);
            activeMaster.start();
            // Do not wait for the exit: a killed process that is blocked on disk I/O waits for the disk.
            var _ = master.stopped().thenRun(() -> onMasterStopped(master, epoch));
            cluster.history()
                    .add(request.toRecord(
                            adoption,
                            listeningAt,
                            result.idsAreSafe(),
                            chunks.unverified().size(),
                            replica.isColdStart()));
            activeMaster.scheduleEndOfOverrides(launcher);
            return activeMaster;
        } finally {
            if (!listening) {
                forgetProcess();
                kill(master);
                recovery.close();
            }
        }
    }

    private LostTail lostTail(TakeoverRequest request) {
        Optional<PeerTable.LastSeen> heartbeat = cluster.peers().leaderHeartbeat();
        return request.lostTail(
                heartbeat.map(seen -> seen.status().position()),
                Duration.ofMillis(heartbeat.map(PeerTable.LastSeen::ageMillis).orElse(0L)),
                Duration.ofMillis(config.get().value(Key.LEASE_MILLIS)));
    }

    /**
     * Installs the firewall rules. A failure does not abort the takeover: without the rules, clients only take longer
     * to recover from the next failure.
     */
    private void prepareFirewall() {
        try {
            virtualIp.prepareTakeover();
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not install the firewall rules for the virtual IP", e);
        }
    }

    private void onMasterStopped(GuardedMaster master, long epoch) {
        String reason = master.exited().getNow("mfsmaster was killed");
        master.failure().ifPresent(cause -> {
            termination = Optional.of(
                    new Termination(BootClock.nanos(), "its mfsmaster terminated in epoch " + epoch + ": " + cause));
            LOG.log(Level.ERROR, "mfsmaster terminated: {0}", cause);
        });
        if (!exitExpected && process.filter(current -> current == master).isPresent()) {
            events.post(new Event.MasterLost(epoch, reason));
        }
    }

    /**
     * Returns the lease if the current leadership started in the given epoch. A takeover may have been queued for so
     * long that its epoch has ended, or that this node is already the leader of a later epoch.
     */
    private Optional<Lease> leaseOf(long epoch) {
        return requireNonNull(lease.get()).filter(current -> current.epoch() == epoch);
    }

    private long leaseUntilNanos(long epoch) {
        return leaseOf(epoch).map(Lease::untilNanos).orElse(EXPIRED);
    }

    private StandbyPromotion.Lease takeoverLease(long epoch) {
        return new StandbyPromotion.Lease() {
            @Override
            public long expiryNanos() {
                return leaseUntilNanos(epoch);
            }

            @Override
            public boolean awaitChange(Duration timeout) throws InterruptedException {
                return leaseOf(epoch).isPresent() && leaseChanged.poll(timeout.toNanos(), TimeUnit.NANOSECONDS) != null;
            }

            @Override
            public void onGuardArmed() {
                guardArmed = true;
            }
        };
    }

    /** Changes the expiry of the lease, if this node is the leader. */
    private void updateLease(LongUnaryOperator change) {
        lease.updateAndGet(current -> current.map(old -> new Lease(old.epoch(), change.applyAsLong(old.untilNanos()))));
        leaseChanged.offer(true);
    }

    private Optional<GuardedMaster> armedProcess() {
        return guardArmed ? process : Optional.empty();
    }

    /** Applies a lease renewal and passes it to the guard. A renewal never moves the expiry to an earlier time. */
    public void extendLease(long untilNanos) {
        updateLease(old -> Math.max(old, untilNanos));
        armedProcess().ifPresent(master -> master.extend(untilNanos));
    }

    /**
     * Moves the lease expiry to an earlier time. Posts the result as soon as the new expiry is enforced or the process
     * has stopped.
     */
    public void shortenLease(long epoch, long serial, long untilNanos) {
        updateLease(_ -> untilNanos);
        CompletableFuture<Void> enforced =
                process.map(master -> master.shorten(untilNanos)).orElseGet(() -> lastStop);
        var _ = enforced.thenRun(() -> events.post(new Event.LeaseShortened(epoch, serial)));
    }

    /** Immediately suspends mfsmaster and removes the virtual IP. */
    public void suspend() {
        virtualIp.stopAnnouncing();
        Optional<CompletableFuture<Void>> suspended = armedProcess().map(GuardedMaster::suspend);
        thread.run("record that mfsmaster is suspended", () -> {
            suspended.ifPresent(CompletableFuture::join);
            replica.activeMaster().ifPresent(ActiveMaster::onSuspended);
        });
    }

    /** Immediately resumes a suspended mfsmaster, with a renewed lease. */
    public void resume(long untilNanos) {
        updateLease(old -> Math.max(old, untilNanos));
        armedProcess().ifPresent(master -> master.resume(untilNanos));
        thread.run("resume serving after a suspension", () -> {
            replica.activeMaster().ifPresent(activeMaster -> {
                activeMaster.onResumed();
                virtualIp.announce(); // Other hosts may have learned a different route during the suspension.
            });
        });
    }

    /** Continues the leadership in the last epoch of the given lineage. */
    public void bumpEpoch(Lineage lineage) {
        thread.run("enter epoch " + lineage.epoch(), () -> {
            Optional<ActiveMaster> activeMaster = replica.activeMaster();
            if (activeMaster.isPresent()) {
                activeMaster.get().enterEpoch(lineage);
            }
            events.selfChanged();
        });
    }

    /** Applies the in-sync set that a quorum has recorded, on the calling thread. */
    public void awaitAcks(Set<NodeId> standbys) {
        replica.activeMaster().ifPresent(activeMaster -> activeMaster.onInSyncSetAgreed(standbys));
    }

    /** Blocks the clients and determines the final log position. A final drain also reads the reservations. */
    public void drain(long epoch, Optional<NodeId> replayedBy, boolean isFinal) {
        long requestedNanos = BootClock.nanos();
        thread.run("drain the clients", () -> {
            try {
                var master = replica.activeMaster().orElseThrow(() -> new IOException("this node is not serving"));
                Position end = master.drain(requestedNanos, replayedBy);
                if (isFinal) {
                    reservations.offer(master);
                }
                events.selfChanged();
                events.post(new Event.Drained(epoch, end));
            } catch (IOException e) {
                events.post(new Event.DrainFailed(epoch, Failures.message(e)));
            }
        });
    }

    /** Unblocks the clients after a switchover was cancelled. */
    public void undrain() {
        thread.run("unblock the clients", () -> replica.activeMaster().ifPresent(ActiveMaster::undrain));
    }

    /** Recovers the last changelog entries of an mfsmaster that has stopped. */
    public void salvage(long epoch) {
        thread.run("salvage the last changelog entries", () -> {
            Optional<ActiveMaster> activeMaster = replica.activeMaster();
            try {
                if (activeMaster.isPresent()) {
                    activeMaster.get().salvage();
                }
            } catch (IOException e) {
                LOG.log(Level.ERROR, "could not salvage all of the last changelog entries of the failed mfsmaster", e);
            }
            events.selfChanged();
            events.post(new Event.Salvaged(epoch, replica.position()));
        });
    }

    /** Kills a hung mfsmaster. Its exit is reported to the core like any other. */
    public void killHungMaster(String reason) {
        LOG.log(Level.ERROR, "killing mfsmaster because it is hung: {0}", reason);
        // The guard may hang too, and would then ignore its command "kill". close() ends it in either case.
        process.ifPresent(master -> Workers.start("kill-mfsmaster", master::close));
    }

    /** Kills mfsmaster immediately. Its files remain on disk and are used to build a new standby. */
    public void stopServing(String reason) {
        LOG.log(Level.WARNING, "this node stops serving as the leader: {0}", reason);
        killNow();
        thread.run("stop serving", () -> {
            Optional<ActiveMaster> activeMaster = replica.activeMaster();
            if (activeMaster.isPresent()) {
                replica.onStoppedServing(activeMaster.get(), reason);
                forgetProcess();
                activeMaster.get().close();
                replica.reconcile();
            }
        });
    }

    /**
     * Lets a serving mfsmaster save its metadata and exit, so that a plain mfsmaster can load it without a replay.
     * Unlike the other methods, this one blocks, for up to {@link #SAVE_TIMEOUT}. The core must keep renewing the lease
     * meanwhile. The core is not informed of mfsmaster's exit, so the caller must shut the agent down afterwards.
     */
    public void saveAndStop() {
        Optional<ActiveMaster> serving = replica.activeMaster();
        if (serving.isEmpty()) {
            return;
        }
        LOG.log(Level.INFO, "this node is leaving the cluster: mfsmaster saves its metadata for a plain mfsmaster");
        exitExpected = true;
        long epoch = serving.get().takeoverEpoch();
        long deadline = BootClock.nanos() + SAVE_TIMEOUT.toNanos();
        try {
            serving.get().saveAndExit(() -> BootClock.nanos() < Math.min(deadline, leaseUntilNanos(epoch)));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Ends the leadership, and immediately kills the serving mfsmaster and removes the virtual IP. */
    public void killNow() {
        lease.set(Optional.empty());
        leaseChanged.offer(true);
        Optional<GuardedMaster> master = process;
        forgetProcess();
        master.ifPresent(this::kill);
    }

    private void kill(GuardedMaster master) {
        lastStop = master.stopped();
        master.kill();
    }

    /** Forgets the mfsmaster process and stops announcing the virtual IP, because this node is no longer the leader. */
    private void forgetProcess() {
        guardArmed = false;
        process = Optional.empty();
        virtualIp.stopAnnouncing();
    }

    /**
     * Runs a task as soon as the most recently killed mfsmaster can no longer reply to clients. This is usually
     * immediate, but a guard that is blocked in the kernel has not read the kill command yet. The task never runs if
     * the guard never confirms the kill.
     */
    public void runWhenStopped(Runnable task) {
        var _ = lastStop.thenRun(task);
    }

    /** Returns why this node must not be elected after a failed takeover, or empty if no backoff is in effect. */
    public Optional<String> blocker() {
        return backoff.blocker();
    }

    /** Returns why this node's serving mfsmaster terminated, if it did so within the last day and was not killed. */
    public Optional<String> recentTermination() {
        return termination
                .filter(last -> BootClock.nanos() - last.atNanos() < TERMINATION_REPORT_PERIOD.toNanos())
                .map(Termination::message);
    }
}
