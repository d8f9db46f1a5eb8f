package org.mfsha.node.installation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.SharedConfig;

/** Tests storing and validating the MooseFS configuration, and resolving the accounts that it names. */
final class SharedConfigurationIT {
    private static final Path MFSMASTER =
            Path.of(System.getenv().getOrDefault("MFSHA_MOOSEFS", "/"), "usr/sbin/mfsmaster");

    @TempDir
    private Path root;

    private ConfigStore store;

    @BeforeEach
    void createHost() throws IOException {
        store = host("m1", "* / rw,maproot=0:0\n", "");
    }

    private ConfigStore host(String name, String exports, String settings) throws IOException {
        Path etc = Files.createDirectories(root.resolve(name));
        Files.writeString(etc.resolve("exports"), exports);
        Path cfg = Files.writeString(
                etc.resolve("mfsmaster.cfg"),
                "WORKING_USER = root\nWORKING_GROUP = root\nEXPORTS_FILENAME = " + etc
                        + "/exports\nTOPOLOGY_FILENAME = " + etc + "/topology\nMULTILAN_IPMAP_FILENAME = " + etc
                        + "/ipmap\n" + settings);
        return new ConfigStore(cfg, etc.resolve("applied"));
    }

    private List<String> warnings(String exports, String settings) throws Exception {
        assumeTrue(
                Files.isExecutable(MFSMASTER) && System.getProperty("user.name").equals("root"));
        SharedConfig config = host("m2", exports, settings).readOperatorFiles();
        return new ConfigValidator(MFSMASTER, store, root.resolve("validation"))
                .warnings(config, AccountLookup.all(config, AccountLookup.TIMEOUT));
    }

    @Test
    void installKeepsHostSpecificSettingsAndThePreviousFiles() throws IOException {
        SharedConfig applied = host("m2", "10.0.0.1 / ro\n", "NICE_LEVEL = 3\nBACK_LOGS = 7\n")
                .readOperatorFiles()
                .asSuccessorOf(0, "", SynchronousStandbys.Mode.ON);

        assertThat(store.install(applied, ExportAccounts.NONE)).isTrue();
        store.updateOperatorFiles(Optional.empty());

        assertThat(root.resolve("m1/exports")).hasContent("10.0.0.1 / ro");
        assertThat(root.resolve("m1/exports.old")).hasContent("* / rw,maproot=0:0");
        assertThat(root.resolve("m1/mfsmaster.cfg"))
                .content()
                .contains("BACK_LOGS = 7", "m1/exports")
                .doesNotContain("NICE_LEVEL", "m2/");
        assertThat(store.readOperatorFiles().digest()).isEqualTo(applied.digest());
    }

    private void installFrom(String exports, String settings) throws IOException {
        SharedConfig previous = store.current();
        Optional<SharedConfig> installed = store.isFromOwnFiles() ? Optional.empty() : Optional.of(previous);
        SharedConfig files = host("m2", exports, settings).readOperatorFiles();
        store.install(files.asSuccessorOf(previous.version(), "", SynchronousStandbys.Mode.ON), ExportAccounts.NONE);
        store.updateOperatorFiles(installed);
    }

    @Test
    void ownFilesAndEditsOutlastLaterChangesButDistributedFilesDoNot() throws IOException {
        store = host("m1", "* / rw\n", "BACK_LOGS = 6\n");
        Files.setPosixFilePermissions(root.resolve("m1/exports"), PosixFilePermissions.fromString("rw-r-----"));

        installFrom("10.0.0.1 / ro\n", "BACK_LOGS = 7\n");
        installFrom("10.0.0.2 / ro\n", "BACK_LOGS = 8\n");
        Files.writeString(root.resolve("m1/exports"), "10.0.0.9 / ro\n");
        installFrom("10.0.0.3 / ro\n", "BACK_LOGS = 9\n");
        installFrom("10.0.0.4 / ro\n", "BACK_LOGS = 10\n");

        assertThat(root.resolve("m1/exports")).hasContent("10.0.0.4 / ro");
        assertThat(root.resolve("m1/exports.local.1")).hasContent("* / rw");
        assertThat(Files.getPosixFilePermissions(root.resolve("m1/exports.local.1")))
                .isEqualTo(PosixFilePermissions.fromString("rw-r-----"));
        assertThat(root.resolve("m1/exports.local.2")).hasContent("10.0.0.9 / ro");
        assertThat(root.resolve("m1/mfsmaster.cfg.local.1")).content().contains("BACK_LOGS = 6");
        assertThat(root.resolve("m1/exports.local.3")).doesNotExist();
        assertThat(root.resolve("m1/mfsmaster.cfg.local.2")).doesNotExist();
    }

