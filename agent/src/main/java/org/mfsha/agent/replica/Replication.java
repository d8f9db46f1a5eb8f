package org.mfsha.agent.replica;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.EventQueue;
import org.mfsha.agent.cluster.PeerBoard;
import org.mfsha.agent.config.ClusterConfig;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.master.ForeignMaster;
import org.mfsha.agent.peer.PeerStatus;
import org.mfsha.agent.standby.Standby;
import org.mfsha.agent.store.EvidenceNote;
import org.mfsha.agent.store.ImageStore;
import org.mfsha.agent.takeover.Serving;
import org.mfsha.agent.transport.Link;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Report;
import org.mfsha.core.replica.Copy;
import org.mfsha.core.replica.Leader;
import org.mfsha.core.replica.ReplicaCoordinator;
import org.mfsha.core.replica.Situation;
import org.mfsha.core.replica.Step;
import org.mfsha.linux.BootClock;

/**
 * Keeps this node's copy of the metadata as the core's {@link ReplicaCoordinator} wants it: makes images, and follows a leader with
 * them. Used by the {@link ReplicaThread} only, apart from {@link #follow}, {@link #fetchTail} and {@link #abandonFetch}, which return at once.
 */
final class Replication {
    private static final Logger LOG = System.getLogger(Replication.class.getName());

    private final Supplier<Config> config;
    private final SharedState shared;
    private final ReplicaThread thread;
    private final ImageStore store;
    private final ImageBuilder builder;
    private final PeerChanges peerChanges;
    private final LeaderDuties duties;
    private final ExistingMaster existingMaster;
    private final EpochRollback rollback;
    private final Readiness readiness;
    private final Cluster cluster;
    private final PeerBoard peers;
    private final EventQueue events;
    private final ImageSources sources;
    private final ReplicaCoordinator coordinator = new ReplicaCoordinator();
    private final Situation situation = new Surroundings();
    private final ImageWorkshop workshop = new ImageWorkshop(results(), BootClock::nanos);
    private final BackgroundSync disk = new BackgroundSync();

    private final Confirmations confirmations;

    /** How often this node was told whose changes it should have; whatever was asked for before is given up. */
    private final AtomicInteger fetches = new AtomicInteger();

    private Optional<ReplicationSession> session = Optional.empty();
    private Optional<Step.Lost> named = Optional.empty();
    private boolean closed;

    Replication(
            Supplier<Config> config,
            SharedState shared,
            ReplicaThread thread,
            ImageStore store,
            ImageBuilder builder,
            PeerChanges peerChanges,
            LeaderDuties duties,
            ExistingMaster existingMaster,
            EpochRollback rollback,
            Readiness readiness,
            Cluster cluster) {
        this.config = config;
        this.shared = shared;
        this.thread = thread;
        this.store = store;
        this.builder = builder;
        this.peerChanges = peerChanges;
        this.duties = duties;
        this.existingMaster = existingMaster;
        this.rollback = rollback;
        this.readiness = readiness;
        this.cluster = cluster;
        this.peers = cluster.peers();
        this.events = cluster.events();
        this.sources = new ImageSources(existingMaster, builder, cluster.history()::lost);
        this.confirmations = new Confirmations(cluster.network());
    }

    /** What was on disk when this agent started. */
    void adoptFiles(Path image) {
        try {
            Lineage lineage = store.lineage(image);
            shared.state = new ReplicaState.OnDisk(DiskData.found(image, store.journals(lineage), lineage));
        } catch (IOException e) {
            shared.whyNotHot = "the newest image on disk cannot be used: " + e.getMessage();
            LOG.log(Level.ERROR, shared.whyNotHot, e);
        }
    }

    /** This node shall have what a leader has. */
    void follow(NodeId leader, Lineage lineage) {
        LOG.log(Level.INFO, "{0} leads epoch {1}", leader, String.valueOf(lineage.epoch()));
        abandonFetch();
        thread.run("follow " + leader, () -> {
            shared.following = Optional.of(locate(new Leader(leader, lineage)));
            Optional<ForeignMaster> stranger = existingMaster.dismiss();
            if (stranger.isPresent()) {
                duties.takeAddressFrom(stranger.get());
            }
            readiness.begin();
            store.rejectedEntries().clear();
            reconsider();
        });
    }

