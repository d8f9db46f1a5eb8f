package org.mfsha.core.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.core.election.ScriptedNode.A;
import static org.mfsha.core.election.ScriptedNode.B;
import static org.mfsha.core.election.ScriptedNode.W;
import static org.mfsha.core.election.ScriptedNode.hot;
import static org.mfsha.core.election.ScriptedNode.lineage;
import static org.mfsha.core.election.ScriptedNode.record;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.LogComparison.Verdict.Ineligible;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.EpochRecord.Reason;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;

/** Tests which obstacles to a takeover the operator can override with a forced failover, and which not. */
final class FailoverTest {
    private static final long ONE_MINUTE = 60_000;
    private static final Lineage ONE = lineage(record(1, A, 900));
    private static final Lineage TWO = ONE.followedBy(record(2, A, 1_500));

    @Test
    void laggingStandbyTakesOverWhenOperatorAcceptsLoss() {
        ThreeNodeCluster cluster = farBehind();
        assertThat(acceptLoss(cluster).accepted()).isTrue();

        ThreeNodeCluster.Start start = cluster.run(ONE_MINUTE).start().orElseThrow();
        assertThat(start.node()).isEqualTo(B);
        assertThat(start.lineage().last())
                .get()
                .returns(Reason.FORCED, EpochRecord::reason)
                .returns(1000L, EpochRecord::firstVersion);
    }

    @Test
    void lostEpochStaysInLineageSoThatItsEntriesCountAsDiverged() {
        ThreeNodeCluster cluster =
                new ThreeNodeCluster().with(B, 2, TWO, hot(1, 1000)).with(W, 2, TWO, ReplicaStatus.EMPTY);

        Lineage history = forceFailover(cluster);
        assertThat(history.contains(2)).isTrue();
        assertThat(history.relationOf(new Position(2, 1_700))).isEqualTo(new Lineage.Relation.DivergesAt(1000));
        assertThat(history.relationOf(new Position(1, 1_200))).isEqualTo(new Lineage.Relation.DivergesAt(1000));
    }

    @Test
    void forcedFailoverStillFetchesEntriesFromReachableNode() {
        ThreeNodeCluster cluster = farBehind();
        cluster.with(A, 1, ONE, ScriptedNode.cold(1, 5_000_000)).allowFetchFrom(A);
        assertThat(acceptLoss(cluster).accepted()).isTrue();

        ThreeNodeCluster.Start start = cluster.run(ONE_MINUTE).start().orElseThrow();
        assertThat(start.lineage().last().map(EpochRecord::firstVersion)).contains(5_000_000L);
    }

    @Test
    void forcedFailoverFetchesCommonPrefixFromDivergedNode() {
        Lineage decided = ONE.followedBy(record(2, new NodeId("lost"), 1_100));
        ThreeNodeCluster cluster = new ThreeNodeCluster()
                .with(A, 2, decided, ScriptedNode.cold(1, 1_200))
                .with(B, 2, decided, hot(1, 1000));
        cluster.with(W, 2, decided, ReplicaStatus.EMPTY).allowFetchFrom(A);

        assertThat(forceFailover(cluster).last().map(EpochRecord::firstVersion)).contains(1_100L);
    }

    @Test
    void forcedFailoverFetchesFromLogLabelledWithUnservedEpoch() {
        Lineage history = ONE.followedBy(record(3, new NodeId("lost"), 1_100));
        ThreeNodeCluster cluster = new ThreeNodeCluster()
                .with(A, 3, history, ScriptedNode.cold(2, 1_100))
                .with(B, 3, history, hot(1, 1000));
        cluster.with(W, 3, history, ReplicaStatus.EMPTY).allowFetchFrom(A);

        assertThat(forceFailover(cluster).last().map(EpochRecord::firstVersion)).contains(1_100L);
    }

    /**
     * Checks that no node takes over until the operator accepts the data loss, and returns the new leader's lineage.
     */
    private static Lineage forceFailover(ThreeNodeCluster cluster) {
        assertThat(cluster.run(ONE_MINUTE).start()).isEmpty();
        assertThat(acceptLoss(cluster).accepted()).isTrue();
        return cluster.run(ONE_MINUTE).start().orElseThrow().lineage();
    }

    @Test
    void forcedFailoverRequiresQuorum() {
        ThreeNodeCluster alone = new ThreeNodeCluster().with(B, 1, ONE, hot(1, 1000));
        assertThat(alone.run(ONE_MINUTE).start()).isEmpty();
        assertThat(alone.submit(B, new Event.FailoverRequested("")).accepted()).isFalse();
        assertThat(alone.run(ONE_MINUTE).start()).isEmpty();
    }

    @Test
    void rejectsFailoverWhileLeaderIsReachable() {
        ThreeNodeCluster cluster = farBehind();
        String loss = loss(cluster);
        cluster.receivedRenewal(B, A, new Position(1, 9_000_000), A);
        assertThat(cluster.submit(B, new Event.FailoverRequested(loss)))
                .isEqualTo(new Action.CommandResult(false, "a is the leader, so no failover is needed"));
    }