    @Test
    void missingFileIsCreatedSoThatMfsmasterCanReadIt() throws IOException {
        Files.delete(root.resolve("m1/exports"));

        installFrom("10.0.0.1 / ro\n", "");

        assertThat(root.resolve("m1/exports")).hasContent("10.0.0.1 / ro");
        assertThat(Files.getPosixFilePermissions(root.resolve("m1/exports")))
                .isEqualTo(PosixFilePermissions.fromString("rw-r-----"));
    }

    @Test
    void copyWithoutVersionSurvivesARestartAndNeverReplacesAVersion() throws IOException {
        SharedConfig copy = host("m2", "10.0.0.1 / ro\n", "").readOperatorFiles();
        assertThat(store.install(copy, ExportAccounts.NONE)).isTrue();

        ConfigStore restarted = host("m1", "edited", "");

        assertThat(restarted.rereadOwnFiles()).isFalse();
        assertThat(restarted.current()).isEqualTo(copy);
        assertThat(restarted.install(copy, ExportAccounts.NONE)).isFalse();
        assertThat(restarted.install(copy.asFirstVersion("", SynchronousStandbys.Mode.ON), ExportAccounts.NONE))
                .isTrue();
        assertThat(restarted.install(restarted.readOperatorFiles(), ExportAccounts.NONE))
                .isFalse();
    }

    @Test
    void changesShowNoCommentsSecretsOrSettingsOfTheHost() throws IOException {
        SharedConfig before =
                host("m2", "10.0.0.1 / ro\n* . rw\n", "AUTH_CODE = one\n").readOperatorFiles();
        SharedConfig after = host("m3", "# the trash\n*   . rw\n10.0.0.1 / ro\n", "AUTH_CODE = two\nNICE_LEVEL = 3\n")
                .readOperatorFiles();

        assertThat(after.changesSince(before))
                .containsExactly(
                        "mfsexports.cfg: the order of the lines changes",
                        "mfsmaster.cfg: - AUTH_CODE = (not shown)",
                        "mfsmaster.cfg: + AUTH_CODE = (not shown)");
    }

    @Test
    void rejectsOverlongSettingInsteadOfTruncatingIt() throws IOException {
        String longest = "AUTH_CODE = " + "x".repeat(957);
        assertThat(host("m2", "", "#".repeat(2000) + "\n" + longest)
                        .readOperatorFiles()
                        .text(SettingsFile.MASTER))
                .contains(longest);

        assertThatThrownBy(host("m2", "", longest + "x")::readOperatorFiles)
                .hasMessageContaining("mfsmaster.cfg:6: the line is longer than 969 characters")
                .hasMessageNotContaining("xxx");
    }

    /** With these keys, another node could make the agent overwrite any file, or run mfsmaster as root. */
    @Test
    void ignoresHostSpecificKeysFromAnotherNode() throws IOException {
        Map<SettingsFile, String> texts = new EnumMap<>(store.current().texts());
        texts.put(
                SettingsFile.MASTER,
                "BACK_LOGS = 7\nDATA_PATH = /injected\n NICE_LEVEL = injected\t\0\n" + "#".repeat(999)
                        + "FILE_UMASK = injected\n");
        var malicious = new SharedConfig(1, texts);

        store.install(malicious, ExportAccounts.NONE);
        store.updateOperatorFiles(Optional.empty());

        assertThat(root.resolve("m1/mfsmaster.cfg"))
                .content()
                .contains("BACK_LOGS = 7")
                .doesNotContain("injected");
        assertThat(store.masterCfg(malicious).text()).doesNotContain("injected");
    }

    @Test
    void appliedConfigurationSurvivesARestartAndIgnoresEditsAndOlderVersions() throws IOException {
        SharedConfig first = store.readOperatorFiles().asSuccessorOf(0, "", SynchronousStandbys.Mode.ON);
        SharedConfig second = first.asSuccessorOf(first.version(), "", SynchronousStandbys.Mode.ON);
        store.install(second, ExportAccounts.NONE);

        ConfigStore restarted = host("m1", "edited", "");

        assertThat(restarted.install(first, ExportAccounts.NONE)).isFalse();
        assertThat(restarted.current()).isEqualTo(second);
        assertThat(SharedConfig.generation(second.version())).isEqualTo(2);
    }

