package org.mfsha.agent.leader.health;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.mfsha.linux.net.ReplyControl;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Decides what follows when mfsmaster's output has been delayed for longer than MooseFS's timeouts. Performs no I/O.
 * Times are nanoseconds on {@code CLOCK_BOOTTIME}. Not thread-safe.
 *
 * <p>After a long suspension, mfsmaster must not continue; see {@link #mayResume}. After a hang or a long wait for a
 * standby, a mount may wait 120 s for its own chunk lock, and a chunk whose command was discarded has no valid copy.
 * The recovery after a switchover ends both; see {@link #needsRecovery}.
 */
public final class LostReplies {
    /** The longest time between two calls of {@link #needsRecovery}. */
    public static final Duration INTERVAL = Duration.ofMillis(250);

    /**
     * mfsmaster closes a connection after 10 s without input. A mount's TCP repeats a lost segment after 6.2 s, and
     * then only after 12.6 s, because it doubles an interval of at least 0.2 s (RFC 6298, 5.5).
     */
    private static final long MAX_SUSPENSION = Duration.ofSeconds(6).toNanos();

    /** The peers' timeout, less the time since their last keep-alive, and a margin. */
    private static final long MAX_SILENCE =
            MooseConstants.SILENCE_TIMEOUT.minusSeconds(2).toNanos();

    /** The interposer drops grants and commands after 35 s (MAX_HOLD in interposer.h). */
    private static final long MAX_HOLD = Duration.ofSeconds(34).toNanos();

    /** After this time, the chunk locks have expired by themselves (LOCKTIMEOUT in chunks.c). */
    private static final long LOCK_TIMEOUT = Duration.ofMinutes(2).toNanos();

    private OptionalLong lostAt = OptionalLong.empty();

    /**
     * Returns whether an mfsmaster whose lease has expired at the given time may continue. If its mounts may have lost
     * their connections, it would execute their unanswered requests again, and they would miss cache invalidations.
     * Only the recovery after a takeover prevents that.
     */
    public static boolean mayResume(long expiredAt, long now) {
        return now - expiredAt < MAX_SUSPENSION;
    }

    /**
     * Records an observation, and returns whether mfsmaster is running again after a recent loss of its output.
     *
     * @param hung whether mfsmaster hangs, for example while it writes the entry for a request to a stalled disk
     */
    public boolean needsRecovery(ReplyControl.Observation observed, boolean hung, long now) {
        Optional<Long> heldSince = observed.heldSinceNanos();
        // The time is 0 until the main loop has run.
        boolean silent = observed.polledAtNanos() != 0 && now - observed.polledAtNanos() >= MAX_SILENCE;
        if ((silent && (hung || heldSince.isPresent())) || now - heldSince.orElse(now) >= MAX_HOLD) {
            lostAt = OptionalLong.of(now);
        }
        return !silent && lostAt.isPresent() && now - lostAt.getAsLong() < LOCK_TIMEOUT;
    }
}
