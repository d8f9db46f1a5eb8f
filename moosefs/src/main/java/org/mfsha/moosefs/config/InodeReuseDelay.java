package org.mfsha.moosefs.config;

import java.time.Duration;

/** Reads the time after which mfsmaster reuses the number of a deleted inode (filesystem.c, 3.0.117 to 4.59.2). */
public final class InodeReuseDelay {
    /** The key in mfsmaster.cfg. */
    public static final String KEY = "INODE_REUSE_DELAY";

    private static final long MIN_SECONDS = 300;
    private static final long MAX_SECONDS = 3_000_000;
    private static final long DEFAULT_SECONDS = 86_400;

    private InodeReuseDelay() {}

    /**
     * Returns the configured delay, within mfsmaster's limits. MooseFS 3 reads a number, and MooseFS 4 a period. If the
     * results differ, this is the longer one, because only a delay that is too short does harm.
     */
    public static Duration of(MasterConfigFile configuration) {
        long number = configuration.uint32(KEY).orElse(DEFAULT_SECONDS);
        long period = ConfigNumbers.period(configuration.value(KEY).orElse("")).orElse(DEFAULT_SECONDS);
        return Duration.ofSeconds(Math.clamp(Math.max(number, period), MIN_SECONDS, MAX_SECONDS));
    }

    /** Returns the value for twice the configured delay, within mfsmaster's limits. */
    public static String doubled(MasterConfigFile configuration) {
        return Long.toString(Math.min(MAX_SECONDS, 2 * of(configuration).toSeconds()));
    }
}
