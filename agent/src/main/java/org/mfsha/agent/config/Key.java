package org.mfsha.agent.config;

import java.util.Locale;
import java.util.Optional;
import org.mfsha.core.NodeKind;

/**
 * The keys of {@code mfsha.cfg}, with their defaults and, for numeric keys, their bounds. A default is given as it
 * would be written in the file. An empty default means that the key has none, or that its value is derived from other
 * settings.
 */
enum Key {
    NODE_NAME(""),
    CANDIDATES(""),
    WITNESSES(""),
    REMOTE_STANDBYS(""),
    FAILBACK_SECONDS("0", 0, 604_800, true),
    AGENT_PORT("9430", 1, 65_535, false),
    HTTP_PORT("9431", 0, 65_535, false),
    HTTP_LISTEN("*"),
    VIRTUAL_IP(""),
    INTERFACE(""),
    KEY_FILE("/etc/mfs/mfsha.key"),
    DATA_PATH("/var/lib/mfsha"),
    CONTROL_SOCKET(""),
    MASTER_PROGRAM("/usr/sbin/mfsmaster"),
    MASTER_CFG("/etc/mfs/mfsmaster.cfg"),
    MASTER_DATA_PATH("/var/lib/mfs"),
    GUARD_PROGRAM(""),
    LOG_LEVEL("info", 0, 0, true),
    ELECTION("internal"),
    SETTLE_MILLIS("1200", 0, 60_000, false),
    LEASE_MILLIS("500", 50, 600_000, false),
    RENEW_MILLIS("100", 10, 200_000, false),
    DETECTION_MILLIS("500", 50, 600_000, false),
    DRIFT_MARGIN_MILLIS("50", 1, 60_000, false),
    METALOGGERS("", 0, 0, true),
    MASTER_HANG_MILLIS("3000", 100, 3_600_000, true),
    START_TIMEOUT_MILLIS("5000", 100, 3_600_000, true),
    CHUNKSERVER_WAIT_MILLIS("6000", 0, 60_000, true),
    REPLICA_MAX_AGE_HOURS("24", 1, 120, true),
    VERIFY_HOURS("24", 0, 8_760, true),
    REPLICATIONS_DELAY_SECONDS("60", 0, 86_400, true),
    // A chunk lock lasts 120 s and a write takes up to 81 s, so a clock that is 30 s ahead cannot expire a lock that is
    // in use.
    MAX_CLOCK_OFFSET_SECONDS("30", 1, 1_000_000_000, true),
    SYNCHRONOUS("on", 0, 0, true),
    DOWNLOAD_BYTES_PER_SECOND("0", 0, 0, true),
    ARCHIVE_KEEP_DAYS("30", 1, 36_500, true),
    ARCHIVE_MAX_SIZE("20GiB", 64L << 20, Long.MAX_VALUE, true),
    ARCHIVE_CHECKPOINT_HOURS("24", 1, 8_760, true),
    ARCHIVE_SEGMENT_MINUTES("60", 1, 1_440, true),
    HOOKS_PATH("/etc/mfs/mfsha.d"),
    HOOK_TIMEOUT_SECONDS("20", 1, 600, true);

    private final String defaultText;
    private final long min;
    private final long max;
    private final boolean reloadable;

    Key(String defaultText) {
        this(defaultText, 0, 0, false);
    }

    Key(String defaultText, long min, long max, boolean reloadable) {
        this.defaultText = defaultText;
        this.min = min;
        this.max = max;
        this.reloadable = reloadable;
    }

    /** Returns the minimum value of a numeric key. */
    long min() {
        return min;
    }

    /** Returns the maximum value of a numeric key, or 0 if the key is not numeric. */
    long max() {
        return max;
    }

    /** Returns whether a running agent can apply a new value without a restart. */
    boolean isReloadable() {
        return reloadable;
    }

    Optional<String> defaultText() {
        return defaultText.isEmpty() ? Optional.empty() : Optional.of(defaultText);
    }

    /** Returns the key that lists the nodes of a kind. */
    static Key listing(NodeKind kind) {
        return switch (kind) {
            case CANDIDATE -> CANDIDATES;
            case WITNESS -> WITNESSES;
            case REMOTE -> REMOTE_STANDBYS;
        };
    }

    static Optional<Key> byName(String name) {
        for (Key key : values()) {
            if (key.name().equals(name)) {
                return Optional.of(key);
            }
        }
        return Optional.empty();
    }

    /** Returns the key whose name is most similar to the given unknown name, or empty if no key is similar enough. */
    static Optional<Key> closestTo(String name) {
        Key best = NODE_NAME;
        int bestDistance = Integer.MAX_VALUE;
        for (Key key : values()) {
            int distance = EditDistance.between(name.toUpperCase(Locale.ROOT), key.name());
            if (distance < bestDistance) {
                best = key;
                bestDistance = distance;
            }
        }
        return bestDistance <= Math.max(2, name.length() / 3) ? Optional.of(best) : Optional.empty();
    }
}
