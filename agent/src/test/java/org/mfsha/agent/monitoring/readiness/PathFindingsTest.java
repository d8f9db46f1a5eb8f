package org.mfsha.agent.monitoring.readiness;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.monitoring.readiness.PathFindings.Subject;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

final class PathFindingsTest {
    private static final long MINUTE = Duration.ofMinutes(1).toNanos();
    private static final Duration INTERVAL = Duration.ofMinutes(1);
    private static final Subject STANDBY = new Subject("m2", ProblemId.CLIENT_PATH);
    private static final Optional<Problem> FAILURE =
            Optional.of(ProblemId.CLIENT_PATH.local("blocked", "open the port"));

    private final PathFindings findings = new PathFindings("m1");

    @Test
    void repeatsAFailedTestAtOnceAndReportsOnlyTheSecondFailure() {
        findings.record(STANDBY, FAILURE, INTERVAL, 0);
        assertThat(findings.degradations()).isEmpty();
        assertThat(findings.isDue(STANDBY, Duration.ZERO, 0)).isTrue();

        findings.record(STANDBY, FAILURE, INTERVAL, 0);
        assertThat(findings.degradations()).hasSize(1);
        assertThat(findings.isDue(STANDBY, Duration.ZERO, MINUTE - 1)).isFalse();

        findings.record(STANDBY, Optional.empty(), INTERVAL, MINUTE);
        findings.record(STANDBY, FAILURE, INTERVAL, 2 * MINUTE);
        assertThat(findings.degradations()).isEmpty();
    }

    @Test
    void newLeaderInvalidatesOnlyFindingsAboutOtherNodes() {
        findings.set(STANDBY, FAILURE);
        findings.onReplaced(0);
        findings.onLeaderChanged();

        assertThat(findings.degradations()).extracting(Problem::subject).containsExactly("m1");
    }

    @Test
    void leaderIsUnreachableOnlyIfAllStandbysSaySoAndItIsNotOverloaded() {
        var unreachable = List.of(ProblemId.VIRTUAL_IP_UNREACHABLE.problem("m1", "", ""));
        var other = List.of(ProblemId.VIRTUAL_IP_UNREACHABLE.problem("m3", "", ""));

        assertThat(findings.isUnreachable(List.of(unreachable, unreachable), MINUTE))
                .isTrue();
        assertThat(findings.isUnreachable(List.of(unreachable, other), MINUTE)).isFalse();
        findings.onOverloaded(MINUTE);
        assertThat(findings.isUnreachable(List.of(unreachable), MINUTE + 1)).isFalse();
    }

    @Test
    void reportsAreInconclusiveUntilTheChunkserversCanHaveReconnectedAfterAStall() {
        var reports = List.of(List.of(ProblemId.VIRTUAL_IP_UNREACHABLE.problem("m1", "", "")));
        findings.onOverloaded(MINUTE);

        assertThat(findings.isUnreachable(
                        reports, MINUTE + Duration.ofSeconds(6).toNanos()))
                .isFalse();
        assertThat(findings.isUnreachable(
                        reports, MINUTE + Duration.ofSeconds(10).toNanos()))
                .isTrue();
    }

    @Test
    void reportsAreInconclusiveJustAfterAStandbyHasBeenRepaired() {
        var reports = List.of(List.of(ProblemId.VIRTUAL_IP_UNREACHABLE.problem("m1", "", "")));
        var standby = new PathFindings.Subject("m2", ProblemId.CLIENT_PATH);
        findings.set(standby, FAILURE);

        findings.record(standby, Optional.empty(), Duration.ZERO, MINUTE);
        assertThat(findings.isUnreachable(reports, MINUTE)).isFalse();

        findings.record(standby, Optional.empty(), Duration.ZERO, 2 * MINUTE);
        assertThat(findings.isUnreachable(reports, 2 * MINUTE)).isTrue();
    }

    @Test
    void replacedLeaderIsAvoidedTwiceAsLongEachTimeUnlessTheFindingIsSuperseded() {
        findings.onReplaced(0);
        findings.expireReplacement(false, 10 * MINUTE);
        assertThat(findings.degradations()).isEmpty();

        findings.onReplaced(10 * MINUTE);
        findings.expireReplacement(false, 29 * MINUTE);
        assertThat(findings.degradations()).hasSize(1);
        findings.expireReplacement(true, 29 * MINUTE);
        assertThat(findings.degradations()).isEmpty();
    }
}
