package org.mfsha.moosefs.recovery.registration;

import java.time.Duration;
import java.util.OptionalLong;
import org.mfsha.moosefs.recovery.protocol.Messages;

/**
 * Decides when a request is retried after a premature reply, which is an error or an empty result that the master
 * returns only because chunks are not registered yet. Each refused request has one instance.
 */
final class Attempts {
    static final long MIN_INTERVAL = Duration.ofMillis(10).toNanos();
    static final long MAX_INTERVAL = Duration.ofMillis(160).toNanos();

    /**
     * How many of the chunkservers' turns in {@link RegistrationPacer} a refused request waits before its retry. The
     * master asks a chunkserver to register the request's chunk first, but that registration arrives only after the
     * packet that the chunkserver has already sent.
     */
    private static final int REGISTER_FIRST_TURNS = 2;

    /**
     * How long a request may be refused before the proxy assumes that only the end of registration can help it. If its
     * chunk is still missing after this time, the chunkservers are not registering that chunk ahead of the others.
     */
    private static final long REGISTER_FIRST_TIMEOUT = Duration.ofSeconds(1).toNanos();

    /**
     * The premature replies that the request has received since a chunkserver last connected.
     *
     * @param retryTurn the number of the chunkservers' first turn to send registration packets
     *     ({@link RegistrationPacer}) in which a retry can succeed; used only while registration is paced
     * @param awaitsRegistration whether the request must wait for the end of registration. The master has asked the
     *     chunkservers to register its chunk first, but that did not help, for example because a copy is lost
     */
    private record Refusals(int count, long firstAt, long retryAt, long retryTurn, boolean awaitsRegistration) {}

    private static final Refusals NONE = new Refusals(0, 0, 0, 0, false);

    private Refusals refusals = NONE;
    private boolean deniedSpace;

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

    /**
     * Returns whether the request may be forwarded now. A retry before the chunk can have been registered would only
     * make the master ask every chunkserver for it again.
     */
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

    /** Returns whether the master answered NOSPACE, possibly because it had not computed the available space yet. */
    boolean wasDeniedSpace() {
        return deniedSpace;
    }
}
