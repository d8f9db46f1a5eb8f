package org.mfsha.agent.replication;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.cluster.codec.ClientConnection;
import org.mfsha.agent.cluster.codec.PeerMessage;
import org.mfsha.agent.cluster.rpc.OperationException;
import org.mfsha.agent.cluster.status.RecordJson;
import org.mfsha.agent.cluster.status.TakeoverRecord;
import org.mfsha.agent.cluster.transport.Link;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.MasterConfig;
import org.mfsha.agent.master.GuardedMaster;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.master.MasterProcess;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.serving.AckSubscription;
import org.mfsha.agent.serving.ActiveMaster;
import org.mfsha.agent.serving.Adoption;
import org.mfsha.agent.serving.Takeover;
import org.mfsha.agent.serving.proxy.Recovery;
import org.mfsha.agent.serving.vip.VirtualIp;
import org.mfsha.agent.storage.ReplicaDirStore;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.AckKey;

/**
 * Promotes a standby to the serving master and then controls its process: passes lease updates to the guard, and
 * suspends, resumes or kills mfsmaster.
 */
final class LeaderServices {
    private static final Logger LOG = System.getLogger(LeaderServices.class.getName());
    /**
     * The reason recorded in the takeover history for an epoch that started with the adoption of an unmanaged
     * mfsmaster.
     */
    private static final String ADOPTION = "adoption";

    private static final Duration TERMINATION_REPORT_PERIOD = Duration.ofDays(1);

    private volatile Config config;
    private final ReplicaDirStore store;
    private final MasterLauncher launcher;
    private final VirtualIp virtualIp;
    private final KnownConnections knownConnections;
    private final Cluster cluster;
    private final EventQueue events;
    private final ServingLease servingLease = new ServingLease();
    private volatile Optional<GuardedMaster> process = Optional.empty();
    private volatile boolean guardArmed;
    private volatile Optional<Termination> termination = Optional.empty();
    private final AtomicLong connectionBatches = new AtomicLong();
    private volatile CompletableFuture<Void> lastStop = CompletableFuture.completedFuture(null);

    LeaderServices(
            Config config,
            ReplicaDirStore store,
            MasterLauncher launcher,
            VirtualIp virtualIp,
            KnownConnections knownConnections,
            Cluster cluster) {
        this.config = config;
        this.store = store;
        this.launcher = launcher;
        this.virtualIp = virtualIp;
        this.knownConnections = knownConnections;
        this.cluster = cluster;
        this.events = cluster.events();
    }

    void reconfigure(Config newConfig) {
        config = newConfig;
    }

    /**
     * Prepares as much of a takeover as possible in advance. Called when a standby has become hot. With an external
     * failover manager, no rules that block clients are installed yet, because the manager may still assign the virtual
     * IP to the setup that mfsha is replacing.
     */
    void prepareForTakeover() throws IOException {
        if (config.cluster().isExternal()) {
            virtualIp.applyNonBlockingRules(); // serve() installs the rules.
        } else {
            virtualIp.dropUnqueuedReplies(isStrictSynchronous(config.master()));
            virtualIp.prepareTakeover();
        }
        virtualIp.warmUp();
        Recovery.warmUp();
    }

    private static boolean isStrictSynchronous(MasterConfig config) {
        return config.synchronous() == SynchronousStandbys.Mode.STRICT;
    }

    /**
     * Removes the virtual IP from this host because another node is the leader, even though an unmanaged mfsmaster is
     * still running here.
     */
    void removeVirtualIpFrom(MasterProcess unmanaged) throws IOException, InterruptedException {
        LOG.log(
                Level.ERROR,
                "an unmanaged mfsmaster (pid {0}) is running in {1} although another node is the leader; stop it",
                unmanaged.pid(),
                unmanaged.directory());
        launcher.removeStaleVirtualIp();
    }

