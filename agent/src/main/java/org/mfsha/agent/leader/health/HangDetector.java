package org.mfsha.agent.leader.health;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;

/**
 * Decides whether an unresponsive mfsmaster is hung or only busy. Performs no I/O and is not thread-safe.
 *
 * <p>mfsmaster is single-threaded: a snapshot of four million files blocks it for seconds, and so does saving the
 * metadata when the kernel refuses to fork. Killing it then does not help, because the client repeats its request on
 * the next master. mfsmaster therefore counts as hung if it neither replies nor uses CPU time; a much longer timeout
 * applies while it uses CPU time. Both timeouts grow exponentially after several consecutive masters have failed.
 */
public final class HangDetector {
    /** The timeout for an mfsmaster that uses CPU time, as a multiple of the timeout for an idle one. */
    private static final int BUSY_FACTOR = 200;

    /** The maximum number of times that the timeout is doubled. */
    private static final int MAX_DOUBLINGS = 6;

    private static final long FAILURE_DECAY_NANOS = TimeUnit.HOURS.toNanos(1);

    private final Supplier<Duration> hangTimeout;
    private final int consecutiveFailures;
    private final long startedAt;
    private long lastReplyAt;
    private long lastProgressAt;
    private Duration cpuTime = Duration.ZERO;

    /**
     * Creates a detector for the hangs of an mfsmaster that has just started to serve.
     *
     * @param hangTimeout supplies how long mfsmaster may fail to reply while it uses no CPU time
     * @param consecutiveFailures the number of consecutive mfsmaster failures that preceded this leadership
     * @param now the time at which mfsmaster started to serve; all times are nanoseconds on the same clock
     */
    public HangDetector(Supplier<Duration> hangTimeout, int consecutiveFailures, long now) {
        this.hangTimeout = hangTimeout;
        this.consecutiveFailures = consecutiveFailures;
        this.startedAt = now;
        this.lastReplyAt = now;
        this.lastProgressAt = now;
    }

    /** Counts the consecutive leaderships at the end of the lineage that started because an mfsmaster failed. */
    public static int countConsecutiveFailures(Lineage lineage) {
        int consecutiveFailures = 0;
        for (EpochRecord epoch : lineage.records().reversed()) {
            if (epoch.reason() == EpochRecord.Reason.MASTER_LOST) {
                consecutiveFailures++;
            } else if (epoch.reason() != EpochRecord.Reason.EPOCH_BUMP) {
                break;
            }
        }
        return consecutiveFailures;
    }

    /** Records a reply. Also used to reset the timer when no reply could be expected. */
    public void recordReply(long now) {
        lastReplyAt = now;
    }

    /** Records the CPU time that mfsmaster has used so far. An increase counts as progress. */
    public void recordCpuTime(Duration total, long now) {
        if (total.compareTo(cpuTime) > 0) {
            lastProgressAt = now;
        }
        cpuTime = total;
    }

    /** Returns the time since the last reply. */
    public Duration timeSinceReply(long now) {
        return Duration.ofNanos(now - lastReplyAt);
    }

    /** Returns whether the last reply is older than the configured hang timeout, regardless of CPU use. */
    boolean isReplyOverdue(long now) {
        return now - lastReplyAt >= hangTimeout.get().toNanos();
    }

    /** Returns whether mfsmaster is considered hung. */
    public boolean isHung(long now) {
        // Two consecutive failures may be a coincidence, so doubling starts after the second. Each hour of serving
        // cancels one failure.
        long doublings =
                Math.clamp(consecutiveFailures - 1 - (now - startedAt) / FAILURE_DECAY_NANOS, 0, MAX_DOUBLINGS);
        long timeout = hangTimeout.get().toNanos() << doublings;
        return now - Math.max(lastReplyAt, lastProgressAt) >= timeout || now - lastReplyAt >= timeout * BUSY_FACTOR;
    }
}