    /** No leader is heard; what its mfsmaster still tells is welcome. */
    void loseLeader() {
        LOG.log(Level.INFO, "no leader is heard");
        thread.run("do without a leader", () -> {
            readiness.loseLeader();
            events.selfChanged();
        });
    }

    /** Where a leader's mfsmaster tells its changes, as far as that is known now. */
    private FollowedLeader locate(Leader leader) throws IOException {
        Link link = cluster.network().linkTo(leader.id());
        int port = peers.of(leader.id())
                .map(word -> word.status().masterPorts())
                .orElse(config.get().master().ports())
                .metaloggers();
        boolean detour =
                !link.equals(cluster.network().linksTo(leader.id()).all().getFirst());
        return new FollowedLeader(leader, new InetSocketAddress(link.remote().getAddress(), port), detour);
    }

    /** Until the position is reached, or this node is told to do something else. */
    void fetchTail(NodeId from, Position upTo) {
        int fetch = fetches.incrementAndGet();
        thread.run("fetch changes from " + from, () -> {
            Event answer;
            try {
                Standby standby =
                        shared.state.ifHot().orElseThrow(() -> new IOException("this node is not hot any more"));
                new TailFetch(peerChanges, from, upTo).into(standby, () -> fetch == fetches.get());
                answer = new Event.TailFetched(report());
            } catch (IOException e) {
                answer = new Event.TailFailed(from, String.valueOf(e.getMessage()));
            }
            if (fetch == fetches.get()) { // Else it would be taken for the answer to a later question.
                events.post(answer);
            }
        });
    }

    /** Brings what this node has and what it follows together, and tells what this node has. */
    void reconsider() throws IOException {
        takeSteps();
        events.selfChanged();
    }

    private void takeSteps() throws IOException {
        boolean another = true;
        while (another) {
            another = switch (nextStep()) {
                case Step.Stay _ -> false;
                case Step.Wait(String why) -> {
                    shared.whyNotHot = why;
                    yield false;
                }
                case Step.MakeImage image -> {
                    make(image);
                    yield false;
                }
                case Step.Replicate _ -> {
                    boolean mayStillTell = session.isPresent(); // What it tells in its last moment counts, too.
                    stopReplicating();
                    if (!mayStillTell) {
                        replicate(shared.state.ifHot().orElseThrow());
                    }
                    yield mayStillTell;
                }
                case Step.StopReplicating _ -> {
                    stopReplicating();
                    yield true;
                }
                case Step.GiveUp(String why, boolean history) -> {
                    Standby standby = shared.state.ifHot().orElseThrow();
                    if (history) {
                        giveUp(standby, why);
                    } else {
                        setAside(standby, ImageStore.NO_HISTORY, why);
                    }
                    yield true;
                }
            };
        }
    }

    private Step nextStep() {
        return coordinator.next(copy(), shared.following.map(FollowedLeader::leader), situation, BootClock.nanos());
    }

    private Copy copy() {
        return switch (shared.state) {
            case ReplicaState.Nothing _ -> new Copy.None();
            case ReplicaState.OnDisk(DiskData data) -> data.copy();
            case ReplicaState.Hot(Standby standby) ->
                new Copy.Standby(standby.position(), standby.image().metadataId(), isReplicating());
            case ReplicaState.Led _ -> new Copy.Served();
        };
    }

    /** What the core may ask about. */
    private final class Surroundings implements Situation {
        @Override
        public boolean serves(Leader leader) {
            // It says how far it is as soon as it serves, and refuses before.
            return peers.leaderPosition()
                    .filter(position -> position.epoch() >= leader.epoch())
                    .isPresent();
        }

        @Override
        public boolean hasServed(Leader leader) {
            return peers.latestServedEpoch() >= leader.epoch();
        }

        @Override
        public OptionalLong leaderMetadataId() {
            return peers.leaderMetadataId().stream().mapToLong(Long::longValue).findFirst();
        }

        @Override
        public boolean isStandbyOld() {
            return !cluster.isPaused()
                    && shared.state.ifHot().filter(this::isOld).isPresent();
        }

        private boolean isOld(Standby standby) {
            Instant limit = standby.primedAt()
                    .plus(Duration.ofHours(config.get().master().imageMaxAgeHours()));
            return Instant.now().isAfter(limit)
                    || builder.versions(shared.leadersMasterVersion()).isReplaced();
        }

