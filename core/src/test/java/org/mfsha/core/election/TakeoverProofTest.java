package org.mfsha.core.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.core.election.ScriptedNode.A;
import static org.mfsha.core.election.ScriptedNode.B;
import static org.mfsha.core.election.ScriptedNode.W;
import static org.mfsha.core.election.ScriptedNode.cold;
import static org.mfsha.core.election.ScriptedNode.hot;
import static org.mfsha.core.election.ScriptedNode.lineage;
import static org.mfsha.core.election.ScriptedNode.record;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Pause;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.ReplicaStatus.Doubt;
import org.mfsha.core.protocol.Resignation;

/** Tests the evidence with which the standby b may replace the leader a. The witness w is running. */
final class TakeoverProofTest {
    private static final long TEN_MINUTES = 600_000;
    private static final Lineage ONE = lineage(record(1, A, 900));
    private static final ReplicaStatus STANDBY = hot(1, 1000);
    private static final ReplicaStatus LEADER = cold(1, 1073);

    @Test
    void memberTakesOverWithCompleteLogAfterCleanRestart() {
        assertThat(cluster(synchronous(A, B), STANDBY).run(2_000).start().map(ThreeNodeCluster.Start::complete))
                .contains(true);
    }

    @ParameterizedTest
    @EnumSource(names = {"POWER_FAILURE", "AGENT_CRASH", "ENTRIES_LOST"})
    void memberThatMayHaveLostEntriesWaitsForLeaderWithoutTimeLimit(Doubt doubt) {
        ThreeNodeCluster cluster = cluster(synchronous(A, B), with(doubt, STANDBY));
        assertThat(cluster.run(TEN_MINUTES).start()).isEmpty();
        assertThat(reason(cluster)).contains("after version 1000").endsWith("bring back a");

        assertThat(startAfterReturnOf(LEADER, cluster).complete()).isTrue();
    }

    @Test
    void takesOverWithLongestLogButNoGuaranteeWhenAllMembersHaveLostPower() {
        ThreeNodeCluster cluster = cluster(synchronous(A, B), with(Doubt.POWER_FAILURE, STANDBY));

        assertThat(startAfterReturnOf(with(Doubt.POWER_FAILURE, LEADER), cluster)
                        .complete())
                .isFalse();
    }

    @ParameterizedTest
    @EnumSource(names = {"AGENT_CRASH", "ENTRIES_LOST"})
    void waitsForOperatorWhenOnlyTheLeaderHasLostPowerAndTheStandbyIsInDoubt(Doubt doubt) {
        ThreeNodeCluster cluster = cluster(synchronous(A, B), with(doubt, STANDBY))
                .with(A, 1, ONE, with(Doubt.POWER_FAILURE, LEADER))
                .allowFetchFrom(A);

        assertThat(cluster.run(60_000).start()).isEmpty();
        assertThat(cluster.view(B).ineligible().orElseThrow().canBeForced()).isTrue();
    }

    @Test
    void voterWithoutSetIsNoEvidenceThatTheStandbyIsStillAMember() {
        ThreeNodeCluster cluster = clusterWhoseWitnessHasLostItsSet();

        assertThat(cluster.run(60_000).start()).isEmpty();
        assertThat(reason(cluster)).startsWith("too few voters know").endsWith("bring back a");
        startAfterReturnOf(LEADER, cluster.withStored(synchronous(A)));
    }

    @Test
    void voterIsEvidenceAgainWhenTheLeaderHasSentItsSet() {
        ThreeNodeCluster cluster = clusterWhoseWitnessHasLostItsSet().receivedRenewal(W, A, synchronous(A, B));

        assertThat(cluster.run(2_000).start().map(ThreeNodeCluster.Start::complete))
                .contains(true);
    }

    @Test
    void voterWithoutSetIgnoresTheSetOfAnEarlierEpoch() {
        Lineage bumped = ONE.followedBy(bump(2));
        var renew = new Message.Renew(2, 1, true, LEADER, Pause.NONE, synchronous(A, B));
        ThreeNodeCluster cluster = new ThreeNodeCluster()
                .withStored(InSyncSet.UNKNOWN)
                .with(W, 2, bumped, ReplicaStatus.EMPTY)
                .broadcast(A, renew);

        assertThat(cluster.run(10).view(W).inSync()).isEqualTo(InSyncSet.UNKNOWN);
    }

    @Test
    void leaderThatHasLostPowerWaitsForOtherCandidatesIfTheSetIsLost() {
        ThreeNodeCluster cluster = new ThreeNodeCluster()
                .withStored(InSyncSet.UNKNOWN)
                .with(A, 1, ONE, with(Doubt.POWER_FAILURE, hot(1, 990)))
                .with(W, 1, ONE, ReplicaStatus.EMPTY);

        assertThat(cluster.run(60_000).start()).isEmpty();
        assertThat(cluster.view(A).ineligible().orElseThrow().reason()).endsWith("bring back b");
    }

