package org.mfsha.node.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mfsha.node.archive.ArchiveFixtures.METADATA_ID;
import static org.mfsha.node.archive.ArchiveFixtures.START_SECONDS;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;

class TimelineTest {
    /** Epoch 2 branches off epoch 1 at version 100, and epoch 3 branches off epoch 2 at version 200. */
    private static final Lineage THREE_EPOCHS = ArchiveFixtures.lineage(1, 100, 200);

    @TempDir
    private Path directory;

    private final List<Segment> written = new ArrayList<>();

    @Test
    void joinsEntriesOfConsecutiveEpochs() {
        Timeline timeline =
                timeline(3, checkpoint(1, 10), entries(1, 10, 100), entries(2, 100, 200), entries(3, 200, 250));

        assertThat(ranges(timeline)).containsExactly("10-250");
        assertThat(slices(timeline, 10, 230)).containsExactly("1:10-100", "2:100-200", "3:200-230");
    }

    @Test
    void excludesDivergedEntriesOfFormerLeaderFromLaterEpochs() {
        // The leader of epoch 1 continued up to version 130, but its successor did not receive those entries: epoch 2
        // has different entries from version 100.
        Segment[] all = {checkpoint(1, 10), entries(1, 10, 130), entries(2, 100, 200)};

        assertThat(slices(timeline(2, all), 10, 200)).containsExactly("1:10-100", "2:100-200");
        assertThat(slices(timeline(1, all), 10, 130)).containsExactly("1:10-130");
        assertThat(catalogue(List.of(branch(2)), all).divergedEpochs(branch(2))).containsExactly(1L);
    }

    @Test
    void excludesCheckpointSavedByFormerLeaderAfterDivergence() {
        Segment[] all = {checkpoint(1, 10), checkpoint(1, 120), entries(1, 10, 130), entries(2, 100, 200)};

        assertThat(timeline(2, all).checkpoints()).containsExactly(all[0]);
        assertThat(timeline(1, all).checkpoints()).containsExactly(all[0], all[1]);
    }

    @Test
    void doesNotRestoreAcrossGapInEntries() {
        Timeline timeline = timeline(1, checkpoint(1, 10), entries(1, 10, 50), entries(1, 51, 90), checkpoint(1, 80));

        assertThat(ranges(timeline)).containsExactly("10-50", "80-90");
        assertThat(timeline.checkpointFor(50)).isPresent();
        assertThat(timeline.checkpointFor(51)).isEmpty();
        assertThat(timeline.checkpointFor(80)).isPresent();
    }

    @Test
    void handlesOverlappingSegments() {
        Timeline timeline = timeline(
                1, checkpoint(1, 10), entries(1, 10, 40), entries(1, 20, 30), entries(1, 25, 60), entries(1, 60, 61));

        assertThat(ranges(timeline)).containsExactly("10-61");
        assertThat(slices(timeline, 10, 61)).containsExactly("1:10-40", "1:40-60", "1:60-61");
    }

    @Test
    void ignoresCheckpointWithDifferentMetadataId() {
        var foreign = new Segment(99, 1, 40, 40, 1, 1, "000001", Path.of("foreign"));

        assertThat(timeline(1, checkpoint(1, 10), entries(1, 10, 90), foreign).checkpoints())
                .hasSize(1);
    }

    @Test
    void epochBumpContinuesLogOfPreviousEpoch() {
        var bumped = new Branch(
                METADATA_ID,
                new Lineage(List.of(
                        ArchiveFixtures.epoch(1, 1),
                        new EpochRecord(2, new NodeId("m1"), EpochRecord.SAME_LOG, EpochRecord.Reason.EPOCH_BUMP),
                        ArchiveFixtures.epoch(3, 100))));

        assertThat(bumped.epochOf(99)).isEqualTo(1);
        assertThat(bumped.epochOf(100)).isEqualTo(3);
        var timeline = new Timeline(bumped, List.of(checkpoint(1, 10), entries(1, 10, 120), entries(3, 100, 150)));
        assertThat(slices(timeline, 10, 150)).containsExactly("1:10-100", "3:100-150");
    }

    @Test
    void epochWithoutEntriesCausesNoGap() {
        var branch = new Branch(METADATA_ID, ArchiveFixtures.lineage(1, 100, 100));

        assertThat(branch.epochOf(100)).isEqualTo(3);
        var timeline = new Timeline(branch, List.of(checkpoint(1, 10), entries(1, 10, 100), entries(3, 100, 150)));
        assertThat(ranges(timeline)).containsExactly("10-150");
    }

    @Test
    void extendsTruncatedLineageWithOlderLineage() throws Exception {
        var tail = new Branch(METADATA_ID, new Lineage(THREE_EPOCHS.records().subList(1, 3)));
        Catalogue catalogue = catalogue(
                List.of(branch(2), tail),
                checkpoint(1, 10),
                entries(1, 10, 100),
                entries(2, 100, 200),
                entries(3, 200, 250));

        Timeline newest = catalogue.timelineEndingAt(Optional.empty());

        assertThat(newest.branch().lineage()).isEqualTo(THREE_EPOCHS);
        assertThat(ranges(newest)).containsExactly("10-250");
        assertThat(ranges(catalogue.timelineEndingAt(Optional.of(1L)))).containsExactly("10-100");
        assertThatThrownBy(() -> catalogue.timelineEndingAt(Optional.of(4L)))
                .hasMessageContaining("no data for epoch 4");
    }

