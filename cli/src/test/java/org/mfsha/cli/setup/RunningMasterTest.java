package org.mfsha.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.TestConfig;

final class RunningMasterTest {
    private static final Path FILE = Path.of("/etc/mfs/mfsha.cfg");
    private static final RunningMaster OWN = inPrefix(Path.of("/opt/a"));
    private static final RunningMaster OTHER = inPrefix(Path.of("/opt/b"));

    private static RunningMaster inPrefix(Path prefix) {
        return new RunningMaster(
                prefix.resolve("sbin/mfsmaster"),
                prefix.resolve("etc/mfs/mfsmaster.cfg"),
                prefix.resolve("var/mfs"),
                prefix.resolve("etc/mfs"),
                true);
    }

    private static RunningMaster withCfg(String cfg) {
        return new RunningMaster(OWN.program(), Path.of(cfg), OWN.dataPath(), OWN.builtInDirectory(), true);
    }

    private static RunningMaster ofOtherUser(Path cfg) {
        return new RunningMaster(OTHER.program(), cfg, OTHER.dataPath(), OTHER.builtInDirectory(), false);
    }

    @Test
    void takesNoPathFromTheProcessOfAnotherUser() throws Exception {
        RunningMaster imitation = ofOtherUser(Path.of("/etc/mfs/mfsmaster.cfg"));

        assertThat(RunningMaster.choose(List.of(imitation), FILE, Map.of())).isEmpty();
        assertThat(RunningMaster.choose(List.of(imitation, OWN), FILE, Map.of()))
                .contains(OWN);
    }

    @Test
    void adoptsMasterOfAnotherUserOnlyIfTheOperatorNamesAllItsPaths() throws Exception {
        RunningMaster master = ofOtherUser(OTHER.cfg());
        Map<String, String> named = OTHER.addPathsTo(Map.of());

        assertThatThrownBy(() -> RunningMaster.choose(List.of(master), FILE, Map.of()))
                .hasMessageContaining("--set MASTER_PROGRAM");
        assertThat(RunningMaster.choose(List.of(master), FILE, named)).contains(master);
    }

    @Test
    void suppliesThePathsThatTheOperatorHasNotGiven() throws Exception {
        Map<String, String> given = Map.of("MASTER_PROGRAM", "/wrapper");

        assertThat(RunningMaster.choose(List.of(OWN), FILE, given).orElseThrow().addPathsTo(given))
                .isEqualTo(Map.of(
                        "MASTER_PROGRAM", "/wrapper",
                        "MASTER_CFG", "/opt/a/etc/mfs/mfsmaster.cfg",
                        "MASTER_DATA_PATH", "/opt/a/var/mfs"));
    }

    @Test
    void choosesAmongSeveralMastersOnlyTheUsualOrTheNamedOne() throws Exception {
        RunningMaster usual = withCfg("/etc/mfs/mfsmaster.cfg");
        List<RunningMaster> both = List.of(OWN, OTHER);

        assertThat(RunningMaster.choose(List.of(OTHER, usual), FILE, Map.of())).contains(usual);
        assertThat(RunningMaster.choose(both, FILE, Map.of("MASTER_DATA_PATH", "/opt/b/var/mfs")))
                .contains(OTHER);
        assertThat(RunningMaster.choose(both, FILE, Map.of("MASTER_CFG", "/etc/new.cfg")))
                .isEmpty();
        assertThat(RunningMaster.choose(List.of(OWN), Path.of("/etc/mfs/second/mfsha.cfg"), Map.of()))
                .isEmpty();
        assertThatThrownBy(() -> RunningMaster.choose(both, FILE, Map.of()))
                .hasMessageContaining("[/opt/a/var/mfs, /opt/b/var/mfs]");
    }

    @Test
    void asksForTheFileThatWasGivenAsARelativePath() throws Exception {
        List<RunningMaster> masters = List.of(withCfg("./my.cfg"));

        assertThatThrownBy(() -> RunningMaster.choose(masters, FILE, Map.of()))
                .hasMessageContaining("--set MASTER_CFG");
        assertThat(RunningMaster.choose(masters, FILE, Map.of("MASTER_CFG", "/root/my.cfg")))
                .contains(withCfg("/root/my.cfg"));
    }

    @Test
    void refusesIfMfshaWouldReadOtherExportsThanTheMaster(@TempDir Path directory) throws Exception {
        Path builtIn = Files.createDirectories(directory.resolve("etc/mfs"));
        Path exports = Files.createFile(builtIn.resolve("mfsexports.cfg"));
        String others = "TOPOLOGY_FILENAME = /a\nMULTILAN_IPMAP_FILENAME = /b\n";
        Path cfg = Files.writeString(directory.resolve("my.cfg"), others);
        var master = new RunningMaster(OWN.program(), cfg, OWN.dataPath(), builtIn, true);

        assertThatThrownBy(master::requireKnownSettingsFiles).hasMessageContaining("EXPORTS_FILENAME = " + exports);

        Files.writeString(cfg, others + "EXPORTS_FILENAME = " + exports + "\n");
        master.requireKnownSettingsFiles();
    }

    @Test
    void tokenNamesThePathsThatOnlyTheBuildOfMfsmasterImplies(@TempDir Path directory) throws Exception {
        Path cfg = Files.writeString(directory.resolve("mfsmaster.cfg"), "TOPOLOGY_FILENAME = /racks\n");
        Path ipMap = Files.createFile(directory.resolve("mfsipmap.cfg"));
        Config config = TestConfig.ofCandidate("m1", "10.77.0.11")
                .set("MASTER_CFG", cfg)
                .set("MASTER_DATA_PATH", "/opt/a/var/mfs")
                .build();

        String text = JoinToken.of(config, Map.of(), "").files().get(SettingsFile.MASTER);

        assertThat(MasterConfigFile.parse(text).values())
                .containsEntry("DATA_PATH", "/opt/a/var/mfs")
                .containsEntry("TOPOLOGY_FILENAME", "/racks")
                .containsEntry("MULTILAN_IPMAP_FILENAME", ipMap.toString());
    }
}
