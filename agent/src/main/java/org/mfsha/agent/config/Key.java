package org.mfsha.agent.config;

import java.util.Locale;
import java.util.Optional;

/**
 * The keys of {@code mfsha.cfg}, with the bounds of those that are numbers. The text of a default is what a reader of the file
 * would write; an empty default means that there is none, or that the value follows from others.
 */
enum Key {
    NODE_NAME(""),
    CANDIDATES(""),
    WITNESSES(""),
    AGENT_PORT("9430", 1, 65_535, false),
    HTTP_PORT("9431", 0, 65_535, false),
    HTTP_LISTEN("*"),
    SHARED_ADDRESS(""),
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
    MASTER_HANG_MILLIS("3000", 100, 3_600_000, true),
    START_DEADLINE_MILLIS("5000", 100, 3_600_000, true),
    CHUNKSERVER_WAIT_MILLIS("6000", 0, 60_000, true),
    // A chunkserver that is away is forgotten after CS_DAYS_TO_REMOVE_UNUSED, 7 days by default. A standby counts from
    // its own start.
    IMAGE_MAX_AGE_HOURS("24", 1, 120, true),
    VERIFY_HOURS("24", 0, 8_760, true),
    REPLICATIONS_DELAY_SECONDS("60", 0, 86_400, true),
    // A chunk lock lasts 120 s and a write up to 81 s, so a clock that is 30 s ahead ends no lock that is in use.
    MAX_CLOCK_OFFSET_SECONDS("30", 1, 1_000_000_000, true),
    SYNCHRONOUS("off", 0, 0, true),
    ARCHIVE_KEEP_DAYS("30", 1, 36_500, true),
    ARCHIVE_MAX_SIZE("20GiB", 64L << 20, Long.MAX_VALUE, true),
    ARCHIVE_BASE_HOURS("24", 1, 8_760, true),
    ARCHIVE_SEGMENT_MINUTES("60", 1, 1_440, true),
    HOOKS_PATH("/etc/mfs/mfsha.d"),
    HOOK_LIMIT_SECONDS("20", 1, 600, true);

    private final String defaultText;
    private final long least;
    private final long most;
    private final boolean changeable;

    Key(String defaultText) {
        this(defaultText, 0, 0, false);
    }

    Key(String defaultText, long least, long most, boolean changeable) {
        this.defaultText = defaultText;
        this.least = least;
        this.most = most;
        this.changeable = changeable;
    }

    /** The smallest value of a number. */
    long least() {
        return least;
    }

    /** The largest value of a number; 0 for a key that is none. */
    long most() {
        return most;
    }

    /** Whether an agent that runs can take another value. */
    boolean isChangeable() {
        return changeable;
    }

    Optional<String> defaultText() {
        return defaultText.isEmpty() ? Optional.empty() : Optional.of(defaultText);
    }

    static Optional<Key> named(String name) {
        for (Key key : values()) {
            if (key.name().equals(name)) {
                return Optional.of(key);
            }
        }
        return Optional.empty();
    }

    /** The key that was probably meant by an unknown name. */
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
