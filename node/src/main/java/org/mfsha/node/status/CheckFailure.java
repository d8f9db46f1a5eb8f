package org.mfsha.node.status;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.Optional;

/**
 * Reports a periodic check that keeps failing to run. Without it, the absence of findings would look like a pass. All
 * times are in nanoseconds on one monotonic clock. Thread-safe.
 */
public final class CheckFailure {
    /**
     * How long a check may keep failing before that is reported. Shorter failures are normal around a takeover, and
     * while a package is being installed.
     */
    private static final long TOLERATED_NANOS = Duration.ofSeconds(15).toNanos();

    private final String subject;

    @GuardedBy("this")
    private Optional<String> error = Optional.empty();

    @GuardedBy("this")
    private long firstNanos;

    @GuardedBy("this")
    private long latestNanos;

    /**
     * Creates the failure tracker for one periodic check.
     *
     * @param subject what the check examines, as a text that completes the phrase "could not check"
     */
    public CheckFailure(String subject) {
        this.subject = subject;
    }

    /** Records an attempt that had no result. */
    public synchronized void failed(String reason, long nowNanos) {
        if (error.isEmpty()) {
            firstNanos = nowNanos;
        }
        latestNanos = nowNanos;
        error = Optional.of(reason);
    }

    /** Records that the check has had a result, or no longer applies. */
    public synchronized void clear() {
        error = Optional.empty();
    }

    /** Returns a problem if all attempts have failed for some time. */
    public synchronized Optional<Problem> problem() {
        return latestNanos - firstNanos < TOLERATED_NANOS
                ? Optional.empty()
                : error.map(reason -> ProblemId.CHECK_FAILED.local(
                        "could not check " + subject, reason, "run `mfsha doctor` on that node"));
    }
}
