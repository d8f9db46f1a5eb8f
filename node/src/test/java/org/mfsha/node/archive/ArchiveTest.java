package org.mfsha.node.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.history.Lineage;

class ArchiveTest {
    private static final Lineage LINEAGE = ArchiveFixtures.lineage(1);

    @TempDir
    private Path directory;

    private Timeline replica;
    private Archive archive;

    @BeforeEach
    void setUp() throws IOException {
        replica = createReplica("000001", 2000);
        archive = new Archive(directory.resolve("archive"));
    }

    @Test
    void importArchivesCheckpointAndEntriesWithLineageVersionsAndTimes() throws IOException {
        assertThat(archive.importReplica(replica)).isTrue();

        Catalogue catalogue = archive.read();

        assertThat(catalogue.problems()).isEmpty();
        assertThat(catalogue.branches()).containsExactly(new Branch(ArchiveFixtures.METADATA_ID, LINEAGE));
        assertThat(catalogue.segments()).hasSize(2).allMatch(Segment::isArchived);
        assertThat(catalogue.segments().getFirst())
                .returns(true, Segment::isCheckpoint)
                .returns(10L, Segment::first)
                .returns(replica.checkpoints().getFirst().latest(), Segment::latest);
        assertThat(lastSegment())
                .returns(10L, Segment::first)
                .returns(2000L, Segment::next)
                .returns(ArchiveFixtures.START_SECONDS + 10, Segment::earliest)
                .returns(ArchiveFixtures.START_SECONDS + 1999, Segment::latest)
                .returns("000001", Segment::replicaName);
        assertThat(readEntries(10, 2000))
                .hasSize(1990)
                .startsWith(ArchiveFixtures.line(LINEAGE, 10))
                .endsWith(ArchiveFixtures.line(LINEAGE, 1999));
        assertThat(readEntries(1990, 1995)).hasSize(5).startsWith(ArchiveFixtures.line(LINEAGE, 1990));
    }

    @Test
    void splitsEntriesIntoTwoFilesWhenPerFileLimitIsExceeded() throws IOException {
        long next = 10 + Archive.ENTRIES_PER_FILE + 5;

        archive.importReplica(createReplica("000002", next));

        assertThat(archive.read().segments()).hasSize(3).last().returns(next - 5, Segment::first);
        assertThat(archive.read().timelineOf(replica.branch()).contiguousEnd(10))
                .isEqualTo(next);
    }

    @Test
    void doesNotImportAlreadyArchivedEntriesAgain() throws IOException {
        archive.importReplica(replica);
        List<String> before = fileNames();

        assertThat(archive.importReplica(createReplica("000002", 1500))).isTrue();

        assertThat(fileNames()).isEqualTo(before);
    }

    @Test
    void ignoresAndReplacesUnfinishedFileLeftByCrash() throws IOException {
        archive.importReplica(replica);
        Files.copy(lastSegment().file(), archive.root().resolve("unfinished"));
        Files.delete(lastSegment().file());

        assertThat(archive.read().segments()).hasSize(1);
        assertThat(archive.importReplica(replica)).isTrue();

        assertThat(fileNames()).hasSize(4).doesNotContain("unfinished");
    }

    @Test
    void ignoresDirectoryLeftByCrashDuringDeletion() throws IOException {
        archive.importReplica(replica);
        Files.move(lastSegment().file().getParent(), archive.root().resolve("unfinished"));

        assertThat(archive.read().segments()).isEmpty();
        assertThat(archive.importReplica(replica)).isTrue();

        assertThat(fileNames()).hasSize(4);
    }

    @Test
    void failedWriteLeavesNoFiles() throws IOException {
        var beyondEnd = new Timeline.Slice(replica.segments().getLast(), 10, 2001);

        assertThatThrownBy(() -> archive.add(beyondEnd, replica.branch()))
                .hasMessageContaining("changelog entry 2000 is missing");

        assertThat(fileNames()).containsExactly("format");
    }

    @Test
    void epochWithCorruptLineageFileIsStillUsableThroughLaterLineage() throws IOException {
        archive.importReplica(replica);
        Path lineage = lastSegment().file().resolveSibling("lineage");
        Files.writeString(lineage, Files.readString(lineage).replace("m1", "m9"));
        var next = new Branch(ArchiveFixtures.METADATA_ID, ArchiveFixtures.lineage(1, 1000));

        Catalogue catalogue = archive.read();

        assertThat(catalogue.problems()).singleElement().asString().contains(lineage + ": file is corrupt");
        assertThat(catalogue.timelineOf(next).contiguousEnd(10)).isEqualTo(1000);
    }

