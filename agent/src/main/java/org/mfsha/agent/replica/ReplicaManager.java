package org.mfsha.agent.replica;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.mfsha.agent.archive.keeping.ArchiveDuty;
import org.mfsha.agent.archive.keeping.Live;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.master.MasterVersions;
import org.mfsha.agent.peer.PeerMessage.RecoveryReport;
import org.mfsha.agent.standby.Standby;
import org.mfsha.agent.status.RecoveryStatus;
import org.mfsha.agent.store.ImageStore;
import org.mfsha.agent.store.RejectedEntries;
import org.mfsha.agent.takeover.Serving;
import org.mfsha.agent.verify.Subject;
import org.mfsha.agent.verify.VerifyDuty;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Report;
import org.mfsha.moosefs.files.LogLine;

/**
 * Owner of this candidate's data: does what the core wants of it, and tells what it has. Its methods return at once.
 * {@link Replication} is what a standby does, {@link Leading} what a leader does, both on the {@link ReplicaThread}; {@link SharedState} is what
 * there is. Thread-safe.
 */
public final class ReplicaManager implements VerifyDuty.Charge, ArchiveDuty.Charge, AutoCloseable {
    private static final Logger LOG = System.getLogger(ReplicaManager.class.getName());
    private static final Duration CHECK_PAUSE = Duration.ofSeconds(1);
    private static final int LOOK_MINUTES = 10;

    private volatile Config config;
    private final ImageStore store;
    private final ImageBuilder builder;
    private final LeaderDuties duties;
    private final ExistingMaster existingMaster;
    private final Cluster cluster;
    private final SharedState shared;
    private final ReplicaThread thread;
    private final Readiness readiness;
    private final Replication replication;
    private final Leading leading;

    ReplicaManager(
            Config config,
            ImageStore store,
            ImageBuilder builder,
            PeerChanges peerChanges,
            LeaderDuties duties,
            ExistingMaster existingMaster,
            Cluster cluster,
            Supplier<Optional<String>> obstacle) {
        this.config = config;
        this.store = store;
        this.builder = builder;
        this.duties = duties;
        this.existingMaster = existingMaster;
        this.cluster = cluster;
        this.shared = new SharedState(cluster.peers());
        this.thread = new ReplicaThread(cluster.failed()::countDown);
        var rollback = new EpochRollback(store);
        var backoff = new TakeoverBackoff();
        this.readiness = new Readiness(
                cluster.peers()::leaderPosition,
                () -> backoff.obstacle().or(obstacle).or(this::oldMaster).or(existingMaster::obstacle));
        this.replication = new Replication(
                () -> this.config,
                shared,
                thread,
                store,
                builder,
                peerChanges,
                duties,
                existingMaster,
                rollback,
                readiness,
                cluster);
        this.leading = new Leading(
                () -> this.config,
                shared,
                thread,
                replication,
                duties,
                existingMaster,
                rollback,
                backoff,
                cluster.events());
    }

    /** What a newer mfsmaster wrote an older one may not understand, nor what newer clients and chunkservers say. */
    private Optional<String> oldMaster() {
        String running = builder.masterVersion();
        Optional<String> leaders = shared.leadersMasterVersion();
        return leaders.filter(running::equals).isPresent()
                ? Optional.empty() // As nearly always, and this is asked many times a second.
                : MasterVersions.told("", running, leaders).whyNotReady();
    }

