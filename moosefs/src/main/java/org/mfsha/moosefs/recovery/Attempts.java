package org.mfsha.moosefs.recovery;

import java.time.Duration;
import java.util.OptionalLong;

/** Decides when and how one request is retried after premature replies. Only {@link RequestScheduler} changes it. */
final class Attempts {
    static final long MIN_INTERVAL = Duration.ofMillis(10).toNanos();
    static final long MAX_INTERVAL = Duration.ofMillis(160).toNanos();

    /** A chunk that is registered first follows the packet that its chunkserver has already sent. */
    private static final int REGISTER_FIRST_TURNS = 2;

    /** A chunk that has not arrived after this time is not being registered first. */
    private static final long REGISTER_FIRST_TIMEOUT = Duration.ofSeconds(1).toNanos();

    /**
     * The premature replies since a chunkserver last connected.
     *
     * @param retryTurn while registration is paced, the first turn in which a retry can succeed
     * @param awaitsRegistration whether it did not help to register the chunk first, for example because the chunk has
     *     lost a copy
     */
    private record Refusals(int count, long firstAt, long retryAt, long retryTurn, boolean awaitsRegistration) {}

    private static final Refusals NONE = new Refusals(0, 0, 0, 0, false);

    private Refusals refusals = NONE;
    private boolean delayed;
    private boolean isFinal;
    private boolean deniedSpace;

    /** Records that the request waits in the proxy, and returns whether it does so for the first time. */
    boolean delay() {
        boolean first = !delayed;
        delayed = true;
        return first;
    }

    void forwarded(Registration.Progress registration) {
        isFinal = registration.finished() && registration.spaceKnown();
    }

    /** Records a premature reply, and schedules the retry with exponential backoff. */
    void refused(int status, Registration.Progress registration, OptionalLong pacingTurn, long now) {
        long firstAt = wasRefused() ? refusals.firstAt : now;
        deniedSpace |= status == Messages.NOSPACE;
        refusals = new Refusals(
                refusals.count + 1,
                firstAt,
                now + Math.min(MAX_INTERVAL, MIN_INTERVAL << Math.min(refusals.count, 8)),
                pacingTurn.orElse(0) + REGISTER_FIRST_TURNS,
                registration.writable() && now - firstAt >= REGISTER_FIRST_TIMEOUT);
    }

    void resetBackoff() {
        refusals = NONE;
    }

    /** A retry before the chunk can have arrived would only make the master ask every chunkserver again. */
    boolean isDue(OptionalLong pacingTurn, long now) {
        return !wasRefused()
                || (now - refusals.retryAt >= 0 && pacingTurn.orElse(Long.MAX_VALUE) >= refusals.retryTurn);
    }

    boolean wasRefused() {
        return refusals.count > 0;
    }

    boolean awaitsRegistration() {
        return refusals.awaitsRegistration;
    }

    /** Returns whether registration had finished when the request was last forwarded. Its reply is then final. */
    boolean isFinal() {
        return isFinal;
    }

    /** Returns whether the master answered NOSPACE, possibly because it had not computed the available space yet. */
    boolean wasDeniedSpace() {
        return deniedSpace;
    }
}
