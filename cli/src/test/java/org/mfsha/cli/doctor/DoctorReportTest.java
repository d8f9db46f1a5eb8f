package org.mfsha.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.mfsha.core.NodeKind;
import org.mfsha.linux.net.Listeners.Listener;
import org.mfsha.node.checks.Check;
import org.mfsha.node.checks.CheckFailed;
import org.mfsha.node.checks.NotChecked;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.Role;
import org.mfsha.node.status.Scope;
import org.mfsha.node.status.Severity;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.StatusExamples;

final class DoctorReportTest {
    private record StubCheck(String subject, List<Problem> findings) implements Check {}

    private static final Problem SLOW = ProblemId.RESOURCES_LOW.local("it is slow", "clients wait", "");
    private static final Problem BROKEN = ProblemId.CONFIG_ERROR.local("it is broken", "nothing works", "fix it");

    private static Status status(Optional<String> leader, long epoch, List<Problem> problems) {
        return StatusExamples.of("m1", leader, "no hot standby", epoch, List.of(), problems);
    }

    @Test
    void sortsFindingsBySeverity() {
        DoctorReport report = DoctorReport.of(List.of(
                new StubCheck("speed", List.of(SLOW)),
                new StubCheck("ports", List.of()),
                new StubCheck("agent", List.of(BROKEN))));

        assertThat(report.findings()).containsExactly(BROKEN, SLOW);
        assertThat(report.passed()).containsExactly("ports");
        assertThat(report.worst()).contains(Severity.CRITICAL);
        assertThat(report.text()).isEqualTo("""
                CRITICAL  [config-error] it is broken
                          nothing works
                          -> fix it
                          see /usr/share/doc/mfsha/docs/guide/change-settings.md

                WARNING   [resources-low] it is slow
                          clients wait
                          see /usr/share/doc/mfsha/docs/guide/quick-start.md

                Passed:   ports
                """);
        assertThat(report.toMap()).containsEntry("worst", "critical");
    }

    @Test
    void listsPassedChecksOnlyOnRequest() {
        var report = DoctorReport.of(List.of(new StubCheck("disk", List.of()), new StubCheck("ports", List.of())));

        assertThat(report.text()).isEqualTo("Passed:   2 checks; `mfsha doctor --verbose` lists them\n");
        assertThat(report.text(true)).isEqualTo("Passed:   disk\n          ports\n");
    }

    @Test
    void silencedFindingStaysVisibleButDoesNotCount() {
        var copies = new CopiesCheck(2, 0);
        var report = DoctorReport.of(List.of(copies, SilenceCheck.of("chunkserver-fsync, single-copy")));

        assertThat(DoctorReport.of(List.of(copies)).silencingHint()).contains("single-copy");
        assertThat(report.silencingHint()).isEmpty();
        assertThat(report.worst()).isEmpty();
        assertThat(report.passed()).doesNotContain(copies.subject());
        assertThat(report.text()).startsWith("Silenced: [single-copy] 2 chunks have a goal of one copy\n");
        assertThat(report.toMap().get("silenced")).asString().contains("single-copy");
    }

    @Test
    void criticalOrUnknownIdIsReportedInsteadOfSilenced() {
        var report =
                DoctorReport.of(List.of(new StubCheck("agent", List.of(BROKEN)), SilenceCheck.of("config-error,typo")));

        assertThat(report.findings())
                .map(Problem::id)
                .containsExactlyInAnyOrder(ProblemId.CONFIG_ERROR, ProblemId.CONFIG_PROBLEM, ProblemId.CONFIG_PROBLEM);
    }

    @Test
    void noCriticalFindingAndNoProblemOfTheStatusCanBeSilenced() {
        assertThat(ProblemId.values())
                .filteredOn(SilenceCheck::canSilence)
                .allMatch(id -> id.severity() != Severity.CRITICAL && id.scope() == Scope.DOCTOR);
    }

    @Test
    void omitsProblemsOfTheAgentOnlyIfAnotherCheckReportsTheirId() {
        var rotation = new KeyCheck("ab", true, "");
        List<Problem> problems = List.of(
                ProblemId.KEY_ROTATION_UNFINISHED.problem(Problem.CLUSTER, "in other words", ""),
                ProblemId.NODE_UNREACHABLE.problem(Problem.CLUSTER, "m2", ""),
                ProblemId.NODE_UNREACHABLE.problem(Problem.CLUSTER, "w1", ""));
        var agent = new AgentCheck(Optional.of(status(Optional.of("m1"), 1, problems)), "", true);

        assertThat(DoctorReport.of(List.of(agent, rotation)).findings())
                .map(Problem::summary)
                .containsExactly("m2", "w1", rotation.findings().getFirst().summary());
    }

