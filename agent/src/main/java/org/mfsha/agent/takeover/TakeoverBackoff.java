package org.mfsha.agent.takeover;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.Optional;
import org.mfsha.linux.BootClock;

/**
 * Makes this node ineligible for election after a failed takeover, with exponential backoff, so that other candidates
 * are tried first. The cause of the failure (a port in use, a full disk) probably persists, and the cluster has no
 * master while this node retries. Thread-safe.
 */
final class TakeoverBackoff {
    private static final Duration MIN_BACKOFF = Duration.ofSeconds(5);
    private static final Duration MAX_BACKOFF = Duration.ofMinutes(1);

    @GuardedBy("this")
    private Duration nextBackoff = MIN_BACKOFF;

    @GuardedBy("this")
    private Optional<BackoffPeriod> period = Optional.empty();

    private record BackoffPeriod(long untilNanos, String reason) {}

    /**
     * Records a failed takeover.
     *
     * @return the time for which this node must not be elected
     */
    synchronized Duration recordFailure(String reason) {
        Duration length = nextBackoff;
        nextBackoff = length.multipliedBy(2).compareTo(MAX_BACKOFF) < 0 ? length.multipliedBy(2) : MAX_BACKOFF;
        period = Optional.of(new BackoffPeriod(BootClock.nanos() + length.toNanos(), reason));
        return length;
    }

    /** Records a successful takeover and resets the backoff. */
    synchronized void recordSuccess() {
        nextBackoff = MIN_BACKOFF;
        period = Optional.empty();
    }

    /** Returns why this node must not be elected now, or empty if no backoff is in effect. */
    synchronized Optional<String> blocker() {
        return period.filter(active -> BootClock.nanos() - active.untilNanos() < 0)
                .map(active -> "it is temporarily ineligible because its last takeover failed: " + active.reason());
    }
}
