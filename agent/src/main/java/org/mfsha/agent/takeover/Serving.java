package org.mfsha.agent.takeover;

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
import org.mfsha.agent.address.KnownConnections;
import org.mfsha.agent.address.SharedAddress;
import org.mfsha.agent.config.MasterConfig;
import org.mfsha.agent.master.GuardedMaster;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.peer.ClientConnection;
import org.mfsha.agent.proxy.Recovery;
import org.mfsha.agent.standby.Standby;
import org.mfsha.agent.status.RecoveryStatus;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.ConfirmationKey;
import org.mfsha.moosefs.files.Journal;
import org.mfsha.moosefs.files.JournalSeries;

/** What a node does while its mfsmaster serves. Thread-safe. */
public final class Serving implements AutoCloseable {
    private static final Logger LOG = System.getLogger(Serving.class.getName());
    private static final long SHARE_MILLIS = 1_000;

    /** Every client reconnects at the start and at the end of a recovery, and the next leader must know the new connections. */
    private static final long RECOVERY_SHARE_MILLIS = 100;

    /** A switch that restarts takes the standby's link, too, and that must have been told by then. */
    private static final int LOOKS_CUT_OFF = 3;

    /** Large enough that pieces are few, small enough that giving one up makes a difference. */
    private static final long JOURNAL_PIECE_BYTES = 64L << 20;

    /** Less than the core allows for all of a handover, so that no answer of one comes during the next. */
    private static final Duration DRAIN_LIMIT = Duration.ofMillis(1_500);

    private static final long HELD_LOOK_MILLIS = 2;

    /** What this host could not do it may do later: a disk has room again, a program has given up its queue. */
    private static final Duration SYNCHRONOUS_RETRY = Duration.ofSeconds(30);

    private final Standby promoted;
    private final long takeoverEpoch;
    private final SharedAddress address;
    private final JournalSeries journal;
    private final OwnCopy copy;
    private final OwnChanges changes;
    private final HealthCheck health;
    private final DiskReserve reserve;
    private final CountDownLatch closed = new CountDownLatch(1);
    private final RetryUntilDone retries = new RetryUntilDone(closed);
    private final ClientGate clientGate;
    private volatile Lineage lineage;
    private List<ClientConnection> quietTo = List.of(); // Used by the thread that shares them.
    private int looksCutOff; // Used by the same.
    private boolean sawSomebodyHot; // Used by the same.
    private volatile Optional<String> whyNotHandedOver = Optional.empty();
    private final Recovery recovery;
    private final Surroundings surroundings;
    private volatile Optional<SynchronousAnswers> answers = Optional.empty();
    private volatile Optional<String> whyNotSynchronous = Optional.empty();
    private volatile SynchronousStandbys.Mode synchronous;

    /** Version of the first change that nobody was told of, because nothing gets out that cannot wait. Guarded by this. */
    private OptionalLong silentFrom;

    /** What serving needs from the rest of the agent. */
    public interface Surroundings {
        /** The leader's data has advanced. */
        void advanced();

        /** mfsmaster hangs; told again and again while that lasts. */
        void hangs(String why);

        /** mfsmaster answers again. */
        void answers();

        /**
         * Let another node lead.
         *
         * @throws IOException saying why that is not possible now
         */
        void handOver() throws IOException;

        /** Why clients do not reach this node though other nodes do; empty when nothing says so. */
        Optional<String> whyCutOff();

        /** Whether a node that can be reached could take over. */
        boolean isSomebodyHot();

        /** The other nodes that may lead. */
        Set<NodeId> otherCandidates();

        /**
         * Asks a standby to tell at once which of this epoch's changes have arrived there.
         *
         * @throws IOException when it does not follow this leader
         */
        ConfirmingStandby confirming(NodeId standby, long epoch, ConfirmationKey key) throws IOException;

        /** The core should know whose confirmations are awaited. Answer: {@link Serving#agreed}. */
        void confirming(long epoch, SynchronousStandbys.Awaited awaited);

        /** Until when this node may serve, on the boot clock. */
        long leaseUntilNanos();

        /** Sends the leader's connections to the other nodes, with the time for which its clients may have been retrying. */
        void share(long epoch, List<ClientConnection> connections, Duration stall);
    }