    @Test
    void rereadsEditedFilesOnlyUntilAConfigurationIsApplied() throws IOException {
        SharedConfig atStart = store.current();
        Files.writeString(root.resolve("m1/exports"), "10.0.0.1 / ro\n");
        assertThat(store.current()).isEqualTo(atStart);

        assertThat(store.rereadOwnFiles()).isTrue();
        assertThat(store.current().text(SettingsFile.EXPORTS)).contains("10.0.0.1");

        store.install(atStart.asSuccessorOf(0, "", SynchronousStandbys.Mode.ON), ExportAccounts.NONE);
        assertThat(store.rereadOwnFiles()).isFalse();
    }

    @Test
    void recognizesAChangeThatAffectsTheReplay() throws IOException {
        SharedConfig current = store.current();

        assertThat(host("m2", "", "KEEP_EMPTY_FILES_IN_TRASH = 0\n")
                        .readOperatorFiles()
                        .replaysDifferentlyFrom(current))
                .isFalse();
        assertThat(host("m2", "", "KEEP_EMPTY_FILES_IN_TRASH = 1\n")
                        .readOperatorFiles()
                        .replaysDifferentlyFrom(current))
                .isTrue();
    }

    @Test
    void installDoesNotWriteThroughASymbolicLinkAtTheTemporaryName() throws IOException {
        Path victim = Files.writeString(root.resolve("victim"), "unchanged");
        Files.createSymbolicLink(root.resolve("m1/exports.new"), victim);
        Files.createSymbolicLink(root.resolve("m1/exports.old"), victim);

        store.install(
                host("m2", "10.0.0.1 / ro\n", "").readOperatorFiles().asSuccessorOf(0, "", SynchronousStandbys.Mode.ON),
                ExportAccounts.NONE);
        store.updateOperatorFiles(Optional.empty());

        assertThat(victim).hasContent("unchanged");
        assertThat(root.resolve("m1/exports")).hasContent("10.0.0.1 / ro");
    }

    @Tag("moosefs")
    @Test
    void validFilesHaveNoWarnings() throws Exception {
        assertThat(warnings("* / rw,alldirs,maproot=root,mingoal=2\n* . rw\n", "SYSLOG_MIN_LEVEL = ERROR\n"))
                .isEmpty();
    }

    @Tag("moosefs")
    @Test
    void reportsEachInvalidLineWithoutSecrets() throws Exception {
        List<String> warnings = warnings(
                "* / rw,mapall=no-such-user\n* / rw,pasword=hunter2\n* / "
                        + "md5pass=hunter2\nhost / rw\n* / maproot=0;password=hunter2\n",
                "AUTH_CODE hunter2\n");

        assertThat(warnings).hasSize(6).noneMatch(warning -> warning.contains("hunter2"));
        assertThat(warnings)
                .contains(
                        "mfsexports.cfg, line 1: could not resolve user no-such-user",
                        "mfsexports.cfg, line 2: unknown option (ignored)",
                        "mfsexports.cfg, line 4: incorrect ip/network definition",
                        "mfsmaster.cfg: bad definition in config file");
    }

    @Tag("moosefs")
    @Test
    void validationWarnsWhenNoExportsAreDefined() throws Exception {
        assertThat(warnings("# none\n", "")).containsExactly("mfsexports.cfg: no exports defined !!!");
    }

    @Test
    void resolvesTheAccountsThatDependOnTheHost() throws Exception {
        SharedConfig config = host("m2", "* / rw,maproot=5:5\n* /a maproot=0,mapall=root:no-such-group=hunter2\n", "")
                .readOperatorFiles();

        assertThat(AccountLookup.all(config, AccountLookup.TIMEOUT).describe(config))
                .isEqualTo("{group no-such-group=unknown, user 0=0:0, user root=0}");
    }

    @Test
    void redactsPasswordsAndAuthenticationCodes() {
        assertThat(SettingsFile.EXPORTS.redacted("* / rw,password=hunter2,md5pass=0123,alldirs"))
                .isEqualTo("* / rw,password=(not shown),md5pass=(not shown),alldirs");
        assertThat(SettingsFile.MASTER.redacted("AUTH_CODE = hunter2")).isEqualTo("AUTH_CODE = (not shown)");
    }
}
