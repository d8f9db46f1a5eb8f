package org.mfsha.agent.replica;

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
import org.mfsha.agent.address.KnownConnections;
import org.mfsha.agent.address.SharedAddress;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.MasterConfig;
import org.mfsha.agent.control.VerbException;
import org.mfsha.agent.master.ForeignMaster;
import org.mfsha.agent.master.GuardedMaster;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.peer.ClientConnection;
import org.mfsha.agent.peer.PeerMessage;
import org.mfsha.agent.proxy.Recovery;
import org.mfsha.agent.standby.Standby;
import org.mfsha.agent.status.RecordJson;
import org.mfsha.agent.status.TakeoverRecord;
import org.mfsha.agent.store.ImageStore;
import org.mfsha.agent.takeover.Adoption;
import org.mfsha.agent.takeover.ConfirmingStandby;
import org.mfsha.agent.takeover.Serving;
import org.mfsha.agent.takeover.Takeover;
import org.mfsha.agent.transport.Link;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.ConfirmationKey;

/** Turns a standby into the serving master, and watches over it. */
final class LeaderDuties {
    private static final Logger LOG = System.getLogger(LeaderDuties.class.getName());
    /** In the history, why an epoch began in which an mfsmaster that mfsha did not start was relieved. */
    private static final String ADOPTION = "adoption";

    private static final Duration TERMINATION_REPORTED = Duration.ofDays(1);

    private volatile Config config;
    private final ImageStore store;
    private final MasterLauncher launcher;
    private final SharedAddress address;
    private final KnownConnections known;
    private final Cluster cluster;
    private final EventQueue events;
    private final ServingLease servingLease = new ServingLease();
    private volatile Optional<GuardedMaster> process = Optional.empty();
    private volatile boolean armed;
    private volatile Optional<Termination> termination = Optional.empty();
    private final AtomicLong collections = new AtomicLong();
    private volatile CompletableFuture<Void> lastStop = CompletableFuture.completedFuture(null);

    LeaderDuties(
            Config config,
            ImageStore store,
            MasterLauncher launcher,
            SharedAddress address,
            KnownConnections known,
            Cluster cluster) {
        this.config = config;
        this.store = store;
        this.launcher = launcher;
        this.address = address;
        this.known = known;
        this.cluster = cluster;
        this.events = cluster.events();
    }

    void reconfigure(Config changed) {
        config = changed;
    }

    /**
     * A standby is hot: everything that can be prepared for its takeover is done now. Where another program elects, it may
     * still give the address to the system that mfsha is to replace.
     */
    void standbyReady() throws IOException {
        if (config.cluster().isExternal()) {
            address.holdNothing(); // serve() installs the rules.
        } else {
            address.dropUnqueuedAnswers(mustClientsWait(config.master()));
            address.prepareTakeover();
        }
        address.warmUp();
        Recovery.warmUp();
    }

    private static boolean mustClientsWait(MasterConfig config) {
        return config.synchronous() == SynchronousStandbys.Mode.STRICT;
    }

    /** Another node leads: the shared address is its own, whoever uses it here. */
    void takeAddressFrom(ForeignMaster stranger) throws IOException, InterruptedException {
        LOG.log(
                Level.ERROR,
                "mfsmaster {0} runs in {1} though another node leads: end it",
                stranger.pid(),
                stranger.directory());
        launcher.removeLeftoverAddress();
    }

    /**
     * Ends the mfsmaster that served here before mfsha did, without its clients noticing.
     *
     * @throws IOException when that is not possible, or not allowed any more; if it is alive, it serves on
     */
    void relieve(ExistingMaster existingMaster, Standby standby, Adoption.Changes changes, TakeoverStart start)
            throws IOException, InterruptedException {
        Optional<String> obstacle = existingMaster.obstacle();
        if (obstacle.isPresent()) {
            throw new IOException("nobody allows it any more: " + obstacle.get());
        }
        long epoch = start.lineage().epoch();
        new Adoption(existingMaster.sourceOf(standby).orElseThrow(), changes, address, known)
                .run(standby, epoch, () -> servingLease.untilNanos(epoch), start.phases());
    }

