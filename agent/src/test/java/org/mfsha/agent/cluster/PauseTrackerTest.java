package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.network.messages.PauseNotice;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.PauseView;
import org.mfsha.linux.BootClock;
import org.mfsha.node.status.NodeReport;
import org.mfsha.node.status.PauseStatus;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

final class PauseTrackerTest {
    private static final NodeId A = new NodeId("a");
    private static final NodeId B = new NodeId("b");

    private Optional<PauseView> localPause = Optional.empty();
    private final PauseTracker tracker = new PauseTracker(() -> localPause);

    private static PauseNotice notice(PauseView.Phase phase, boolean renewed, String problem) {
        return new PauseNotice(phase, A, 600_000, "root@b: a new switch", renewed, problem);
    }

    private void setLocalPause(PauseView.Phase phase) {
        localPause = Optional.of(new PauseView(
                phase,
                A,
                BootClock.nanos() + TimeUnit.MINUTES.toNanos(20),
                "root@b: a new switch",
                true,
                Optional.empty()));
    }

    private Optional<String> problem() {
        return tracker.status().flatMap(PauseStatus::problem);
    }

    @Test
    void reportsNothingWithoutPause() {
        assertThat(tracker.localNotice()).isEmpty();
        assertThat(tracker.status()).isEmpty();
    }

    @Test
    void reportsLocalPauseWithRemainingTime() {
        setLocalPause(PauseView.Phase.PAUSED);

        assertThat(tracker.localNotice().orElseThrow().remainingMillis()).isBetween(1_100_000L, 1_200_000L);
        assertThat(tracker.status().map(PauseStatus::phase)).contains(PauseView.Phase.PAUSED);
        assertThat(problem()).isEmpty();
    }

    @Test
    void prefersNoticeFromLeaderOverNoticeFromVoter() {
        setLocalPause(PauseView.Phase.VOTER_PAUSED);
        tracker.accept(B, notice(PauseView.Phase.VOTER_PAUSED, false, ""));
        tracker.accept(A, notice(PauseView.Phase.PAUSED, true, ""));

        assertThat(tracker.status().map(PauseStatus::phase)).contains(PauseView.Phase.PAUSED);
    }

    @Test
    void warnsThatUnreachablePausedLeaderMayStillBeServing() {
        tracker.accept(B, notice(PauseView.Phase.VOTER_PAUSED, false, ""));

        assertThat(problem().orElseThrow())
                .contains("a is unreachable", "may still be serving", "start it, which ends the pause");
    }

    @Test
    void reportsFailedMasterWithRemedy() {
        tracker.accept(A, notice(PauseView.Phase.PAUSED, true, "mfsmaster is gone: signal 9"));

        assertThat(problem().orElseThrow()).contains("a reports: mfsmaster is gone", "`mfsha resume`");
        assertThat(tracker.problem(new ReportTable())).map(Problem::id).contains(ProblemId.MASTER_FAILED_DURING_PAUSE);
    }

    @Test
    void warnsWhenPausedLeaderCannotReachQuorum() {
        tracker.accept(A, notice(PauseView.Phase.PAUSED, false, ""));

        assertThat(problem().orElseThrow()).contains("a cannot reach a quorum");
        assertThat(tracker.problem(new ReportTable())).map(Problem::id).contains(ProblemId.FAILURE_DURING_PAUSE);
    }

    @Test
    void failureIsAnOutageWithoutTheReportAndIsDescribedInFullWithIt() {
        String failure = "mfsmaster exited: " + "x".repeat(2_000);
        var reports = new ReportTable();
        tracker.accept(A, notice(PauseView.Phase.PAUSED, true, failure).withoutDetails());
        assertThat(tracker.problem(reports).orElseThrow().id()).isEqualTo(ProblemId.MASTER_FAILED_DURING_PAUSE);

        var report = new NodeReport(
                List.of(),
                Optional.empty(),
                List.of(),
                List.of(),
                Optional.of(failure),
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
        reports.publish(A.name(), report, 0);

        assertThat(tracker.problem(reports).orElseThrow().message()).contains(failure);
    }
}
