package org.mfsha.moosefs.config;

import java.util.Map;

/**
 * The values of mfsmaster's {@code CHANGELOG_SAVE_MODE} setting, which controls how it writes the changelog
 * (changelog.c, changelog_mr and changelog_reload).
 */
public enum ChangelogSaveMode {
    /**
     * Mode 0, the MooseFS default: a separate process writes the entries asynchronously. Entries that this process has
     * not yet received are lost if mfsmaster dies.
     */
    BACKGROUND,

    /**
     * Mode 1: mfsmaster passes each entry to the kernel before it continues, and therefore before it replies to any
     * client.
     */
    FOREGROUND,

    /** Mode 2: like mode 1, but mfsmaster also syncs each entry to disk before it continues. Slow. */
    SYNCED;

    /**
     * Returns the mode that a configuration selects. Like mfsmaster, uses mode 0 if the setting is missing or invalid.
     */
    public static ChangelogSaveMode of(MasterConfigFile file) {
        return switch (file.uint8(MasterConfigFile.CHANGELOG_SAVE_MODE).orElse(0)) {
            case 1 -> FOREGROUND;
            case 2 -> SYNCED;
            default -> BACKGROUND;
        };
    }

    /** Returns whether the configuration has a value that is not the number of a mode, such as 7 or a word. */
    public static boolean isInvalid(MasterConfigFile file) {
        return of(file) == BACKGROUND
                && !file.value(MasterConfigFile.CHANGELOG_SAVE_MODE).orElse("0").matches("(?s)0( .*)?");
    }

    /**
     * Returns the configuration with mode 0 replaced by mode 1, so that the changelog contains every acknowledged entry
     * even if mfsmaster is killed.
     */
    public static MasterConfigFile withForegroundWrites(MasterConfigFile file) {
        return of(file) == BACKGROUND ? file.with(Map.of(MasterConfigFile.CHANGELOG_SAVE_MODE, "1")) : file;
    }
}
