package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.agent.network.requests.InMemoryRequester;
import org.mfsha.agent.network.requests.RequestHandlers;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.EpochRecord.Reason;
import org.mfsha.core.history.Lineage;
import org.mfsha.moosefs.takeover.lost.LostChange;
import org.mfsha.node.status.AppendOutcome;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.RecoveryRecord;
import org.mfsha.node.status.RecoveryStatus;
import org.mfsha.node.status.RevertedChunks;
import org.mfsha.node.status.StatusExamples;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.status.TakeoverRecord.Phase;
import org.mfsha.node.status.TakeoverRecords;
import org.mfsha.node.testing.Await;

final class TakeoverHistoryTest {
    private static final List<Phase> PHASES = List.of(new Phase("preparing", 1_200), new Phase("announce", 30));
    private static final String LOST = "entry 7: removed \"a \\ b\u20ac\" in directory inode 1";

    private static final Instant AT = Instant.ofEpochMilli(1_700_000_000_123L);

    @TempDir
    private Path directory;

    private final RecoveryTracker tracker = new RecoveryTracker();
    private TakeoverHistory history;

    @BeforeEach
    void open() throws IOException {
        history = TakeoverHistory.open(directory);
    }

    @Test
    void newHistoryIsEmpty() {
        assertThat(history.all()).isEmpty();
        assertThat(history.last()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void logsDiscardedEntriesAsErrorOnlyIfClientsMayHaveSeenThem(boolean hasAllAcked) {
        history.add(TakeoverRecords.of(2, "a", Optional.of("b"), "lease-lost", hasAllAcked));
        List<Level> levels = new ArrayList<>();
        Logger log = Logger.getLogger(TakeoverHistory.class.getName());
        log.setFilter(message -> levels.add(message.getLevel()));
        try {
            history.recordLoss(2, List.of(new LostChange(7, 5, "ACCESS", Optional.empty(), Optional.empty(), "read")));
        } finally {
            log.setFilter(null);
        }

        assertThat(levels).containsOnly(hasAllAcked ? Level.INFO : Level.SEVERE);
    }

    @Test
    void takeoversSurviveARestart() throws IOException {
        TakeoverRecord first = record(1, PHASES, List.of());
        TakeoverRecord second = record(2, PHASES, List.of(LOST));
        history.add(second);
        history.add(first);
        open();

        assertThat(history.all()).containsExactly(first, second);
        assertThat(history.last()).contains(second);
    }

    @Test
    void doesNotWriteKnownTakeoverAgain() throws IOException {
        history.add(record(1, PHASES, List.of()));
        history.add(record(1, PHASES, List.of()));
        history.add(record(1, PHASES, List.of()));

        assertThat(Files.readAllLines(file())).hasSize(1);
    }

    @Test
    void takeoverFromPeerKeepsLocallyRecordedLostChanges() {
        history.addLost(5, List.of(LOST), 1);
        history.add(record(5, PHASES, List.of()));

        assertThat(history.last()).contains(record(5, PHASES, List.of(LOST)));
    }

    @Test
    void addsLostChangesToExistingTakeover() throws IOException {
        history.add(record(5, PHASES, List.of()));
        history.addLost(5, List.of(LOST), 1);
        history.addLost(5, List.of("another", LOST), 2);
        open();

        assertThat(history.last()).contains(record(5, PHASES, List.of(LOST, "another")));
    }

    @Test
    void persistsLostChangesOfUnknownTakeover() throws IOException {
        history.addLost(5, List.of(LOST), 1);
        open();

        assertThat(history.all().getLast().lost()).containsExactly(LOST);
    }

    @Test
    void listsFirstHundredLostChangesAndCountsAll() throws IOException {
        List<String> many = java.util.stream.IntStream.range(0, 300)
                .mapToObj(i -> "entry " + i)
                .toList();
        history.addLost(5, many, 300);
        history.addLost(5, many.subList(0, 10), 300);
        open();

        assertThat(history.all().getLast().lost()).isEqualTo(many.subList(0, 100));
        assertThat(history.all().getLast().lostCount()).isEqualTo(300);
    }

    @Test
    void nodeReportsOnlyItsOwnTakeoverAndOmitsLostChanges() {
        TakeoverRecord takeover = record(5, PHASES, List.of(LOST));
        history.add(takeover);

        assertThat(history.reportedBy(takeover.leader())).contains(record(5, PHASES, List.of()));
        assertThat(history.reportedBy("another")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"2, , true", "0, 2 chunk operations are unverified, false", ", any warning, false"})
    void onlyTheCountShowsUnverifiedChunks(Long count, String warning, boolean expected) {
        Map<String, Object> json = RecordJson.toMap(record(5, PHASES, List.of()));
        json.put("startedAt", Instant.now().toString());
        json.put("unverifiedChunks", count);
        json.put("warning", warning);
        history.add(RecordJson.read(TakeoverRecord.class, json));

        assertThat(history.hasRecentUnverifiedChunks()).isEqualTo(expected);
    }

    private static TakeoverRecord withAcceptances(long count, long harmless) {
        var chunks = new RevertedChunks(count, harmless, List.of(), Instant.now());
        return record(1, PHASES, List.of()).withOutcome(Optional.empty(), Optional.of(chunks));
    }

    @Test
    void acceptedChunksAreAProblemUntilTheLeaderReportsThemAsHarmless() throws IOException {
        List.of(withAcceptances(2, 0)).forEach(history::add);
        open();
        assertThat(history.problems()).hasSize(1);

        List.of(withAcceptances(2, 2), withAcceptances(2, 0)).forEach(history::add);
        open();
        assertThat(history.problems()).isEmpty();

        List.of(withAcceptances(3, 2), withAcceptances(2, 2)).forEach(history::add);
        assertThat(history.problems()).singleElement().asString().contains("copies of 1 chunks");
    }

    @Test
    void logIsCompleteFromTheLatestTakeoverThatMayHaveLostAcknowledgedEntries() {
        var node = new NodeId("m1");
        var lineage = new Lineage(List.of(
                new EpochRecord(1, node, 10, Reason.FIRST_START),
                new EpochRecord(2, node, 20, Reason.LEASE_LOST),
                new EpochRecord(3, node, 30, Reason.SWITCHOVER),
                new EpochRecord(4, node, EpochRecord.SAME_LOG, Reason.EPOCH_BUMP)));
        assertThat(history.completeFrom(lineage)).isEqualTo(30);

        history.add(takeover(1, true));
        history.add(takeover(2, false));
        history.add(takeover(3, true));

        assertThat(history.completeFrom(lineage)).isEqualTo(20);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void entriesThatAMissedTakeoverHasDiscardedAreLostOnlyIfItsRecordAdmitsThat(boolean hasAllAcked)
            throws IOException {
        TakeoverHistory peer = TakeoverHistory.open(Files.createDirectory(directory.resolve("peer")));
        peer.add(takeover(2, hasAllAcked));
        peer.add(takeover(3, true));
        peer.reportedBy("m1").ifPresent(history::add);
        var requester = new InMemoryRequester(new RequestHandlers().add(Requests.FETCH_TAKEOVER, peer::reply));

        new MissedTakeovers(history, requester).fetch(2, List.of(new NodeId("m1")));
        history.addLost(2, List.of(LOST), 1);

        Await.asserted(
                "the record",
                () -> assertThat(history.of(2).orElseThrow().leader()).isEqualTo("m1"));
        assertThat(history.problems()).hasSize(hasAllAcked ? 0 : 1);
    }

    private static TakeoverRecord takeover(long epoch, boolean hasAllAcked) {
        return TakeoverRecords.of(epoch, "m1", Optional.of("m2"), "lease-lost", hasAllAcked);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{", "null", "7", "[]", "{}", "{\"epoch\":\"x\"}", "{\"epoch\":1,\"leader\":null}"})
    void skipsCorruptLine(String line) throws IOException {
        history.add(record(1, PHASES, List.of()));
        Files.writeString(file(), line + "\n", StandardOpenOption.APPEND);
        history.add(record(2, PHASES, List.of()));
        open();

        assertThat(history.all()).containsExactly(record(1, PHASES, List.of()), record(2, PHASES, List.of()));
    }

    @Test
    void recordsARecoveryOnceWhenItCompletes() throws IOException {
        RecoveryStatus result = StatusExamples.recovered(Optional.of("no nft_ct"));
        history.add(record(5, PHASES, List.of()));
        report(5, StatusExamples.registering(1_000));
        assertThat(recovery(5)).isEmpty();

        report(5, result);
        report(5, result);
        history.add(record(5, PHASES, List.of()));
        open();

        assertThat(recovery(5)).contains(RecoveryRecord.of(result));
        assertThat(Files.readAllLines(file())).hasSize(2);
        assertThat(history.reportedBy(history.last().orElseThrow().leader())).contains(record(5, PHASES, List.of()));
    }

    @Test
    void recordsTheLatestReportWhenTheNextTakeoverInterruptsARecovery() {
        history.add(record(5, PHASES, List.of()));
        report(5, StatusExamples.registering(2_000));
        report(5, StatusExamples.registering(1_500)); // Reordered by the network.
        history.add(record(6, PHASES, List.of()));
        tracker.recordIn(history);

        assertThat(recovery(5).orElseThrow())
                .returns(false, RecoveryRecord::completed)
                .returns(2_000L, RecoveryRecord::durationMillis);
        assertThat(tracker.of(5)).isEmpty();
    }

    @Test
    void aLateReportDoesNotReplaceACompletedRecovery() {
        history.add(record(5, PHASES, List.of()));
        history.add(record(6, PHASES, List.of()));
        report(5, StatusExamples.recovered(Optional.empty()));
        report(5, StatusExamples.registering(1_000));

        assertThat(recovery(5).orElseThrow().completed()).isTrue();
    }

    @Test
    void recordsAReportThatArrivesBeforeItsTakeover() {
        report(5, StatusExamples.recovered(Optional.empty()));
        history.add(record(5, PHASES, List.of()));
        tracker.recordIn(history);

        assertThat(recovery(5)).isPresent();
    }

    @Test
    void loadsAFileWithoutRecoveries() throws IOException {
        Files.writeString(file(), """
                {"epoch":5,"leader":"a","reason":"switchover","startedAt":"2026-01-01T00:00:00Z",\
                "phases":[],"lost":[],"lostCount":0,"hasAllAcked":true}
                """);
        open();

        assertThat(recovery(5)).isEmpty();
    }

    private void report(long epoch, RecoveryStatus status) {
        tracker.accept(epoch, status);
        tracker.recordIn(history);
    }

    private Optional<RecoveryRecord> recovery(long epoch) {
        return history.of(epoch).orElseThrow().recovery();
    }

    private Path file() {
        return directory.resolve("history.jsonl");
    }

    private static TakeoverRecord record(long epoch, List<Phase> phases, List<String> lost) {
        return new TakeoverRecord(
                epoch,
                "a",
                Optional.of("b"),
                "lease-lost",
                AT,
                Optional.of(AT.plusMillis(500)),
                phases,
                lost,
                lost.size(),
                false,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    @Test
    void mountThatReturnsAfterTheRecoveryIsRemovedFromItsRecord() throws IOException {
        history.add(record(5, PHASES, List.of()));
        for (List<Long> absent : List.of(List.of(3L), List.<Long>of())) {
            var appends = new AppendOutcome(false, 0, List.of(), absent, Optional.empty());
            report(5, StatusExamples.recovered(Optional.empty(), Optional.of(appends)));
            open();

            assertThat(recovery(5).orElseThrow().appends()).contains(appends);
        }
    }
}
