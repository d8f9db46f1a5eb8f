package org.mfsha.agent.leader.changelog;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.agent.master.standby.ChangelogStream;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFollower;
import org.mfsha.moosefs.files.GapException;
import org.mfsha.moosefs.wire.MetaloggerClient;
import org.mfsha.moosefs.wire.MetaloggerEvent;

/**
 * Copies new entries from the serving mfsmaster's changelog file into the leader log. Reading the file is cheaper than
 * connecting as a metalogger, which costs mfsmaster one send per entry: a measured one sixteenth of the metadata
 * operations of a single thread.
 *
 * <p>If entries are missing from the file (mfsmaster skips them when the disk is full) or cannot be copied, this class
 * switches permanently to a metalogger connection. mfsmaster keeps the entries of the last 30 minutes in memory.
 * Thread-safe.
 */
public final class ChangelogTailer implements LeaderTask, AutoCloseable {
    private static final Logger LOG = System.getLogger(ChangelogTailer.class.getName());
    /** Not critical for latency: only a switchover waits for the leader log, and it polls explicitly. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);

    /** The poll interval grows by this amount after each poll that finds no new entries. */
    private static final Duration POLL_INTERVAL_STEP = Duration.ofMillis(10);

    private static final Duration MAX_POLL_INTERVAL = Duration.ofMillis(200);

    private final Path directory;
    private final InetSocketAddress master;
    private final LeaderLog leaderLog;
    private final Runnable onAdvanced;
    private final AtomicLong masterNextVersion = new AtomicLong();

    @GuardedBy("this")
    private Optional<ChangelogFollower> fileReader = Optional.empty();

    @GuardedBy("this")
    private Optional<ChangelogStream> fallbackStream = Optional.empty();

    private volatile boolean incomplete;
    private volatile boolean closed;
    private Duration interval = POLL_INTERVAL;
    private long polledVersion;

    /**
     * Creates the tailer.
     *
     * @param directory the directory of mfsmaster's changelog, to which it writes each entry before it replies to the
     *     client
     * @param master the address of mfsmaster's metalogger port
     * @param onAdvanced runs after new entries have been appended to the leader log
     */
    public ChangelogTailer(Path directory, InetSocketAddress master, LeaderLog leaderLog, Runnable onAdvanced) {
        this.directory = directory;
        this.master = master;
        this.leaderLog = leaderLog;
        this.onAdvanced = onAdvanced;
    }

    @Override
    public Duration begin() {
        polledVersion = leaderLog.nextVersion();
        return interval;
    }

    @Override
    public Optional<Duration> runRound() {
        if (closed || poll().isPresent()) {
            return Optional.empty();
        }
        long after = leaderLog.nextVersion();
        interval = after == polledVersion
                ? Collections.min(List.of(interval.plus(POLL_INTERVAL_STEP), MAX_POLL_INTERVAL))
                : POLL_INTERVAL;
        polledVersion = after;
        return Optional.of(interval);
    }

    /**
     * Records the next version that mfsmaster has reported. Any earlier entry that is not in its changelog file by now
     * was never written. Does not block.
     */
    public void recordMasterVersion(long next) {
        masterNextVersion.accumulateAndGet(next, Math::max);
    }

    /** Returns whether entries were missing from mfsmaster's changelog file or could not be copied from it. */
    public boolean isFileIncomplete() {
        return incomplete;
    }

    /**
     * Copies the new entries from the changelog file. Returns the metalogger stream if this or an earlier call had to
     * fall back to it, and otherwise empty.
     */
    public synchronized Optional<ChangelogStream> poll() {
        if (closed || fallbackStream.isPresent()) {
            return fallbackStream;
        }
        long before = leaderLog.nextVersion();
        long expected = masterNextVersion.get();
        try {
            if (fileReader.isEmpty()) {
                fileReader = Optional.of(ChangelogFollower.from(directory, before));
            }
            ChangelogFollower reader = fileReader.get();
            for (List<ChangelogEntry> lines = reader.next(); !lines.isEmpty(); lines = reader.next()) {
                leaderLog.appendNext(lines);
            }
            if (leaderLog.nextVersion() < expected) {
                throw new GapException(leaderLog.nextVersion(), expected, "the end of mfsmaster's changelog");
            }
        } catch (IOException | IllegalArgumentException e) {
            LOG.log(
                    Level.WARNING,
                    "could not copy entries from the changelog file of mfsmaster; "
                            + "receiving them over a metalogger connection instead: {0}",
                    e.getMessage());
            incomplete = true;
            fallbackStream = Optional.of(ChangelogStream.start(
                    master, MetaloggerClient::connect, leaderLog, _ -> List::of, new Listener(), POLL_INTERVAL));
        }
        if (leaderLog.nextVersion() > before) {
            onAdvanced.run();
        }
        return fallbackStream;
    }

    /**
     * Waits until mfsmaster stops producing entries. The caller must block all clients first.
     *
     * @param deadlineNanos the deadline on {@code CLOCK_BOOTTIME}
     * @return the version after the last entry that was acknowledged to clients. It is obtained from mfsmaster itself,
     *     because on a full disk both its changelog and the leader log may be incomplete; the next leader then gets the
     *     entries directly from mfsmaster.
     * @throws IOException if entries keep arriving or mfsmaster does not reply
     */
    public long drain(long deadlineNanos) throws IOException, InterruptedException {
        try (MetaloggerClient client = MetaloggerClient.connect(master)) {
            recordMasterVersion(leaderLog.nextVersion());
            client.registerResume(masterNextVersion.get());
            return ChangelogStream.awaitStableEnd(deadlineNanos, () -> {
                awaitBarrier(client, deadlineNanos);
                var _ = poll();
                return masterNextVersion.get();
            });
        }
    }

    /**
     * Sends a barrier request and waits for the reply. By then mfsmaster has executed all requests that it read
     * earlier, and has sent their entries.
     */
    private void awaitBarrier(MetaloggerClient client, long deadlineNanos) throws IOException {
        long barrierId = client.barrier();
        while (BootClock.nanos() < deadlineNanos) {
            Duration remaining = Duration.ofNanos(Math.max(1, deadlineNanos - BootClock.nanos()));
            Optional<MetaloggerEvent> event = client.next(remaining);
            if (event.isPresent() && event.get() instanceof MetaloggerEvent.NewEntry change) {
                recordMasterVersion(change.entry().version() + 1);
            } else if (event.equals(Optional.of(new MetaloggerEvent.Barrier(barrierId)))) {
                return;
            }
        }
        throw new IOException("mfsmaster did not reply in time during the drain");
    }

    /** Copies the remaining entries and stops. Nothing is appended to the leader log after this returns. */
    @Override
    public void close() throws IOException {
        Optional<ChangelogStream> fallback = poll();
        synchronized (this) {
            closed = true;
            if (fileReader.isPresent()) {
                fileReader.get().close();
            }
        }
        if (fallback.isPresent()) {
            fallback.get().close();
        }
    }

    private final class Listener implements ChangelogStream.Listener {
        @Override
        public void onConnectionChanged(boolean connected) {
            LOG.log(Level.DEBUG, "metalogger connection for the leader log: connected = {0}", connected);
        }

        @Override
        public void onAdvanced() {
            onAdvanced.run();
        }

        @Override
        public void onFailed(String reason, boolean diverged) {
            leaderLog.markFailed(reason);
        }
    }
}
