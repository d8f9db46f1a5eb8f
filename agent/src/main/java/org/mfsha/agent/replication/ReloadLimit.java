package org.mfsha.agent.replication;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * Limits how often stale real sizes make the leader save and the standby reload, because users can cause them at any
 * rate. Times are nanoseconds of a monotonic clock. Not thread-safe.
 */
final class ReloadLimit {
    /** The leader's own loop over all files takes up to this long to correct a real size. */
    private static final long INTERVAL = Duration.ofHours(1).toNanos();

    private OptionalLong reloadedAt = OptionalLong.empty();

    boolean allows(long now) {
        return reloadedAt.isEmpty() || now - reloadedAt.getAsLong() >= INTERVAL;
    }

    void reloaded(long now) {
        reloadedAt = OptionalLong.of(now);
    }
}
