package org.mfsha.node.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.node.storage.StoredData;

/** Opens the archives of {@link StoredData}. {@link StoredArchiveIT} restores from them. */
class StoredArchiveTest {
    @TempDir
    private Path directory;

    @ParameterizedTest
    @CsvSource({"0.7.0/standby/archive, 53", "0.8.0/backup, 53", "oldest-archive, 30"})
    void readsEveryFileOfArchive(String name, long end) throws IOException {
        Catalogue catalogue = Catalogue.ofCopy(StoredData.ROOT.resolve(name));

        assertThat(catalogue.notes()).isEmpty();
        Timeline timeline = catalogue.timelineEndingAt(Optional.empty());
        assertThat(timeline.branch().epoch()).isEqualTo(3);
        assertThat(timeline.restorableRanges())
                .extracting(Timeline.RestorableRange::first, Timeline.RestorableRange::last)
                .containsExactly(tuple(2L, end));
        for (Segment segment : catalogue.segments()) {
            segment.check();
        }
    }

    @Test
    void archivedEntriesEqualThoseOfTheReplica() throws IOException {
        Path data = StoredData.ROOT.resolve("0.7.0/standby");
        var entries = new ByteArrayOutputStream();

        for (Timeline.Slice slice :
                Catalogue.ofCopy(data).timelineEndingAt(Optional.empty()).slices(2, 53)) {
            slice.segment().read(slice.from(), slice.until(), entry -> {
                entries.write(entry.bytes());
                return true;
            });
        }

        assertThat(data.resolve("replicas/000003/changelog.0.mfs")).hasBinaryContent(entries.toByteArray());
    }

    @Test
    void readsReplicaWithLeaderLogUpToItsQuarantineMarker() throws IOException {
        Catalogue catalogue = Catalogue.ofNode(StoredData.ROOT.resolve("0.7.0/former-leader"));

        assertThat(catalogue.unknown()).isEmpty();
        assertThat(catalogue.timelineEndingAt(Optional.empty()).restorableEnd()).isEqualTo(50);
    }

    @Test
    void reportsAndKeepsUnknownEntries() throws IOException {
        Path root = StoredData.copy("0.7.0/standby", directory).resolve("archive");
        Path segment = Files.writeString(root.resolve("epoch-000003-7727342726851103668/delta-53-60.zst"), "new");
        Path lineage = Files.writeString(
                Files.createDirectory(root.resolve("branch-4")).resolve("lineage"), "new");
        var archive = new Archive(root);

        archive.removeEmpty();

        assertThat(archive.read().unknown()).containsExactly(lineage.getParent(), segment);
        assertThat(archive.read().notes()).hasSize(2).allMatch(note -> note.contains("this name is unknown"));
        assertThat(lineage).exists();
    }

    @Test
    void neitherReadsNorChangesNewerFormat() throws IOException {
        Path data = StoredData.copy("0.7.0/standby", directory);
        var archive = new Archive(data.resolve("archive"));
        Timeline timeline = Catalogue.ofNode(data).timelineEndingAt(Optional.empty());
        Files.writeString(data.resolve("archive/format"), "2\n");
        List<String> before = StoredData.snapshot(data);

        assertThatThrownBy(archive::read).hasMessageContaining("has format 2");
        assertThatThrownBy(archive::lockShared).hasMessageContaining("has format 2");
        assertThatThrownBy(() -> archive.add(timeline.checkpoints().getLast(), timeline.branch()))
                .hasMessageContaining("has format 2");
        assertThat(StoredData.snapshot(data)).isEqualTo(before);
    }

    @Test
    void recordsFormatWithTheNextFile() throws IOException {
        Timeline timeline =
                Catalogue.ofNode(StoredData.ROOT.resolve("0.7.0/standby")).timelineEndingAt(Optional.empty());

        new Archive(directory).add(timeline.checkpoints().getLast(), timeline.branch());

        assertThat(directory.resolve("format")).hasContent("1");
        assertThat(new Archive(directory).read().notes()).isEmpty();
    }
}
