package org.mfsha.agent.standby.upkeep;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * Limits how often a standby loads its metadata again for a cause that can keep recurring.
 * Times are nanoseconds of a monotonic clock. Not thread-safe.
 */
public final class ReloadLimit {
    /**
     * The shortest time between two reloads. More frequent ones would gain little, because the leader's own loop over
     * all files takes up to this long to correct a real size.
     */
    private static final long INTERVAL = Duration.ofHours(1).toNanos();

    private OptionalLong reloadedAt = OptionalLong.empty();

    boolean allows(long now) {
        return reloadedAt.isEmpty() || now - reloadedAt.getAsLong() >= INTERVAL;
    }

    /** Allows the next reload at once. */
    void reset() {
        reloadedAt = OptionalLong.empty();
    }

    void reloaded(long now) {
        reloadedAt = OptionalLong.of(now);
    }
}
