package org.mfsha.node.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.history.Lineage;
import org.mfsha.node.storage.FileTrees;
import org.mfsha.node.storage.StoredData;
import org.mfsha.node.storage.progress.Progress;

/** The node's epoch 1 reached version 130, and epoch 2 continued from 100. Its entries from 150 on are not archived. */
class ArchiveCopyTest {
    private static final Lineage FIRST = ArchiveFixtures.lineage(1);
    private static final Lineage SECOND = ArchiveFixtures.lineage(1, 100);

    @TempDir
    private Path directory;

    private final List<String> warnings = new ArrayList<>();
    private Path data;
    private Archive backup;

    @BeforeEach
    void populateNode() throws IOException {
        data = directory.resolve("data");
        backup = new Archive(directory.resolve("backup"));
        archive(FIRST, 10, 130);
        archive(SECOND, 90, 150);
        serve(SECOND, 120, 160);
    }

    private void archive(Lineage lineage, long checkpoint, long next) throws IOException {
        Path replica = ArchiveFixtures.writeReplica(directory.resolve("000001"), lineage, checkpoint, next);
        new Archive(data.resolve("archive")).importReplica(ReplicaDirScanner.scan(replica, List.of(), Long.MAX_VALUE));
    }

    private void serve(Lineage lineage, long checkpoint, long next) {
        ArchiveFixtures.writeReplica(data.resolve("replicas/000003"), lineage, checkpoint, next);
    }

    private ArchiveCopy copy(Archive target) throws IOException {
        Catalogue node = Catalogue.ofNode(data);
        return new ArchiveCopy(target, node, node.timelineEndingAt(Optional.empty()), warnings::add);
    }

    private List<Path> update() throws IOException {
        return copy(backup).update(new Progress());
    }

    /** Asserts that the backup's newest range ends at a version, and has exactly the entries of a branch. */
    private void assertRestores(Optional<Long> epoch, Lineage lineage, long first, long next) throws IOException {
        Timeline timeline = backup.read().timelineEndingAt(epoch);
        assertThat(timeline.restorableRanges().getLast())
                .returns(first, Timeline.RestorableRange::first)
                .returns(next, Timeline.RestorableRange::last);
        var entries = new ByteArrayOutputStream();
        for (Timeline.Slice slice : timeline.slices(first, next)) {
            slice.segment().read(slice.from(), slice.until(), entry -> {
                entries.write(entry.bytes());
                return true;
            });
        }
        assertThat(entries.toString(StandardCharsets.US_ASCII))
                .isEqualTo(LongStream.range(first, next)
                        .mapToObj(version -> ArchiveFixtures.line(lineage, version))
                        .collect(Collectors.joining()));
    }

    private static void damage(Path file) throws IOException {
        byte[] content = Files.readAllBytes(file);
        content[content.length / 2] ^= 2;
        Files.write(file, content);
    }

    @Test
    void copiesAllBranchesAndTheEntriesThatAreNotArchived() throws IOException {
        assertThat(update()).hasSize(4);

        assertRestores(Optional.empty(), SECOND, 10, 160);
        assertRestores(Optional.of(1L), FIRST, 10, 130);
        assertThat(warnings).isEmpty();
    }

    @Test
    void addsEachEntryOnlyOnce() throws IOException {
        var _ = update();
        assertThat(update()).isEmpty();
        archive(SECOND, 120, 170);
        serve(SECOND, 120, 175);

        assertThat(update())
                .map(file -> file.getFileName().toString().substring(0, 35))
                .containsExactly("changelog-000000000160-000000000170", "changelog-000000000170-000000000175");
        assertRestores(Optional.empty(), SECOND, 10, 175);
    }

    @Test
    void leavesOutEntriesThatATakeoverHasDiscardedSince() throws IOException {
        var _ = update();
        Lineage third = ArchiveFixtures.lineage(1, 100, 155);
        serve(third, 120, 155);
        var _ = update();
        assertRestores(Optional.empty(), third, 10, 155);

        serve(third, 120, 158);
        var _ = update();
        assertRestores(Optional.empty(), third, 10, 158);
    }

