package org.mfsha.agent.monitoring;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.mfsha.node.config.ByteSize;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Detects that the disk of {@code DATA_PATH} is failing, slow or nearly full, before an election needs it to persist a
 * vote. It judges the disk by the writes that {@code InSyncWriter} passes to {@link #measure}, at least every 15
 * seconds. Only that writer's thread may measure; any thread may read the results.
 */
public final class DiskMonitor {
    /** Replaces a small file in {@code DATA_PATH} durably. */
    @FunctionalInterface
    public interface Write {
        void run() throws IOException;
    }

    private static final Logger LOG = System.getLogger(DiskMonitor.class.getName());
    private static final long TEST_INTERVAL_SECONDS = 15;
    /**
     * The time after which a write to the disk is reported as hanging. On unreachable network storage, a write may
     * never complete.
     */
    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(5);

    private static final long LOW_DISK_BYTES = 128L << 20;

    /** The number of writes that are measured together, because a single slow write is normal on a busy host. */
    private static final int SAMPLES = 3;

    /**
     * The duration above which a write counts as slow. A slow write is repeated after one second to confirm the
     * measurement.
     */
    private static final Duration SLOW_WRITE_THRESHOLD = Duration.ofMillis(100);

    private final Deque<Duration> writeTimes = new ArrayDeque<>();
    private volatile Duration writeTime = Duration.ZERO;
    private final Path dataPath;
    private final Duration writeTimeout;
    private volatile Optional<Problem> problem = Optional.empty();
    private volatile Optional<Problem> warning = Optional.empty();
    private volatile OptionalLong writingSince = OptionalLong.empty();

    public DiskMonitor(Path dataPath) {
        this(dataPath, WRITE_TIMEOUT);
    }

    public DiskMonitor(Path dataPath, Duration writeTimeout) {
        this.dataPath = dataPath;
        this.writeTimeout = writeTimeout;
    }

    /** Returns the reason why a vote could not be persisted at present; empty if the disk works. */
    public Optional<Problem> problem() {
        long now = System.nanoTime();
        OptionalLong since = writingSince;
        return since.isPresent() && now - since.getAsLong() > writeTimeout.toNanos()
                ? Optional.of(ProblemId.DISK_FAILED.local(
                        "a write to its disk has been blocked for "
                                + TimeUnit.NANOSECONDS.toSeconds(now - since.getAsLong())
                                + " s, so the node can neither vote nor take over",
                        "check the storage that holds DATA_PATH (" + dataPath + ")"))
                : problem;
    }

    /** Returns the current disk problem, or otherwise the warning about low disk space, if any. */
    public List<Problem> problems() {
        return problem().or(() -> warning).stream().toList();
    }

    /** Returns how long the writer may wait before the next write, even if it has nothing new to persist. */
    public long secondsUntilNextTest() {
        boolean needsSample = writeTimes.isEmpty()
                || (writeTimes.getLast().compareTo(SLOW_WRITE_THRESHOLD) > 0
                        && writeTime.compareTo(SLOW_WRITE_THRESHOLD) <= 0);
        return needsSample ? 1 : TEST_INTERVAL_SECONDS;
    }

    /** Runs the write and records its duration and the free space. A failure is reported by {@link #problem}. */
    public void measure(Write write) {
        writingSince = OptionalLong.of(System.nanoTime());
        try {
            write.run();
            recordWriteTime(Duration.ofNanos(System.nanoTime() - writingSince.getAsLong()));
            warning = lowDisk(dataPath, Files.getFileStore(dataPath).getUsableSpace());
            problem = Optional.empty();
        } catch (IOException e) {
            if (problem.isEmpty()) {
                LOG.log(Level.ERROR, "could not write to DATA_PATH", e);
            }
            problem = Optional.of(ProblemId.DISK_FAILED.local(
                    "could not write to its disk (" + e.getMessage() + "), so its agent will exit when it has to vote",
                    "make DATA_PATH (" + dataPath + ") writable"));
        } finally {
            writingSince = OptionalLong.empty();
        }
    }

    private void recordWriteTime(Duration time) {
        writeTimes.addLast(time);
        if (writeTimes.size() > SAMPLES) {
            writeTimes.removeFirst();
        }
        writeTime = writeTimes.size() < SAMPLES ? Duration.ZERO : Collections.min(writeTimes);
    }

    /**
     * Returns the estimated time to persist a vote: the fastest of the recent writes, which need the same two fsyncs.
     */
    public Duration writeTime() {
        return writeTime;
    }

    /**
     * Returns a warning if little disk space is left. On a full disk, a standby cannot replicate and a leader has to
     * switch over.
     */
    public static Optional<Problem> lowDisk(Path dataPath, long freeBytes) {
        return freeBytes >= LOW_DISK_BYTES
                ? Optional.empty()
                : Optional.of(ProblemId.DISK_SPACE_LOW.local(
                        "only " + ByteSize.format(freeBytes) + " of disk space is left in " + dataPath,
                        "free some space, or the node will soon be unable to act as standby or leader"));
    }
}
