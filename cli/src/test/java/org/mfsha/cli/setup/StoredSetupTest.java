package org.mfsha.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.node.config.Host;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.installation.ImportPermit;
import org.mfsha.node.installation.OutdatedInstallation;
import org.mfsha.node.installation.PendingAdoption;
import org.mfsha.node.storage.StoredData;

/** Opens the files of {@link StoredData} that the setup has written. They stay until {@code mfsha leave}. */
class StoredSetupTest {
    private static final Path RELEASE = StoredData.ROOT.resolve("0.7.0");
    private static final String ADDRESS = "10.77.0.100/24 dev eth0";

    @Test
    void readsLogOfChanges() throws IOException {
        var standby = new SetupLog(RELEASE.resolve("standby"));
        assertThat(standby.subjects(SetupLog.Kind.DELAY)).containsExactly("/etc/mfs/mfschunkserver.cfg");
        assertThat(standby.subjects(SetupLog.Kind.RELOADED)).containsExactly("/etc/mfs/mfschunkserver.cfg");
        assertThat(standby.subjects(SetupLog.Kind.DISABLED)).containsExactly("moosefs-master");
        assertThat(new SetupLog(RELEASE.resolve("former-leader")).subjects(SetupLog.Kind.ADDRESS))
                .containsExactly(ADDRESS);
    }

    @Test
    void identifiesCreatedFileByTheSameDigest(@TempDir Path directory) throws IOException {
        var current = new SetupLog(directory);

        current.addFile(Path.of("/etc/mfs/mfsexports.cfg"), "* / rw\n");

        assertThat(new SetupLog(RELEASE.resolve("former-leader")).subjects(SetupLog.Kind.FILE))
                .isEqualTo(current.subjects(SetupLog.Kind.FILE));
    }

    @Test
    void undoesEditOfChunkserverConfiguration() throws IOException {
        assertThat(ReconnectionDelay.restored(Files.readString(RELEASE.resolve("etc/mfschunkserver.cfg"))))
                .isEqualTo("MASTER_HOST = mfsmaster\nMASTER_RECONNECTION_DELAY = 5\n");
    }

    @Test
    void readsJoinToken() throws Exception {
        JoinToken token = JoinToken.parse(Files.readString(RELEASE.resolve("etc/join-token.txt")));

        assertThat(token.settings())
                .isEqualTo(Map.of("CANDIDATES", "m1@10.77.0.11, m2@10.77.0.12", "VIRTUAL_IP", "10.77.0.100/24"));
        assertThat(token.files()).isEqualTo(Map.of(SettingsFile.EXPORTS, "* / rw\n", SettingsFile.TOPOLOGY, ""));
        assertThat(token.key()).isEqualTo("mfsha-key-v1\n" + "32".repeat(32) + "\n");
    }

    @Test
    void readsPendingAdoptionAndImportPermit(@TempDir Path installation) throws IOException {
        assertThat(new PendingAdoption(RELEASE.resolve("etc").resolve(PendingAdoption.NAME)).addresses())
                .containsExactly(Host.AssignedAddress.parse(ADDRESS));
        assertThat(new ImportPermit(RELEASE.resolve("former-leader"), installation).isGranted())
                .isTrue();
    }

    @Test
    void restoresNamesOfOutdatedMetadata(@TempDir Path directory) throws IOException {
        Path installation = StoredData.copy("0.7.0/mfs", directory);
        var outdated = new OutdatedInstallation(installation);
        assertThat(outdated.isMarked()).isTrue();

        outdated.restoreNames();

        assertThat(MetadataFile.open(installation.resolve("metadata.mfs")).version())
                .isEqualTo(2);
    }
}
