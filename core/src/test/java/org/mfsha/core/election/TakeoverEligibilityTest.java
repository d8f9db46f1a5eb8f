package org.mfsha.core.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.core.election.ScriptedNode.A;
import static org.mfsha.core.election.ScriptedNode.B;
import static org.mfsha.core.election.ScriptedNode.W;
import static org.mfsha.core.election.ScriptedNode.hot;
import static org.mfsha.core.election.ScriptedNode.lineage;
import static org.mfsha.core.election.ScriptedNode.record;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.Resignation;

/**
 * Tests which entries a node must have to take over from a leader that is unreachable or cannot deliver its entries.
 */
final class TakeoverEligibilityTest {
    private static final long ONE_MINUTE = 60_000;
    private static final Lineage ONE = lineage(record(1, A, 1000));
    private static final Lineage FORMER = ONE.followedBy(record(2, B, 1000)).followedBy(record(3, A, 1000));
    private static final Lineage LATTER = ONE.followedBy(record(4, A, 1000));
    private static final Lineage TWO = ONE.followedBy(record(2, A, 9_000_000));

    /**
     * This happens at the first start, if both candidates have metadata and mfsmaster fails to start on the one with
     * the longer log, which has grown since its election.
     */
    @Test
    void keepsFetchingFromNodeWithLongerLogWhileThatNodeCampaigns() {
        Lineage first = lineage(record(1, A, 51));
        ScriptedNode b = new ScriptedNode(B, new VoterState(1, first))
                .on(new Event.LocalStatusChanged(hot(0, 51)))
                .receive(A, new Message.Resign(new Resignation(1, A, new Position(0, 101), Optional.empty(), false)));
        b.runUntilSent(A, new Message.Propose(2, true, hot(0, 51)));
        b.promisedBy(W, 2, true, 1, 100, first, ReplicaStatus.EMPTY);
        b.receive(A, new Message.VoteDenied(2, 2, false, 0));
        b.promisedBy(W, 2, false, 1, 100, first, ReplicaStatus.EMPTY);
        for (int i = 0; i < 10; i++) {
            assertThat(b.emitted(Action.FetchTail.class)).isTrue();
            b.on(new Event.TailFailed(A, "the peer has a different history"));
            b.runFor(60);
            assertThat(b.sent(Message.Accept.class)).isEmpty();
        }
    }

    // The previous leader is unreachable

    @Test
    void standbyFarBehindPositionKnownToWitnessDoesNotTakeOver() {
        ThreeNodeCluster cluster =
                new ThreeNodeCluster().with(B, 1, ONE, hot(1, 1000)).with(W, 1, ONE, ReplicaStatus.EMPTY);
        cluster.receivedRenewal(W, A, new Position(1, 9_000_000), A);
        assertThat(cluster.run(ONE_MINUTE).start()).isEmpty();
        assertThat(cluster.view(B).ineligible())
                .hasValueSatisfying(ineligible -> assertThat(ineligible.reason())
                        .contains("had reached version 9000000", "this node is at version 1000", "bring back a"));
    }

    @Test
    void standbyOutsideInSyncSetDoesNotTakeOverEvenAfterBriefAbsence() {
        ThreeNodeCluster cluster =
                new ThreeNodeCluster().with(B, 1, ONE, hot(1, 1000)).with(W, 1, ONE, ReplicaStatus.EMPTY);
        cluster.receivedRenewal(W, A, new Position(1, 990), A);
        assertThat(cluster.run(ONE_MINUTE).start()).isEmpty();
        assertThat(cluster.view(B).ineligible())
                .hasValueSatisfying(ineligible -> assertThat(ineligible.reason())
                        .contains("after version 1000", "existed only on a;", "bring back a"));
    }

    /** The restarted leader will report its log position as soon as it has read its disk. */
    @Test
    void standbyOutsideInSyncSetDoesNotTakeOverWhileLeaderIsLoading() {
        ThreeNodeCluster cluster = new ThreeNodeCluster()
                .with(A, 1, ONE, ReplicaStatus.EMPTY)
                .with(B, 1, ONE, hot(1, 1000))
                .with(W, 1, ONE, ReplicaStatus.EMPTY);
        cluster.receivedRenewal(W, A, new InSyncSet(1, 1, Position.NONE, List.of(A)));
        assertThat(cluster.run(ONE_MINUTE).start()).isEmpty();
    }

