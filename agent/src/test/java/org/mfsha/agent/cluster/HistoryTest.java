package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.agent.peer.PeerMessage.RecoveryReport;
import org.mfsha.agent.status.RecoveryRecord;
import org.mfsha.agent.status.RecoveryStatus;
import org.mfsha.agent.status.StatusExamples;
import org.mfsha.agent.status.TakeoverRecord;
import org.mfsha.agent.status.TakeoverRecord.Phase;

final class HistoryTest {
    private static final List<Phase> PHASES = List.of(new Phase("preparing", 1_200), new Phase("announce", 30));
    private static final String LOST = "change 7: removed \"a \\ b\u20ac\" in directory inode 1";

    private static final Instant AT = Instant.ofEpochMilli(1_700_000_000_123L);

    @TempDir
    private Path directory;

    private final RecoveryTracker tracker = new RecoveryTracker();
    private History history;

    @BeforeEach
    void open() throws IOException {
        history = History.open(directory);
    }

    @Test
    void aClusterThatJustBeganHasNoHistory() {
        assertThat(history.all()).isEmpty();
        assertThat(history.last()).isEmpty();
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
    void whatIsKnownAlreadyIsNotWrittenAgain() throws IOException {
        history.add(record(1, PHASES, List.of()));
        history.add(record(1, PHASES, List.of()));
        history.addTold(List.of(History.told(record(1, PHASES, List.of()))));

        assertThat(Files.readAllLines(file())).hasSize(1);
    }

    @Test
    void whatAnotherNodeTellsIsKnownHereToo() {
        history.addTold(List.of(History.told(record(5, PHASES, List.of()))));

        assertThat(history.last()).contains(record(5, PHASES, List.of()));
    }

    @Test
    void aToldTakeoverDoesNotHideWhatWasLostWithIt() {
        history.addLost(5, List.of(LOST), 1);
        history.addTold(List.of(History.told(record(5, PHASES, List.of()))));

        assertThat(history.last()).contains(record(5, PHASES, List.of(LOST)));
    }

    @Test
    void lossesFoundLaterAreAddedToTheirTakeover() throws IOException {
        history.add(record(5, PHASES, List.of()));
        history.addLost(5, List.of(LOST), 1);
        history.addLost(5, List.of("another", LOST), 2);
        open();

        assertThat(history.last()).contains(record(5, PHASES, List.of(LOST, "another")));
    }

    @Test
    void lossesOfATakeoverNobodyToldOfAreKept() throws IOException {
        history.addLost(5, List.of(LOST), 1);
        open();

        assertThat(history.all().getLast().lost()).containsExactly(LOST);
    }

    @Test
    void ofManyLossesTheFirstHundredAreNamedAndAllAreCounted() throws IOException {
        List<String> many = java.util.stream.IntStream.range(0, 300)
                .mapToObj(i -> "change " + i)
                .toList();
        history.addLost(5, many, 300);
        history.addLost(5, many.subList(0, 10), 300);
        open();

        assertThat(history.all().getLast().lost()).isEqualTo(many.subList(0, 100));
        assertThat(history.all().getLast().lostCount()).isEqualTo(300);
    }

    @Test
    void aFileOfAnEarlierVersionIsRead() throws IOException {
        Files.writeString(file(), """
                {"epoch":1,"leader":"b","previousLeader":"","reason":"first","startedAt":1700000000123,"listeningAt":0,\
                "phases":[],"lost":[],"lostCount":0}
                {"epoch":5,"leader":"a","previousLeader":"b","reason":"lease-lost","startedAt":1700000000123,\
                "listeningAt":1700000000623,"phases":[{"name":"preparing","micros":1200},{"name":"announce","micros":30}],\
                "lost":[],"lostCount":0}
                """);
        open();

        assertThat(history.all())
                .containsExactly(
                        new TakeoverRecord(
                                1,
                                "b",
                                Optional.empty(),
                                "first",
                                AT,
                                Optional.empty(),
                                List.of(),
                                List.of(),
                                0,
                                false,
                                Optional.empty()),
                        record(5, PHASES, List.of()));
    }

    @Test
    void aTakeoverIsToldWithoutItsLosses() {
        assertThat(History.told(record(5, PHASES, List.of(LOST))))
                .doesNotContain("removed")
                .contains("preparing");
    }

    @Test
    void aUsualTakeoverIsShortEnoughToBeTold() {
        List<Phase> many = java.util.stream.IntStream.range(0, 9)
                .mapToObj(i -> new Phase("open-gate-to-listening" + i, 1_000_000))
                .toList();
        String name = "x".repeat(32);
        var record = new TakeoverRecord(
                1_000_000,
                name,
                Optional.of(name),
                "master-lost",
                AT,
                Optional.of(AT),
                many,
                List.of(),
                0,
                false,
                Optional.empty());

        assertThat(History.told(record)).hasSizeLessThanOrEqualTo(800);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{", "null", "7", "[]", "{}", "{\"epoch\":\"x\"}", "{\"epoch\":1,\"leader\":null}"})
    void aDamagedLineIsLeftOut(String line) throws IOException {
        history.add(record(1, PHASES, List.of()));
        Files.writeString(file(), line + "\n", StandardOpenOption.APPEND);
        history.add(record(2, PHASES, List.of()));
        open();

        assertThat(history.all()).containsExactly(record(1, PHASES, List.of()), record(2, PHASES, List.of()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{", "null", "{}", "{\"epoch\":1}"})
    void nonsenseFromAnotherNodeIsLeftOut(String json) {
        history.addTold(List.of(json));

        assertThat(history.all()).isEmpty();
    }

    @Test
    void recordsARecoveryOnceWhenItCompletes() throws IOException {
        RecoveryStatus result = StatusExamples.recovered(Optional.of("no nft_tproxy"));
        history.add(record(5, PHASES, List.of()));
        report(5, StatusExamples.registering(1_000));
        assertThat(recovery(5)).isEmpty();

        report(5, result);
        report(5, result);
        history.addTold(List.of(History.told(record(5, PHASES, List.of()))));
        open();

        assertThat(recovery(5)).contains(RecoveryRecord.of(result));
        assertThat(Files.readAllLines(file())).hasSize(2);
        assertThat(History.told(history.last().orElseThrow())).doesNotContain("recovery");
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
                "phases":[],"lost":[],"lostCount":0,"complete":true}
                """);
        open();

        assertThat(recovery(5)).isEmpty();
    }

    private void report(long epoch, RecoveryStatus status) {
        tracker.accept(new RecoveryReport(epoch, status));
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
                Optional.empty());
    }
}