    /**
     * Takes over; returns when mfsmaster listens and the address is announced.
     *
     * @param adopting whether an mfsmaster that mfsha did not start was relieved for this
     * @throws IOException when nothing was served
     */
    Serving serve(Standby standby, TakeoverStart start, boolean adopting) throws IOException, InterruptedException {
        MasterConfig settings = config.master(); // An administrator may change it meanwhile: that counts afterwards.
        GuardedMaster master = standby.master();
        process = Optional.of(master);
        armed = false;
        master.onGuardSuspended(events::guardSuspended);
        long epoch = start.lineage().epoch();
        boolean listens = false;
        Recovery recovery = Recovery.prepare(address.forClients(), predecessor(start), settings);
        start.phases().lap("prepare-proxy");
        try {
            // An unmanaged predecessor may have reloaded files that were edited after this agent had read them.
            if (start.previousLeader().isEmpty() && launcher.configStore().rereadUnlessApplied()) {
                launcher.configChanged();
            }
            launcher.reloadIfChanged(standby.image().directory(), master);
            if (config.cluster().isExternal() && !adopting) {
                prepareFirewall();
            }
            if (mustClientsWait(settings)) {
                address.dropUnqueuedAnswers(true); // Before anybody can ask. Serving sees to the rest.
            }
            var takeover = new Takeover(address, Duration.ofMillis(settings.startDeadlineMillis()), adopting);
            Takeover.Started started = takeover.run(
                    standby,
                    start.lineage(),
                    new RenewedLease(epoch),
                    store.journal(epoch),
                    recovery.isProxying(),
                    start.phases());
            listens = true;
            long listeningAt = System.currentTimeMillis();
            recovery.start(started.inherited(), adopting || start.complete(), () -> {
                launcher.allowReplication(standby.image().directory());
                master.reload();
            });
            Serving serving = begin(standby, epoch, settings, started, recovery);
            // Killed is enough: a process that waits for its disk ends only when that answers again.
            var _ = master.stopped()
                    .thenRun(() -> lost(master, epoch, master.ended().getNow("mfsmaster was killed")));
            cluster.history().add(record(start, adopting, listeningAt));
            return serving;
        } finally {
            if (!listens) {
                stopped();
                kill(master);
                recovery.close();
            }
        }
    }

    /** Without the rules, clients take longer to recover from the next failure. That is no reason not to serve. */
    private void prepareFirewall() {
        try {
            address.prepareTakeover();
        } catch (IOException e) {
            LOG.log(Level.ERROR, "Failed to install the firewall rules for the virtual IP", e);
        }
    }

    private Recovery.Predecessor predecessor(TakeoverStart start) {
        EpochRecord.Reason reason = start.lineage().beginning().orElseThrow().reason();
        boolean hostMayBeDown = reason == EpochRecord.Reason.LEASE_LOST || reason == EpochRecord.Reason.FORCED;
        String previous = start.previousLeader().orElse("");
        Set<String> lostHost = config.cluster().candidates().stream()
                .filter(node -> hostMayBeDown && node.name().equals(previous))
                .filter(node -> !node.equals(config.cluster().self()))
                .flatMap(node -> node.addresses().ipv4().stream())
                .map(InetAddress::getHostAddress)
                .collect(Collectors.toSet());
        return new Recovery.Predecessor(
                connectionsTo(address.ports().chunkservers()),
                connectionsTo(address.ports().clients()),
                lostHost,
                known.outage());
    }

    private List<ClientConnection> connectionsTo(int port) {
        return known.all().stream()
                .filter(connection -> connection.port() == port)
                .toList();
    }

    private final class RenewedLease implements Takeover.Lease {
        private final long epoch;

        private RenewedLease(long epoch) {
            this.epoch = epoch;
        }

        @Override
        public long latestNanos() {
            return servingLease.untilNanos(epoch);
        }

        @Override
        public void armed() {
            armed = true;
        }
    }

    private Serving begin(
            Standby standby, long epoch, MasterConfig settings, Takeover.Started started, Recovery recovery) {
        return Serving.begin(
                standby, address, known, settings, launcher, started, recovery, new Serving.Surroundings() {
                    @Override
                    public void advanced() {
                        events.selfChanged();
                    }

                    @Override
                    public void hangs(String why) {
                        events.post(new Event.MasterHangs(epoch, why));
                    }

                    @Override
                    public void answers() {
                        events.post(new Event.MasterAnswers(epoch));
                    }

                    @Override
                    public void handOver() throws IOException {
                        letAnotherNodeLead();
                    }

                    @Override
                    public Optional<String> whyCutOff() {
                        return cluster.network().whyCutOff();
                    }

                    @Override
                    public boolean isSomebodyHot() {
                        return cluster.peers().isSomebodyHot();
                    }

                    @Override
                    public Set<NodeId> otherCandidates() {
                        return config.cluster().candidates().stream()
                                .filter(node -> !node.equals(config.cluster().self()))
                                .map(node -> new NodeId(node.name()))
                                .collect(Collectors.toSet());
                    }

                    @Override
                    public ConfirmingStandby confirming(NodeId standby, long epoch, ConfirmationKey key)
                            throws IOException {
                        var self = new NodeId(config.cluster().self().name());
                        Link link = cluster.network().linkTo(standby);
                        InputStream answer = cluster.network()
                                .ask(
                                        standby,
                                        link,
                                        Confirmations.REQUEST,
                                        Confirmations.question(self, epoch, key, link));
                        try {
                            var from = new InetSocketAddress(
                                    link.remote().getAddress(), new DataInputStream(answer).readInt());
                            return new ConfirmingStandby(link.local(), from, answer);
                        } catch (IOException | RuntimeException e) {
                            answer.close();
                            throw e;
                        }
                    }

                    @Override
                    public void confirming(long epoch, SynchronousStandbys.Awaited awaited) {
                        events.post(new Event.Confirming(epoch, awaited.standbys(), awaited.toldBefore()));
                    }

                    @Override
                    public long leaseUntilNanos() {
                        return servingLease.untilNanos(epoch);
                    }

                    @Override
                    public void share(long epoch, List<ClientConnection> connections, Duration stall) {
                        for (PeerMessage part :
                                KnownConnections.messages(epoch, collections.incrementAndGet(), connections, stall)) {
                            cluster.network().broadcast(_ -> part);
                        }
                    }
                });
    }

