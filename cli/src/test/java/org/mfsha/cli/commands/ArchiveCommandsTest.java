package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.core.history.Lineage;
import org.mfsha.node.archive.Archive;
import org.mfsha.node.archive.ArchiveFixtures;
import org.mfsha.node.archive.ReplicaDirScanner;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.status.TestJson;
import org.mfsha.node.storage.StoredData;

/**
 * Tests the archive and restore commands without a running agent. Epoch 1 reached version 130, and epoch 2 continued
 * from version 100. The entries of epoch 2 from version 150 onward are not archived yet.
 */
class ArchiveCommandsTest {
    private static final Lineage FIRST = ArchiveFixtures.lineage(1);
    private static final Lineage SECOND = ArchiveFixtures.lineage(1, 100);
    private static final String CHECKPOINT_PREFIX = "epoch-000001-24301/checkpoint-000000000010-";

    @TempDir
    private Path directory;

    private final StringWriter out = new StringWriter();
    private final StringWriter err = new StringWriter();
    private Path data;
    private Path config;
    private Archive archive;

    @BeforeEach
    void populateArchive() throws Exception {
        data = directory.resolve("data");
        config = Files.writeString(directory.resolve("mfsha.cfg"), "DATA_PATH = " + data + "\n");
        archive = new Archive(data.resolve("archive"));
        addToArchive(ArchiveFixtures.writeReplica(directory.resolve("000001"), FIRST, 10, 130));
        addToArchive(ArchiveFixtures.writeReplica(directory.resolve("000002"), SECOND, 90, 150));
        ArchiveFixtures.writeReplica(data.resolve("replicas/000003"), SECOND, 120, 160);
    }

    private void addToArchive(Path replica) throws IOException {
        archive.importReplica(ReplicaDirScanner.scan(replica, List.of(), Long.MAX_VALUE));
    }

    private int run(String... arguments) {
        String[] all = Stream.concat(Stream.of(arguments), Stream.of("-c", config.toString()))
                .toArray(String[]::new);
        return Cli.run(_ -> ExitStatus.OK, new PrintWriter(out, true), new PrintWriter(err, true), all);
    }

    @Test
    void listShowsRestorableVersionsIncludingUnarchivedOnesAndDivergedEpochs() {
        assertThat(run("archive", "list")).isZero();

        assertThat(out.toString())
                .contains("Restorable versions up to epoch 2")
                .contains("10 to 160")
                .contains("Epochs with entries that diverged from this history", "epoch 1")
                .contains(CHECKPOINT_PREFIX, "epoch-000002-24301/changelog-000000000100-000000000150-");
    }

    @Test
    void listOfDivergedEpochEndsAtItsLastVersion() {
        assertThat(run("archive", "list", "--epoch", "1")).isZero();

        assertThat(out.toString()).contains("up to epoch 1").contains("10 to 130");
    }

    @Test
    void listSupportsJsonOutput() throws Exception {
        assertThat(run("archive", "list", "--json")).isZero();

        Map<String, Object> list = TestJson.parseObject(out.toString());
        assertThat(list).containsEntry("epoch", 2).containsEntry("divergedEpochs", List.of(1));
        assertThat(list.get("restorable").toString())
                .matches("\\[\\{first=10, last=160, from=[0-9]+, to=" + (ArchiveFixtures.START_SECONDS + 159) + "}]");
    }

    @Test
    void verifyAcceptsIntactArchiveAndReportsCorruptFile() throws Exception {
        assertThat(run("archive", "verify")).isZero();
        assertThat(out.toString()).contains("3 files checked, 0 corrupt");
        Path file = archive.read().segments().getLast().file();
        byte[] content = Files.readAllBytes(file);
        content[content.length / 2] ^= 2;
        Files.write(file, content);

        assertThat(run("archive", "verify")).isEqualTo(ExitStatus.CORRUPT);

        assertThat(out.toString()).contains("CORRUPT: " + file).contains("3 files checked, 1 corrupt");
        out.getBuffer().setLength(0);
        assertThat(run("archive", "verify", "--json")).isEqualTo(ExitStatus.CORRUPT);
        assertThat(TestJson.parseObject(out.toString()).toString()).startsWith("{checked=3, corrupt=[" + file);
    }

    @Test
    void readsCopiedArchiveWithoutConfigurationFile() {
        config = directory.resolve("none");
        String archive = data.resolve("archive").toString();

        assertThat(run("archive", "list", "--from", archive)).isZero();
        assertThat(out.toString()).contains(CHECKPOINT_PREFIX);
        assertThat(run("archive", "verify", "--from", archive)).isZero();
    }

