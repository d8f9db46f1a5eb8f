package org.mfsha.agent.takeover;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.ClusterState;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.agent.leader.ActiveMaster;
import org.mfsha.agent.leader.sync.SyncReplication;
import org.mfsha.agent.leader.tasks.LeaderContext;
import org.mfsha.agent.master.GuardedMaster;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.recovery.Recovery;
import org.mfsha.agent.standby.CandidateHost;
import org.mfsha.agent.standby.StandbyController;
import org.mfsha.agent.standby.state.ReplicaLifecycle;
import org.mfsha.agent.standby.state.ReplicaThread;
import org.mfsha.agent.standby.stream.ReplicationStream;
import org.mfsha.agent.takeover.GateOpening.Irrevocable;
import org.mfsha.agent.takeover.GateOpening.NeverServed;
import org.mfsha.agent.vip.VirtualIp;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.protocol.Event;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.recovery.PreviousMaster;
import org.mfsha.moosefs.takeover.commands.ChunkOperationCheck;
import org.mfsha.moosefs.takeover.commands.ChunkResolution;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.wire.AppendReservations;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Exports;
import org.mfsha.node.config.Key;
import org.mfsha.node.installation.MasterProcess;
import org.mfsha.node.workers.Failures;

/**
 * Turns this node's hot standby into the serving master after an election. The methods follow the order of the steps,
 * which run on the {@link ReplicaThread} while the core renews the lease. The public methods are thread-safe.
 */
public final class Takeover {
    private static final Logger LOG = System.getLogger(Takeover.class.getName());
    /** Limits each step of a takeover other than the replay. Only an unresponsive disk makes one take longer. */
    private static final Duration TAKEOVER_TIMEOUT = Duration.ofSeconds(30);

    /** Limits the lookup of accounts that were added to the exports just before the first leader was elected. */
    private static final Duration NEW_ACCOUNTS_TIMEOUT = Duration.ofMillis(500);

    private final Supplier<Config> config;
    private final CandidateHost host;
    private final ClusterState cluster;
    private final EventQueue events;
    private final LeaderContext leaderContext;
    private final ReplicaLifecycle lifecycle;
    private final ReplicaThread thread;
    private final StandbyController standbyController;
    private final MasterLease lease;
    private final ReservationTransfer reservations;
    private final AbsentMountsTransfer absentMounts;
    private final TakeoverBackoff backoff = new TakeoverBackoff();

    /**
     * A takeover whose gate is still closed, so that it can be undone.
     *
     * @param recovery prepared, but not started
     * @param reservations those of the previous master, which are not restored yet
     */
    private record Prepared(
            TakeoverRequest request,
            Optional<Adoption.Result> adoption,
            Config settings,
            Standby standby,
            GateOpening gate,
            ChunkResolution chunks,
            Recovery recovery,
            Future<AppendReservations> reservations) {}

    public Takeover(
            Supplier<Config> config,
            CandidateHost host,
            ClusterState cluster,
            EventQueue events,
            LeaderContext leaderContext,
            ReplicaLifecycle lifecycle,
            ReplicaThread thread,
            StandbyController standbyController,
            MasterLease lease,
            ReservationTransfer reservations) {
        this.config = config;
        this.host = host;
        this.cluster = cluster;
        this.events = events;
        this.leaderContext = leaderContext;
        this.lifecycle = lifecycle;
        this.thread = thread;
        this.standbyController = standbyController;
        this.lease = lease;
        this.reservations = reservations;
        this.absentMounts = new AbsentMountsTransfer(
                cluster.members(),
                cluster.view(),
                leaderContext.network(),
                () -> lifecycle.state().ifServing());
    }

    /** Returns the copy of the leader's absent mounts, which the caller must keep current. */
    public AbsentMountsTransfer absentMounts() {
        return absentMounts;
    }

