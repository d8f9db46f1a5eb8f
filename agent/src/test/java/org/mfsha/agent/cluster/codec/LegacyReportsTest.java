package org.mfsha.agent.cluster.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.agent.cluster.PeerStatuses;
import org.mfsha.agent.cluster.status.NodeReport;
import org.mfsha.agent.cluster.status.NodeReport.Serving;
import org.mfsha.agent.cluster.status.Problem;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.cluster.status.RevertedChunks;
import org.mfsha.agent.cluster.status.Role;
import org.mfsha.agent.cluster.status.StatusExamples;
import org.mfsha.agent.cluster.status.TakeoverRecord;
import org.mfsha.core.history.Position;

final class LegacyReportsTest {
    private static final NodeReport EMPTY = NodeReport.of(List.of());
    private static final PeerMessage.Heartbeat HEARTBEAT =
            new PeerMessage.Heartbeat(7, PeerStatuses.of(Role.LEADER, new Position(1, 1)));

    private static NodeReport throughDatagrams(NodeReport sent) throws IOException {
        NodeReport received = EMPTY;
        for (var message : LegacyReports.split("m1", HEARTBEAT, PeerStatuses.healthWith(sent.problems()), sent)) {
            if (PeerCodec.decode(PeerCodec.encode(message)) instanceof PeerMessage.Legacy part) {
                received = LegacyReports.merge("m1", received, part);
            }
        }
        return received;
    }

    @Test
    void datagramsCarryEveryFactThatTheOldReleaseReads() throws IOException {
        List<TakeoverRecord.Phase> many = IntStream.range(0, 14)
                .mapToObj(i -> new TakeoverRecord.Phase("open-gate-to-listening" + i, 1_000_000))
                .toList();
        String name = "x".repeat(32);
        var record = new TakeoverRecord(
                1_000_000,
                name,
                Optional.of(name),
                "master-lost",
                Instant.EPOCH,
                Optional.of(Instant.EPOCH),
                many,
                List.of(),
                0,
                false,
                Optional.empty(),
                Optional.of("w".repeat(200)),
                Optional.of(new RevertedChunks(
                        100_000, Optional.of(99_999L), Collections.nCopies(9, 4_000_000_000L), Instant.EPOCH)),
                Optional.of(1_000L));

        var sent = new NodeReport(
                List.of(ProblemId.VIRTUAL_IP_UNREACHABLE.problem("m2", "any wording", "")),
                NodeReport.NotReady.of("", "it is loading"),
                List.of("10.0.0.1:9420", "10.0.0.1:9421"),
                List.of(new NodeReport.Setting("SYNCHRONOUS", "strict")),
                Optional.empty(),
                Optional.of(record),
                Optional.of(new Serving(5, StatusExamples.registering(1_000), Optional.empty())));

        NodeReport received = throughDatagrams(sent);

        assertThat(received)
                .returns(sent.notReady(), NodeReport::notReady)
                .returns(sent.settings(), NodeReport::settings)
                .returns(sent.serving(), NodeReport::serving);
        assertThat(received.problems().getFirst().text())
                .contains(" gets no reply from 10.0.0.1:9420 and 10.0.0.1:9421,");
        TakeoverRecord takeover = received.takeover().orElseThrow();
        assertThat(takeover.warning()).isEqualTo(record.warning());
        assertThat(takeover.reverted()).isEqualTo(record.reverted());
        assertThat(takeover.phases().stream()
                        .mapToLong(TakeoverRecord.Phase::micros)
                        .sum())
                .isEqualTo(14_000_000);
    }

    @Test
    void fullListKeepsDegradationsAndUrgentProblemsAndCountsAsIncomplete() throws IOException {
        List<Problem> problems = Stream.of(
                        ProblemId.MASTER_TERMINATED,
                        ProblemId.DISK_SPACE_LOW,
                        ProblemId.TASK_FAILED,
                        ProblemId.CHUNKS_ENDANGERED,
                        ProblemId.SLOW_DISK)
                .map(id -> id.problem("m1", "summary", "remedy"))
                .toList();

        assertThat(throughDatagrams(NodeReport.of(problems)).problems())
                .map(Problem::id)
                .containsExactly(
                        ProblemId.SLOW_DISK,
                        ProblemId.CHUNKS_ENDANGERED,
                        ProblemId.DISK_SPACE_LOW,
                        ProblemId.REPORT_MISSING,
                        ProblemId.MASTER_TERMINATED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{", "null", "{}", "{\"epoch\":1}"})
    void rejectsInvalidTakeover(String json) {
        var message = new PeerMessage.LegacyHeartbeat(HEARTBEAT, "", json);

        assertThatThrownBy(() -> LegacyReports.merge("m1", EMPTY, message))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
