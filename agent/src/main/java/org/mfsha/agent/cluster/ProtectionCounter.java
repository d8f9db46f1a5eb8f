package org.mfsha.agent.cluster;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.Optional;

/**
 * Measures for how long this leader has acknowledged changes without a synchronous standby. Uses no clock; times are
 * nanoseconds. Thread-safe.
 */
public final class ProtectionCounter {
    /** What this node knows about the changes that are acknowledged now. */
    public enum State {
        /**
         * Another node leads, there is no leader, or {@code mfsha pause} is in effect. This state also applies if
         * {@code SYNCHRONOUS} is not {@code on}.
         */
        NOT_APPLICABLE,
        PROTECTED,
        UNPROTECTED
    }

    @GuardedBy("this")
    private State state = State.NOT_APPLICABLE;

    @GuardedBy("this")
    private long since;

    @GuardedBy("this")
    private long fallbacks;

    @GuardedBy("this")
    private long unprotectedNanos;

    private volatile Optional<Duration> lastSwitchoverGap = Optional.empty();

    /** Records the current state. */
    public synchronized void observe(State latest, long now) {
        unprotectedNanos += state == State.UNPROTECTED ? now - since : 0;
        fallbacks += state == State.PROTECTED && latest == State.UNPROTECTED ? 1 : 0;
        state = latest;
        since = now;
    }

    /** Returns how often this node has lost its last synchronous standby, and continued without one. */
    public synchronized long fallbacks() {
        return fallbacks;
    }

    /** Returns for how long this node has served without a synchronous standby, including after its takeovers. */
    public synchronized Duration unprotected() {
        return Duration.ofNanos(unprotectedNanos);
    }

    /** Records how long after this node's switchover the successor had a synchronous standby. */
    public void onSwitchover(Duration gap) {
        lastSwitchoverGap = Optional.of(gap);
    }

    public Optional<Duration> lastSwitchoverGap() {
        return lastSwitchoverGap;
    }
}
