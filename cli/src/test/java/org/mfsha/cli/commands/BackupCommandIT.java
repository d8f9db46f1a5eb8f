package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.node.archive.Archive;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.archive.Segment;
import org.mfsha.node.config.MasterFiles;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.installation.MasterProgram;
import org.mfsha.node.status.BackupStatus;
import org.mfsha.node.status.RiskExamples;
import org.mfsha.node.status.TestJson;
import org.mfsha.node.storage.FileTrees;
import org.mfsha.node.storage.StoredData;
import org.mfsha.node.storage.progress.Progress;

/** Runs {@code mfsha backup} with a real mfsmaster on the stored data of a node whose agent is stopped. */
class BackupCommandIT {
    private static final Path PROGRAM =
            Path.of(System.getenv().getOrDefault("MFSHA_MOOSEFS", "/"), "usr/sbin/mfsmaster");

    @TempDir
    private Path directory;

    private final StringWriter out = new StringWriter();
    private Path data;
    private Path backup;

    @BeforeEach
    void copyNode() throws IOException {
        assumeTrue(Files.isExecutable(PROGRAM), "mfsmaster is not installed");
        assumeTrue(!MasterProgram.version(PROGRAM).startsWith("3."), "the stored data needs MooseFS 4");
        data = StoredData.copy("0.7.0/standby", directory);
        backup = directory.resolve("backup");
        Files.writeString(directory.resolve("mfsmaster.cfg"), "WORKING_USER = root\nWORKING_GROUP = root\n");
    }

    private int run(Path program, String... arguments) throws IOException {
        Path config = Files.writeString(directory.resolve("mfsha.cfg"), """
                DATA_PATH = %s
                MASTER_PROGRAM = %s
                MASTER_CFG = %s/mfsmaster.cfg
                """.formatted(data, program, directory));
        out.getBuffer().setLength(0);
        var writer = new PrintWriter(out, true);
        return Cli.run(
                _ -> ExitStatus.OK,
                writer,
                writer,
                Stream.concat(Stream.of(arguments), Stream.of("-c", config.toString()))
                        .toArray(String[]::new));
    }

    @Test
    void writesRestorableBackupButDoesNotCallItCurrent() throws IOException {
        Files.writeString(
                data.resolve("replicas/000003/changelog.0.mfs"),
                "53: 1799162199|CREATE(1,unarchived,2,493,18,0,0,0):4\n",
                StandardOpenOption.APPEND);

        assertThat(run(PROGRAM, "backup", backup.toString(), "--json"))
                .as("%s", out)
                .isEqualTo(ExitStatus.WARNINGS);

        assertThat(TestJson.parseObject(out.toString()))
                .containsAllEntriesOf(Map.of("version", 54, "epoch", 3, "current", false, "restored", true));
        assertThat(BackupStatus.read(data)).isEmpty();
        assertThat(Archive.list(data.resolve("run/backup-trial/results/1"))).isEmpty();
        assertThat(run(PROGRAM, "backup", backup.toString())).isEqualTo(ExitStatus.WARNINGS);
        assertThat(out.toString())
                .contains("may lack the latest changes", "Added 0 files")
                .doesNotContain("current");
        FileTrees.delete(data);
        Path restored = directory.resolve("restored");
        assertThat(run(PROGRAM, "restore", "--from", backup.toString(), "--latest", "--into", restored.toString()))
                .isZero();
        assertThat(Files.readString(restored.resolve("metadata.mfs"), StandardCharsets.ISO_8859_1))
                .contains("unarchived");
    }

    @Test
    void restoreOfTheLatestVersionFromADamagedBackupIsNoSuccess() throws IOException {
        Files.writeString(
                data.resolve("replicas/000003/changelog.0.mfs"),
                "53: 1799162199|CREATE(1,unarchived,2,493,18,0,0,0):4\n",
                StandardOpenOption.APPEND);
        assertThat(run(PROGRAM, "backup", backup.toString())).isEqualTo(ExitStatus.WARNINGS);
        for (Segment segment : Catalogue.ofCopy(backup).segments()) {
            if (!segment.isCheckpoint() && segment.next() == 54) {
                Files.writeString(segment.file(), "damaged");
            }
        }
        String restored = directory.resolve("restored").toString();

        assertThat(run(PROGRAM, "restore", "--from", backup.toString(), "--latest", "--into", restored))
                .as("%s", out)
                .isEqualTo(ExitStatus.WARNINGS);
        assertThat(out.toString().strip()).endsWith("later changes are missing, because the source is damaged.");
    }

    @Test
    void failsIfMasterCannotRestoreTheBackup() throws IOException {
        assertThat(run(Path.of("/bin/false"), "backup", backup.toString())).isEqualTo(ExitStatus.FAILED);

        assertThat(out.toString()).contains("cannot be restored", "mfsmaster restore failed");
        assertThat(data.resolve("run/backup-trial/results/1/mfsmaster-restore.log"))
                .exists();
    }

    /** The file "other" has chunk 2, and is purged. The file "file" has chunk 1, whose version increases. */
    @Test
    void rollbackNamesFilesWhoseChunksHaveChangedOrGone() throws Exception {
        Files.writeString(data.resolve("replicas/000003/changelog.0.mfs"), """
                53: 1799162199|CREATE(1,directory,2,493,18,0,0,0):4
                54: 1799162199|MOVE(1,file,4,file,0):2
                55: 1799162200|WRITE(2,0,1,0):1
                56: 1799162200|UNLOCK(1)
                57: 1799162200|RELEASE(3,3)
                58: 1799162200|UNLINK(1,other):3
                59: 1799162200|PURGE(3)
                """, StandardOpenOption.APPEND);

        assertThat(damage(PROGRAM, 55).lines())
                .containsExactly(
                        "Files that will be permanently UNREADABLE, because their contents have been deleted (1):",
                        "  /other",
                        "Files that will be UNREADABLE until `mfsfilerepair` accepts their newer contents (1):",
                        "  /directory/file");
        assertThat(damage(PROGRAM, 57)).contains("/other").doesNotContain("/file");
        assertThat(damage(PROGRAM, 59)).as("with \"other\" in the trash").startsWith("No file will be unreadable");
    }

    @Test
    void rollbackOnlyWarnsIfTheDamageIsUnknown() throws Exception {
        String settings = """
                DATA_PATH = %s
                MASTER_PROGRAM = /bin/false
                MASTER_CFG = %s/mfsmaster.cfg
                """.formatted(data, directory);
        try (var node = new MockNode(directory, settings)) {
            node.operations
                    .add(Api.STATUS, (_, _) -> RiskExamples.status("m1", "m1 leader"))
                    .add(Api.ROLLBACK_PREVIEW, (_, _) -> new Api.RollbackPreview("m1", List.of()));

            assertThat(node.run("rollback --latest --dry-run")).as("%s", node).isZero();

            assertThat(node.out()).containsSubsequence("WARNING: could not determine", "will be UNDONE");
        }
    }

    private String damage(Path program, long version) throws Exception {
        return RollbackDamage.of(
                        new MasterFiles(data, program, directory.resolve("mfsmaster.cfg")),
                        Catalogue.ofNode(data),
                        new Api.Rollback(3, version, List.of()),
                        new Progress())
                .describe();
    }
}
