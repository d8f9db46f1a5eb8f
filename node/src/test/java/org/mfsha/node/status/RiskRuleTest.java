package org.mfsha.node.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.node.status.RiskExamples.rule;
import static org.mfsha.node.status.RiskExamples.status;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.core.election.PauseView;
import org.mfsha.moosefs.placement.HostLoss;

final class RiskRuleTest {
    private static final String HEALTHY = "m1 leader, m2 standby hot sync, w1 witness";
    private static final String OLD = " moosefsVersion=4.57.5 metadataFormat=0000000a";

    /** Lists the kinds of the risks. One that the disruption does not cause is in parentheses. */
    private static String kinds(RiskRule rule, Disruption disruption) {
        return rule.risksOf(disruption).stream()
                .map(risk -> (risk.caused() ? "%s" : "(%s)").formatted(RecordJson.label(risk.kind())))
                .collect(Collectors.joining(" "));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', emptyValue = "", textBlock = """
        m1 leader, m2 standby hot sync, w1 witness                     | w1 | failover
        m1 leader, m2 standby hot sync, w1 witness                     | m2 | second-copy failover
        m1 leader, m2 standby hot sync, w1 witness                     | m1 | second-copy failover
        m1 leader, m2 standby hot sync, w1 witness, r1 remote          | r1 | ''
        m1 leader, m2 standby hot, m3 standby hot, w1 witness, w2 witness | m1 | ''
        m1 leader, m2 unreachable, w1 witness                          | w1 | quorum
        m1 leader, m2 unreachable, w1 witness, r1 remote               | w1 | quorum
        m1 leader, m2 unreachable, w1 witness, r1 remote               | r1 | (second-copy) (failover)
        m1 leader, m2 standby hot sync, w1 witness mismatch            | m2 | quorum
        m1 leader, m2 standby hot sync, w1 witness mismatch            | w1 | (failover)
        m1 leader, m2 standby hot sync, w1 unreachable                 | m1 | quorum
        m1 leader, m2 rebuilding sync, w1 witness                      | m1 | master
        m1 leader, m2 maintenance sync, w1 witness                     | m1 | master
        m1 leader, m2 preparing, m3 standby hot                        | m2 | master failover
        m1 unreachable, m2 standby hot, w1 unreachable                 | m2 | master
        m1 suspended, m2 unreachable, w1 unreachable                   | m1 | master
        m1 unreachable, m2 rebuilding, w1 witness                      | w1 | quorum
        m1 unreachable, m2 rebuilding, w1 witness                      | m2 | ''
        m1 unreachable, m2 maintenance, w1 witness                     | w1 | ''
        m1 unreachable, m2 maintenance, w1 witness                     | m2 | ''
        m1 superseded, m2 superseded, w1 superseded                    | m1 | ''
        """)
    void judgesStopOfAgent(String cluster, String node, String expected) {
        assertThat(kinds(rule(cluster), new Disruption.Stop(node))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', emptyValue = "", textBlock = """
        m1 leader, m2 standby hot sync, w1 witness         | m2 | failover
        m1 leader, m2 standby hot sync, w1 witness         | m1 | failover
        m1 leader, m2 standby hot sync, m3 standby hot     | m1 | ''
        m1 leader, m2 maintenance sync, w1 witness         | m2 | (failover)
        m1 unreachable, m2 standby hot, w1 unreachable     | m2 | master
        """)
    void judgesMaintenanceMode(String cluster, String node, String expected) {
        assertThat(kinds(rule(cluster), new Disruption.Maintenance(node))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', emptyValue = "", textBlock = """
        m1 leader, m2 standby hot sync, w1 witness                         | w1 | failover
        m1 leader, m2 rebuilding sync, w1 witness                          | w1 | failover
        m1 leader, m2 unreachable, w1 witness                              | w1 | quorum
        m1 leader, m2 unreachable, w1 witness                              | m2 | (second-copy) (failover)
        m1 leader, m2 standby hot sync, m3 rebuilding, w1 witness          | m2 | second-copy failover
        m1 leader, m2 standby hot sync, m3 standby hot, w1 witness         | m2 | ''
        m1 leader, m2 standby hot, m3 unreachable, w1 witness, w2 witness  | w2 | failover
        """)
    void judgesRemovalOfMember(String cluster, String node, String expected) {
        assertThat(kinds(rule(cluster), new Disruption.Removal(node))).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        m1 unreachable, m2 rebuilding, w1 witness  | m2 | false | true
        m1 unreachable, m2 maintenance, w1 witness | m2 | false | true
        m1 unreachable, m2 maintenance, w1 witness | m2 | true  | false
        m1 unreachable, m2 maintenance, w1 witness | w1 | false | false
        m1 leader, m2 maintenance, w1 witness      | m2 | false | false
        m1 superseded, m2 superseded, w1 witness   | m2 | false | false
        """)
    void candidateMustNotLeaveWhileNoMasterServes(String cluster, String node, boolean plainMaster, boolean outage) {
        assertThat(rule(cluster).risksOfLeaving(node, () -> plainMaster).stream()
                        .anyMatch(Risk::isOutage))
                .isEqualTo(outage);
    }