    /**
     * Stops the unmanaged mfsmaster so that the standby can replace it transparently for its clients.
     *
     * @throws IOException if the adoption fails or is no longer approved; the unmanaged mfsmaster keeps serving if it
     *     is still alive
     */
    void adopt(
            UnmanagedMaster unmanagedMaster, Standby standby, Adoption.ReplicationSource changes, TakeoverRequest start)
            throws IOException, InterruptedException {
        Optional<String> blocker = unmanagedMaster.blocker();
        if (blocker.isPresent()) {
            throw new IOException("the adoption is no longer approved for this node: " + blocker.get());
        }
        long epoch = start.lineage().epoch();
        new Adoption(unmanagedMaster.sourceOf(standby).orElseThrow(), changes, virtualIp, knownConnections)
                .run(standby, epoch, () -> servingLease.untilNanos(epoch), start.phases());
    }

    /**
     * Performs the takeover. Returns when mfsmaster is listening and the virtual IP has been announced.
     *
     * @param adopting whether this takeover replaces an unmanaged mfsmaster
     * @throws IOException if the takeover failed before any client was served
     */
    ActiveMaster serve(Standby standby, TakeoverRequest start, boolean adopting)
            throws IOException, InterruptedException {
        MasterConfig settings = config.master(); // A concurrent reload takes effect after the takeover.
        GuardedMaster master = standby.master();
        process = Optional.of(master);
        guardArmed = false;
        master.onGuardSuspended(events::guardSuspended);
        long epoch = start.lineage().epoch();
        boolean listening = false;
        Recovery recovery = Recovery.prepare(virtualIp, predecessor(start), settings);
        start.phases().endPhase("prepare-proxy");
        try {
            // An unmanaged predecessor may have reloaded files that were edited after this agent had read them.
            if (start.previousLeader().isEmpty() && launcher.configStore().rereadUnlessApplied()) {
                launcher.configChanged();
            }
            launcher.reloadIfChanged(standby.replica().directory(), master);
            if (config.cluster().isExternal() && !adopting) {
                prepareFirewall();
            }
            if (isStrictSynchronous(settings)) {
                virtualIp.dropUnqueuedReplies(
                        true); // Must precede the first client request. The active master sets up the reply queue.
            }
            var takeover = new Takeover(virtualIp, Duration.ofMillis(settings.startTimeoutMillis()), adopting);
            Takeover.TakeoverResult result = takeover.run(
                    standby,
                    start.lineage(),
                    new RenewedLease(epoch),
                    store.leaderLog(epoch),
                    recovery.isProxying(),
                    start.phases());
            listening = true;
            long listeningAt = System.currentTimeMillis();
            recovery.start(result.inherited(), adopting || start.hasAllAcked(), () -> {
                launcher.allowReplication(standby.replica().directory());
                master.reload();
            });
            ActiveMaster activeMaster = startActiveMaster(standby, epoch, settings, result, recovery);
            // Do not wait for the exit: a killed process that is blocked on disk I/O exits only when the disk responds
            // again.
            var _ = master.stopped()
                    .thenRun(
                            () -> onMasterStopped(master, epoch, master.exited().getNow("mfsmaster was killed")));
            cluster.history().add(toTakeoverRecord(start, adopting, listeningAt));
            return activeMaster;
        } finally {
            if (!listening) {
                onStoppedServing();
                kill(master);
                recovery.close();
            }
        }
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

    private Recovery.Predecessor predecessor(TakeoverRequest start) {
        EpochRecord.Reason reason =
                start.lineage().latestLogStart().orElseThrow().reason();
        boolean hostMayBeDown = reason == EpochRecord.Reason.LEASE_LOST || reason == EpochRecord.Reason.FORCED;
        String previous = start.previousLeader().orElse("");
        Set<String> lostHost = config.cluster().candidates().stream()
                .filter(node -> hostMayBeDown && node.name().equals(previous))
                .filter(node -> !node.equals(config.cluster().self()))
                .flatMap(node -> node.addresses().ipv4().stream())
                .map(InetAddress::getHostAddress)
                .collect(Collectors.toSet());
        return new Recovery.Predecessor(
                connectionsTo(virtualIp.ports().chunkservers()),
                connectionsTo(virtualIp.ports().clients()),
                lostHost,
                knownConnections.outage());
    }

    private List<ClientConnection> connectionsTo(int port) {
        return knownConnections.all().stream()
                .filter(connection -> connection.port() == port)
                .toList();
    }

    private final class RenewedLease implements Takeover.Lease {
        private final long epoch;

        private RenewedLease(long epoch) {
            this.epoch = epoch;
        }

        @Override
        public long expiryNanos() {
            return servingLease.untilNanos(epoch);
        }

        @Override
        public void onGuardArmed() {
            guardArmed = true;
        }
    }

    private ActiveMaster startActiveMaster(
            Standby standby, long epoch, MasterConfig settings, Takeover.TakeoverResult result, Recovery recovery) {
        return ActiveMaster.start(
                standby,
                virtualIp,
                knownConnections,
                settings,
                launcher,
                result,
                recovery,
                new ActiveMaster.LeaderContext() {
                    @Override
                    public void onAdvanced() {
                        events.selfChanged();
                    }

                    @Override
                    public void onMasterHung(String reason) {
                        events.post(new Event.MasterHangs(epoch, reason));
                    }

                    @Override
                    public void onMasterResponsive() {
                        events.post(new Event.MasterResponsive(epoch));
                    }

                    @Override
                    public void requestSwitchover() throws IOException {
                        submitSwitchover();
                    }

                    @Override
                    public Optional<String> isolationReason() {
                        return cluster.network().isolationReason();
                    }

                    @Override
                    public boolean hasHotStandby() {
                        return cluster.peers().hasHotStandby();
                    }

                    @Override
                    public Set<NodeId> otherCandidates() {
                        return config.cluster().candidates().stream()
                                .filter(node -> !node.equals(config.cluster().self()))
                                .map(node -> new NodeId(node.name()))
                                .collect(Collectors.toSet());
                    }

                    @Override
                    public AckSubscription subscribeToAcks(NodeId standby, long epoch, AckKey key) throws IOException {
                        var self = new NodeId(config.cluster().self().name());
                        Link link = cluster.network().linkTo(standby);
                        InputStream reply = cluster.network()
                                .request(
                                        standby,
                                        link,
                                        AckService.REQUEST,
                                        AckService.encodeRequest(self, epoch, key, link));
                        try {
                            var from = new InetSocketAddress(
                                    link.remote().getAddress(), new DataInputStream(reply).readInt());
                            return new AckSubscription(link.local(), from, reply);
                        } catch (IOException | RuntimeException e) {
                            reply.close();
                            throw e;
                        }
                    }

                    @Override
                    public void proposeInSyncSet(long epoch, SynchronousStandbys.Awaited awaited) {
                        events.post(
                                new Event.SyncStandbysChanged(epoch, awaited.standbys(), awaited.clientAckedBefore()));
                    }

                    @Override
                    public long leaseUntilNanos() {
                        return servingLease.untilNanos(epoch);
                    }

                    @Override
                    public void broadcastConnections(long epoch, List<ClientConnection> connections, Duration stall) {
                        for (PeerMessage part : KnownConnections.toMessages(
                                epoch, connectionBatches.incrementAndGet(), connections, stall)) {
                            cluster.network().broadcast(_ -> part);
                        }
                    }
                });
    }

    /**
     * Requests an immediate switchover to any other node because of a local problem, without asking for confirmation or
     * waiting for a favourable moment.
     */
    private void submitSwitchover() throws IOException {
        try {
            cluster.core().submitOrThrow(new Event.SwitchoverRequested(Optional.empty()), "");
        } catch (OperationException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    Optional<String> outdatedConfigReason() {
        return cluster.health().outdatedConfigReason();
    }

    void reloadIfChanged(ActiveMaster activeMaster) throws IOException {
        launcher.reloadIfChanged(activeMaster.directory(), activeMaster.master());
    }

    Optional<String> recentTermination() {
        return termination
                .filter(last -> BootClock.nanos() - last.atNanos() < TERMINATION_REPORT_PERIOD.toNanos())
                .map(Termination::message);
    }

    private record Termination(long atNanos, String message) {}

    private void onMasterStopped(GuardedMaster master, long epoch, String reason) {
        master.failure().ifPresent(cause -> {
            termination = Optional.of(
                    new Termination(BootClock.nanos(), "its mfsmaster terminated in epoch " + epoch + ": " + cause));
            LOG.log(Level.ERROR, "mfsmaster terminated: {0}", cause);
        });
        if (process.filter(current -> current == master).isPresent()) {
            events.post(new Event.MasterLost(epoch, reason));
        }
    }

    private static TakeoverRecord toTakeoverRecord(TakeoverRequest start, boolean adopting, long listeningAt) {
        EpochRecord epoch = start.lineage().last().orElseThrow();
        String reason =
                RecordJson.label(start.lineage().latestLogStart().orElseThrow().reason());
        return new TakeoverRecord(
                epoch.epoch(),
                epoch.leader().name(),
                start.previousLeader(),
                adopting ? ADOPTION : reason,
                Instant.ofEpochMilli(start.startedAtMillis()),
                Optional.of(Instant.ofEpochMilli(listeningAt)),
                start.phases().phases(),
                List.of(),
                0,
                adopting || start.hasAllAcked(),
                Optional.empty());
    }

    /** Records the initial lease of a new leadership, before its takeover runs. */
    void onElected(long epoch, long untilNanos) {
        servingLease.start(epoch, untilNanos);
    }

    /** Returns whether this node is still the leader of the epoch. Checked when a queued takeover starts to run. */
    boolean shouldServe(long epoch) {
        return servingLease.covers(epoch);
    }

    /** Applies a lease renewal and passes it to the guard. */
    void extendLease(long untilNanos) {
        servingLease.extend(untilNanos);
        ifGuardArmed(master -> master.extend(untilNanos));
    }

    /**
     * Moves the lease expiry to an earlier time. Runs {@code whenDone} as soon as the new expiry is enforced or the
     * process has stopped.
     */
    void shortenLease(long untilNanos, Runnable whenDone) {
        servingLease.shorten(untilNanos);
        Optional<GuardedMaster> master = process;
        if (master.isPresent()) {
            var _ = master.get().shorten(untilNanos).thenRun(whenDone);
        } else {
            runWhenStopped(whenDone);
        }
    }

    /** Kills a hung mfsmaster. Its exit is reported to the core like any other. */
    void killHungMaster() {
        process.ifPresent(GuardedMaster::kill);
    }

    /** Immediately suspends mfsmaster and removes the virtual IP. The result completes when both are done. */
    CompletableFuture<Void> suspend() {
        virtualIp.stopAnnouncing();
        return process.filter(_ -> guardArmed)
                .map(GuardedMaster::suspend)
                .orElseGet(() -> CompletableFuture.completedFuture(null));
    }

    /** Immediately resumes a suspended mfsmaster, with a renewed lease. */
    void resume(long untilNanos) {
        servingLease.extend(untilNanos);
        ifGuardArmed(master -> master.resume(untilNanos));
    }

    private void ifGuardArmed(Consumer<GuardedMaster> command) {
        if (guardArmed) {
            process.ifPresent(command);
        }
    }

    /** Immediately kills the serving mfsmaster and removes the virtual IP. */
    void killNow() {
        servingLease.clear();
        Optional<GuardedMaster> master = process;
        onStoppedServing();
        master.ifPresent(this::kill);
    }

    private void kill(GuardedMaster master) {
        lastStop = master.stopped();
        master.kill();
    }

    /**
     * Runs a task as soon as the most recently killed mfsmaster can no longer reply to clients. This is usually
     * immediate, but a guard that is blocked in the kernel has not read the kill command yet. The task never runs if
     * the guard never confirms the kill.
     */
    void runWhenStopped(Runnable task) {
        var _ = lastStop.thenRun(task);
    }

    /** Forgets the mfsmaster process and stops announcing the virtual IP, because this node is no longer the leader. */
    void onStoppedServing() {
        guardArmed = false;
        process = Optional.empty();
        virtualIp.stopAnnouncing();
    }

    /**
     * Announces the virtual IP again after a suspension, during which other hosts may have learned a different route to
     * it.
     */
    void announceAgain() {
        virtualIp.announce();
    }
}
