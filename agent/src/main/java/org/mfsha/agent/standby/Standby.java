package org.mfsha.agent.standby;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.mfsha.agent.master.GuardedMaster;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.store.ImageStore;
import org.mfsha.agent.store.RejectedEntries;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.linux.gate.ReadGate;
import org.mfsha.moosefs.files.BaseFile;
import org.mfsha.moosefs.files.Image;
import org.mfsha.moosefs.files.Journal;
import org.mfsha.moosefs.files.LogLine;
import org.mfsha.moosefs.takeover.ReplayFilter;
import org.mfsha.moosefs.takeover.TakeoverLines;

/**
 * An mfsmaster that has loaded the metadata and waits at the end of its changelog, and the changelog it waits at.
 * Thread-safe.
 */
public final class Standby implements ChangeSink, AutoCloseable {
    private static final Logger LOG = System.getLogger(Standby.class.getName());
    private static final Duration START_LIMIT = Duration.ofSeconds(10);
    /** The metadata is loaded by then; a probe reads two small pieces of a file. */
    private static final Duration PROBE_LIMIT = Duration.ofSeconds(10);

    private static final Duration CHECK_PAUSE = Duration.ofMillis(500);

    /** What comes in as much time under full load, mfsmaster replays in about a millisecond. */
    private static final long FOLLOW_PAUSE_NANOS = Duration.ofMillis(100).toNanos();

    private final Image image;
    private final ImageStore store;
    private final Journal journal;
    private final ReplayFilter filter;
    private final TakeoverLines takeoverLines;
    private final ReadGate gate;
    private final GuardedMaster master;
    private final long pid;
    private final Instant primedAt = Instant.now();
    private final Map<Long, Filtered> unwritten = new HashMap<>();
    private Lineage lineage;
    private volatile Position position;
    private volatile boolean gateOpened;
    private long letOnNanos = System.nanoTime();

    private Standby(
            Image image,
            ImageStore store,
            Lineage lineage,
            Journal journal,
            ReplayFilter filter,
            TakeoverLines takeoverLines,
            ReadGate gate,
            GuardedMaster master,
            long pid) {
        this.image = image;
        this.store = store;
        this.lineage = lineage;
        this.journal = journal;
        this.filter = filter;
        this.takeoverLines = takeoverLines;
        this.gate = gate;
        this.master = master;
        this.pid = pid;
        this.position = new Position(lineage.epoch(), journal.nextVersion());
    }

    /**
     * Starts an mfsmaster on an image and waits until it is held at the end of the changelog. That takes as long as
     * MooseFS needs to load the metadata.
     *
     * @throws IOException when mfsmaster ends instead; the image is of no use then
     */
    public static Standby prime(Image image, Lineage lineage, ImageStore store, MasterLauncher launcher)
            throws IOException, InterruptedException {
        BaseFile base = BaseFile.open(image.base());
        TakeoverLines lines = TakeoverLines.from(base, Instant.now().getEpochSecond());
        ReplayFilter filter = ReplayFilter.from(base, store.rejectedEntries()::isSkipped);
        filter.applyTo(image.changelog(), lines::accept);
        store.handToMaster(image.directory());
        Journal journal = Journal.open(image.changelog(), image.baseVersion());
        ReadGate gate = null;
        GuardedMaster master = null;
        boolean primed = false;
        try {
            gate = ReadGate.open(image.changelog());
            master = launcher.launchStandby(image.directory());
            long pid = master.awaitPid(START_LIMIT);
            gate.hold(pid);
            awaitHeld(gate, master, image, store.rejectedEntries());
            primed = true;
            return new Standby(image, store, lineage, journal, filter, lines, gate, master, pid);
        } finally {
            if (!primed) {
                journal.close();
                if (master != null) {
                    master.close();
                }
                if (gate != null) {
                    gate.close();
                }
            }
        }
    }