        @Override
        public boolean isFromExistingMaster() {
            return shared.state.ifHot().flatMap(existingMaster::sourceOf).isPresent();
        }

        @Override
        public boolean isBesideAnotherMaster() {
            return existingMaster.isStrangeTo(shared.state.ifHot());
        }

        @Override
        public boolean mayBringData() {
            return existingMaster.mayLeaveData();
        }

        @Override
        public boolean hasInstallation() {
            return existingMaster.hasInstallation();
        }

        @Override
        public boolean mayCreateMetadata() {
            ClusterConfig nodes = config.get().cluster();
            List<PeerStatus> others = peers.reachable();
            return others.size() == nodes.peers().size()
                    && others.stream().allMatch(PeerStatus::blank)
                    && nodes.candidates().getFirst().equals(nodes.self());
        }
    }

    private void replicate(Standby standby) throws IOException {
        confirmations.follow(shared.following.map(FollowedLeader::leader));
        session = Optional.of(
                shared.following.isPresent()
                        ? ReplicationSession.start(
                                shared.following.get(),
                                standby,
                                confirmations.confirmer(),
                                peerChanges,
                                sessionListener(standby, shared.following))
                        : ReplicationSession.ofExistingMaster(
                                existingMaster.sourceOf(standby).orElseThrow(),
                                existingMaster.port(),
                                standby,
                                confirmations.confirmer(),
                                sessionListener(standby, Optional.empty())));
    }

    /** That a node leads may be heard before its ports are, and a network may fail. */
    private boolean isReplicating() {
        return session.filter(ReplicationSession::isAlive)
                .filter(open -> shared.following.isEmpty()
                        || open.master().equals(shared.following.get().master()))
                .isPresent();
    }

    Confirmations confirmations() {
        return confirmations;
    }

    /** Nothing of a leader's reaches the standby after this. */
    void stopReplicating() {
        confirmations.end(); // Before: what comes while the session ends may be lost with it.
        session.ifPresent(ReplicationSession::close);
        session = Optional.empty();
        confirmations.follow(Optional.empty());
    }

    private void giveUp(Standby standby, String why) throws IOException {
        stopReplicating();
        LOG.log(
                Level.WARNING,
                "standby image {0} is given up: {1}",
                standby.image().directory(),
                why);
        shared.whyNotHot = "making a new image: " + why;
        standby.stop();
        shared.state = new ReplicaState.OnDisk(DiskData.of(standby));
    }

    /** Nothing of it is history: nobody may take over with it any more, nor continue its changes. */
    private void setAside(Standby standby, String label, String why) throws IOException {
        stopReplicating();
        shared.state = new ReplicaState.Nothing();
        shared.whyNotHot = "making a new image: " + why;
        try { // For whoever finds it where it is, because the process ended before it was moved.
            new EvidenceNote(0, why).write(standby.image().directory());
        } catch (IOException e) {
            LOG.log(Level.ERROR, "no note can be written beside an image that is no history", e);
        }
        standby.close();
        Path aside = store.archive(standby.image().directory(), label);
        LOG.log(
                Level.ERROR,
                "standby image {0} is set aside as {1}: {2}",
                standby.image().directory(),
                aside,
                why);
    }

    private ReplicationSession.Listener sessionListener(Standby standby, Optional<FollowedLeader> leader) {
        return new ReplicationSession.Listener() {
            @Override
            public void advanced() {
                events.selfChanged();
            }

            @Override
            public void broken(String why, boolean differs) {
                thread.run("replace a standby that cannot go on", () -> {
                    if (!shared.following.map(FollowedLeader::leader).equals(leader.map(FollowedLeader::leader))
                            || !shared.state.ifHot().equals(Optional.of(standby))) {
                        return; // Another one has its place already, or there is another leader.
                    }
                    if (differs) {
                        setAside(standby, ImageStore.DIFFERS, why);
                        reconsider();
                    } else {
                        standbyEnded(standby, why);
                    }
                });
            }
        };
    }

    private void make(Step.MakeImage step) {
        Optional<String> why = builder.versions(shared.leadersMasterVersion()).whyNoStandby();
        if (why.isPresent()) {
            shared.whyNotHot = why.get(); // It would end while it reads what the leader saved, again and again.
        } else if (!closed) {
            Optional<DiskData> data =
                    shared.state instanceof ReplicaState.OnDisk(DiskData own) ? Optional.of(own) : Optional.empty();
            ImageSources.Order order = sources.order(step, data, shared.following);
            String what =
                    shared.state.ifHot().isPresent() ? "younger than the present one, " + order.what() : order.what();
            if (workshop.order(what, order.build())) {
                shared.whyNotHot = "making an image " + what;
                named = step.lost();
            }
        }
    }

