package org.mfsha.moosefs.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.testing.TestMetadataFiles;

class ReplicaDirAssemblerTest {
    private static final OptionalLong ALL = OptionalLong.empty();

    @TempDir
    Path directory;

    private Path source;
    private Path target;

    @BeforeEach
    void createDirectories() throws IOException {
        source = Files.createDirectory(directory.resolve("source"));
        target = directory.resolve("target");
    }

    @Test
    void assemblesReplicaFromNewestCheckpointAndOverlappingChangelogs() throws Exception {
        writeCheckpoint("metadata.mfs.back.1", 10, 77);
        writeCheckpoint("metadata.mfs.back", 13, 77);
        Files.writeString(source.resolve("metadata.mfs.back.tmp"), "MFSM 2.0 half");
        writeFile("changelog.1.mfs", "10: a\n11: b\n12: c\n13: d\n");
        writeFile("changelog_ml.0.mfs", "12: c\n13: d\n14: e\n15: f\n16: ha");
        writeFile("changelog.0.mfs", "14: e\n15: f\n16: g\n");
        writeFile("changelog.2.mfs", "1: old\n2: old\n");
        ReplicaDir replica = ReplicaDirAssembler.assemble(ReplicaDirSource.scan(source), target, ALL);
        assertThat(replica.checkpointVersion()).isEqualTo(13);
        assertThat(replica.nextVersion()).isEqualTo(17);
        assertThat(replica.metadataId()).isEqualTo(77);
        assertThat(replica.filesWithPartialLine()).containsExactly(source.resolve("changelog_ml.0.mfs"));
        assertThat(replica.changelog()).hasContent("13: d\n14: e\n15: f\n16: g\n");
        assertThat(replica.checkpoint()).hasSameBinaryContentAs(source.resolve("metadata.mfs.back"));
        try (var files = Files.list(target)) {
            assertThat(files).hasSize(2);
        }
    }

    @Test
    void doesNotTreatChecksumFileAsMetadataFile() throws Exception {
        writeCheckpoint("metadata.mfs", 1, 77);
        writeFile("metadata.crc", "HEAD");
        assertThat(ReplicaDirSource.scan(source).ignored()).isEmpty();
    }

    @Test
    void truncatesChangelogAtRequestedVersion() throws Exception {
        writeCheckpoint("metadata.mfs", 1, 77);
        writeFile("changelog.0.mfs", "1: a\n2: b\n3: c\n");
        ReplicaDir replica = ReplicaDirAssembler.assemble(ReplicaDirSource.scan(source), target, OptionalLong.of(3));
        assertThat(replica.nextVersion()).isEqualTo(3);
        assertThat(replica.changelog()).hasContent("1: a\n2: b\n");
    }

    @Test
    void failsWhenChangelogsEndBeforeRequestedVersion() throws Exception {
        writeCheckpoint("metadata.mfs", 1, 77);
        writeFile("changelog.0.mfs", "1: a\n");
        assertThatThrownBy(
                        () -> ReplicaDirAssembler.assemble(ReplicaDirSource.scan(source), target, OptionalLong.of(3)))
                .isInstanceOf(MetadataException.class)
                .hasMessageContaining("the changelogs reach only version 2");
        assertThat(target.resolve(ReplicaDir.CHECKPOINT_NAME)).doesNotExist();
    }

    @Test
    void reportsDivergenceWithBothFilesWhenEntriesOfSameVersionDiffer() throws Exception {
        writeCheckpoint("metadata.mfs", 1, 77);
        writeFile("changelog.0.mfs", "1: a\n2: b\n");
        writeFile("changelog_ml.0.mfs", "1: a\n2: B\n");
        assertThatThrownBy(() -> ReplicaDirAssembler.assemble(ReplicaDirSource.scan(source), target, ALL))
                .isInstanceOfSatisfying(
                        DivergedException.class,
                        diverged -> assertThat(diverged.version()).isEqualTo(2))
                .hasMessageContaining("changelog.0.mfs")
                .hasMessageContaining("changelog_ml.0.mfs");
    }

    @Test
    void reportsGapWithItsVersionRange() throws Exception {
        writeCheckpoint("metadata.mfs", 5, 77);
        writeFile("changelog.0.mfs", "8: a\n");
        assertThatThrownBy(() -> ReplicaDirAssembler.assemble(ReplicaDirSource.scan(source), target, ALL))
                .isInstanceOfSatisfying(GapException.class, gap -> {
                    assertThat(gap.firstMissing()).isEqualTo(5);
                    assertThat(gap.nextPresent()).isEqualTo(8);
                });
    }