    private static void awaitHeld(ReadGate gate, GuardedMaster master, Image image, RejectedEntries failures)
            throws IOException, InterruptedException {
        while (!gate.awaitHeld(CHECK_PAUSE)) {
            if (master.ended().isDone()) {
                String cause = master.ended().join();
                master.rejectedEntry().ifPresent(failures::rejected);
                // Saved while a closed session still held a lock (flocklocks.c, flock_load; posixlocks.c).
                if (cause.contains("lock on closed file")) {
                    failures.unloadable(image.baseVersion());
                }
                throw new IOException("mfsmaster did not load the image: " + cause);
            }
        }
    }

    @Override
    public long nextVersion() {
        return journal.nextVersion();
    }

    @Override
    public synchronized Journal.Outcome append(LogLine line) throws IOException {
        if (line.version() != journal.nextVersion()) {
            return journal.append(line); // Compares it; nothing is written.
        }
        appendNext(List.of(line));
        return new Journal.Outcome.Appended();
    }

    @Override
    public synchronized void appendNext(List<LogLine> lines) throws IOException {
        write(lines);
        position = new Position(lineage.epoch(), journal.nextVersion());
    }

    private void write(List<LogLine> lines) throws IOException {
        if (journal.sizeBytes() == 0 && !lines.isEmpty()) {
            writeFiltered(lines.subList(0, 1));
            awaitProbe();
            writeFiltered(lines.subList(1, lines.size()));
        } else {
            writeFiltered(lines);
        }
    }

    /** A write that failed may be repeated, for example when the disk has space again. The filter sees each entry only once. */
    private void writeFiltered(List<LogLine> lines) throws IOException {
        List<LogLine> replayed = new ArrayList<>(lines.size());
        journal.appendAll(lines, line -> {
            if (unwritten.containsKey(line.version())
                    && !unwritten.get(line.version()).line().equals(line)) {
                abandonUnwritten();
            }
            boolean replays = unwritten
                    .computeIfAbsent(line.version(), _ -> new Filtered(line, filter.accept(line)))
                    .replays();
            replayed.add(replays ? line : ReplayFilter.effectOfMasked(line));
            return replays ? line.replayBytes() : line.maskedBytes();
        });
        unwritten.keySet().removeIf(version -> version < journal.nextVersion());
        for (LogLine line : replayed) {
            takeoverLines.accept(line);
        }
    }

    private record Filtered(LogLine line, boolean replays) {}

    private void abandonUnwritten() {
        if (!unwritten.isEmpty()) {
            unwritten.clear();
            filter.invalidate();
        }
    }