    /**
     * Prepares as much as possible in advance, if there is a hot standby. Does nothing while the standby waits to adopt
     * an unmanaged mfsmaster, which must not be disturbed.
     */
    public void prepareInAdvance() throws IOException {
        Optional<Standby> standby = lifecycle.state().ifHot();
        if (standby.isEmpty() || host.unmanagedMaster().sourceOf(standby.get()).isPresent()) {
            return;
        }
        if (config.get().cluster().isExternal()) {
            // The failover manager may still assign the virtual IP to the setup that mfsha is replacing.
            host.virtualIp().firewall().applyNonBlockingRules();
        } else {
            host.virtualIp().firewall().prepareTakeover();
        }
        host.virtualIp().announcements().warmUp();
        Recovery.warmUp();
    }

    /** Starts the takeover, and returns at once. The core receives the result as an event. */
    public void start(TakeoverRequest request) {
        long epoch = request.epoch();
        standbyController.abandonFetch();
        LOG.log(Level.INFO, "elected leader for epoch {0}; starting the takeover", String.valueOf(epoch));
        lease.begin(epoch, request.leaseUntilNanos());
        if (request.reason() == EpochRecord.Reason.MASTER_LOST) {
            request.phases().masterFailedAt(host.connections().failedByNanos());
        }
        thread.runWithin(
                TAKEOVER_TIMEOUT,
                request.phases()::progressAtNanos,
                "serve in epoch " + epoch,
                () -> events.post(run(request)));
        thread.run("update the replica after the takeover", standbyController::reconcile);
    }

    /**
     * Performs the takeover, and returns its result for the core. {@link Event.MasterFailed} states that no client was
     * served, so this method must not declare an {@link IOException}. An unchecked exception terminates the agent,
     * which finds the data at its next start.
     */
    private Event run(TakeoverRequest request) throws InterruptedException {
        Prepared takeover;
        try {
            takeover = prepare(request.withEvidenceOfShutdown(cluster.health()::finalPositionOf));
        } catch (IOException e) {
            return new Event.MasterFailed(request.epoch(), Failures.message(e));
        }
        return switch (openGate(takeover)) {
            case Irrevocable promoted -> {
                serve(takeover, promoted);
                yield new Event.MasterListening(request.epoch());
            }
            case NeverServed(IOException cause) -> {
                undo(takeover.standby(), request, cause);
                yield new Event.MasterFailed(request.epoch(), Failures.message(cause));
            }
        };
    }

    /** Runs the steps that precede the opening of the gate, and undoes them if one fails. */
    private Prepared prepare(TakeoverRequest request) throws IOException, InterruptedException {
        requireEligible(request.epoch());

        standbyController.leaveStandbyRole();
        Optional<Standby> hot = lifecycle.state().ifHot();
        Optional<MasterProcess> unmanaged = hot.flatMap(host.unmanagedMaster()::sourceOf);
        Optional<Adoption.Result> adoption = Optional.empty();
        if (unmanaged.isPresent()) {
            adoption = Optional.of(adopt(unmanaged.get(), hot.orElseThrow(), request));
        }
        standbyController.replicator().stop();
        Standby standby = hot.orElseThrow(() -> new IOException("this node no longer has a hot standby"));

        try {
            return preparePromotion(standby, request, adoption);
        } catch (IOException | RuntimeException e) {
            undo(standby, request, e);
            throw new IOException(Failures.message(e), e);
        }
    }

    /** Removes the epoch of a takeover that has served no client. */
    private void undo(Standby standby, TakeoverRequest request, Exception failure) {
        LOG.log(Level.ERROR, "takeover failed", failure);
        String reason = Failures.message(failure);
        standbyController.undoTakeover(standby, request.lineage(), reason);
        thread.runAfter(backoff.recordFailure(reason), events::selfChanged);
    }

    /** The replica remains usable if this fails. */
    private void requireEligible(long epoch) throws IOException, InterruptedException {
        if (!lease.isHeld(epoch)) {
            throw new IOException("the leadership ended before the takeover could start");
        }
        cluster.health().awaitAdoptedConfig();
        cluster.peers().awaitClocks(cluster.members().cluster());
        // The voters may have revealed a newer configuration or a wrong clock.
        Optional<String> danger = cluster.outdatedConfigReason(lifecycle.state().lineage())
                .or(cluster::unsafeClockReason)
                .or(() -> lifecycle.state().ifHot().flatMap(Standby::interposerBlocker));
        if (danger.isPresent()) {
            throw new IOException(danger.get());
        }
    }

