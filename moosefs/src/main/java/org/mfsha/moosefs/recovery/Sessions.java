package org.mfsha.moosefs.recovery;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks which sessions of the previous master have reconnected and resent their unanswered requests.
 *
 * <p>The protocol has no message for "everything is resent". The bound follows from the client's schedule: after the n-th failed
 * attempt a request sleeps for 1 + 300 (n - 1) ms, and for at most 10 s (mastercomm.c, fs_sendandreceive).
 */
final class Sessions {
    /** Covers the third attempt, which occurs when takeovers follow each other. */
    static final long RESEND_WINDOW = Duration.ofMillis(700).toNanos();

    /** A client that missed the new leader's reset gives up its connection after 10 s and retries every 2 s. */
    static final long RECONNECT_TIMEOUT = Duration.ofSeconds(15).toNanos();

    /** The pause after a failed reconnection (mastercomm.c, fs_receive_thread). A shorter outage had no such failure. */
    private static final long RECONNECT_PAUSE = Duration.ofSeconds(2).toNanos();

    private static final double MAX_SLEEP_SECONDS = 10;
    private static final double NANOS_PER_SECOND = 1e9;

    private final long startedAt;
    private final long outageNanos;
    private final Map<Long, Long> resendsUntil = new HashMap<>();

    /** @param outage for how long the clients may have been without a master at {@code now} */
    Sessions(Duration outage, long now) {
        this.startedAt = now;
        this.outageNanos = outage.toNanos();
    }

    void reconnected(long session, long now) {
        long disconnected = outageNanos + now - startedAt;
        long window = RESEND_WINDOW;
        if (disconnected >= RECONNECT_PAUSE && !resendsUntil.containsKey(session)) {
            // n attempts take about 0.15 n^2 s, and the next sleep is 0.3 n s.
            double sleepSeconds = Math.min(MAX_SLEEP_SECONDS, Math.sqrt(0.6 * disconnected / NANOS_PER_SECOND));
            window = (long) (sleepSeconds * NANOS_PER_SECOND) + RESEND_WINDOW / 2;
        }
        resendsUntil.merge(session, now + window, Math::max);
    }

    boolean hasReconnected(long session) {
        return resendsUntil.containsKey(session);
    }

    /** Whether a request that arrives now may already have been sent to the previous master. */
    boolean isResending(long session, long now) {
        return hasReconnected(session) && now - resendsUntil.get(session) < 0;
    }

    /** Whether the session is presumed dead. */
    boolean isGone(long session, long now) {
        return !hasReconnected(session) && now - startedAt >= RECONNECT_TIMEOUT;
    }

    /** Whether requests from before the takeover may still arrive from this session of the previous master. */
    boolean isPending(long session, long now) {
        return hasReconnected(session) ? isResending(session, now) : !isGone(session, now);
    }
}