    @Test
    void leaderThatClientsCannotReachIsCritical() {
        List<Problem> problems = List.of(ProblemId.VIRTUAL_IP_UNREACHABLE.problem(Problem.CLUSTER, "no reply", ""));
        var agent = new AgentCheck(Optional.of(status(Optional.of("m1"), 1, problems)), "", true);

        assertThat(DoctorReport.of(List.of(agent)).worst()).contains(Severity.CRITICAL);
    }

    @Test
    void unresponsiveAgentIsCriticalOnlyIfItHasRunBefore() {
        assertThat(new AgentCheck(Optional.empty(), "no socket", true).findings())
                .singleElement()
                .returns(Severity.CRITICAL, Problem::severity);
        assertThat(new AgentCheck(Optional.empty(), "no socket", false).findings())
                .singleElement()
                .returns(Severity.NOTE, Problem::severity);
    }

    @Test
    void missingLeaderOrStandbyIsCriticalOnceClusterHasHadLeader() {
        assertThat(new AgentCheck(Optional.of(status(Optional.empty(), 3, List.of())), "", true).findings())
                .singleElement()
                .returns(Severity.CRITICAL, Problem::severity);
        assertThat(new AgentCheck(Optional.of(status(Optional.empty(), 0, List.of())), "", true).findings())
                .singleElement()
                .returns(Severity.WARNING, Problem::severity);
        var noStandby = ProblemId.NO_HOT_STANDBY.problem(Problem.CLUSTER, "there is no hot standby", "");
        assertThat(new AgentCheck(Optional.of(status(Optional.of("m1"), 3, List.of(noStandby))), "", true).findings())
                .singleElement()
                .returns(Severity.CRITICAL, Problem::severity);
    }

    @Test
    void subjectDoesNotPassIfAnyOfItsChecksHasFindings() {
        DoctorReport report =
                DoctorReport.of(List.of(new StubCheck("disk", List.of()), new StubCheck("disk", List.of(SLOW))));

        assertThat(report.passed()).isEmpty();
    }

    @Test
    void checkWithNothingToExamineIsListedAsSkipped() {
        DoctorReport report = DoctorReport.of(List.of(new NotChecked("memory", "no mfsmaster")));

        assertThat(report.text()).isEqualTo("Skipped:  memory (no mfsmaster)\n");
        assertThat(report.toMap()).containsEntry("passed", List.of());
    }

    @Test
    void failedCheckOfDoctorDoesNotHideFailedCheckOfAgent() {
        List<Problem> problems =
                List.of(ProblemId.CHECK_FAILED.problem(Problem.CLUSTER, "could not check the exports", ""));
        var agent = new AgentCheck(Optional.of(status(Optional.of("m1"), 1, problems)), "", true);

        assertThat(DoctorReport.of(List.of(agent, new CheckFailed("clock", ""))).findings())
                .hasSize(2);
    }

    @Test
    void nameOfLocalProcessCannotControlTerminalOrForgeLines() {
        var listener = new Listener(9430, 5, "\u001b[2J\nPassed:");
        var ports = new PortsCheck(List.of(listener), 9430, OptionalLong.empty());

        assertThat(DoctorReport.of(List.of(ports)).text()).contains("in use by ?[2J?Passed: 5");
    }

    @Test
    void ownFindingDoesNotHideTheSameProblemOfAnotherNode() {
        List<String> names = List.of("m1", "m2");
        var status = StatusExamples.of(
                "m1",
                Optional.of("m1"),
                "",
                1,
                names.stream()
                        .map(name -> StatusExamples.node(name, NodeKind.CANDIDATE, Role.STANDBY, true, true, List.of()))
                        .toList(),
                names.stream()
                        .map(name -> ProblemId.KEY_ROTATION_UNFINISHED.problem(name, "", ""))
                        .toList());
        List<Check> checks = List.of(new AgentCheck(Optional.of(status), "", true), new KeyCheck("ab", true, ""));

        assertThat(DoctorReport.of(checks).findings()).map(Problem::subject).containsExactly("m2", Problem.THIS_HOST);
    }

    @Test
    void worstSeverityCountsAConsequenceThatFollowsItsCause() {
        var report = new DoctorReport(
                List.of(ProblemId.NODE_UNREACHABLE.local("", ""), ProblemId.NO_HOT_STANDBY.local("", "")),
                List.of(),
                List.of(),
                List.of());

        assertThat(report.worst()).contains(Severity.CRITICAL);
    }
}