    /**
     * Stops the unmanaged mfsmaster so that the standby can replace it transparently for its clients.
     *
     * @throws IOException if the adoption fails or is no longer approved; the unmanaged mfsmaster keeps serving if it
     *     is still alive
     */
    private Adoption.Result adopt(MasterProcess unmanaged, Standby standby, TakeoverRequest request)
            throws IOException, InterruptedException {
        try {
            ReplicationStream stream = standbyController.replicator().stream().orElseThrow();
            Optional<String> blocker = host.unmanagedMaster().blocker();
            if (blocker.isPresent()) {
                throw new IOException("the adoption is no longer approved for this node: " + blocker.get());
            }
            moveLocalPeers();
            var adoption = new Adoption(unmanaged, stream, host.virtualIp(), host.connections());
            LongSupplier leaseUntil = () -> lease.leaseUntilNanos(request.epoch());
            return host.unmanagedMaster()
                    .replace(unmanaged, () -> adoption.run(standby, request.epoch(), leaseUntil, request.phases()));
        } catch (IOException | RuntimeException e) {
            LOG.log(Level.ERROR, "could not adopt the unmanaged mfsmaster", e);
            String reason = Failures.message(e);
            host.unmanagedMaster().adoptionFailed(reason);
            if (e instanceof MetadataException) {
                thread.run(
                        "replace a standby that is missing changelog entries",
                        () -> standbyController.onStandbyFailed(standby, reason, true));
            }
            throw new IOException(reason, e);
        }
    }

    /** Mounts and chunkservers on this host reconnect now, and must not do so from an address that can move. */
    private void moveLocalPeers() {
        try {
            if (!config.get().cluster().isExternal() && Exports.admitOwnAddress(config.get())) {
                host.virtualIp().sourceAddress().preferOwnAddress();
            }
        } catch (IOException e) {
            LOG.log(Level.WARNING, "local mounts may stall at the first switchover: {0}", e.getMessage());
        }
    }

    /** Returns when only the gate remains to be opened. The client port then stays reserved. */
    private Prepared preparePromotion(Standby standby, TakeoverRequest request, Optional<Adoption.Result> adoption)
            throws IOException, InterruptedException {
        Config settings = config.get(); // A concurrent reload takes effect after the takeover.
        GuardedMaster master = standby.master();
        VirtualIp virtualIp = host.virtualIp();
        MasterLauncher launcher = host.launcher();
        PhaseTimer phases = request.phases();
        long epoch = request.epoch();
        var fetched = reservations.fetch(request);

        Recovery.FormerPeers peers = request.formerPeers(
                settings.cluster(),
                host.connections(),
                leaderContext.chunkservers(),
                virtualIp.endpoint().ports());
        Recovery recovery = Recovery.prepare(
                virtualIp.endpoint(), virtualIp.connections(), peers, leaderContext.chunkservers(), master, settings);
        lease.attach(master);
        phases.endPhase("prepare-proxy");
        boolean prepared = false;
        try {
            reserveClientPort();
            configure(standby, request, adoption, settings);
            standby.useReplyRecords(host.replyRecords());

            // Only a standby can be given the entries that undo a chunk operation whose command was lost.
            LostTail lost = adoption.map(Adoption.Result::lostTail).orElseGet(() -> lostTail(request));
            ChunkOperationCheck check = standby.checkChunkOperations(lost, peers.lostHost());
            ChunkResolution chunks = ChunkOperationResolver.run(
                    check, leaderContext.chunkservers(), standby, launcher, () -> lease.isHeld(epoch), phases);

            // This persists the epoch, adds the virtual IP, and appends the takeover entries.
            Duration startTimeout = Duration.ofMillis(settings.value(Key.START_TIMEOUT_MILLIS));
            Path leaderLog = host.store().leaderLog(epoch);
            GateOpening gate = new StandbyPromotion(virtualIp, startTimeout, lost)
                    .prepare(standby, request.lineage(), lease.takeoverLease(epoch), leaderLog, phases);
            prepared = true;
            return new Prepared(request, adoption, settings, standby, gate, chunks, recovery, fetched);
        } finally {
            if (!prepared) {
                virtualIp.standbyPorts().releaseClientPort();
                abandon(master, recovery);
            }
        }
    }