    @Test
    void restoreOfUnavailableTargetFailsAndListsRestorableRanges() throws IOException {
        Path into = directory.resolve("new/into");

        assertThat(run("restore", "--version", "161", "--into", into.toString()))
                .isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString())
                .contains("version 161 cannot be restored", "restorable versions up to epoch 2: 10 to 160");

        assertThat(run("restore", "--version", "120", "--epoch", "7", "--into", into.toString()))
                .isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains("the archive contains no data for epoch 7");

        assertThat(run("restore", "--at", "2020-01-01 00:00:00", "--into", into.toString()))
                .isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString())
                .contains(
                        "the state at 2020-01-01 00:00:00 cannot be restored; restorable versions",
                        "up to epoch 2: 10 to 160 (");

        assertThat(run("restore", "--at", "2199-01-01 00:00:00", "--into", into.toString()))
                .isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains("is in the future");
        assertThat(directory.resolve("new")).doesNotExist();

        Files.createDirectories(into);
        assertThat(run("restore", "--version", "161", "--into", into.toString()))
                .isEqualTo(ExitStatus.FAILED);
        assertThat(into).as("the operator's own directory").isEmptyDirectory();
    }

    @Test
    void restoreRequiresExactlyOneValidTargetAndOutputDirectory() {
        assertThat(run("restore", "--into", "/nowhere")).isEqualTo(ExitStatus.USAGE);
        assertThat(run("restore", "--at", "2026-01-01 00:00", "--version", "5", "--into", "/nowhere"))
                .isEqualTo(ExitStatus.USAGE);
        assertThat(run("restore", "--version", "5")).isEqualTo(ExitStatus.USAGE);
        assertThat(run("restore", "--version", "0", "--into", "/nowhere")).isEqualTo(ExitStatus.USAGE);
    }

    @Test
    void listFailsForEmptyOrMissingDirectory() throws Exception {
        Path empty = Files.createDirectory(directory.resolve("empty"));

        assertThat(run("archive", "list", "--from", empty.toString())).isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains(empty + ": not an archive");
        Files.writeString(config, "DATA_PATH = " + empty + "\n");
        assertThat(run("archive", "list")).isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains("no restorable data found");
        Files.writeString(config, "DATA_PATH = " + directory.resolve("missing") + "\n");
        assertThat(run("archive", "list")).isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains("does not exist; check DATA_PATH");
    }

    @Test
    void latestSelectsTheEndOfTheEpochIncludingUnarchivedEntries() throws Exception {
        Files.writeString(config, "MASTER_PROGRAM = /bin/false\n", StandardOpenOption.APPEND);

        run("restore", "--latest", "--into", directory.resolve("a").toString());
        run(
                "restore",
                "--latest",
                "--epoch",
                "1",
                "--into",
                directory.resolve("b").toString());

        assertThat(out.toString()).containsSubsequence("can be restored here is 160,", "can be restored here is 130,");
        assertThat(run("restore", "--latest", "--version", "5", "--into", "/nowhere"))
                .isEqualTo(ExitStatus.USAGE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"format", "archive/format"})
    void refusesNewerFormatWithoutChangeOrAdviceToDelete(String file) throws Exception {
        Files.writeString(data.resolve(file), "2\n");
        List<String> before = StoredData.snapshot(directory);

        for (String command :
                List.of("archive list", "archive verify", "restore --latest --into " + directory + "/new")) {
            for (String source : List.of("", " --from " + data)) {
                err.getBuffer().setLength(0);
                assertThat(run((command + source).split(" "))).isEqualTo(ExitStatus.FAILED);
                assertThat(err.toString())
                        .contains("has format 2", "install the newer release")
                        .doesNotContain("delete", "remove");
            }
        }

        assertThat(StoredData.snapshot(directory)).isEqualTo(before);
    }

    @Test
    void reportsFileWithUnknownName() throws Exception {
        Path file = archive.read().segments().getLast().file();
        Path renamed = Files.move(file, file.resolveSibling(file.getFileName() + ".1"));

        assertThat(run("archive", "verify")).isEqualTo(ExitStatus.CORRUPT);

        assertThat(out.toString()).contains(renamed + ": this name is unknown");
    }

    @Test
    void verifyFailsIfThereIsNothingToCheck() throws Exception {
        Files.writeString(config, "DATA_PATH = " + Files.createDirectory(directory.resolve("empty")) + "\n");

        assertThat(run("archive", "verify")).isEqualTo(ExitStatus.FAILED);
        assertThat(err.toString()).contains("nothing was checked");
    }
}
