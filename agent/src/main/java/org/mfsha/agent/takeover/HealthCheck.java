package org.mfsha.agent.takeover;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.wire.MasterProbe;

/**
 * Asks the serving master a question it can only answer when it works. A process that exists, or even a socket that
 * accepts, proves nothing: the kernel accepts for a stopped process too.
 */
final class HealthCheck implements AutoCloseable {
    private static final long PAUSE_MILLIS = 500;
    /** A question that is not answered by then is asked again, so that silence is judged often enough. */
    private static final Duration LONGEST_QUESTION = Duration.ofSeconds(1);

    private static final Duration CLOSE_LIMIT = Duration.ofSeconds(1);

    private final InetSocketAddress master;
    private final Supplier<Duration> processorTime;
    private final Patience patience;
    private final Duration questionLimit;
    private final Consumer<String> whileHung;
    private final Runnable onAnswer;
    private final BooleanSupplier held;
    private final LongConsumer onVersion;
    private final Semaphore closed = new Semaphore(0);
    private final Thread thread;
    private Duration worked = Duration.ZERO;
    private volatile boolean suspended;
    private volatile boolean forgiven;
    private volatile boolean responsive = true;
    private volatile long repliedAt = BootClock.nanos();
    private volatile Optional<Duration> busy = Optional.empty();

    /**
     * @param master client port on the shared address
     * @param processorTime what its process has had so far
     * @param hangLimit how long it may leave questions unanswered while it does nothing
     * @param losses how many masters were lost in a row before this one
     * @param whileHung called again and again while it hangs, with the reason
     * @param onAnswer called when it answers again
     * @param held whether something that it said is held back: then silence means nothing
     * @param onVersion told the version of its next change with each answer
     */
    HealthCheck(
            InetSocketAddress master,
            Supplier<Duration> processorTime,
            Duration hangLimit,
            int losses,
            Consumer<String> whileHung,
            Runnable onAnswer,
            BooleanSupplier held,
            LongConsumer onVersion) {
        this.master = master;
        this.processorTime = processorTime;
        this.patience = new Patience(hangLimit, losses, BootClock.nanos());
        this.questionLimit = hangLimit.compareTo(LONGEST_QUESTION) < 0 ? hangLimit : LONGEST_QUESTION;
        this.whileHung = whileHung;
        this.onAnswer = onAnswer;
        this.held = held;
        this.onVersion = onVersion;
        // No virtual thread: each of its questions would wake three others.
        this.thread = Thread.ofPlatform().daemon().name("health-check").start(this::run);
    }

    /** While the lease is lost the process is stopped on purpose: silence means nothing. */
    void suspended(boolean now) {
        forgiven = true;
        suspended = now;
    }

    /** What somebody should know: a master that is busy with one request for long. */
    Optional<String> problem() {
        return busy.map(silence -> "mfsmaster is busy with one request for " + silence.toSeconds()
                + " s, and all clients wait: a snapshot, or a change to a tree of many files, takes so long");
    }

    /** The time since the master's last reply if the latest request failed, for whatever reason; otherwise zero. */
    Duration unresponsiveFor() {
        return responsive ? Duration.ZERO : Duration.ofNanos(BootClock.nanos() - repliedAt);
    }

    private void run() {
        Optional<MasterProbe> probe = Optional.empty();
        boolean hung = false;
        try {
            while (!closed.tryAcquire(PAUSE_MILLIS, TimeUnit.MILLISECONDS)) {
                probe = ask(probe);
                responsive = probe.isPresent();
                if (responsive) {
                    repliedAt = BootClock.nanos();
                }
                boolean before = hung;
                hung = isHung();
                if (hung) {
                    whileHung.accept("no answer on port " + master.getPort() + " for "
                            + patience.silence(BootClock.nanos()).toMillis() + " ms");
                } else if (before) {
                    onAnswer.run();
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            probe.ifPresent(HealthCheck::close);
        }
    }

    private boolean isHung() {
        long now = BootClock.nanos();
        Duration workedBefore = worked;
        worked = processorTime.get();
        if (worked.compareTo(workedBefore) > 0) {
            patience.worked(now);
        }
        if (suspended || forgiven || held.getAsBoolean()) {
            forgiven = false;
            patience.answered(now);
        }
        boolean over = patience.isOver(now);
        busy = patience.isTried(now) && !over ? Optional.of(patience.silence(now)) : Optional.empty();
        return over;
    }

    private Optional<MasterProbe> ask(Optional<MasterProbe> open) {
        Optional<MasterProbe> probe = open;
        try {
            if (probe.isEmpty()) {
                probe = Optional.of(MasterProbe.connectLocally(master, questionLimit));
            }
            probe.get().version();
            patience.answered(BootClock.nanos());
            onVersion.accept(probe.get().info().metaVersion());
            return probe;
        } catch (IOException _) {
            // Judged by how long it lasts, not by one failure.
            probe.ifPresent(HealthCheck::close);
            return Optional.empty();
        }
    }

    private static void close(MasterProbe probe) {
        try {
            probe.close();
        } catch (IOException _) {
            // Nothing was going to be sent on it any more.
        }
    }

    @Override
    public void close() {
        closed.release();
        thread.interrupt();
        try {
            thread.join(CLOSE_LIMIT);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