    /**
     * Looks at what is on disk and begins to make an image of it. Returns when it knows what is there: a node must not
     * vote before, or others would take it for one that has nothing.
     *
     * @throws IOException when that takes longer than {@value #LOOK_MINUTES} minutes
     */
    public void start() throws IOException {
        var known = new CountDownLatch(1);
        thread.run("look at what is on disk", () -> {
            try {
                store.newestImage().ifPresent(replication::adoptFiles);
            } finally {
                known.countDown();
            }
            replication.reconsider();
        });
        try {
            if (!known.await(LOOK_MINUTES, TimeUnit.MINUTES)) {
                throw new IOException("the newest image could not be read within " + LOOK_MINUTES + " minutes");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted at the start", e);
        }
        thread.repeat(CHECK_PAUSE, "check", replication::check);
    }

    /** Does what the core decided, as far as it concerns this node's data; what {@link Action} names as the answer follows. */
    public void carryOut(Action action) {
        switch (action) {
            case Action.Follow(NodeId leader, Lineage lineage) -> replication.follow(leader, lineage);
            case Action.LoseLeader _ -> replication.loseLeader();
            case Action.FetchTail(NodeId from, Position upTo) -> replication.fetchTail(from, upTo);
            case Action.ExtendLease(long until) -> duties.extend(until);
            case Action.ShortenLease(long epoch, long serial, long until) ->
                duties.shorten(until, () -> cluster.events().post(new Event.LeaseShortened(epoch, serial)));
            case Action.Suspend _ -> leading.suspend();
            case Action.Resume(long until) -> leading.resume(until);
            case Action.Renumber(Lineage lineage) -> leading.renumber(lineage);
            case Action.Drain(long epoch) -> leading.drain(epoch);
            case Action.Undrain _ -> leading.undrain();
            case Action.Salvage(long epoch) -> leading.salvage(epoch);
            case Action.AwaitConfirmations(long _, Set<NodeId> standbys) ->
                shared.state.ifServing().ifPresent(serving -> serving.agreed(standbys));
            case Action.KillMaster(long _, String why) -> {
                LOG.log(Level.ERROR, "mfsmaster hangs: {0}", why);
                duties.killHung();
            }
            case Action.StopServing(long _, String why) -> {
                LOG.log(Level.WARNING, "stopping to serve: {0}", why);
                leading.stopServing(why);
            }
            default -> throw new IllegalArgumentException("not for the replica manager: " + action);
        }
    }

    /** Become the serving master. */
    public void startServing(TakeoverStart start) {
        leading.startServing(start);
    }

    /** Puts what a standby has on stable storage; on the caller's thread. */
    public void secure() throws IOException {
        StandbySwap.secure(() -> shared.state.ifHot());
    }

    /** Runs something once the mfsmaster that was told to stop cannot answer any more. */
    public void onceStopped(Runnable task) {
        duties.onceStopped(task);
    }

    /** What this node says of its data. */
    public Report report() {
        return replication.report();
    }

    /** Why this node could not serve at once; empty when it could. */
    public String whyNotHot() {
        return switch (shared.state) {
            case ReplicaState.Hot _ -> readiness.whyNot().orElse("");
            case ReplicaState.Led _ -> "";
            default ->
                store.rejectedEntries()
                                .blocking()
                                .map(entry -> entry.describe() + ", see `mfsha skip-entry --help`; ")
                                .orElse("")
                        + shared.whyNotHot
                        + builder.progress().map(far -> " (" + far + ")").orElse("");
        };
    }

    /** The entries that this node's mfsmaster cannot replay. */
    public RejectedEntries rejectedEntries() {
        return store.rejectedEntries();
    }

    /** Times that an administrator has changed count from now on, or from the next takeover on. */
    public void reconfigure(Config changed) {
        config = changed;
        duties.reconfigure(changed);
        thread.run("replicate as configured", () -> {
            replication.prepareTakeover();
            shared.state
                    .ifServing()
                    .ifPresent(serving ->
                            serving.replicateSynchronously(changed.master().synchronous()));
        });
    }

    /** How long clients of this leader waited for standbys lately, on average for each answer. */
    public Optional<Long> waitMicros() {
        return shared.state.ifServing().flatMap(Serving::waitMicros);
    }

    /** The state of the recovery after this node's takeover; empty unless this node serves. */
    public Optional<RecoveryReport> recovery() {
        return shared.state.ifServing().map(serving -> new RecoveryReport(serving.takeoverEpoch(), serving.recovery()));
    }

    /**
     * Has the serving mfsmaster, if there is one, reload a changed configuration. A takeover in progress finishes first.
     *
     * @return completes when the signal has been sent
     */
    public CompletableFuture<Void> reloadMaster() {
        var done = new CompletableFuture<Void>();
        thread.run("reload mfsmaster's configuration", () -> {
            try {
                Optional<Serving> serving = shared.state.ifServing();
                if (serving.isPresent()) {
                    duties.reloadIfChanged(serving.get());
                }
                done.complete(null);
            } catch (IOException e) {
                done.completeExceptionally(e);
            }
        });
        return done;
    }

    /** When the last change that this node has was made, seconds since 1970; empty when that is not known. */
    public OptionalLong lastChangeSeconds() {
        ReplicaState now = shared.state;
        try {
            return now.changes().from(now.position().version() - 1).stream()
                    .findFirst()
                    .map(LogLine::seconds)
                    .orElse(OptionalLong.empty());
        } catch (IOException e) {
            LOG.log(Level.WARNING, "the last change cannot be read", e);
            return OptionalLong.empty();
        }
    }

    /** What this node's mfsmaster says its version is; empty when none was started yet. */
    public String masterVersion() {
        return builder.masterVersion();
    }

    /** Whether there is nothing here that could be the cluster's metadata. */
    public boolean isBlank() {
        return shared.state instanceof ReplicaState.Nothing
                && !replication.isMakingAnImage()
                && !existingMaster.hasInstallation();
    }

    /** Whether what MooseFS has left here may become the cluster's metadata, and cannot be told of yet. */
    public boolean isLoadingAnInstallation() {
        return shared.state instanceof ReplicaState.Nothing
                && existingMaster.mayLeaveData()
                && existingMaster.hasInstallation();
    }

    /** What a leader should do and cannot, and what a takeover by a standby may cost. */
    public List<String> problems() {
        ReplicaState now = shared.state;
        return now.ifServing()
                .map(Serving::problems)
                .orElseGet(() -> now.ifHot().flatMap(Standby::problem).stream().toList());
    }

    /** Why this node's serving mfsmaster has terminated, if it did so within the last day and was not killed. */
    public Optional<String> recentTermination() {
        return duties.recentTermination();
    }

    /** Tells a leader which of its changes this standby has. */
    Confirmations confirmations() {
        return replication.confirmations();
    }

    /** Changes that other nodes may ask for. */
    HeldChanges changes() {
        return shared.state.changes();
    }

    /** What can be archived; empty while this node is neither hot nor leads. */
    @Override
    public Optional<Live> live() {
        return shared.state.live();
    }

    @Override
    public Optional<Duration> registering() {
        return recovery()
                .map(RecoveryReport::status)
                .filter(status -> status.phase() == RecoveryStatus.Phase.REGISTRATION)
                .map(status -> Duration.ofMillis(status.elapsedMillis()));
    }

    /** A leader's own copy of changes before a version is not needed any more. */
    @Override
    public void dropChangesBefore(long version) throws IOException {
        Optional<Serving> serving = shared.state.ifServing();
        if (serving.isPresent()) {
            serving.get().dropChangesBefore(version);
        }
    }

    /** The hot standby and the leader it must agree with; empty while this node is no hot standby of a leader. */
    @Override
    public Optional<Subject> subject() {
        return shared.state
                .ifHot()
                .flatMap(standby -> shared.following.map(leader -> new Subject(
                        standby.image().directory(),
                        standby.image().baseVersion(),
                        standby.nextVersion(),
                        standby.image().metadataId(),
                        standby.pid(),
                        leader.leader().id().name(),
                        leader.master())));
    }

    @Override
    public boolean isPaused() {
        return cluster.isPaused();
    }

    @Override
    public void distrust(Path image) {
        thread.run("give up an image that differs", () -> replication.distrust(image));
    }

    /** Ends every process; the files stay. */
    @Override
    public void close() throws IOException {
        duties.killNow();
        thread.close(() -> {
            replication.close();
            switch (shared.state) {
                case ReplicaState.Hot(Standby standby) -> standby.close();
                case ReplicaState.Led(var serving) -> serving.close();
                default -> {}
            }
        });
    }
}