    private ImageWorkshop.Results results() {
        return new ImageWorkshop.Results() {
            @Override
            public void built(long order, Standby standby) {
                thread.run("take the new image", () -> Replication.this.built(order, standby));
            }

            @Override
            public void failed(long order, String what, String why) {
                thread.run("note a failed image", () -> buildFailed(order, what, why));
            }
        };
    }

    private void built(long order, Standby standby) throws IOException {
        if (!workshop.isAwaited(order, true) || !isUseful(standby)) {
            discard(standby, "not needed any more");
            return;
        }
        if (shared.state instanceof ReplicaState.Hot) {
            stopReplicating();
        }
        if (!hasWhatIsHere(standby)) {
            discard(standby, "it lacks changes that this node has");
            workshop.pause();
            coordinator.imageFailed();
            reconsider();
            return;
        }
        ReplicaState before = shared.state;
        Optional<Step.Lost> unnamed = lostChanges().filter(lost -> !named.equals(Optional.of(lost)));
        coordinator.imageMade();
        store.rejectedEntries().clear();
        shared.state = new ReplicaState.Hot(standby);
        letGoOf(before); // Not earlier: others may be about to use it.
        shared.whyNotHot = "";
        LOG.log(
                Level.INFO,
                "hot at {0}, image {1}",
                standby.position(),
                standby.image().directory());
        var _ = standby.ended()
                .thenAccept(why -> thread.run("note the end of the standby", () -> standbyEnded(standby, why)));
        Thread.ofVirtual().name("set-aside").start(() -> {
            if (unnamed.isPresent() && before instanceof ReplicaState.OnDisk(DiskData data)) {
                sources.nameBeforeItGoes(data, unnamed.get());
            }
            thread.run("set aside what was replaced", () -> archiveOthers(standby));
        });
        reconsider();
        prepareTakeover();
    }

    /** What a standby can do for its takeover now. While it is to relieve the mfsmaster that serves here, it lets that be. */
    void prepareTakeover() throws IOException {
        if (shared.state
                .ifHot()
                .filter(standby -> existingMaster.sourceOf(standby).isEmpty())
                .isPresent()) {
            duties.standbyReady();
        }
    }

    private void discard(Standby standby, String why) throws IOException {
        LOG.log(Level.INFO, "image {0} is not used: {1}", standby.image().directory(), why);
        standby.close();
        store.archive(standby.image().directory(), "not-needed");
    }

    /** A new image may be older than what this node has: it gets the rest of that, as far as it is history. */
    private boolean hasWhatIsHere(Standby young) {
        try {
            return switch (shared.state) {
                case ReplicaState.Hot(Standby old) ->
                    StandbySwap.bringUpTo(shared.state.changes(), old.nextVersion(), young);
                case ReplicaState.OnDisk(DiskData data)
                when data.lineage().relationOf(young.position()) instanceof Lineage.Relation.Prefix -> {
                    Optional<Leader> leader = shared.following.map(FollowedLeader::leader);
                    long end = ReplicaCoordinator.endOfHistory(data.copy(), leader, situation);
                    yield StandbySwap.bringUpTo(shared.state.changes(), Math.min(end, data.nextVersion()), young)
                            || leader.filter(situation::serves).isPresent();
                }
                default -> true;
            };
        } catch (IOException e) {
            LOG.log(Level.ERROR, "the new image does not take the changes that this node has", e);
            return false;
        }
    }

    /** What only the files have that this node has now; no image may have been made of them since that is known. */
    private Optional<Step.Lost> lostChanges() {
        return nextStep() instanceof Step.MakeImage(Step.Source _, Optional<Step.Lost> lost) ? lost : Optional.empty();
    }

    /** It is of no use to a leader, nor to a standby that follows another history by now. */
    private boolean isUseful(Standby young) {
        return !closed
                && !(shared.state instanceof ReplicaState.Led)
                && shared.state.ifHot().filter(old -> !young.isPartOf(old)).isEmpty();
    }

