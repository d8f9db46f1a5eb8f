package org.mfsha.moosefs.config;

import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/** Reads the time after which mfsmaster reuses the number of a deleted inode (filesystem.c, 3.0.117 to 4.59.2). */
public final class InodeReuseDelay {
    /** The key in mfsmaster.cfg. */
    public static final String KEY = "INODE_REUSE_DELAY";

    private static final long MIN_SECONDS = 300;
    private static final long MAX_SECONDS = 3_000_000;

    /** MooseFS 4 accepts periods such as 1d12h and 1.5h (timeparser.c). */
    private static final Pattern PART = Pattern.compile("([0-9]*\\.?[0-9]+)\\s*([wdhm]?)");

    private static final Map<String, Integer> UNIT_SECONDS = Map.of("w", 604_800, "d", 86_400, "h", 3_600, "m", 60);

    private InodeReuseDelay() {}

    /** Returns the configured delay, within mfsmaster's limits. */
    public static Duration of(MasterConfigFile configuration) {
        double seconds = PART.matcher(configuration.value(KEY).orElse("").toLowerCase(Locale.ROOT))
                .results()
                .mapToDouble(part -> Double.parseDouble(part.group(1)) * UNIT_SECONDS.getOrDefault(part.group(2), 1))
                .reduce(Double::sum)
                .orElse(86_400);
        return Duration.ofSeconds(Math.clamp((long) seconds, MIN_SECONDS, MAX_SECONDS));
    }

    /** Returns the value for twice the configured delay, within mfsmaster's limits. */
    public static String doubled(MasterConfigFile configuration) {
        return Long.toString(Math.min(MAX_SECONDS, 2 * of(configuration).toSeconds()));
    }
}