    /** Passes the point of no return. Kills mfsmaster unless the result is {@link Irrevocable}. */
    private GateOpening.Outcome openGate(Prepared takeover) throws InterruptedException {
        boolean serving = false;
        try {
            GateOpening.Outcome outcome = takeover.gate().open();
            serving = outcome instanceof Irrevocable;
            return outcome;
        } finally {
            host.virtualIp().standbyPorts().releaseClientPort();
            if (!serving) {
                abandon(takeover.standby().master(), takeover.recovery());
            }
        }
    }

    private void abandon(GuardedMaster master, Recovery recovery) {
        lease.forgetProcess();
        lease.kill(master);
        recovery.close();
    }

    /** Admits the clients, and starts the leader's tasks. Nothing can be undone here. */
    private void serve(Prepared takeover, Irrevocable promoted) {
        TakeoverRequest request = takeover.request();
        Optional<Adoption.Result> adoption = takeover.adoption();
        Standby standby = takeover.standby();
        ChunkResolution chunks = takeover.chunks();
        Recovery recovery = takeover.recovery();
        GuardedMaster master = standby.master();
        MasterLauncher launcher = host.launcher();
        Instant listeningAt = Instant.ofEpochMilli(System.currentTimeMillis());
        lease.onServing();
        lifecycle.onListening();

        // The proxy admits the clients only when mfsmaster has their append reservations.
        AppendReservations restored = reservations.restore(takeover.reservations(), master.interposer());
        Set<PreviousMaster.Evidence> evidence = request.evidence(adoption, cluster.history()::of);
        Duration outage = recovery.outage();
        var previous = new PreviousMaster(
                promoted.inherited(),
                promoted.mounts(),
                chunks,
                restored.sessions(),
                restored.files(),
                evidence,
                outage,
                absentMounts.before(outage));
        ActiveMaster active = ActiveMaster.start(
                standby, promoted.leaderLog(), recovery, previous, takeover.settings(), leaderContext);

        // Do not wait for the exit: a killed process that is blocked on disk I/O waits for the disk.
        var _ = master.stopped().thenRun(() -> lease.onMasterStopped(master, request.epoch()));
        int unverified = chunks.unverified().size();
        boolean cold = lifecycle.coldStart().isCold();
        cluster.history().add(request.toRecord(adoption, listeningAt, promoted.idsAreSafe(), unverified, cold));
        active.scheduleEndOfOverrides(launcher);
        lifecycle.startServing(active);
        host.unmanagedMaster().disableAdoption();
        backoff.recordSuccess();
    }

    /** A failure does not abort the takeover. The promotion tests whether the port is free. */
    private void reserveClientPort() {
        try {
            host.virtualIp().standbyPorts().reserveClientPort();
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not prepare the client port", e);
        }
    }

    /** Brings mfsmaster's configuration, the firewall and the interposer up to date. */
    private void configure(
            Standby standby, TakeoverRequest request, Optional<Adoption.Result> adoption, Config settings)
            throws IOException, InterruptedException {
        MasterLauncher launcher = host.launcher();
        GuardedMaster master = standby.master();
        // An unmanaged predecessor may have reloaded files that were edited after this agent had read them.
        if (request.previousLeader().isEmpty() && launcher.configStore().rereadOwnFiles()) {
            launcher.configStore().resolveNewAccounts(NEW_ACCOUNTS_TIMEOUT);
            launcher.configChanged();
        }
        launcher.reloadIfChanged(standby.replica().directory(), master);
        if (settings.cluster().isExternal() && adoption.isEmpty()) {
            prepareFirewall();
        }
        SyncReplication.prepareTakeover(settings.synchronous(), master.interposer());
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
            host.virtualIp().firewall().prepareTakeover();
        } catch (IOException e) {
            LOG.log(Level.ERROR, "could not install the firewall rules for the virtual IP", e);
        }
    }

    /** Returns why this node must not be elected after a failed takeover, or empty if no backoff is in effect. */
    public Optional<String> blocker() {
        return backoff.blocker();
    }
}