    @Test
    void onlyRisksThatBlockClientsAreOutages() {
        assertThat(rule(HEALTHY).risksOf(new Disruption.Stop("m2")))
                .isNotEmpty()
                .noneMatch(Risk::isOutage);
        assertThat(Risk.refusal(rule("m1 leader, m2 unreachable, w1 witness").risksOf(new Disruption.Stop("w1"))))
                .contains("only m1 of the 3 nodes could vote, but a quorum requires 2", "--allow-outage");
    }

    @Test
    void stopOfOnlyStandbyIsAnOutageInStrictModeUnlessClientsAlreadyWait() {
        var stop = new Disruption.Stop("m2");

        assertThat(new RiskRule(status("m1", HEALTHY), false, true).risksOf(stop))
                .filteredOn(Risk::isOutage)
                .extracting(Risk::message)
                .containsExactly("all clients wait (SYNCHRONOUS = strict)");
        assertThat(new RiskRule(status("m1", "m1 leader, m2 rebuilding, w1 witness"), false, true).risksOf(stop))
                .noneMatch(Risk::isOutage);
    }

    /** Returns the rule for a status that has passed through JSON, with an obstacle on the host 10.0.0.3. */
    private static RiskRule withObstacle(HostLoss.Kind kind) {
        var obstacle = new HostLoss.Obstacle(kind, List.of("10.0.0.3"), "the reason", Optional.empty());
        var chunks = new ChunkCounts(9, 0, 0, 0, Optional.of(new HostLoss(List.of(obstacle))));
        Object fileSystem = Map.of("chunks", RecordJson.toMap(chunks));
        return new RiskRule(RiskExamples.with(rule(HEALTHY).status(), "fileSystem", fileSystem), false, false);
    }

    @ParameterizedTest
    @CsvSource({
        "ONE_COPY, false, CHUNK_COPIES",
        "RULE, false, CHUNK_PLACEMENT",
        "NOT_MOVED, false, CHUNK_COPIES",
        "MISSING, false,",
        "NO_EVIDENCE, false, CHUNK_PLACEMENT",
        "PENDING, false, CHUNK_COPIES",
        "ONLY_HOST, true, CHUNK_PLACEMENT",
        "NEW_CHUNKS, true, CHUNK_COPIES",
        "SINGLE_COPY, true,"
    })
    void obstacleDecidesTheRedundancyAndTheStopOfItsHost(HostLoss.Kind kind, boolean redundant, Risk.Kind outage) {
        RiskRule rule = withObstacle(kind);

        assertThat(rule.withRedundancy().redundancy().orElseThrow())
                .isEqualTo(new Redundancy(redundant, (redundant ? "failover is ready, but " : "") + "the reason"));
        assertThat(rule.risksOf(new Disruption.Stop("w1", Set.of("10.0.0.3"))))
                .filteredOn(Risk::isOutage)
                .extracting(Risk::kind)
                .isEqualTo(Stream.ofNullable(outage).toList());
        assertThat(rule.risksOf(new Disruption.Stop("w1", Set.of("10.0.0.4")))).noneMatch(Risk::isOutage);
        assertThat(rule.risksOf(new Disruption.Stop("w1"))).noneMatch(Risk::isOutage);
    }

    @Test
    void chunksThatAreMissingAlreadyDoNotPreventATestOfTheFailover() {
        assertThat(withObstacle(HostLoss.Kind.MISSING).whyCrashMustWait()).isEmpty();
        assertThat(withObstacle(HostLoss.Kind.PENDING).whyCrashMustWait()).contains("the reason");
    }

    @Test
    void stopOfAHostIsAnOutageWhileTheChunksAreUnknown() {
        var rule = new RiskRule(RiskExamples.with(rule(HEALTHY).status(), "fileSystem", Map.of()), false, false);

        assertThat(rule.risksOf(new Disruption.Stop("w1", Set.of("10.0.0.3"))))
                .filteredOn(Risk::isOutage)
                .extracting(Risk::kind)
                .containsExactly(Risk.Kind.CHUNK_COPIES);
    }

    @Test
    void pausedLeaderHasNoSuccessor() {
        var pause = new PauseStatus("m1", PauseView.Phase.PAUSED, Instant.EPOCH, 1, "", Optional.empty());
        var rule = new RiskRule(StatusExamples.paused(status("m1", HEALTHY), pause), false, false);

        assertThat(kinds(rule, new Disruption.Stop("m1"))).isEqualTo("master");
    }