    private static ThreeNodeCluster clusterWhoseWitnessHasLostItsSet() {
        return cluster(synchronous(A, B), STANDBY).withStored(InSyncSet.UNKNOWN).with(W, 1, ONE, ReplicaStatus.EMPTY);
    }

    @Test
    void memberThatHasLostPowerDoesNotReplaceLeaderWithoutData() {
        ThreeNodeCluster cluster = cluster(synchronous(A, B), with(Doubt.POWER_FAILURE, STANDBY));

        assertThat(cluster.with(A, 1, ONE, ReplicaStatus.EMPTY).run(60_000).start())
                .isEmpty();
        assertThat(reason(cluster)).endsWith("no node has usable files with the missing entries");
    }

    @Test
    void leaderThatHasIssuedNoSetCountsAsAlone() {
        ThreeNodeCluster cluster = cluster(InSyncSet.UNKNOWN, STANDBY);
        assertThat(cluster.run(60_000).start()).isEmpty();
        assertThat(reason(cluster)).endsWith("only on a; bring back a");

        startAfterReturnOf(LEADER, cluster);
    }

    @Test
    void setIsValidAfterOneEpochBumpButNotAfterTwo() {
        Lineage bumped = ONE.followedBy(bump(2));
        for (Lineage lineage : List.of(bumped, bumped.followedBy(bump(3)))) {
            ThreeNodeCluster cluster = new ThreeNodeCluster()
                    .withStored(synchronous(A, B))
                    .with(B, 3, lineage, STANDBY)
                    .with(W, 3, lineage, ReplicaStatus.EMPTY);
            assertThat(cluster.run(5_000).start().isPresent()).isEqualTo(lineage.equals(bumped));
        }
    }

    @Test
    void crashOfLeadersAgentLosesNoEntries() {
        ThreeNodeCluster cluster = cluster(synchronous(A), STANDBY);

        assertThat(startAfterReturnOf(with(Doubt.AGENT_CRASH, LEADER), cluster).complete())
                .isTrue();
    }

    @Test
    void loneLeaderIsNoProofUntilItHasReadItsLastEntries() {
        ThreeNodeCluster cluster = cluster(synchronous(A), STANDBY).with(A, 1, ONE, with(Doubt.SERVING, cold(1, 1000)));

        assertThat(cluster.run(60_000).start()).isEmpty();
        assertThat(reason(cluster)).contains("wait until a");
    }

    @Test
    void resignationOfLoneLeaderIsProofOnlyAfterDrain() {
        for (boolean drained : new boolean[] {true, false}) {
            var resignation = new Resignation(1, A, STANDBY.position(), Optional.empty(), drained);
            ThreeNodeCluster cluster = cluster(synchronous(A), STANDBY).broadcast(A, new Message.Resign(resignation));
            assertThat(cluster.run(60_000).start().isPresent()).isEqualTo(drained);
        }
    }

    @Test
    void forcedFailoverEndsTheWait() {
        ThreeNodeCluster cluster = cluster(synchronous(A), STANDBY).run(2_000);

        assertThat(cluster.submit(B, new Event.FailoverRequested(reason(cluster)))
                        .accepted())
                .isTrue();

        assertThat(cluster.run(2_000).start().map(ThreeNodeCluster.Start::complete))
                .contains(false);
    }

    private static ThreeNodeCluster.Start startAfterReturnOf(ReplicaStatus leader, ThreeNodeCluster cluster) {
        ThreeNodeCluster.Start start = cluster.with(A, 1, ONE, leader)
                .allowFetchFrom(A)
                .run(5_000)
                .start()
                .orElseThrow();
        assertThat(start.lineage().last().map(EpochRecord::firstVersion)).contains(1073L);
        return start;
    }

    private static ThreeNodeCluster cluster(InSyncSet stored, ReplicaStatus standby) {
        return new ThreeNodeCluster()
                .withStored(stored)
                .with(B, 1, ONE, standby)
                .with(W, 1, ONE, ReplicaStatus.EMPTY);
    }

    private static InSyncSet synchronous(NodeId... members) {
        return new InSyncSet(1, 1, new Position(1, 950), List.of(members), true);
    }

    private static ReplicaStatus with(Doubt doubt, ReplicaStatus status) {
        return status.withDoubt(Optional.of(doubt));
    }

    private static EpochRecord bump(long epoch) {
        return new EpochRecord(epoch, A, EpochRecord.SAME_LOG, EpochRecord.Reason.EPOCH_BUMP);
    }

    private static String reason(ThreeNodeCluster cluster) {
        return cluster.view(B).ineligible().orElseThrow().reason();
    }
}