    private static void letGoOf(ReplicaState former) {
        try {
            switch (former) {
                case ReplicaState.Hot(Standby old) -> old.close();
                case ReplicaState.OnDisk(DiskData data) -> data.close();
                default -> {}
            }
        } catch (IOException e) {
            LOG.log(Level.ERROR, "what this node had before cannot be closed", e);
        }
    }

    private void buildFailed(long order, String what, String why) {
        if (workshop.isAwaited(order, false)) {
            shared.whyNotHot = "no image " + what + " (" + why + "); trying again";
            coordinator.imageFailed();
            events.selfChanged();
        }
    }

    /** The standby's mfsmaster has ended, or cannot go on. */
    void standbyEnded(Standby standby, String why) throws IOException {
        boolean current = shared.state instanceof ReplicaState.Hot(Standby hot) && hot == standby;
        if (current && !closed) {
            noteRejectedEntry(standby);
            giveUp(standby, why);
            coordinator.standbyFailed();
            reconsider();
        }
    }

    /** Remembers the entry, if any, at which a standby's mfsmaster has exited. */
    void noteRejectedEntry(Standby standby) {
        standby.master().rejectedEntry().ifPresent(store.rejectedEntries()::rejected);
    }

    /** Metadata is never deleted: what is not used any more is set aside. */
    private void archiveOthers(Standby current) throws IOException {
        if (!shared.state.ifHot().equals(Optional.of(current))) {
            return; // It was given up already: what is there may be needed.
        }
        rollback.settle(); // What is written beside an image goes with it.
        for (Path other : store.imagesExcept(List.of(current.image().directory()))) {
            LOG.log(Level.INFO, "set aside: {0}", store.archive(other, "replaced"));
        }
    }

    /** What nothing announces: time for a new image, a leader reached, a first installation allowed. */
    void check() throws IOException {
        rollback.settle();
        Optional<Leader> leader = shared.following
                .map(FollowedLeader::leader)
                .filter(known -> config.get().cluster().node(known.id().name()).isPresent());
        if (leader.isPresent()) {
            shared.following = Optional.of(locate(leader.get()));
        }
        ReplicaState before = shared.state;
        takeSteps();
        secureInTheBackground();
        boolean ready = shared.state instanceof ReplicaState.Hot(Standby standby) && readiness.check(standby);
        if (ready || !shared.state.equals(before)) {
            events.selfChanged();
        }
    }

    private void secureInTheBackground() {
        switch (shared.state) {
            case ReplicaState.Hot(Standby standby) ->
                disk.secure(
                        standby.journal(),
                        why -> thread.run("replace a standby whose disk fails", () -> standbyEnded(standby, why)));
            case ReplicaState.Led(Serving serving) ->
                disk.secure(serving.journals().getLast(), serving::doubtJournal);
            default -> {}
        }
    }

    /**
     * An image was found to differ from what the leader has: if it still is the hot standby's, the standby gives it up
     * and makes itself a new one from the leader. Nobody may take over with it any more, nor continue its changes.
     */
    void distrust(Path image) throws IOException {
        if (shared.state instanceof ReplicaState.Hot(Standby standby)
                && standby.image().directory().equals(image)) {
            setAside(standby, ImageStore.DIFFERS, "it differed from the leader's metadata");
            reconsider();
        }
    }

    /** What this node says of its data. What has arrived it will have taken before anybody fetches it, or it leads. */
    Report report() {
        Report report = shared.state.report();
        Position taken = report.position();
        return new Report(
                new Position(
                        taken.epoch(),
                        Math.max(taken.version(), confirmations.confirmer().arrived())),
                report.metadataId(),
                report.hot() && readiness.isReady(),
                report.hot() && readiness.isCaughtUp());
    }

    /** Whatever changes are being fetched, nobody waits for them any more. */
    void abandonFetch() {
        fetches.incrementAndGet();
    }

    /** Whether an image is being made. */
    boolean isMakingAnImage() {
        return workshop.isBusy();
    }

    /** This node is to lead: whom it followed, and what images are being made, is of no interest any more. */
    void abandon() {
        workshop.abandon();
        shared.following = Optional.empty();
    }

    /** The stream of changes that the standby gets now. */
    ReplicationSession session() {
        return session.orElseThrow();
    }

    /** No image will be of use any more. */
    void close() {
        closed = true;
        stopReplicating();
    }
}
