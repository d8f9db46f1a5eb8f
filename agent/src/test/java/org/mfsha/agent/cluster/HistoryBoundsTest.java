package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.takeover.lost.LostChange;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.status.TakeoverRecords;

final class HistoryBoundsTest {
    @TempDir
    private Path directory;

    private static TakeoverRecord takeover(long epoch) {
        return TakeoverRecords.of(epoch, "m1", Optional.of("m2"), "switchover", true);
    }

    private Path file() {
        return directory.resolve("history.jsonl");
    }

    private void write(long count) throws IOException {
        Files.write(
                file(),
                LongStream.rangeClosed(1, count)
                        .mapToObj(epoch -> RecordJson.toLine(takeover(epoch)))
                        .toList());
    }

    private static void grow(Path file, long bytes) throws IOException {
        try (var sparse = new RandomAccessFile(file.toFile(), "rw")) {
            sparse.setLength(bytes);
        }
    }

    @Test
    void keepsLatestOf30000TakeoversAndCountsAll() throws IOException {
        write(30_000);

        for (int start = 0; start < 2; start++) {
            var history = TakeoverHistory.open(directory);

            assertThat(history.all().size()).isBetween(900, 1_000);
            assertThat(history.last()).contains(takeover(30_000));
            assertThat(history.countsByReason()).isEqualTo(Map.of("switchover", 30_000L));
            assertThat(Files.size(file())).isLessThan(HistoryBounds.MAX_FILE_BYTES);
        }
    }

    @Test
    void runningAgentShortensHistoryAndIgnoresRepeatedReportOfForgottenTakeover() throws IOException {
        var history = TakeoverHistory.open(directory);
        LongStream.rangeClosed(1, 2_500).forEach(epoch -> history.add(takeover(epoch)));
        history.file().shortenIfDue(); // Waits for the background thread.
        history.add(takeover(1));

        assertThat(history.of(1)).isEmpty();
        assertThat(history.all().size()).isBetween(900, 1_000);
        assertThat(history.countsByReason()).isEqualTo(Map.of("switchover", 2_500L));
        assertThat(TakeoverHistory.open(directory).all()).isEqualTo(history.all());
    }

    @Test
    void forgottenTakeoverKeepsItsLostChanges() throws IOException {
        var history = TakeoverHistory.open(directory);
        history.add(TakeoverRecords.of(1, "m1", Optional.of("m2"), "forced", false));
        history.recordLoss(1, List.of(LostChange.unknown(7)));
        for (long epoch = 2; epoch < 50; epoch++) {
            history.addLost(epoch, List.of("x".repeat(100_000)), 1);
        }
        history.file().shortenIfDue();

        var reopened = TakeoverHistory.open(directory);
        assertThat(reopened.of(1)).isEmpty();
        assertThat(reopened.withLossesOf(1).orElseThrow().lostCount()).isEqualTo(1);
        assertThat(reopened.lostEntries(1, 0, 10)).hasSize(1);
        assertThat(reopened.withLossesOf(2).orElseThrow().lost()).hasSize(1);
    }

    @Test
    void takeoverWithLossOutlastsNewerOnesWithout() {
        TakeoverRecord loss =
                TakeoverRecords.of(0, "m1", Optional.of("m2"), "forced", false).withLost(List.of("a change"), 1);
        List<TakeoverRecord> all = LongStream.range(0, 1_000)
                .mapToObj(epoch -> epoch == 0 ? loss : takeover(epoch))
                .toList();

        assertThat(HistoryBounds.toForget(all)).isEqualTo(all.subList(1, 101));
    }

    @Test
    void keepsEveryListOfEntriesEvenIfItsTakeoverClaimsToHaveLostNothing() throws IOException {
        var history = TakeoverHistory.open(directory);
        for (long epoch = 1; epoch <= 30; epoch++) {
            history.add(takeover(epoch));
            history.recordLoss(epoch, List.of(LostChange.unknown(7)));
        }
        LongStream.rangeClosed(31, 1_100).forEach(epoch -> history.add(takeover(epoch)));
        history.file().shortenIfDue();

        var reopened = TakeoverHistory.open(directory);
        assertThat(reopened.of(1)).isEmpty();
        for (long epoch = 1; epoch <= 30; epoch++) {
            assertThat(reopened.withLossesOf(epoch)).isPresent();
            assertThat(reopened.lostEntries(epoch, 0, 10)).hasSize(1);
        }
    }

    @Test
    void hugeFileIsMovedToLostAndReportedAndItsLatestTakeoversAreRead() throws IOException {
        grow(file(), 400L << 20);
        try (var out = new RandomAccessFile(file().toFile(), "rw")) {
            out.seek(out.length());
            out.writeBytes(String.join("", Collections.nCopies(500_000, "{}\n")));
            out.writeBytes(RecordJson.toLine(takeover(5)) + "\n");
        }
        long size = Files.size(file());

        var history = TakeoverHistory.open(directory);

        assertThat(history.all()).containsExactly(takeover(5));
        assertThat(Files.size(file())).isLessThan(10_000);
        assertThat(directory.resolve("lost").toFile().listFiles())
                .singleElement()
                .matches(kept -> kept.length() == size);
        assertThat(history.problems()).map(Problem::id).containsExactly(ProblemId.LOST_TOO_LARGE);
    }

    @Test
    void unreadableFilesDoNotPreventTheStart() throws IOException {
        Files.createDirectory(file());
        Files.writeString(directory.resolve("lost"), "no directory");
        Files.writeString(directory.resolve("history-totals"), "rubbish");

        var history = TakeoverHistory.open(directory);
        history.add(takeover(1));

        assertThat(history.all()).hasSize(1);
    }
}
