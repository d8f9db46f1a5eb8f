package org.mfsha.node.installation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.node.config.SettingsFile;

/** Tests which IDs the store keeps for the accounts in the exports, and its check of the syntax. */
final class ConfigStoreTest {
    private static final ExportAccounts FIRST = ExportAccounts.decode(List.of("account USER 1:1 web"));
    private static final ExportAccounts SECOND = ExportAccounts.decode(List.of("account USER 2:2 web"));

    @TempDir
    private Path directory;

    private ConfigStore store;

    @BeforeEach
    void createFiles() throws IOException {
        var cfg = new StringBuilder();
        for (SettingsFile file : EnumSet.complementOf(EnumSet.of(SettingsFile.MASTER))) {
            cfg.append(file.key() + " = " + directory.resolve(file.defaultName()) + "\n");
        }
        Files.writeString(directory.resolve("mfsmaster.cfg"), cfg);
        Files.writeString(directory.resolve("mfsexports.cfg"), "* / rw,mapall=web\n");
        store = open();
    }

    private ConfigStore open() {
        return new ConfigStore(directory.resolve("mfsmaster.cfg"), directory.resolve("applied"));
    }

    @Test
    void laterLookupsAndARestartDoNotChangeKnownIds() throws IOException {
        assertThat(store.addAccounts(FIRST)).isTrue();

        assertThat(store.addAccounts(ExportAccounts.NONE)).isFalse();
        assertThat(store.addAccounts(SECOND)).isFalse();

        assertThat(open().accounts()).isEqualTo(FIRST);
    }

    @Test
    void appliedConfigurationReplacesKnownIds() throws IOException {
        store.addAccounts(FIRST);

        store.install(store.current().asSuccessorOf(0, "", SynchronousStandbys.Mode.ON), SECOND);

        assertThat(store.accounts()).isEqualTo(SECOND);
        assertThat(open().accounts()).isEqualTo(SECOND);
    }

    @Test
    void usesIdsThatCannotBeSavedAndSavesThemLater() throws IOException {
        Path obstacle = Files.createDirectories(directory.resolve("export-accounts/obstacle"));

        store.addAccounts(FIRST);
        assertThat(store.accounts()).isEqualTo(FIRST);

        Files.delete(obstacle);
        Files.delete(directory.resolve("export-accounts"));
        store.addAccounts(ExportAccounts.NONE);
        assertThat(open().accounts()).isEqualTo(FIRST);
    }

    @Test
    void keepsTheSettingsOfTheHostWhenTheirFileDisappears() throws IOException {
        String before = store.masterCfg(store.current()).text();

        Files.delete(directory.resolve("mfsmaster.cfg"));

        assertThat(store.masterCfg(store.current()).text()).isEqualTo(before);
    }

    @Test
    void onlyALineFeedSeparatesExports() {
        List<String> lines = SettingsFile.EXPORTS.significantLines("* / rw\n* . rw\n");

        assertThat(SettingsFile.EXPORTS.significantLines("* / rw\r\n* . rw\r\n"))
                .isEqualTo(lines);
        assertThat(SettingsFile.EXPORTS.significantLines("* / rw\r* . rw\r")).isNotEqualTo(lines);
    }

    @ParameterizedTest
    @ValueSource(strings = {"hunter2", "hunter2==", "hunter2 # the code"})
    void namesAnIgnoredLineOnlyByItsNumberInTheOperatorsFile(String line) throws IOException {
        Path cfg = directory.resolve("mfsmaster.cfg");
        Files.writeString(cfg, "AUTH_CODE =\n" + line + "\n", StandardOpenOption.APPEND);

        assertThatThrownBy(() -> store.checkSyntax(store.readOperatorFiles()))
                .hasMessageStartingWith(cfg + ": line 5 ")
                .hasMessageNotContaining("hunter2");
    }
}
