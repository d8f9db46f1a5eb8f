package org.mfsha.core.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.core.election.ScriptedNode.A;
import static org.mfsha.core.election.ScriptedNode.B;
import static org.mfsha.core.election.ScriptedNode.W;
import static org.mfsha.core.election.ScriptedNode.cold;
import static org.mfsha.core.election.ScriptedNode.hot;
import static org.mfsha.core.election.ScriptedNode.lineage;
import static org.mfsha.core.election.ScriptedNode.record;

import org.junit.jupiter.api.Test;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.ReplicaStatus;

/** Tests the election after all hosts have lost power, when b is the first candidate to boot. */
final class ColdStartTest {
    private static final Lineage ONE = lineage(record(1, B, 900));

    @Test
    void waitsForCandidateThatBootsLaterWithLongerLog() {
        ThreeNodeCluster cluster = bootedWithWitness(A, B);
        assertThat(cluster.run(25_000).start()).isEmpty();

        cluster.with(A, 1, ONE, cold(1, 1073)).allowFetchFrom(A).run(2_000);

        assertThat(cluster.start().orElseThrow().lineage().last().map(EpochRecord::firstVersion))
                .contains(1073L);
    }

    @Test
    void takesOverAloneWhenTheWaitHasExpired() {
        assertThat(bootedWithWitness(A, B).run(60_000).start().orElseThrow().atMillis())
                .isBetween(30_000L, 33_000L);
    }

    @Test
    void waitBeginsWhenQuorumIsReachable() {
        ThreeNodeCluster cluster = new ThreeNodeCluster()
                .with(B, 1, ONE, hot(1, 1000))
                .coldStarted(B)
                .run(120_000);

        assertThat(cluster.with(W, 1, ONE, ReplicaStatus.EMPTY).run(25_000).start())
                .isEmpty();
    }

    @Test
    void doesNotWaitForRunningCandidateWithoutData() {
        assertThat(bootedWithWitness(A, B)
                        .with(A, 1, ONE, ReplicaStatus.EMPTY)
                        .run(15_000)
                        .start())
                .isPresent();
    }

    @Test
    void doesNotWaitForCandidateThatWasNotInSync() {
        assertThat(bootedWithWitness(B).run(2_000).start()).isPresent();
    }

    @Test
    void doesNotWaitAfterItHasFollowedALeader() {
        Lineage led = lineage(record(1, A, 900));
        ThreeNodeCluster cluster = new ThreeNodeCluster()
                .with(B, 1, led, hot(1, 1000))
                .with(W, 1, led, ReplicaStatus.EMPTY)
                .coldStarted(B)
                .receivedRenewal(B, A, new Position(1, 950), A, B);

        assertThat(cluster.run(2_000).start()).isPresent();
    }

    @Test
    void forcedFailoverEndsTheWait() {
        ThreeNodeCluster cluster = bootedWithWitness(A, B).run(2_000);
        String reason = cluster.view(B).ineligible().orElseThrow().reason();
        assertThat(reason).contains("waits for up to 30 s for a");

        assertThat(cluster.submit(B, new Event.FailoverRequested(reason)).accepted())
                .isTrue();

        assertThat(cluster.run(2_000).start()).isPresent();
    }

    private static ThreeNodeCluster bootedWithWitness(NodeId... inSync) {
        return new ThreeNodeCluster()
                .with(B, 1, ONE, hot(1, 1000))
                .with(W, 1, ONE, ReplicaStatus.EMPTY)
                .receivedRenewal(W, B, new Position(1, 950), inSync)
                .coldStarted(B);
    }
}
