package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.cluster.CurrentView;
import org.mfsha.agent.cluster.Views;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.node.status.NodeReport;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.StatusExamples;
import org.mfsha.node.status.TakeoverRecord;

final class LocalChunkserverTest {
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    /** Returns a status in which the last known takeover is that of m2. */
    private static Status withLeader(String leader) {
        var takeover = new TakeoverRecord(
                2,
                "m2",
                Optional.of("m1"),
                "switchover",
                START,
                Optional.of(START),
                List.of(),
                List.of(),
                0,
                true,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
        return StatusExamples.of("m1", Optional.of(leader), "", 2, List.of(), List.of())
                .withLastTakeover(Optional.of(takeover));
    }

    @Test
    void isNeededInTheFirstSixSecondsOfTheNewMaster() {
        assertThat(LocalChunkserver.isNeeded(withLeader("m2"), START.plusMillis(5_900)))
                .isTrue();
        assertThat(LocalChunkserver.isNeeded(withLeader("m2"), START.plusSeconds(6)))
                .isFalse();
    }

    @Test
    void isNeededWhileChunkserversRegister() {
        Status registering = StatusExamples.recovering(withLeader("m2"), StatusExamples.registering(20_000));

        assertThat(LocalChunkserver.isNeeded(registering, START.plusSeconds(20)))
                .isTrue();
    }

    @Test
    void isNeededUntilTheLeaderHasReportedItsTakeover() {
        assertThat(LocalChunkserver.isNeeded(withLeader("m3"), START.plusSeconds(600)))
                .isTrue();
    }

    @Test
    void doesNotWaitUnlessAnotherNodeIsTheLeader() {
        for (var view : List.of(Views.idle(Views.HOT), Views.leading(LeaderStage.SERVING))) {
            assertThat(LocalChunkserver.awaitDispensable(new CurrentView(view), () -> withLeader("m3")))
                    .isFalse();
        }
    }

    @Test
    void isNeededWhileTheReportOfTheLeaderIsMissing() {
        List<Problem> problems = List.of(NodeReport.missing("m2", "timed out"));
        Status status = StatusExamples.of("m1", Optional.of("m2"), "", 2, List.of(), problems)
                .withLastTakeover(withLeader("m2").lastTakeover());

        assertThat(LocalChunkserver.isNeeded(status, START.plusSeconds(20))).isTrue();
    }
}
