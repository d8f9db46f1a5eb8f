package org.mfsha.agent.serving.health;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.mfsha.linux.net.ReplyControl;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Detects that mfsmaster's output was discarded without a takeover, because it was delayed until its connections
 * closed. A mount that has missed the grant of a chunk lock then waits 120 s for its own lock, and a chunk whose
 * command was discarded has no valid copy. The recovery after a switchover ends both. Performs no I/O. Times are
 * nanoseconds on {@code CLOCK_BOOTTIME}. Not thread-safe.
 */
public final class LostReplies {
    /** The longest time between two calls of {@link #needsRecovery}. */
    public static final Duration INTERVAL = Duration.ofMillis(250);

    /** The peers' timeout, less the time since their last keep-alive, and a margin. */
    private static final long MAX_SILENCE =
            MooseConstants.SILENCE_TIMEOUT.minusSeconds(2).toNanos();

    /** The interposer closes a connection after 35 s (MAX_HOLD in connection.c). */
    private static final long MAX_HOLD = Duration.ofSeconds(34).toNanos();

    /** After this time, the chunk locks have expired by themselves (LOCKTIMEOUT in chunks.c). */
    private static final long LOCK_TIMEOUT = Duration.ofMinutes(2).toNanos();

    private OptionalLong lostAt = OptionalLong.empty();

    /**
     * Records an observation, and returns whether mfsmaster is running again after a recent loss of its output.
     *
     * @param hung whether mfsmaster hangs, for example while it writes the entry for a request to a stalled disk
     */
    public boolean needsRecovery(ReplyControl.Observation observed, boolean hung, long now) {
        Optional<Long> heldSince = observed.heldSinceNanos();
        // An inactive interposer reports the time 0.
        boolean silent = observed.polledAtNanos() != 0 && now - observed.polledAtNanos() >= MAX_SILENCE;
        if ((silent && (hung || heldSince.isPresent())) || now - heldSince.orElse(now) >= MAX_HOLD) {
            lostAt = OptionalLong.of(now);
        }
        return !silent && lostAt.isPresent() && now - lostAt.getAsLong() < LOCK_TIMEOUT;
    }
}