    @Test
    void standbyOutsideInSyncSetTakesOverAfterFetchingFromInSyncNode() {
        ThreeNodeCluster cluster = new ThreeNodeCluster()
                .with(A, 1, ONE, ScriptedNode.cold(1, 1010))
                .with(B, 1, ONE, hot(1, 1000))
                .with(W, 1, ONE, ReplicaStatus.EMPTY)
                .allowFetchFrom(A);
        cluster.receivedRenewal(W, A, new Position(1, 990), A);
        assertThat(cluster.run(ONE_MINUTE).start())
                .map(ThreeNodeCluster.Start::node)
                .contains(B);
        assertThat(firstVersion(cluster)).contains(1010L);
    }

    @Test
    void clearsIneligibilityOnContactWithLeader() {
        ThreeNodeCluster cluster =
                new ThreeNodeCluster().with(B, 1, ONE, hot(1, 1000)).with(W, 1, ONE, ReplicaStatus.EMPTY);
        cluster.receivedRenewal(W, A, new Position(1, 9_000_000), A).run(ONE_MINUTE);
        cluster.receivedRenewal(B, A, new Position(1, 9_000_000), A);
        assertThat(cluster.view(B).ineligible()).isEmpty();
    }

    @Test
    void inSyncStandbyTakesOverWithoutGuaranteeOfCompleteLog() {
        ThreeNodeCluster cluster =
                new ThreeNodeCluster().with(B, 1, ONE, hot(1, 9_000_000)).with(W, 1, ONE, ReplicaStatus.EMPTY);
        cluster.receivedRenewal(W, A, new Position(1, 9_000_000), A, B);
        cluster.receivedRenewal(B, A, new Position(1, 9_000_000), A, B);
        assertThat(cluster.run(ONE_MINUTE).start())
                .map(ThreeNodeCluster.Start::node)
                .contains(B);
        assertThat(cluster.start()).map(ThreeNodeCluster.Start::complete).contains(false);
    }

    /**
     * The node has all entries up to the switchover, but a later epoch has served since, and no reachable node knows
     * where it ended.
     */
    @Test
    void resignationOfEarlierEpochDoesNotProveLogComplete() {
        Lineage later = ONE.followedBy(record(2, A, 1000));
        ThreeNodeCluster cluster =
                new ThreeNodeCluster().with(B, 1, ONE, hot(2, 1100)).with(W, 2, later, ReplicaStatus.EMPTY);
        cluster.broadcast(A, new Message.Resign(new Resignation(1, A, new Position(1, 1000), Optional.empty(), true)));
        assertThat(cluster.run(ONE_MINUTE).start())
                .map(ThreeNodeCluster.Start::complete)
                .contains(false);
        assertThat(cluster.start())
                .map(start -> start.lineage().last().orElseThrow().reason())
                .contains(EpochRecord.Reason.LEASE_LOST);
    }

    @Test
    void inSyncStandbyCanRetryTakeoverAfterItsEpochNeverServed() {
        var startPosition = new Position(1, 1400);
        Lineage later = ONE.followedBy(record(2, B, startPosition.version()));
        ThreeNodeCluster cluster = new ThreeNodeCluster()
                .with(B, 2, later, hot(1, startPosition.version()))
                .with(W, 1, ONE, ReplicaStatus.EMPTY);
        cluster.receivedRenewal(W, A, new Position(1, 1390), A, B);
        cluster.broadcast(B, new Message.Accept(2, 1, later, hot(1, startPosition.version())))
                .run(5);
        cluster.broadcast(B, new Message.Resign(new Resignation(2, B, startPosition, Optional.empty(), false)));
        assertThat(cluster.run(ONE_MINUTE).start())
                .map(ThreeNodeCluster.Start::node)
                .contains(B);
    }

    @Test
    void electsLeaderWhenLogIsLabelledWithEarlierUnservedEpoch() {
        assertThat(electAfterUnservedEpochs(LATTER, FORMER)).isPresent();
    }

    @Test
    void electsLeaderWhenLogIsLabelledWithEpochKnownOnlyToPreviousLeader() {
        Lineage bumped = ONE.followedBy(new EpochRecord(2, A, EpochRecord.SAME_LOG, EpochRecord.Reason.EPOCH_BUMP));
        Lineage next = ONE.followedBy(record(3, B, 1000));
        ThreeNodeCluster cluster =
                new ThreeNodeCluster().with(A, 2, bumped, hot(1, 1000)).with(B, 3, next, hot(2, 1000));
        assertThat(cluster.with(W, 3, next, ReplicaStatus.EMPTY).run(ONE_MINUTE).start())
                .isPresent();
    }