    private Serving(
            Standby promoted,
            SharedAddress address,
            Journal journal,
            InetSocketAddress ownMaster,
            Duration hangLimit,
            SynchronousStandbys.Mode synchronous,
            Recovery recovery,
            Surroundings surroundings) {
        this.recovery = recovery;
        this.promoted = promoted;
        this.synchronous = synchronous;
        this.silentFrom = synchronous == SynchronousStandbys.Mode.STRICT
                ? OptionalLong.of(journal.nextVersion())
                : OptionalLong.empty();
        this.address = address;
        this.surroundings = surroundings;
        this.clientGate = new ClientGate(address::holdEverything, address::releaseEverything, retries);
        this.journal = new JournalSeries(journal, JOURNAL_PIECE_BYTES);
        this.lineage = promoted.lineage();
        this.takeoverEpoch = lineage.epoch();
        this.copy = new OwnCopy(this.journal);
        this.changes = OwnChanges.start(directory(), ownMaster, copy, surroundings::advanced);
        this.reserve = new DiskReserve(
                List.of(promoted.image()::changelog, () -> this.journal.last().file()),
                changes::isFileIncomplete,
                surroundings::handOver);
        Thread.ofPlatform().daemon().name("disk-reserve").start(() -> reserve.keepUntil(closed));
        this.health = new HealthCheck(
                address.forClients(),
                master()::processorTime,
                hangLimit,
                Patience.lossesInARow(lineage),
                surroundings::hangs,
                surroundings::answers,
                // A master that the guard holds says nothing at all, and a second network keeps its lease alive.
                () -> isHoldingAnswers() && master().problem().isEmpty(),
                changes::made);
    }

    /**
     * Begins a leader's duties, right after its master listens.
     *
     * @param started what the takeover has prepared
     * @param recovery already started; closed with the result
     */
    public static Serving begin(
            Standby promoted,
            SharedAddress address,
            KnownConnections known,
            MasterConfig config,
            MasterLauncher launcher,
            Takeover.Started started,
            Recovery recovery,
            Surroundings surroundings) {
        var serving = new Serving(
                promoted,
                address,
                started.journal(),
                new InetSocketAddress(launcher.ownAddress(), address.ports().metaloggers()),
                Duration.ofMillis(config.hangMillis()),
                config.synchronous(),
                recovery,
                surroundings);
        serving.undrain(); // The takeover has tried once.
        Thread.ofPlatform()
                .daemon()
                .name("share-connections")
                .start(() -> serving.shareConnections(known, surroundings));
        serving.replicateSynchronously(config.synchronous());
        return serving;
    }

    /** The guarded process. */
    public GuardedMaster master() {
        return promoted.master();
    }

    /** Where its files are. */
    public Path directory() {
        return promoted.image().directory();
    }

    /** Changes that this node can tell others: its image's, then its own copy of what this leadership makes. */
    public List<Journal> journals() {
        return Stream.concat(Stream.of(promoted.journal()), journal.pieces().stream())
                .toList();
    }

    /** The files of this node's own copy of the changes, oldest first. */
    public List<Path> journalFiles() {
        return journal.pieces().stream().map(Journal::file).toList();
    }

    /** Gives up old pieces of this node's own copy; somebody else has all changes before a version. */
    public void dropChangesBefore(long version) throws IOException {
        copy.dropBefore(version);
    }

    /** What was written into its own copy up to now may not be on disk. */
    public void doubtJournal(String why) {
        copy.doubt(why);
    }

    /** MooseFS's identity of the metadata. */
    public long metadataId() {
        return promoted.image().metadataId();
    }

    /** How far its data reaches. */
    public Position position() {
        return new Position(lineage.epoch(), journal.nextVersion());
    }

    /** The history it serves. */
    public Lineage lineage() {
        return lineage;
    }

    /** The same log goes on under another number. */
    public void enter(Lineage later) throws IOException {
        promoted.enter(later);
        lineage = later;
    }

    /** The lease is lost and the process stopped. Whoever takes over asks how far this node's data reaches. */
    public void suspended() {
        health.suspended(true);
        recovery.paused(Recovery.Pause.LEASE_LOST, true);
        var _ = changes.takeNew();
    }

    /** The process goes on. */
    public void resumed() {
        health.suspended(false);
        recovery.paused(Recovery.Pause.LEASE_LOST, false);
    }

    /**
     * Holds all clients back and waits until every change they were told of has arrived here.
     *
     * @param askedNanos when that was asked for, on the boot clock
     * @return where the data ends
     */
    public Position drain(long askedNanos) throws IOException, InterruptedException {
        long deadline = askedNanos + DRAIN_LIMIT.toNanos();
        recovery.paused(Recovery.Pause.DRAINING, true);
        clientGate.shut();
        var end = new Position(lineage.epoch(), changes.drain(deadline));
        // Whoever is not told asks the successor for the same again, and may hear that it cannot be done twice.
        awaitReleasedReplies(deadline);
        // A reply to a proxied client is held twice: on its way to the proxy, and on its way from there.
        recovery.awaitRelayed(deadline);
        awaitReleasedReplies(deadline);
        return end;
    }