    @Test
    void addsCheckpointAfterGapAndKeepsEarlierHistory() throws IOException {
        var _ = update();
        FileTrees.delete(data);
        serve(SECOND, 300, 310);

        var _ = update();

        assertRestores(Optional.empty(), SECOND, 300, 310);
        assertThat(backup.read().timelineEndingAt(Optional.empty()).checkpointFor(160))
                .isPresent();
    }

    @Test
    void replacesEachCorruptFileThatTheNewestVersionNeeds() throws IOException {
        for (Path file : update()) {
            damage(file);

            assertThat(update()).containsExactly(file);

            assertThat(warnings.getLast()).contains(file.toString(), ".corrupt");
            assertRestores(Optional.empty(), SECOND, 10, 160);
        }
    }

    @Test
    void usesTheReplicaInsteadOfCorruptFileOfTheNode() throws IOException {
        Path file = Catalogue.ofNode(data).archived().getLast().file();
        damage(file);

        var _ = update();

        assertThat(warnings).singleElement().asString().contains(file.toString());
        assertRestores(Optional.empty(), SECOND, 120, 160);
    }

    @Test
    void completesAfterInterruptionAtEveryWrite() throws IOException {
        var writes = new AtomicInteger();
        var _ = copy(new Archive(directory.resolve("count"), writes::incrementAndGet))
                .update(new Progress());
        assertThat(writes.get()).isGreaterThanOrEqualTo(4);
        for (int limit = 0; limit < writes.get(); limit++) {
            FileTrees.delete(backup.root());
            var left = new AtomicInteger(limit);
            var failing = new Archive(backup.root(), () -> {
                if (left.getAndDecrement() <= 0) {
                    throw new IOException("the disk is full");
                }
            });
            assertThatThrownBy(() -> copy(failing).update(new Progress())).hasMessageContaining("the disk is full");
            assertThat(backup.read().notes()).isEmpty();

            var _ = update();

            assertRestores(Optional.empty(), SECOND, 10, 160);
        }
        assertThat(warnings).isEmpty();
    }

    @Test
    void refusesAnotherClusterAndAnEarlierEpochWithoutChange() throws IOException {
        var _ = update();
        List<String> before = StoredData.snapshot(backup.root());
        FileTrees.delete(data);

        serve(ArchiveFixtures.lineage(160, 170), 160, 180); // A new cluster with the restored metadata.
        assertThatThrownBy(this::update).hasMessageContaining("holds the backup of another cluster");
        serve(FIRST, 10, 90);
        assertThatThrownBy(this::update).hasMessageContaining("has reached epoch 2, but this node only epoch 1");
        serve(SECOND, 120, 160);
        ArchiveFixtures.writeCheckpoint(data.resolve("replicas/000003/metadata.mfs.back"), 120, 77);
        assertThatThrownBy(this::update).hasMessageContaining("holds the backup of another cluster");

        assertThat(StoredData.snapshot(backup.root())).isEqualTo(before);
    }

    @Test
    void prunesOnlyWhatTheNodeNoLongerHasAndNeverByAWrongClock() throws IOException {
        archive(SECOND, 300, 310);
        serve(SECOND, 300, 310);
        ArchiveCopy first = copy(backup);
        var _ = first.update(new Progress());
        assertThat(first.prune(Instant.now(), 30, 1)).isZero();

        FileTrees.delete(data.resolve("archive"));
        ArchiveCopy second = copy(backup);
        var _ = second.update(new Progress());
        assertThat(second.prune(Instant.now().plus(Duration.ofDays(3_650)), 1_000, Long.MAX_VALUE))
                .isZero();
        assertThat(second.prune(Instant.now(), 0, 1)).isEqualTo(3);

        assertThat(backup.read().timelineEndingAt(Optional.empty()).restorableRanges())
                .hasSize(1);
        assertRestores(Optional.empty(), SECOND, 300, 310);
    }
}