    @Test
    void externalElectionNeedsNoQuorum() {
        var rule = new RiskRule(status("m1", "m1 leader, m2 standby hot, m3 unreachable"), true, false);

        assertThat(kinds(rule, new Disruption.Stop("m2"))).isEqualTo("second-copy failover");
    }

    @Test
    void nothingIsAtRiskBeforeFirstElection() {
        Status status = RiskExamples.with(status("m1", "m1 standby hot, m2 unreachable, w1 witness"), "epoch", 0);

        for (String node : List.of("m1", "w1")) {
            assertThat(new RiskRule(status, false, false).risksOf(new Disruption.Stop(node)))
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({"no-node-ready, quorum", "superseded, ''"})
    void quorumIsNeededOnlyIfAnElectionCanFollow(String noLeaderId, String expected) {
        Status status =
                RiskExamples.with(status("w1", "m1 unreachable, m2 standby, w1 witness"), "noLeaderId", noLeaderId);

        assertThat(kinds(new RiskRule(status, false, false), new Disruption.Stop("w1")))
                .isEqualTo(expected);
    }

    @Test
    void nothingDependsOnRemovedNode() {
        Status status = status(
                "m2",
                "m1 unreachable, m2 standby hot, w1 unreachable",
                ProblemId.NODE_REMOVED.problem(Problem.CLUSTER, "", ""));

        assertThat(new RiskRule(status, false, false).risksOf(new Disruption.Stop("m2")))
                .isEmpty();
    }

    @Test
    void switchoverToNewerFormatEndsFailoverUntilOlderNodeIsUpgraded() {
        RiskRule rule = rule("m1 leader" + OLD + ", m2 standby hot moosefsVersion=4.59.2, w1 witness");

        assertThat(rule.risksOf(new Disruption.Switchover("m2")))
                .containsExactly(new Risk(
                        Risk.Kind.FAILOVER,
                        true,
                        "no node can take over from the leader until MooseFS 4.59.2 is installed on m1"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        m2 standby hot moosefsVersion=4.59.2 metadataFormat=0000000a, w1 witness
        m2 standby hot moosefsVersion=4.57.4, w1 witness
        m2 standby hot moosefsVersion=4.59.2, m3 standby hot moosefsVersion=4.59.2
        """)
    void switchoverKeepsFailoverIfAnyOtherCandidateCanFollow(String others) {
        assertThat(rule("m1 leader" + OLD + ", " + others).risksOf(new Disruption.Switchover("m2")))
                .isEmpty();
    }

    @Test
    void rollbackMakesAllReplicasObsolete() {
        assertThat(kinds(rule(HEALTHY), new Disruption.Rollback())).isEqualTo("second-copy failover");
    }

    @Test
    void secondCopyRequiresSynchronousStandbyInNewEpoch() {
        assertThat(rule(HEALTHY).hasSecondCopy(2)).isTrue();
        assertThat(rule(HEALTHY).hasSecondCopy(3)).isFalse();
        assertThat(rule("m1 leader, m2 standby hot position=2").hasSecondCopy(2))
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "m2 rebuilding position=2, true",
        "m2 standby hot position=1, false",
        "m2 unreachable position=2, false",
        "r1 remote position=2, false"
    })
    void asynchronousSecondCopyRequiresCandidateWithEntriesOfNewEpoch(String standby, boolean expected) {
        Status status = status("m1", "m1 leader position=2, " + standby);

        assertThat(new RiskRule(status, true, false).hasSecondCopy(2)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        m1 leader, m2 unreachable, w1 witness      | true  | DISK_FAILED        | true
        m1 leader, m2 rebuilding, w1 witness       | true  | DISK_FAILED        | true
        m1 leader, m2 standby hot, w1 witness      | true  | DISK_FAILED        | false
        m1 leader, m2 rebuilding sync, w1 witness  | true  | DISK_FAILED        | false
        m1 leader, m2 unreachable, w1 witness      | true  | CLIENTS_BLOCKED    | false
        m1 leader, m2 unreachable, w1 witness      | false | DISK_FAILED        | false
        m1 rebuilding, m2 unreachable, w1 witness  | true  | DISK_FAILED        | false
        """)
    void applyingStrictModeIsAnOutageIfItBlocksClientsThatAreServed(
            String cluster, boolean strict, ProblemId problem, boolean outage) {
        var rule = new RiskRule(
                RiskExamples.status("m1", cluster, problem.problem(Problem.CLUSTER, "", "")), false, strict);

        assertThat(rule.risksOfApplying().stream().anyMatch(Risk::isOutage)).isEqualTo(outage);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', emptyValue = "", textBlock = """
            m1 leader, m2 standby hot sync, w1 witness          | quorum   | true  | ''
            m1 leader, m2 standby hot, m3 standby hot           | quorum   | false | ''
            m1 leader, m2 unreachable, m3 standby hot sync      | quorum   | false | no-spare-vote
            m1 leader, m2 unreachable, m3 standby hot           | external | true  | ''
            m1 leader, m2 standby hot sync, w1 unreachable      | quorum   | false | no-spare-vote
            m1 leader, m2 standby hot sync, w1 witness mismatch | quorum   | false | no-spare-vote
            m1 leader, m2 standby hot sync, w1 witness deaf     | quorum   | true  | ''
            m1 leader, m2 rebuilding sync, w1 witness           | quorum   | false | no-hot-standby
            m1 leader, m2 unreachable, w1 witness               | quorum   | false | no-spare-vote no-hot-standby
            m1 unreachable, m2 standby hot, w1 unreachable      | quorum   | false | ''
            m1 leader, m2 standby hot sync, w1 witness          | strict   | false | ''
            m1 leader, m2 standby hot sync, m3 standby hot sync | strict   | true  | ''
            """)
    void answersWhetherTheClusterCanLoseAHost(String cluster, String mode, boolean expected, String problems) {
        Status status =
                new RiskRule(rule(cluster).status(), mode.equals("external"), mode.equals("strict")).withRedundancy();

        assertThat(status.redundancy().orElseThrow().canLoseHost()).isEqualTo(expected);
        assertThat(status.problems().stream()
                        .map(problem -> problem.id().label())
                        .collect(Collectors.joining(" ")))
                .isEqualTo(problems);
    }

    @ParameterizedTest
    @CsvSource({"m1, false", "m2, false", "w1, false", "r1, true"})
    void clusterIsNotRedundantWhileTheReportOfAVoterIsMissing(String node, boolean expected) {
        Status status = status("m1", HEALTHY + ", r1 remote", NodeReport.missing(node, "timed out"));

        assertThat(new RiskRule(status, false, false).withRedundancy().redundancy())
                .map(Redundancy::canLoseHost)
                .contains(expected);
    }

    @ParameterizedTest
    @CsvSource({"MESSAGES_BLOCKED", "REPORT_MISSING"})
    void nodeThatKnowsNoLeaderBehindABlockedPortHasNoVote(ProblemId cause) {
        var rule = new RiskRule(status("m1", HEALTHY + " deaf", cause.problem("w1", "", "")), false, false);

        assertThat(kinds(rule, new Disruption.Stop("m2"))).isEqualTo("quorum");
        assertThat(rule.withRedundancy().problems()).map(Problem::id).contains(ProblemId.NO_SPARE_VOTE);
    }

    @Test
    void clusterIsNotRedundantUntilTheLeaderHasCountedItsChunks() {
        Map<String, Object> members = RecordJson.toMap(status("m1", HEALTHY));
        members.remove("fileSystem");

        assertThat(new RiskRule(RecordJson.read(Status.class, members), false, false)
                        .withRedundancy()
                        .redundancy())
                .contains(new Redundancy(false, "the state of the chunks is unknown"));
    }

    @Test
    void strictModeIsRiskyWhileTheReportOfTheLeaderIsMissing() {
        Status status = status("m2", HEALTHY, NodeReport.missing("m1", "timed out"));

        assertThat(new RiskRule(status, false, true).risksOfApplying())
                .singleElement()
                .extracting(Risk::message)
                .asString()
                .startsWith("the state of the leader m1 is unknown");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            m1 leader, m2 standby hot, w1 unreachable      | bring back the other nodes
            m1 leader, m2 standby hot, w1 witness mismatch | make the election settings of this node and of w1 identical
            m1 leader, m2 standby hot                      | add a node with `mfsha member add`
            """)
    void remedyForLackOfSpareVoteFollowsFromItsCause(String cluster, String remedy) {
        assertThat(RiskExamples.rule(cluster).withRedundancy().problems())
                .filteredOn(problem -> problem.id() == ProblemId.NO_SPARE_VOTE)
                .map(Problem::remedy)
                .containsExactly(remedy);
    }

    @ParameterizedTest
    @CsvSource({"true, false, STRICT_COPY", "false, true, SECOND_COPY"})
    void settingOfLeaderCountsInsteadOfLocalOne(boolean leaderIsStrict, boolean configured, Risk.Kind expected) {
        var synchronous = new SynchronousStatus(
                List.of("m2"), Instant.EPOCH, Optional.empty(), 0, 0, Optional.of(leaderIsStrict));
        Status status = RiskExamples.with(status("m2", HEALTHY), "synchronous", RecordJson.toMap(synchronous));

        assertThat(new RiskRule(status, false, configured).risksOf(new Disruption.Stop("m2")))
                .map(Risk::kind)
                .contains(expected);
    }
}