    @Test
    void versionAtTimeIncludesAllEntriesOfThatSecondAndNoLaterOnes() throws Exception {
        addCheckpoint(10, 0);
        addEntries(10, "100 100 101 103 103 103 107");

        assertThat(versionAt(100)).isEqualTo(12);
        assertThat(versionAt(101)).isEqualTo(13);
        assertThat(versionAt(102)).isEqualTo(13);
        assertThat(versionAt(103)).isEqualTo(16);
        assertThat(versionAt(107)).isEqualTo(17);
        assertThat(versionAt(5000)).isEqualTo(17);
    }

    @Test
    void timeBetweenCheckpointAndFirstEntryResolvesToCheckpointVersion() throws Exception {
        addCheckpoint(10, 90);
        addEntries(10, "100 101");

        assertThat(versionAt(90)).isEqualTo(10);
        assertThat(versionAt(99)).isEqualTo(10);
        assertThatThrownBy(() -> versionAt(89))
                .hasMessageContaining("the state at " + Timestamps.format(START_SECONDS + 89)
                        + " cannot be restored; restorable versions")
                .hasMessageContaining("up to epoch 1: 10 to 12 (" + Timestamps.format(START_SECONDS + 90));
    }

    @Test
    void errorForTimeInsideGapListsAdjacentRestorableRanges() throws Exception {
        addCheckpoint(10, 0);
        addEntries(10, "100 101");
        addCheckpoint(20, 150);
        addEntries(20, "160 161");

        assertThat(versionAt(100)).isEqualTo(11);
        assertThat(versionAt(150)).isEqualTo(20);
        assertThat(versionAt(160)).isEqualTo(21);
        assertThatThrownBy(() -> versionAt(120))
                .hasMessageContaining(Timestamps.format(START_SECONDS + 101) + "), 20 to 22 ("
                        + Timestamps.format(START_SECONDS + 150));
    }

    @Test
    void excludesAndDetectsEntriesWithOutOfOrderTimestamps() throws Exception {
        addCheckpoint(10, 0);
        addEntries(10, "100 200");
        addEntries(12, "90 210");

        assertThat(versionAt(150)).isEqualTo(11);
        var timeline = new Timeline(branch(1), written);
        assertThat(timeline.isOutOfOrder(11, START_SECONDS + 150)).isTrue();
        assertThat(timeline.isOutOfOrder(11, START_SECONDS + 80)).isFalse();
    }

    @Test
    void selectsNewestCheckpointAtOrBeforeVersion() {
        Timeline timeline = timeline(1, checkpoint(1, 10), checkpoint(1, 12), entries(1, 10, 14));

        assertThat(timeline.checkpointFor(11)).get().returns(10L, Segment::first);
        assertThat(timeline.checkpointFor(12)).get().returns(12L, Segment::first);
        assertThat(timeline.checkpointFor(14)).get().returns(12L, Segment::first);
        assertThat(timeline.notRestorable("version 15"))
                .hasMessageContaining("version 15 cannot be restored; restorable versions up to epoch 1: 10 to 14");
    }

    private long versionAt(long second) throws IOException {
        return new Timeline(branch(1), written).versionAt(START_SECONDS + second);
    }

    private static Branch branch(long epoch) {
        return new Branch(METADATA_ID, THREE_EPOCHS.upTo(epoch));
    }

    private static Timeline timeline(long epoch, Segment... segments) {
        return new Timeline(branch(epoch), List.of(segments));
    }

    private static Catalogue catalogue(List<Branch> branches, Segment... segments) {
        return new Catalogue(Path.of("archive"), List.of(segments), branches, List.of(), List.of());
    }

    private static Segment checkpoint(long epoch, long version) {
        return new Segment(
                METADATA_ID,
                epoch,
                version,
                version,
                START_SECONDS + version,
                START_SECONDS + version,
                "000001",
                Path.of("checkpoint-" + version));
    }

    private static Segment entries(long epoch, long first, long next) {
        return new Segment(
                METADATA_ID,
                epoch,
                first,
                next,
                START_SECONDS + first,
                START_SECONDS + next - 1,
                "000001",
                Path.of("changes"));
    }

    private void addCheckpoint(long version, long second) {
        written.add(new Segment(
                METADATA_ID,
                1,
                version,
                version,
                START_SECONDS + second,
                START_SECONDS + second,
                "000001",
                Path.of("base")));
    }

    /** Adds a segment with one entry for each timestamp in the space-separated list {@code seconds}. */
    private void addEntries(long first, String seconds) throws IOException {
        List<Long> times =
                Arrays.stream(seconds.split(" ", -1)).map(Long::valueOf).toList();
        var text = new StringBuilder();
        for (int i = 0; i < times.size(); i++) {
            text.append(first + i)
                    .append(": ")
                    .append(START_SECONDS + times.get(i))
                    .append("|ACCESS(1)\n");
        }
        Path file = Files.writeString(directory.resolve("changelog-" + first), text, StandardCharsets.ISO_8859_1);
        LongSummaryStatistics all = times.stream().mapToLong(Long::longValue).summaryStatistics();
        written.add(new Segment(
                METADATA_ID,
                1,
                first,
                first + times.size(),
                START_SECONDS + all.getMin(),
                START_SECONDS + all.getMax(),
                "000001",
                file));
    }

    private static List<String> ranges(Timeline timeline) {
        return timeline.restorableRanges().stream()
                .map(range -> range.first() + "-" + range.last())
                .toList();
    }

    private static List<String> slices(Timeline timeline, long from, long until) {
        return timeline.slices(from, until).stream()
                .map(slice -> slice.segment().epoch() + ":" + slice.from() + "-" + slice.until())
                .toList();
    }
}
