package org.mfsha.moosefs.config;

import java.time.Duration;

/**
 * Lists the settings of mfsmaster that are overridden for some time after a takeover, so that nothing expires too
 * early. After a restart, mfsmaster grants grace periods that it measures from the start of its process. A standby's
 * process started long before the takeover, so these periods would already be over. Each override lasts until the same
 * period has passed since the takeover. Source references hold for 3.0.117 to 4.59.2.
 */
public enum StartupTimer {
    /**
     * Delays the reuse of inode numbers. In lost entries, the previous master may have freed a number and assigned it
     * again. A takeover cannot reserve such a number, because it can reserve only those that are already free.
     */
    INODE_REUSE(InodeReuseDelay.KEY),

    /** A session that has expired during the outage gets two minutes to reconnect (sessions.c, sessions_check). */
    SESSION_EXPIRY("SESSION_SUSTAIN_TIME"),

    /**
     * A standby counts every chunkserver as disconnected since it has loaded the metadata, and would remove an absent
     * one too early, together with its maintenance mode (csdb.c, csdb_load and csdb_remove_unused).
     */
    CHUNKSERVER_REMOVAL("CS_DAYS_TO_REMOVE_UNUSED");

    private static final Duration SESSION_GRACE = Duration.ofMinutes(2);
    private static final Duration MAX_SESSION_SUSTAIN_TIME = Duration.ofDays(7);
    private static final long DEFAULT_DAYS_TO_REMOVE = 7;
    private static final long MAX_DAYS_TO_REMOVE = 365;
    private static final String NEVER_REMOVE = "0";

    private final String key;

    StartupTimer(String key) {
        this.key = key;
    }

    /** Returns the key in mfsmaster.cfg. */
    public String key() {
        return key;
    }

    /** Returns the value that this setting has after a takeover, instead of the one in the operator's configuration. */
    public String override(MasterConfigFile configured) {
        return switch (this) {
            case INODE_REUSE -> InodeReuseDelay.doubled(configured);
            case SESSION_EXPIRY -> Long.toString(MAX_SESSION_SUSTAIN_TIME.toSeconds());
            case CHUNKSERVER_REMOVAL -> NEVER_REMOVE;
        };
    }

    /** Returns for how long after a takeover this setting is overridden, before the operator's value applies again. */
    public Duration duration(MasterConfigFile configured) {
        return switch (this) {
            case INODE_REUSE -> InodeReuseDelay.of(configured);
            case SESSION_EXPIRY -> SESSION_GRACE;
            case CHUNKSERVER_REMOVAL ->
                Duration.ofDays(configured
                        .uint32(key)
                        .filter(days -> days >= 1 && days <= MAX_DAYS_TO_REMOVE) // Other values disable the removal.
                        .orElse(DEFAULT_DAYS_TO_REMOVE));
        };
    }
}
