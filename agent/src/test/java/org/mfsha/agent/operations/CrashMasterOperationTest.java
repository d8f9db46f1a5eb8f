package org.mfsha.agent.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mfsha.node.status.RiskExamples.rule;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.core.election.PauseView;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.Api.PermitDecision;
import org.mfsha.node.control.Caller;
import org.mfsha.node.control.OperationException;
import org.mfsha.node.status.PauseStatus;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.RiskExamples;
import org.mfsha.node.status.RiskRule;
import org.mfsha.node.status.StatusExamples;

final class CrashMasterOperationTest {
    private static final RiskRule HEALTHY = rule("m1 leader, m2 standby hot sync, w1 witness");
    private static final Api.CrashMaster CRASH = new Api.CrashMaster(2, false);

    private boolean restartPending;
    private int crashes;

    private PermitDecision run(RiskRule rule, Api.CrashMaster request) throws OperationException {
        return new CrashMasterOperation(() -> rule, () -> restartPending, () -> ++crashes > 0)
                .run(request, Caller.LOCAL);
    }

    private static RiskRule healthyWith(String member, Object value) {
        return new RiskRule(RiskExamples.with(HEALTHY.status(), member, value), false, false);
    }

    private void assertDeferred(RiskRule rule, String reason) throws OperationException {
        assertThat(run(rule, CRASH).waitReason()).contains(reason);
        assertThat(crashes).isZero();
    }

    private void assertRefused(RiskRule rule, String reason) {
        assertThatThrownBy(() -> run(rule, CRASH)).hasMessageContaining(reason);
        assertThat(crashes).isZero();
    }

    @ParameterizedTest
    @CsvSource({"2, false, true, 1", "2, true, true, 0", "1, false, false, 0"})
    void killsOnlyInTheRequestedEpochAndNotInADryRun(long epoch, boolean dryRun, boolean granted, int expected)
            throws Exception {
        assertThat(run(HEALTHY, new Api.CrashMaster(epoch, dryRun)).granted()).isEqualTo(granted);
        assertThat(crashes).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        m1 standby hot sync, m2 leader, w1 witness     | m1 is not the leader
        m1 leader, m2 rebuilding sync, w1 witness      | no hot standby
        m1 leader, m2 standby hot sync, w1 unreachable | w1 unreachable
        m1 leader, m2 standby hot, w1 witness          | no standby is in sync
        """)
    void waitsUntilAStandbyCanTakeOver(String cluster, String reason) throws Exception {
        assertDeferred(rule(cluster), reason);
    }

    @Test
    void waitsForEndangeredChunks() throws Exception {
        var chunks = Map.of("total", 9, "missing", 0, "endangered", 1, "singleCopy", 0);

        assertDeferred(healthyWith("fileSystem", Map.of("chunks", chunks)), "1 chunk has only one of its copies");
    }

    @Test
    void waitsForTheEndOfARecovery() throws Exception {
        Map<String, Object> recovery = RecordJson.toMap(StatusExamples.registering(1));
        recovery.put("phase", "clients");

        assertDeferred(healthyWith("recovery", recovery), "the recovery");
    }

    @Test
    void waitsWhileTheOnlyStandbyIsDegraded() throws Exception {
        var nodes = HEALTHY.status().nodes().stream().map(RecordJson::toMap).toList();
        nodes.get(1).put("degradations", List.of(RecordJson.toMap(ProblemId.CONFIG_WARNING.problem("m2", "", ""))));

        assertDeferred(healthyWith("nodes", nodes), "degraded");
    }

    @Test
    void waitsForAnAnnouncedRestart() throws Exception {
        restartPending = true;

        assertDeferred(HEALTHY, "step-down");
    }

    @Test
    void refusesDuringAPause() {
        var pause = new PauseStatus("m1", PauseView.Phase.PAUSED, Instant.EPOCH, 1, "", Optional.empty());

        assertRefused(healthyWith("pause", RecordJson.toMap(pause)), "mfsha resume");
    }

    @Test
    void refusesWithExternalElection() {
        assertRefused(new RiskRule(HEALTHY.status(), true, false), "external failover manager");
    }

    @Test
    void strictModeNeedsTwoStandbys() throws Exception {
        assertRefused(new RiskRule(HEALTHY.status(), false, true), "SYNCHRONOUS = strict");

        var trio = RiskExamples.status("m1", "m1 leader, m2 standby hot sync, m3 standby hot sync");
        assertThat(run(new RiskRule(trio, false, true), CRASH)).isEqualTo(PermitDecision.GRANTED);
    }

    @Test
    void refusesIfTheLeaderCouldNotFollowItsSuccessor() {
        assertRefused(
                rule("m1 leader moosefsVersion=4.57.5 metadataFormat=0000000a,"
                        + " m2 standby hot sync moosefsVersion=4.59.2, w1 witness"),
                "until MooseFS 4.59.2 is installed on m1");
    }
}
