package org.mfsha.agent.daemon;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.mfsha.agent.config.ByteSize;
import org.mfsha.agent.store.InSyncFile;
import org.mfsha.core.election.Coordinator;
import org.mfsha.core.protocol.InSync;

/**
 * Writes down what this voter hears of who may replace the leader, in a thread of its own: no election waits for that. It writes
 * every quarter of a minute in any case, so that a disk which would fail in an election, or is nearly full, is known before.
 */
final class VoterMemory {
    private static final Logger LOG = System.getLogger(VoterMemory.class.getName());
    private static final long TEST_SECONDS = 15;
    /** A write that takes longer may never end: so do storages that are lost behind a network. */
    private static final Duration LONGEST_WRITE = Duration.ofSeconds(5);

    private static final long LOW_DISK_BYTES = 128L << 20;

    /** A single slow write is normal on a busy host. */
    private static final int SAMPLES = 3;

    /** Faster writes are not measured again before their time. */
    private static final Duration SUSPICIOUS_WRITE = Duration.ofMillis(100);

    private final Deque<Duration> writeTimes = new ArrayDeque<>();
    private volatile Duration writeTime = Duration.ZERO;
    private final Path dataPath;
    private final Duration patience;
    private final InSyncFile file;
    private final Semaphore news = new Semaphore(0);
    private volatile InSync latest;
    private volatile Optional<String> problem = Optional.empty();
    private volatile Optional<String> warning = Optional.empty();
    private volatile OptionalLong writingSince = OptionalLong.empty();

    VoterMemory(Path dataPath) {
        this(dataPath, LONGEST_WRITE);
    }

    VoterMemory(Path dataPath, Duration patience) {
        this.dataPath = dataPath;
        this.patience = patience;
        this.file = new InSyncFile(dataPath.resolve("in-sync"));
        this.latest = recall();
    }

    /** A voter that forgot this must vote all the same: it only knows less of who should lead. */
    private InSync recall() {
        try {
            return file.load();
        } catch (IOException e) {
            LOG.log(Level.WARNING, "going on without it: {0}", e.getMessage());
            return InSync.UNKNOWN;
        }
    }

    /** What it knows. */
    InSync latest() {
        return latest;
    }

    void start() {
        Thread.ofPlatform().daemon().name("voter-memory").start(this::run);
    }

    /** Called by the core's thread after each event. */
    void observe(Coordinator.View view) {
        if (!view.inSync().equals(latest)) {
            latest = view.inSync();
            news.release();
        }
    }

    /** Why a vote could not be written down now. */
    Optional<String> problem() {
        long now = System.nanoTime();
        OptionalLong since = writingSince;
        return since.isPresent() && now - since.getAsLong() > patience.toNanos()
                ? Optional.of("this node's disk has not answered for "
                        + TimeUnit.NANOSECONDS.toSeconds(now - since.getAsLong())
                        + " s: it can neither vote nor take over; see what DATA_PATH is on")
                : problem;
    }

    /** That, or what it will come to. */
    Stream<String> problems() {
        return problem().or(() -> warning).stream();
    }

    private void run() {
        try {
            while (true) {
                boolean unconfirmed = writeTimes.isEmpty()
                        || (writeTimes.getLast().compareTo(SUSPICIOUS_WRITE) > 0
                                && writeTime.compareTo(SUSPICIOUS_WRITE) <= 0);
                boolean _ = news.tryAcquire(unconfirmed ? 1 : TEST_SECONDS, TimeUnit.SECONDS);
                news.drainPermits();
                save();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void save() {
        writingSince = OptionalLong.of(System.nanoTime());
        try {
            file.save(latest);
            measured(Duration.ofNanos(System.nanoTime() - writingSince.getAsLong()));
            warning = lowDisk(dataPath, Files.getFileStore(dataPath).getUsableSpace());
            problem = Optional.empty();
        } catch (IOException e) {
            if (problem.isEmpty()) {
                LOG.log(Level.ERROR, "cannot write to DATA_PATH", e);
            }
            problem = Optional.of("this node cannot write to its disk (" + e.getMessage()
                    + "): its agent will end when it has to vote; make DATA_PATH writable");
        } finally {
            writingSince = OptionalLong.empty();
        }
    }

    private void measured(Duration time) {
        writeTimes.addLast(time);
        if (writeTimes.size() > SAMPLES) {
            writeTimes.removeFirst();
        }
        writeTime = writeTimes.size() < SAMPLES ? Duration.ZERO : Collections.min(writeTimes);
    }

    /** How long writing a vote takes: the fastest of the last writes, which have the same two fsyncs. */
    Duration writeTime() {
        return writeTime;
    }

    /** A standby cannot follow on a full disk, and a leader has to hand over. */
    static Optional<String> lowDisk(Path dataPath, long freeBytes) {
        return freeBytes >= LOW_DISK_BYTES
                ? Optional.empty()
                : Optional.of("only " + ByteSize.inWords(freeBytes) + " are free in " + dataPath
                        + ": make room, or this node can soon neither follow a leader nor be one");
    }
}
