package org.mfsha.node.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.node.config.MasterFiles;
import org.mfsha.node.storage.StoredData;

class BackupDirectoryTest {
    @TempDir
    private Path directory;

    private Path data;
    private Path target;

    @BeforeEach
    void createDataPath() throws IOException {
        data = Files.createDirectory(directory.resolve("data"));
        target = directory.resolve("backups/mfsha");
    }

    @ParameterizedTest
    @CsvSource({
        "backups/mfsha/notes.txt, is not a backup",
        "backups/mfsha/mfsmaster.cfg, is not a backup",
        "backups/mfsha/archive/format, has format 2",
        "backups, is not a directory"
    })
    void refusesUnsuitableDirectoryWithoutChange(String file, String message) throws IOException {
        Files.createDirectories(directory.resolve(file).getParent());
        Files.writeString(directory.resolve(file), "2");
        List<String> before = StoredData.snapshot(directory);

        assertThatThrownBy(() -> BackupDirectory.open(target, data)).hasMessageContaining(message);

        assertThat(StoredData.snapshot(directory)).isEqualTo(before);
    }

    @Test
    void refusesDataPathAlsoThroughLink() throws IOException {
        Path link = Files.createSymbolicLink(directory.resolve("link"), data);

        assertThatThrownBy(() -> BackupDirectory.open(link.resolve("backup"), data))
                .hasMessageContaining("is in DATA_PATH");
        assertThat(data).isEmptyDirectory();
    }

    @Test
    void savesSettingsPrivatelyAndRewritesOnlyChangedOnes() throws IOException {
        Path exports = Files.writeString(directory.resolve("exports"), "* / rw,password=secret\n");
        Path topology = Files.writeString(directory.resolve("topology"), "10.0.0.0/8 1\n");
        Path master = Files.writeString(
                directory.resolve("master.cfg"),
                "EXPORTS_FILENAME = " + exports + "\nTOPOLOGY_FILENAME = " + topology + "\n");
        Path own = Files.writeString(directory.resolve("mfsha.cfg"), "NODE_NAME = m1\n");
        try (BackupDirectory backup = BackupDirectory.open(target, data)) {
            Files.createDirectory(target.resolve("archive"));
            backup.saveSettings(own, master);
        }
        assertThat(target.resolve("mfstopology.cfg")).hasSameBinaryContentAs(topology);
        Files.setLastModifiedTime(target.resolve("mfsmaster.cfg"), FileTime.fromMillis(0));
        Files.writeString(exports, "* / ro,password=secret\n");
        Files.delete(topology);

        try (BackupDirectory backup = BackupDirectory.open(target, data)) {
            backup.saveSettings(own, master);
        }

        assertThat(target.resolve("mfsexports.cfg")).hasSameBinaryContentAs(exports);
        assertThat(target.resolve("mfsha.cfg.saved")).hasSameBinaryContentAs(own);
        assertThat(target.resolve("mfstopology.cfg")).doesNotExist();
        assertThat(Files.getLastModifiedTime(target.resolve("mfsmaster.cfg")).toMillis())
                .isZero();
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(target)))
                .isEqualTo("rwx------");
        assertThat(Files.getPosixFilePermissions(target.resolve("mfsexports.cfg")))
                .isEqualTo(DurableFile.OWNER_ONLY);
    }

    @Test
    void abandonsFileThatWouldLeaveTheAgentTooLittleSpace() throws IOException {
        Path replica =
                ArchiveFixtures.writeReplica(data.resolve("replicas/000001"), ArchiveFixtures.lineage(1), 10, 20);
        Files.createDirectory(data.resolve("archive"));
        Catalogue node = Catalogue.ofNode(data);
        Timeline timeline = node.timelineEndingAt(Optional.empty());
        try (FileChannel checkpoint = DurableFile.openForWriting(replica.resolve("metadata.mfs.back"))) {
            checkpoint.write(ByteBuffer.allocate(1), DiskSpace.of(data).usableBytes()); // A hole takes no space.
        }

        try (BackupDirectory backup = BackupDirectory.open(target, data);
                TrialRestore trial = TrialRestore.open(new MasterFiles(data, data, data), "backup")) {
            Archive archive = backup.archive(node);
            assertThatThrownBy(() -> archive.add(timeline.slices(10, 20).getFirst(), timeline.branch()))
                    .hasMessageContaining("would fill the disk of DATA_PATH");
            assertThat(archive.read().segments()).isEmpty();
            assertThat(trial.obstacle(node).orElseThrow()).contains("of free space");
        }
    }

    @Test
    void pathThatLeavesAMissingDirectoryDoesNotHideAnExistingOne() throws IOException {
        Files.writeString(Files.createDirectory(directory.resolve("etc")).resolve("mfsexports.cfg"), "kept");
        List<String> before = StoredData.snapshot(directory);

        assertThatThrownBy(() -> BackupDirectory.open(directory.resolve("missing/../etc"), data))
                .hasMessageContaining("missing does not exist");

        assertThat(StoredData.snapshot(directory)).isEqualTo(before);
    }

    @Test
    void failureToCreateTheLockIsNotTakenForAnotherBackup() throws IOException {
        Files.createDirectories(target.resolve("lock"));

        assertThatThrownBy(() -> BackupDirectory.open(target, data)).hasMessageContaining("Is a directory");
    }
}