    /** An empty changelog is probed again when it gets its first line; nothing may change while that lasts. */
    private void awaitProbe() throws IOException {
        gate.grown();
        try {
            if (!gate.awaitHeld(PROBE_LIMIT)) {
                throw new IOException("mfsmaster does not look at its first change within " + PROBE_LIMIT.toSeconds()
                        + " s"
                        + (master.ended().isDone() ? ": " + master.ended().join() : ""));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while mfsmaster looks at its first change", e);
        }
    }

    /** mfsmaster reads on now and then: each time costs more than the lines it gets. The gate looks again by itself. */
    @Override
    public synchronized void flush() throws IOException {
        long now = System.nanoTime();
        if (now - letOnNanos >= FOLLOW_PAUSE_NANOS) {
            letOnNanos = now;
            gate.grown();
        }
    }

    /** Puts every change appended so far on stable storage. Safe from any thread. */
    public void secure() throws IOException {
        journal.force();
    }

    /** Its directory and identity. */
    public Image image() {
        return image;
    }

    /** When it became hot. */
    public Instant primedAt() {
        return primedAt;
    }

    /** What a takeover by this standby may cost clients, and why; never waits. */
    public Optional<String> problem() {
        List<String> notUnderstood = takeoverLines.notUnderstood();
        if (notUnderstood.isEmpty() && !filter.isComplete()) {
            return Optional.of(
                    "this standby has stopped tracking file locks, probably because there were too many, so a"
                            + " flock conversion can force a rebuild of it: restart this node's agent");
        }
        return notUnderstood.isEmpty()
                ? Optional.empty()
                : Optional.of("this node's MooseFS is newer than its mfsha, which does not understand "
                        + String.join(", ", notUnderstood) + ": its standby is complete, but after a takeover clients"
                        + " may lose the files they have open, or wait up to two minutes to write; upgrade mfsha");
    }

    /** How far its data reaches, for others: without the takeover lines, which go again if it cannot serve. Never waits. */
    public Position position() {
        return position;
    }

    /** The epochs its changes belong to. */
    public synchronized Lineage lineage() {
        return lineage;
    }

    /**
     * From now on its changes belong to a later epoch. On stable storage, with every change appended so far, when this
     * returns.
     */
    public synchronized void enter(Lineage later) throws IOException {
        journal.force();
        store.saveLineage(image.directory(), later);
        lineage = later;
        position = new Position(later.epoch(), journal.nextVersion());
    }

    /**
     * Whether everything this one has is in another one's history, so that it may take the other's place. A younger image
     * need not be: it may come from a leader whose last changes nobody else got before it was lost.
     */
    public boolean isPartOf(Standby other) {
        return other.lineage().relationOf(position()) instanceof Lineage.Relation.Prefix;
    }

    /** Its changelog: also what a promoted standby can still tell others. */
    public Journal journal() {
        return journal;
    }

    /** Its process. */
    public GuardedMaster master() {
        return master;
    }

    /** The process id of its mfsmaster. */
    public long pid() {
        return pid;
    }

    /** Completes, with the reason, when its process is gone. */
    public CompletableFuture<String> ended() {
        return master.ended();
    }

    /** Whether somebody has stopped its process: it could not go on, then. */
    public boolean isStopped() throws IOException {
        return !ended().isDone() && ProcessState.isStopped(pid);
    }

    /**
     * Appends the lines that cure what a change of master would break (stale sessions, locked chunks).
     *
     * @param nowSeconds wall clock, seconds since 1970
     * @param endMayBeMissing whether the last leader may have made changes that this standby lacks
     * @param proxied whether the recovery proxy will handle the clients' requests
     * @return what was appended, and the clients' activity for the proxy
     */
    public synchronized TakeoverLines.Plan appendTakeoverLines(
            long nowSeconds, boolean endMayBeMissing, boolean proxied) throws IOException {
        abandonUnwritten();
        TakeoverLines.Plan plan = takeoverLines.at(journal.nextVersion(), nowSeconds, endMayBeMissing, proxied);
        write(plan.lines()); // a thousand writes, one by one, would take longer than all the rest
        write(filter.corrections(journal.nextVersion(), nowSeconds));
        LOG.log(Level.INFO, "appended {0} takeover lines", plan.lines().size());
        if (!plan.numbersAreSafe()) {
            LOG.log(
                    Level.WARNING,
                    "new files may get numbers of inodes or chunks that the lost leader gave to files that are lost:"
                            + " which numbers are free is not known for certain");
        }
        if (!proxied) {
            plan.inherited()
                    .writes()
                    .forEach(write -> LOG.log(
                            Level.WARNING, "Chunk stays locked until its write ends or the lock expires: {0}", write));
        }
        return plan;
    }

    /** Opens the gate: mfsmaster meets the end of the file and goes on to listen. */
    public void openGate() throws IOException {
        gateOpened = true;
        gate.release();
    }

    /** Whether {@link #openGate} has been called, after which mfsmaster may have served clients. */
    public boolean wasGateOpened() {
        return gateOpened;
    }

    /** The gate is not needed any more; the process and the changelog live on. */
    public void dismantleGate() throws IOException {
        gate.close();
    }

    /** Kills the process; the changelog can still be read. */
    public void stop() throws IOException {
        // The process first: a gate that goes away lets mfsmaster on.
        master.close();
        gate.close();
    }

    /** Kills the process and lets go of the files, which stay. */
    @Override
    public void close() throws IOException {
        stop();
        journal.close();
    }
}
