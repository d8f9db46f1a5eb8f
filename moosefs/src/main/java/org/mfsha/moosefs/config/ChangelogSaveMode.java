package org.mfsha.moosefs.config;

import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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

    private static final Pattern LEADING_NUMBER = Pattern.compile("\\s*\\+?0*([0-9]+).*");

    /**
     * Returns the mode that a configuration selects. Like mfsmaster, uses mode 0 if the setting is missing or invalid.
     */
    public static ChangelogSaveMode of(MasterConfigFile file) {
        Matcher number = LEADING_NUMBER.matcher(
                file.value(MasterConfigFile.CHANGELOG_SAVE_MODE).orElse("0"));
        return switch (number.matches() ? number.group(1) : "0") {
            case "1" -> FOREGROUND;
            case "2" -> SYNCED;
            default -> BACKGROUND;
        };
    }

    /**
     * Returns the configuration with mode 0 replaced by mode 1, so that the changelog contains every acknowledged entry
     * even if mfsmaster is killed.
     */
    public static MasterConfigFile withForegroundWrites(MasterConfigFile file) {
        return of(file) == BACKGROUND ? file.with(Map.of(MasterConfigFile.CHANGELOG_SAVE_MODE, "1")) : file;
    }
}
