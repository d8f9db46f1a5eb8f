package org.mfsha.moosefs.recovery.clients;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * Holds the phase of one recovery for all its protections. Only the policy changes it.
 *
 * <p>Until the handover starts, the proxy sees the requests of all clients. From then on, it sees only some of them.
 */
public final class Phase {
    private final long startedAt;
    private OptionalLong handoverStartedAt = OptionalLong.empty();
    private long suspendedUntil;

    /** Starts the recovery. Call this when the master starts listening. */
    public Phase(long now) {
        this.startedAt = now;
        this.suspendedUntil = now;
    }

    /** Returns the time since the master has started listening. */
    public long sinceTakeover(long now) {
        return now - startedAt;
    }

    /** Records that clients have been unable to reach the master for this long. Returns the part that is new. */
    public Suspension suspended(Duration suspension, long now) {
        long since = now - suspension.toNanos();
        var step = new Suspension(since, suspendedUntil - since > 0 ? suspendedUntil : since, now);
        suspendedUntil = now;
        return step;
    }

    /** Starts the handover, which is the last phase. */
    public void startHandover(long now) {
        handoverStartedAt = OptionalLong.of(now);
    }

    /** Returns whether the handover has started, so that clients may be connected to the master directly. */
    public boolean isHandingOver() {
        return handoverStartedAt.isPresent();
    }

    /** Returns the time since the start of the handover, which must have started. */
    public long sinceHandover(long now) {
        return now - handoverStartedAt.orElseThrow();
    }
}