    private void awaitReleasedReplies(long deadline) throws InterruptedException {
        boolean over = false;
        while (!over && isHoldingAnswers() && BootClock.nanos() < deadline) {
            over = closed.await(HELD_LOOK_MILLIS, TimeUnit.MILLISECONDS); // The queue does not signal that it is empty.
        }
    }

    /** The epoch in which this node took over. Unlike the epoch of {@link #lineage}, it never changes. */
    public long takeoverEpoch() {
        return takeoverEpoch;
    }

    /** The progress of the recovery after this node's takeover, or its result. */
    public RecoveryStatus recovery() {
        return recovery.status();
    }

    /** An administrator may want something else while this serves. */
    public synchronized void replicateSynchronously(SynchronousStandbys.Mode mode) {
        synchronous = mode;
        whyNotSynchronous = Optional.empty();
        answers.ifPresent(held -> {
            held.mode(mode);
            endIfOver(held);
        });
        try {
            if (mode == SynchronousStandbys.Mode.STRICT) {
                silence();
            } else {
                silentFrom = OptionalLong.empty();
                retries.runAfter(Duration.ZERO, "clients hear nothing", this::speak);
            }
            if (answers.isEmpty() && mode != SynchronousStandbys.Mode.OFF && closed.getCount() > 0) {
                answers = Optional.of(new SynchronousAnswers(
                        mode, directory(), journal.nextVersion(), silentFrom, address, new AnswersSurroundings()));
            }
        } catch (IOException e) {
            LOG.log(Level.ERROR, "answers cannot be held back", e);
            replicateLater(String.valueOf(e.getMessage()));
        }
    }

    /** Nothing gets out that cannot wait for a standby. */
    private void silence() throws IOException {
        address.dropUnqueuedAnswers(true);
        if (silentFrom.isEmpty()) {
            var _ = changes.takeNew();
            silentFrom = OptionalLong.of(journal.nextVersion());
        }
    }

    /** Everything gets out, unless somebody wants it otherwise again. */
    private synchronized void speak() throws IOException {
        if (synchronous != SynchronousStandbys.Mode.STRICT) {
            address.dropUnqueuedAnswers(false);
        }
    }

    /** Whether what mfsmaster says does not reach those who asked. */
    private boolean isHoldingAnswers() {
        return answers.map(SynchronousAnswers::isHolding).orElse(synchronous == SynchronousStandbys.Mode.STRICT);
    }

    /** How long clients waited lately because replication is synchronous, on average for each answer. */
    public Optional<Long> waitMicros() {
        return answers.flatMap(SynchronousAnswers::waitMicros);
    }

    private void replicateLater(String why) {
        whyNotSynchronous = Optional.of((synchronous == SynchronousStandbys.Mode.STRICT
                        ? "clients wait, because SYNCHRONOUS is strict, and this host cannot do that: "
                        : "changes are not replicated synchronously: ")
                + why);
        retries.runAfter(
                SYNCHRONOUS_RETRY,
                "changes are not replicated synchronously",
                () -> replicateSynchronously(synchronous));
    }

    /** The core answers: a majority knows whose confirmations are awaited. */
    public void agreed(Set<NodeId> standbys) {
        answers.ifPresent(held -> {
            held.agreed(standbys);
            endIfOver(held);
        });
    }

    /** When nobody's confirmation is awaited for good, what mfsmaster says need not be looked at. The caller does not wait. */
    private void endIfOver(SynchronousAnswers held) {
        if (held.isOver()) {
            Thread.ofVirtual().name("answers-end").start(() -> {
                try {
                    end(held);
                } catch (IOException e) {
                    LOG.log(Level.ERROR, "answers are still looked at, though nobody awaits anything", e);
                }
            });
        }
    }

    private synchronized void end(SynchronousAnswers held) throws IOException {
        boolean isWanted = !held.isOver() && closed.getCount() > 0; // Again, perhaps.
        if (!isWanted && answers.equals(Optional.of(held))) {
            answers = Optional.empty();
            held.problem().ifPresent(this::replicateLater);
            held.close();
        }
    }

    private final class AnswersSurroundings implements SynchronousAnswers.Surroundings {
        @Override
        public Set<NodeId> otherCandidates() {
            return surroundings.otherCandidates();
        }