    @Test
    void detectsFlippedBitsTruncationAndMissingFile() throws IOException {
        archive.importReplica(replica);
        Segment segment = lastSegment();
        byte[] intact = Files.readAllBytes(segment.file());
        List<String> expected = readEntries(10, 2000);

        for (int bit = 0; bit < intact.length * 8; bit += bit < 64 ? 1 : intact.length / 10) {
            byte[] flipped = intact.clone();
            flipped[bit / 8] ^= (byte) (1 << (bit % 8));
            Files.write(segment.file(), flipped);
            try {
                assertThat(readEntries(10, 2000))
                        .as("an undetected flip of bit %d must not change the content", bit)
                        .isEqualTo(expected);
                assertThat(bit / 8)
                        .as("undetected flips occur only in the header")
                        .isLessThan(6);
            } catch (Segment.CorruptSegmentException e) {
                assertThat(e).hasMessageContaining(segment.file().toString());
            }
        }
        for (int bytes : List.of(0, 5, intact.length / 2, intact.length - 1)) {
            Files.write(segment.file(), Arrays.copyOf(intact, bytes));
            assertThatThrownBy(segment::check)
                    .as("%d bytes", bytes)
                    .isInstanceOf(Segment.CorruptSegmentException.class);
        }
        Files.delete(segment.file());
        assertThatThrownBy(segment::check).hasMessageContaining("file no longer exists");
    }

    @Test
    void detectsCheckpointThatDoesNotMatchItsFileName() throws IOException {
        archive.importReplica(replica);
        Segment checkpoint = archive.read().segments().getFirst();
        Path renamed =
                Path.of(checkpoint.file().toString().replace("checkpoint-000000000010-", "checkpoint-000000000011-"));
        Files.move(checkpoint.file(), renamed);

        assertThatThrownBy(archive.read().segments().getFirst()::check)
                .hasMessageContaining(
                        renamed + ": the checkpoint header does not match the expected version and metadata id");
    }

    @Test
    void removingAllSegmentsLeavesEmptyArchiveDirectory() throws IOException {
        archive.importReplica(replica);

        for (Segment segment : archive.read().segments()) {
            archive.remove(segment.file());
        }
        archive.removeEmpty();

        assertThat(Archive.list(archive.root())).containsExactly(archive.root().resolve("format"));
    }

    @Test
    void damagedNodeIsListedUpToTheFirstEntryThatNoFileHas() throws IOException {
        Path node = directory.resolve("node");
        Path replicaDir = ArchiveFixtures.writeReplica(node.resolve("replicas/000001"), LINEAGE, 10, 30);
        Path leaderLog = Files.createDirectory(node.resolve("leader-log")).resolve("epoch-000001.mfs");
        ArchiveFixtures.writeChangelog(leaderLog, LINEAGE, 15, 40);
        zero(replicaDir.resolve("changelog.0.mfs"), 20);
        zero(leaderLog, 15);
        zero(leaderLog, 35);

        Catalogue catalogue = Catalogue.ofPossiblyDamagedNode(node);

        Timeline timeline = catalogue.timelineEndingAt(Optional.empty());
        assertThat(timeline.end()).isEqualTo(35);
        assertThat(catalogue.problems()).hasSize(1);
        List<Long> versions = new ArrayList<>();
        for (Timeline.Slice slice : timeline.slices(10, 35)) {
            slice.segment().read(slice.from(), slice.until(), entry -> versions.add(entry.version()));
        }
        assertThat(versions).hasSize(25);
    }

    private static void zero(Path changelog, long version) throws IOException {
        Files.writeString(
                changelog, Files.readString(changelog).replace(ArchiveFixtures.line(LINEAGE, version), "\0\0\n"));
    }

    /** Creates a replica with a checkpoint at version 10 and the entries from 10 up to {@code next}, exclusive. */
    private Timeline createReplica(String name, long next) throws IOException {
        Path files = ArchiveFixtures.writeReplica(directory.resolve(name), LINEAGE, 10, next);
        return ReplicaDirScanner.scan(files, List.of(), Long.MAX_VALUE);
    }

    private Segment lastSegment() throws IOException {
        return archive.read().segments().getLast();
    }

    private List<String> readEntries(long from, long until) throws IOException {
        List<String> lines = new ArrayList<>();
        lastSegment().read(from, until, entry -> lines.add(new String(entry.bytes(), StandardCharsets.ISO_8859_1)));
        return lines;
    }

    private List<String> fileNames() throws IOException {
        try (Stream<Path> files = Files.walk(archive.root())) {
            return files.filter(Files::isRegularFile)
                    .map(file -> file.getFileName().toString())
                    .sorted()
                    .toList();
        }
    }
}
