package org.mfsha.agent.leader.health;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.agent.vip.MasterEndpoint;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Detects a hung mfsmaster by periodically sending it a request that only a working process can answer. Checking that
 * the process exists or that its port accepts connections is not enough: the kernel also accepts connections for a
 * stopped process.
 */
public final class HealthCheck implements LeaderTask, AutoCloseable {
    private static final Logger LOG = System.getLogger(HealthCheck.class.getName());
    private static final Duration PROBE_INTERVAL = Duration.ofMillis(500);
    /** A probe without a reply is repeated after this time, so that the hang detection runs often enough. */
    private static final Duration MAX_PROBE_TIMEOUT = Duration.ofSeconds(1);

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);

    private final MasterEndpoint endpoint;
    private final Supplier<Duration> cpuTime;
    private final HangDetector hangDetector;
    private final Supplier<Duration> hangTimeout;
    private final HangListener whileHung;
    private final Runnable onRecovered;
    private final BooleanSupplier repliesHeld;
    private final LongConsumer onVersion;
    private Optional<MasterProbe> connection = Optional.empty();
    private boolean wasHung;
    private volatile Optional<Thread> thread = Optional.empty();
    private volatile boolean closed;
    private volatile boolean suspended;
    private volatile boolean resetPending;
    private volatile boolean responsive = true;
    private volatile long repliedAt = BootClock.nanos();
    private volatile Optional<Duration> busyFor = Optional.empty();
    private volatile Optional<Problem> toleratedHang = Optional.empty();

    /** Receives the reports of a hang. */
    public interface HangListener {
        /** Handles a hang, and returns why mfsmaster is kept running. Returns empty if it is being killed. */
        Optional<String> onHang(String description, Duration lasted);
    }

    /**
     * Creates the health check.
     *
     * @param cpuTime supplies the total CPU time of the mfsmaster process
     * @param hangTimeout supplies how long mfsmaster may fail to reply while it uses no CPU time
     * @param consecutiveFailures the number of consecutive mfsmaster failures that preceded this leadership
     * @param whileHung called repeatedly while mfsmaster is hung
     * @param onRecovered called when mfsmaster is no longer hung
     * @param repliesHeld returns whether mfsmaster's replies are being held back, in which case a missing reply does
     *     not indicate a hang
     * @param onVersion receives the version of mfsmaster's next changelog entry after each reply
     */
    public HealthCheck(
            MasterEndpoint endpoint,
            Supplier<Duration> cpuTime,
            Supplier<Duration> hangTimeout,
            int consecutiveFailures,
            HangListener whileHung,
            Runnable onRecovered,
            BooleanSupplier repliesHeld,
            LongConsumer onVersion) {
        this.endpoint = endpoint;
        this.cpuTime = cpuTime;
        this.hangDetector = new HangDetector(hangTimeout, consecutiveFailures, BootClock.nanos());
        this.hangTimeout = hangTimeout;
        this.whileHung = whileHung;
        this.onRecovered = onRecovered;
        this.repliesHeld = repliesHeld;
        this.onVersion = onVersion;
    }

    /**
     * Turns hang detection off or on again. While the lease is lost, mfsmaster is suspended on purpose and cannot
     * reply.
     */
    public void setSuspended(boolean value) {
        resetPending = true;
        suspended = value;
    }

    /** Returns a problem if mfsmaster has been too busy to reply for a long time, or if it hangs. */
    @Override
    public List<Problem> problems() {
        Optional<Problem> busy = busyFor.map(duration -> ProblemId.MASTER_BUSY.local(
                "mfsmaster has been busy without replying for " + duration.toSeconds()
                        + " s, and all clients are waiting",
                "wait, because a snapshot or a recursive operation on many files can take this long"));
        return Stream.concat(busy.stream(), toleratedHang.stream()).toList();
    }

    /** Returns whether mfsmaster hangs, but killing it would not help yet. */
    public boolean isHangTolerated() {
        return toleratedHang.isPresent();
    }

    /** Returns the time since mfsmaster's last reply if the latest probe failed for any reason, and zero otherwise. */
    public Duration unresponsiveFor() {
        return responsive ? Duration.ZERO : Duration.ofNanos(BootClock.nanos() - repliedAt);
    }

    @Override
    public Duration begin() {
        thread = Optional.of(Thread.currentThread());
        return PROBE_INTERVAL;
    }

    @Override
    public Optional<Duration> runRound() {
        if (closed) {
            return Optional.empty();
        }
        long startedAt = BootClock.nanos();
        // If it were sampled only after a timeout, the CPU time from before a hang would count as progress during it.
        hangDetector.recordCpuTime(cpuTime.get(), startedAt);
        connection = sendProbe(connection);
        responsive = connection.isPresent();
        if (responsive) {
            repliedAt = BootClock.nanos();
        }
        boolean hung = isHung();
        if (hung) {
            reportHang();
        } else if (wasHung) {
            toleratedHang = Optional.empty();
            onRecovered.run();
        }
        wasHung = hung;
        // A pause after a timeout would delay the detection. After the detection, it lets the leadership end.
        long elapsed = hung ? 0 : BootClock.nanos() - startedAt;
        return Optional.of(Duration.ofNanos(Math.max(0, PROBE_INTERVAL.toNanos() - elapsed)));
    }

    @Override
    public void release() {
        connection.ifPresent(HealthCheck::close);
        connection = Optional.empty();
    }

    private void reportHang() {
        Duration lasted = hangDetector.timeSinceReply(BootClock.nanos());
        String description =
                "mfsmaster has not replied on port " + endpoint.ports().clients() + " for " + lasted.toMillis() + " ms";
        Optional<Problem> hang = whileHung
                .onHang(description, lasted)
                .map(reason -> ProblemId.MASTER_HUNG.local(
                        description + ", and all clients are waiting", reason, "check its disk with `journalctl -k`"));
        if (toleratedHang.isEmpty()) {
            hang.ifPresent(found -> LOG.log(Level.ERROR, found.message()));
        }
        toleratedHang = hang;
    }

    private boolean isHung() {
        long now = BootClock.nanos();
        hangDetector.recordCpuTime(cpuTime.get(), now);
        if (suspended || resetPending || repliesHeld.getAsBoolean()) {
            resetPending = false;
            hangDetector.recordReply(now);
        }
        boolean hung = hangDetector.isHung(now);
        busyFor = hangDetector.isReplyOverdue(now) && !hung
                ? Optional.of(hangDetector.timeSinceReply(now))
                : Optional.empty();
        return hung;
    }

    private Optional<MasterProbe> sendProbe(Optional<MasterProbe> existing) {
        Optional<MasterProbe> probe = existing;
        try {
            if (probe.isEmpty()) {
                Duration timeout = Collections.min(List.of(hangTimeout.get(), MAX_PROBE_TIMEOUT));
                probe = Optional.of(endpoint.probeMaster(timeout));
            }
            probe.get().version();
            hangDetector.recordReply(BootClock.nanos());
            onVersion.accept(probe.get().info().metaVersion());
            return probe;
        } catch (IOException _) {
            // A single failure is not an error; the hang detector evaluates how long the failures last.
            probe.ifPresent(HealthCheck::close);
            return Optional.empty();
        }
    }

    private static void close(MasterProbe probe) {
        try {
            probe.close();
        } catch (IOException _) {
            // The connection is being discarded, so nothing is lost.
        }
    }

    @Override
    public void close() {
        closed = true;
        thread.ifPresent(HealthCheck::stop);
    }

    private static void stop(Thread thread) {
        thread.interrupt();
        try {
            thread.join(CLOSE_TIMEOUT);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