    @Test
    void rejectsFailoverWhenAcceptedLossDiffersFromActualLoss() {
        assertThat(farBehind().submit(B, new Event.FailoverRequested("two changes")))
                .returns(false, Action.CommandResult::accepted)
                .satisfies(result -> assertThat(result.text()).contains("9000000"));
    }

    @Test
    void divergedNodeDiscardsItsDivergedEntriesBeforeItTakesOver() {
        Lineage others = ONE.followedBy(record(2, A, 950));
        ThreeNodeCluster cluster =
                new ThreeNodeCluster().with(B, 2, others, hot(1, 1000)).with(W, 2, others, ReplicaStatus.EMPTY);
        assertThat(cluster.run(ONE_MINUTE).start()).isEmpty();
        assertThat(cluster.view(B).ineligible().flatMap(Ineligible::truncation))
                .contains(new Action.TruncateLog(950, 2));
        assertThat(acceptLoss(cluster).accepted()).isTrue();

        assertThat(forceFailover(cluster).last().map(EpochRecord::firstVersion)).contains(950L);
    }

    @Test
    void rejectsFailoverOnNodeWithMetadataOfAnotherCluster() {
        ThreeNodeCluster cluster = new ThreeNodeCluster()
                .with(A, 1, ONE, new ReplicaStatus(new Position(1, 1000), 43, false))
                .with(B, 1, ONE, hot(1, 1000));
        assertThat(cluster.run(ONE_MINUTE).start()).isEmpty();
        assertThat(acceptLoss(cluster))
                .returns(false, Action.CommandResult::accepted)
                .satisfies(result -> assertThat(result.text()).startsWith("a failover cannot be forced"));
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 3_000})
    void forcedFailoverGivesUpEntriesThatRunningNodeCannotSend(long fetchTimeoutMillis) {
        ThreeNodeCluster cluster = withUndeliverableEntries(fetchTimeoutMillis);
        assertThat(loss(cluster)).startsWith("node a reports entries up to version 1700 but cannot send them");

        assertThat(forceFailover(cluster).last().map(EpochRecord::firstVersion)).contains(1000L);
    }

    @Test
    void takesOverWithoutOperatorOnceRunningNodeSendsItsEntries() {
        ThreeNodeCluster cluster = withUndeliverableEntries(0).allowFetchFrom(A);

        assertThat(cluster.run(ONE_MINUTE).start().orElseThrow().lineage().last())
                .get()
                .returns(Reason.LEASE_LOST, EpochRecord::reason)
                .returns(1_700L, EpochRecord::firstVersion);
    }

    private static ThreeNodeCluster withUndeliverableEntries(long fetchTimeoutMillis) {
        ThreeNodeCluster cluster = new ThreeNodeCluster()
                .withFetchTimeout(fetchTimeoutMillis)
                .with(A, 2, TWO, ScriptedNode.cold(2, 1_700))
                .with(B, 2, TWO, hot(1, 1000))
                .with(W, 2, TWO, ReplicaStatus.EMPTY);
        assertThat(cluster.run(ONE_MINUTE).start()).isEmpty();
        return cluster;
    }

    @Test
    void doesNotAskToBringBackNodeThatIsRunning() {
        ThreeNodeCluster cluster = farBehind();
        assertThat(loss(cluster)).endsWith("bring back a");

        cluster.with(A, 1, ONE, ScriptedNode.cold(1, 1000)).run(ONE_MINUTE);

        assertThat(loss(cluster)).endsWith("no node has usable files with the missing entries");
    }

    @Test
    void rejectsSecondFailoverAfterForcedTakeover() {
        ThreeNodeCluster cluster = farBehind();
        acceptLoss(cluster);
        cluster.run(ONE_MINUTE);
        assertThat(cluster.view(B).leading()).isPresent();
        assertThat(cluster.submit(B, new Event.FailoverRequested("")).accepted())
                .isFalse();
    }

    /**
     * Returns a cluster in which b was down for a long time. The leader a continued without b and then failed, and w
     * knows the position that a had reached.
     */
    private static ThreeNodeCluster farBehind() {
        ThreeNodeCluster cluster =
                new ThreeNodeCluster().with(B, 1, ONE, hot(1, 1000)).with(W, 1, ONE, ReplicaStatus.EMPTY);
        cluster.receivedRenewal(W, A, new Position(1, 9_000_000), A).run(ONE_MINUTE);
        assertThat(cluster.start()).isEmpty();
        return cluster;
    }

    private static String loss(ThreeNodeCluster cluster) {
        return cluster.view(B).ineligible().map(Ineligible::reason).orElseThrow();
    }

    private static Action.CommandResult acceptLoss(ThreeNodeCluster cluster) {
        return cluster.submit(B, new Event.FailoverRequested(loss(cluster)));
    }
}