    /** Nobody is asked, and no good moment awaited: this node has a trouble of its own. */
    private void letAnotherNodeLead() throws IOException {
        try {
            cluster.core().require(new Event.SwitchoverRequested(Optional.empty()), "");
        } catch (VerbException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    Optional<String> whyConfigIsOutdated() {
        return cluster.health().whyConfigIsOutdated();
    }

    void reloadIfChanged(Serving serving) throws IOException {
        launcher.reloadIfChanged(serving.directory(), serving.master());
    }

    Optional<String> recentTermination() {
        return termination
                .filter(last -> BootClock.nanos() - last.atNanos() < TERMINATION_REPORTED.toNanos())
                .map(Termination::message);
    }

    private record Termination(long atNanos, String message) {}

    private void lost(GuardedMaster master, long epoch, String why) {
        master.failure().ifPresent(cause -> {
            termination = Optional.of(
                    new Termination(BootClock.nanos(), "its mfsmaster terminated in epoch " + epoch + ": " + cause));
            LOG.log(Level.ERROR, "mfsmaster terminated: {0}", cause);
        });
        if (process.filter(current -> current == master).isPresent()) {
            events.post(new Event.MasterLost(epoch, why));
        }
    }

    private static TakeoverRecord record(TakeoverStart start, boolean adopting, long listeningAt) {
        EpochRecord epoch = start.lineage().last().orElseThrow();
        String reason =
                RecordJson.word(start.lineage().beginning().orElseThrow().reason());
        return new TakeoverRecord(
                epoch.epoch(),
                epoch.leader().name(),
                start.previousLeader(),
                adopting ? ADOPTION : reason,
                Instant.ofEpochMilli(start.startedAtMillis()),
                Optional.of(Instant.ofEpochMilli(listeningAt)),
                start.phases().laps(),
                List.of(),
                0,
                adopting || start.complete(),
                Optional.empty());
    }

    /** A leadership begins; its takeover follows. */
    void elected(long epoch, long untilNanos) {
        servingLease.begin(epoch, untilNanos);
    }

    /** Whether that leadership is still there when its turn comes. */
    boolean isToServe(long epoch) {
        return servingLease.covers(epoch);
    }

    /** The lease was renewed. */
    void extend(long untilNanos) {
        servingLease.extend(untilNanos);
        whenArmed(master -> master.extend(untilNanos));
    }

    /** Only an earlier lease counts from now on; runs something once that is so, whatever happens to the process. */
    void shorten(long untilNanos, Runnable whenDone) {
        servingLease.shorten(untilNanos);
        Optional<GuardedMaster> master = process;
        if (master.isPresent()) {
            var _ = master.get().shorten(untilNanos).thenRun(whenDone);
        } else {
            onceStopped(whenDone);
        }
    }

    /** Kill a process that hangs; its end is told as any other. */
    void killHung() {
        process.ifPresent(GuardedMaster::kill);
    }

    /** Stop the process and take the address away, at once; completes when that is done. */
    CompletableFuture<Void> suspend() {
        address.hush();
        return process.filter(_ -> armed)
                .map(GuardedMaster::suspend)
                .orElseGet(() -> CompletableFuture.completedFuture(null));
    }

    /** Go on, at once. */
    void resume(long untilNanos) {
        servingLease.extend(untilNanos);
        whenArmed(master -> master.resume(untilNanos));
    }

    private void whenArmed(Consumer<GuardedMaster> command) {
        if (armed) {
            process.ifPresent(command);
        }
    }

    /** Kill the serving process and take the address away, at once. */
    void killNow() {
        servingLease.end();
        Optional<GuardedMaster> master = process;
        stopped();
        master.ifPresent(this::kill);
    }

    private void kill(GuardedMaster master) {
        lastStop = master.stopped();
        master.kill();
    }

    /**
     * Runs something once nothing that was killed here can answer any more: at once, in general, but a guard that waits
     * for the kernel has not read its order yet. Not at all if the guard never confirms.
     */
    void onceStopped(Runnable task) {
        var _ = lastStop.thenRun(task);
    }

    /** The node does not lead any more. */
    void stopped() {
        armed = false;
        process = Optional.empty();
        address.hush();
    }

    /** After a suspension somebody may have learnt another way. */
    void announceAgain() {
        address.announce();
    }
}