    /**
     * After the disk was full, mfsmaster's changelog has a torn entry and a gap. The leader log has the entries that
     * mfsmaster sent to the agent.
     */
    @Test
    void fillsTornAndMissingEntriesFromAnotherChangelog() throws Exception {
        writeCheckpoint("metadata.mfs", 5, 77);
        writeFile("changelog.0.mfs", "5: 1|A(1)\n6: 1|CREATE(1,a7: 1|B(1)\n9: 1|D(1)\n");
        Path leaderLog = Files.writeString(directory.resolve("own"), "6: 1|CREATE(1,ab)\n7: 1|B(1)\n8: 1|C(1)\n");
        ReplicaDir replica =
                ReplicaDirAssembler.assemble(ReplicaDirSource.scan(source).plus(leaderLog), target, ALL);
        assertThat(replica.changelog()).hasContent("5: 1|A(1)\n6: 1|CREATE(1,ab)\n7: 1|B(1)\n8: 1|C(1)\n9: 1|D(1)\n");
    }

    @Test
    void rejectsCheckpointsOfDifferentInstallations() throws Exception {
        writeCheckpoint("metadata.mfs", 5, 77);
        writeCheckpoint("metadata.mfs.back", 9, 78);
        assertThatThrownBy(() -> ReplicaDirSource.scan(source)).hasMessageContaining("different installations");
    }

    @Test
    void rejectsNonEmptyTargetDirectory() throws Exception {
        writeCheckpoint("metadata.mfs", 5, 77);
        Files.createDirectory(target);
        writeFile("../target/changelog.3.mfs", "5: a\n");
        assertThatThrownBy(() -> ReplicaDirAssembler.assemble(ReplicaDirSource.scan(source), target, ALL))
                .hasMessageContaining("not empty");
    }

    @Test
    void includesChangelogFromOutsideSourceDirectory() throws Exception {
        writeCheckpoint("metadata.mfs", 5, 77);
        Path leaderLog = Files.writeString(directory.resolve("own"), "5: a\n6: b\n");
        ReplicaDir replica =
                ReplicaDirAssembler.assemble(ReplicaDirSource.scan(source).plus(leaderLog), target, ALL);
        assertThat(replica.nextVersion()).isEqualTo(7);
    }

    @Test
    void importsChangelogThatEndsWithZeros() throws Exception {
        writeCheckpoint("metadata.mfs", 5, 77);
        writeFile("changelog.0.mfs", "5: a\n6: b" + "\0".repeat(256 << 10));
        ReplicaDir replica = ReplicaDirAssembler.assemble(ReplicaDirSource.scan(source), target, ALL);
        assertThat(replica.changelog()).hasContent("5: a\n");
        assertThat(replica.filesWithPartialLine()).containsExactly(source.resolve("changelog.0.mfs"));
    }

    @Test
    void refusesToImportLinesOfAnUnknownFormat() throws Exception {
        writeCheckpoint("metadata.mfs", 5, 77);
        writeFile("changelog.0.mfs", "5: a\n6|b\n");
        assertThatThrownBy(() -> ReplicaDirAssembler.assemble(ReplicaDirSource.scan(source), target, ALL))
                .hasMessageContaining("malformed line at offset 5");
    }

    @Test
    void doesNotReadHugeSparseFileToItsEnd() throws Exception {
        writeCheckpoint("metadata.mfs", 5, 77);
        try (var file = new RandomAccessFile(source.resolve("changelog.0.mfs").toFile(), "rw")) {
            for (String line : List.of("5: a", "", "", "\n6: b")) {
                file.writeBytes(line + "\n");
                file.seek(file.length() + (100 << 20));
            }
        }
        assertThat(ReplicaDirAssembler.extentOf(ReplicaDirSource.scan(source)).nextVersion())
                .isEqualTo(6);
    }

    private void writeCheckpoint(String name, long version, long id) throws IOException {
        TestMetadataFiles.write(source.resolve(name), version, id, Map.of());
    }

    private void writeFile(String name, String text) throws IOException {
        Files.writeString(source.resolve(name), text);
    }
}