        @Override
        public ConfirmingStandby confirming(NodeId standby, ConfirmationKey key) throws IOException {
            return surroundings.confirming(standby, lineage.epoch(), key);
        }

        @Override
        public void confirming(SynchronousStandbys.Awaited awaited) {
            surroundings.confirming(lineage.epoch(), awaited);
        }

        @Override
        public boolean isChangelogIncomplete() {
            return changes.isFileIncomplete();
        }

        @Override
        public long leaseUntilNanos() {
            return surroundings.leaseUntilNanos();
        }
    }

    /** Lets clients in again. */
    public void undrain() {
        clientGate.open();
        recovery.paused(Recovery.Pause.DRAINING, false);
    }

    /** After the master died: saves what it wrote but had not sent. When changes are missing, those before them. */
    public void salvage() throws IOException {
        changes.close();
        Salvage.tail(directory(), journal.last());
    }

    private void shareConnections(KnownConnections known, Surroundings surroundings) {
        try {
            long linkCheckDue = BootClock.nanos();
            long intervalMillis;
            do {
                intervalMillis = recovery.status().active() ? RECOVERY_SHARE_MILLIS : SHARE_MILLIS;
                retries.run("clients would notice a takeover late", () -> shareNow(known, surroundings));
                if (BootClock.nanos() >= linkCheckDue) {
                    linkCheckDue = BootClock.nanos() + TimeUnit.MILLISECONDS.toNanos(SHARE_MILLIS);
                    retries.run("this node cannot see whether clients reach it", this::handOverIfCutOff);
                }
            } while (!closed.await(intervalMillis, TimeUnit.MILLISECONDS));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Where the nodes have a network of their own the others hear this one, and nobody would take over. */
    private void handOverIfCutOff() throws IOException {
        Optional<String> why = address.hasLink() ? surroundings.whyCutOff() : Optional.of(address.withoutLink());
        looksCutOff = why.isEmpty() ? 0 : looksCutOff + 1;
        boolean wasSomebodyHot = sawSomebodyHot;
        sawSomebodyHot = surroundings.isSomebodyHot();
        try {
            if (looksCutOff >= LOOKS_CUT_OFF) {
                if (!wasSomebodyHot) { // When a network returns, a standby may notice that a moment before this node.
                    throw new IOException("no standby is hot");
                }
                surroundings.handOver();
                LOG.log(Level.WARNING, "this node hands over: {0}", why.orElseThrow());
            }
            whyNotHandedOver = Optional.empty();
        } catch (IOException e) {
            Optional<String> problem = why.map(what -> what + "; no other node can lead instead: " + e.getMessage());
            if (whyNotHandedOver.isEmpty()) {
                LOG.log(Level.ERROR, problem.orElseThrow());
            }
            whyNotHandedOver = problem;
        }
    }

    private void shareNow(KnownConnections known, Surroundings surroundings) throws IOException {
        List<ClientConnection> now = address.established();
        if (now.isEmpty()) {
            return; // mfsmaster may just have died. What it had is still needed.
        }
        long epoch = lineage.epoch();
        List<ClientConnection> expected = recovery.withAwaitedPeers(now);
        // The kernel keeps connections established for a master that does not respond.
        Duration stall = health.unresponsiveFor().plus(recovery.unresolvedOutage());
        known.replace(epoch, expected, stall);
        surroundings.share(epoch, expected, stall);
        if (!now.equals(quietTo)) {
            address.keepQuietTo(now);
            quietTo = now;
        }
    }

    /** What somebody should look at. */
    public List<String> problems() {
        return Stream.of(
                        retries.problems(),
                        recovery.problems(),
                        copy.problem().stream().toList(),
                        reserve.problem().stream().toList(),
                        master().problem().stream().toList(),
                        health.problem().stream().toList(),
                        whyNotHandedOver.stream().toList(),
                        whyNotSynchronous.stream().toList(),
                        answers.flatMap(SynchronousAnswers::trouble).stream().toList())
                .flatMap(List::stream)
                .toList();
    }

    /** Ends the duties and the process; the changes can still be read from {@link #journals}. */
    @Override
    public void close() throws IOException {
        closed.countDown();
        health.close();
        try (changes;
                recovery) {
            endAnswers();
        } finally {
            promoted.stop();
        }
    }

    /** Also those that are being begun. */
    private synchronized void endAnswers() throws IOException {
        if (answers.isPresent()) {
            end(answers.get());
        }
    }
}