    /** The leader's host crashed before the voter state with the latest epoch reached the disk. */
    @Test
    void electsLeaderWhenPreviousLeaderForgotItsUnservedEpoch() {
        assertThat(electAfterUnservedEpochs(FORMER, LATTER)).isPresent();
    }

    /**
     * The leader of the skipped epoch has moved on to a later epoch, which never served either, and one voter missed
     * that.
     */
    @Test
    void treatsEpochSkippedByLaterLineageAsUnserved() {
        Lineage missed = ONE.followedBy(record(2, A, 1000));
        Lineage latest = ONE.followedBy(record(3, B, 1000));
        ThreeNodeCluster cluster =
                new ThreeNodeCluster().with(A, 3, latest, hot(3, 1000)).with(B, 3, missed, hot(1, 1000));
        assertThat(cluster.with(W, 3, latest, ReplicaStatus.EMPTY)
                        .run(ONE_MINUTE)
                        .start())
                .isPresent();
    }

    /**
     * Runs an election in which a's log is labelled with an epoch that never served, and a and b have accepted the
     * given lineages.
     */
    private static Optional<ThreeNodeCluster.Start> electAfterUnservedEpochs(Lineage ofA, Lineage ofB) {
        ThreeNodeCluster cluster =
                new ThreeNodeCluster().with(A, 4, ofA, hot(2, 1000)).with(B, 4, ofB, hot(1, 1000));
        return cluster.with(W, 4, LATTER, ReplicaStatus.EMPTY).run(ONE_MINUTE).start();
    }

    /** Each vote would make a wait for an election timeout, which grows until it exceeds b's interval. */
    @Test
    void nodeWithOlderImportedMetadataRequestsNoVotesWhileTheOtherNodeIsHot() {
        Lineage unserved = lineage(record(1, A, 101));
        ScriptedNode b = new ScriptedNode(B, new VoterState(1, unserved)).on(new Event.LocalStatusChanged(hot(0, 51)));
        b.runUntilSent(A, new Message.Propose(2, true, hot(0, 51)));

        b.promisedBy(A, 2, true, 1, 10_000, unserved, hot(0, 101));

        assertThat(b.sent(Message.Propose.class)).isEmpty();
        assertThat(b.view().voterState().promised()).isEqualTo(1);
        assertThat(b.view().ineligible().orElseThrow().reason()).contains("node a has newer metadata");
    }

    @Test
    void reelectsFirstLeaderThatBumpedEpochBeforeServing() {
        Lineage bumped = ONE.followedBy(new EpochRecord(2, A, EpochRecord.SAME_LOG, EpochRecord.Reason.EPOCH_BUMP));
        assertThat(runWithWitnessOnly(A, hot(0, 1000), bumped).start())
                .map(ThreeNodeCluster.Start::node)
                .contains(A);
    }

    // The candidate's log is older than the latest epoch

    @Test
    void formerLeaderWithMetadataOlderThanClusterIsNotElected() {
        assertThat(runWithWitnessOnly(A, hot(0, 1000), TWO).start()).isEmpty();
    }

    @Test
    void standbyWithMetadataOlderThanClusterIsNotElected() {
        assertThat(runWithWitnessOnly(B, hot(0, 1000), TWO).start()).isEmpty();
    }

    @Test
    void formerLeaderWithShorterLogThanAtItsElectionIsNotElected() {
        assertThat(runWithWitnessOnly(A, hot(1, 1000), TWO).start()).isEmpty();
    }

    /** A power failure of all hosts destroyed the last entries on their disks while an epoch was being accepted. */
    @Test
    void reelectsLeaderWithShorterLogIfItNeverAcceptedItsEpoch() {
        assertThat(withEpochAcceptedOnlyByWitness(hot(1, 8_999_000))
                        .run(ONE_MINUTE)
                        .start())
                .map(ThreeNodeCluster.Start::node)
                .contains(A);
    }

    @Test
    void leaderRestoredFromOldSnapshotIsNotElectedIfWitnessSawItServe() {
        ThreeNodeCluster cluster =
                withEpochAcceptedOnlyByWitness(hot(1, 8_999_000)).receivedRenewal(W, A, new Position(2, 8_998_000), A);
        assertThat(cluster.run(ONE_MINUTE).start()).isEmpty();
    }

