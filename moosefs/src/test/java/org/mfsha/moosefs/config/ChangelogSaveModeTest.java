package org.mfsha.moosefs.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ChangelogSaveModeTest {
    @Test
    void defaultsToBackgroundMode() {
        assertThat(modeOf("DATA_PATH = /x\n")).isEqualTo(ChangelogSaveMode.BACKGROUND);
        assertThat(modeOf("# CHANGELOG_SAVE_MODE = 1\n")).isEqualTo(ChangelogSaveMode.BACKGROUND);
    }

    @Test
    void forcingForegroundWritesReplacesOnlyBackgroundMode() {
        assertThat(modeWithForegroundWrites("DATA_PATH = /x\n")).isEqualTo(ChangelogSaveMode.FOREGROUND);
        assertThat(modeWithForegroundWrites("CHANGELOG_SAVE_MODE = 0\n")).isEqualTo(ChangelogSaveMode.FOREGROUND);
        assertThat(modeWithForegroundWrites("CHANGELOG_SAVE_MODE = 1\n")).isEqualTo(ChangelogSaveMode.FOREGROUND);
        assertThat(modeWithForegroundWrites("CHANGELOG_SAVE_MODE = 2\n")).isEqualTo(ChangelogSaveMode.SYNCED);
    }

    @Test
    void lastDefinitionTakesPrecedence() {
        assertThat(modeOf("CHANGELOG_SAVE_MODE = 1\nCHANGELOG_SAVE_MODE = 0\n"))
                .isEqualTo(ChangelogSaveMode.BACKGROUND);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0x2", "002", "258", "-254", "2 # sync"})
    void readsTheNumberAsMfsmasterDoes(String value) {
        assertThat(modeOf("CHANGELOG_SAVE_MODE = " + value + "\n")).isEqualTo(ChangelogSaveMode.SYNCED);
    }

    /** changelog.c: "wrong value - using 0 (write in background)". */
    @ParameterizedTest
    @ValueSource(strings = {"3", "10", "-1", "yes", ""})
    void treatsInvalidValueAsBackgroundMode(String value) {
        assertThat(modeOf("CHANGELOG_SAVE_MODE = " + value + "\n")).isEqualTo(ChangelogSaveMode.BACKGROUND);
        assertThat(ChangelogSaveMode.isInvalid(MasterConfigFile.parse("CHANGELOG_SAVE_MODE = " + value)))
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "CHANGELOG_SAVE_MODE = 0 # default", "CHANGELOG_SAVE_MODE = 2"})
    void acceptsEachModeAndTheDefault(String text) {
        assertThat(ChangelogSaveMode.isInvalid(MasterConfigFile.parse(text))).isFalse();
    }

    private static ChangelogSaveMode modeWithForegroundWrites(String text) {
        return ChangelogSaveMode.of(ChangelogSaveMode.withForegroundWrites(MasterConfigFile.parse(text)));
    }

    private static ChangelogSaveMode modeOf(String text) {
        return ChangelogSaveMode.of(MasterConfigFile.parse(text));
    }
}