    private static ThreeNodeCluster withEpochAcceptedOnlyByWitness(ReplicaStatus leaderStatus) {
        return new ThreeNodeCluster()
                .withStored(ScriptedNode.bothInSync(ONE))
                .with(A, 2, ONE, leaderStatus)
                .with(W, 2, TWO, ReplicaStatus.EMPTY);
    }

    @Test
    void reelectsLeaderWithUnchangedLogAndDropsItsUnservedEpoch() {
        Optional<ThreeNodeCluster.Start> start =
                runWithWitnessOnly(A, hot(1, 9_000_000), TWO).start();
        assertThat(start.map(ThreeNodeCluster.Start::lineage)
                        .orElse(Lineage.EMPTY)
                        .records())
                .extracting(record -> record.epoch() == 2)
                .containsExactly(false, false);
    }

    @Test
    void seeminglyUnservedEpochBlocksElectionIfWitnessKnowsLaterPosition() {
        ThreeNodeCluster cluster =
                new ThreeNodeCluster().with(A, 2, TWO, hot(1, 9_000_000)).with(W, 2, TWO, ReplicaStatus.EMPTY);
        cluster.receivedRenewal(W, A, new Position(2, 9_500_000), A);
        assertThat(cluster.run(ONE_MINUTE).start()).isEmpty();
    }

    private static ThreeNodeCluster runWithWitnessOnly(NodeId candidate, ReplicaStatus status, Lineage accepted) {
        return new ThreeNodeCluster()
                .with(candidate, 2, accepted, status)
                .with(W, 2, accepted, ReplicaStatus.EMPTY)
                .run(ONE_MINUTE);
    }

    // The previous leader is reachable but does not deliver its entries

    @Test
    void waitsForRestartedLeaderToReadItsDisk() {
        Lineage first = lineage(record(1, A, 500));
        ThreeNodeCluster cluster = new ThreeNodeCluster()
                .with(A, 1, first, millis -> millis < 700 ? ReplicaStatus.EMPTY : ScriptedNode.cold(1, 1010))
                .with(B, 1, first, hot(1, 1000))
                .with(W, 1, first, ReplicaStatus.EMPTY)
                .allowFetchFrom(A);
        assertThat(firstVersion(cluster.run(ONE_MINUTE))).contains(1010L);
    }

    @Test
    void takesOverFromLeaderThatLostItsDisk() {
        Lineage first = lineage(record(1, A, 500));
        ThreeNodeCluster cluster = new ThreeNodeCluster()
                .with(A, 1, first, ReplicaStatus.EMPTY)
                .with(B, 1, first, hot(1, 1000))
                .with(W, 1, first, ReplicaStatus.EMPTY);
        assertThat(firstVersion(cluster.run(ONE_MINUTE))).contains(1000L);
    }

    @Test
    void waitsOnlyForGracePeriodWhenResignedLeaderReportsNoData() {
        ThreeNodeCluster cluster =
                afterResignationWithFailingFetches(ReplicaStatus.EMPTY).run(ONE_MINUTE);
        assertThat(firstVersion(cluster)).contains(1000L);
        assertThat(cluster.start().orElseThrow().atMillis())
                .isGreaterThanOrEqualTo(ScriptedNode.TIMING.graceNanos() / 1_000_000)
                .isLessThan(ONE_MINUTE);
    }

    @Test
    void neverDiscardsEntriesThatReachableNodeReports() {
        ThreeNodeCluster cluster =
                afterResignationWithFailingFetches(ScriptedNode.cold(1, 1010)).run(ONE_MINUTE);
        assertThat(cluster.start()).isEmpty();
        assertThat(cluster.fetches()).isPositive();
    }

    private static ThreeNodeCluster afterResignationWithFailingFetches(ReplicaStatus status) {
        Lineage first = lineage(record(1, A, 500));
        return new ThreeNodeCluster()
                .with(A, 1, first, status)
                .with(B, 1, first, hot(1, 1000))
                .with(W, 1, first, ReplicaStatus.EMPTY)
                .broadcast(
                        A, new Message.Resign(new Resignation(1, A, new Position(1, 1010), Optional.empty(), false)));
    }

    private static Optional<Long> firstVersion(ThreeNodeCluster cluster) {
        return cluster.start().map(start -> start.lineage().records().getLast().firstVersion());
    }
}
