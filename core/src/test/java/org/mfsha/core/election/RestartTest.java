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
import org.junit.jupiter.api.Test;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.ReplicaStatus;

/** Tests the election after a clean stop of all agents, when the standby b starts before the previous leader a. */
final class RestartTest {
    private static final Lineage ONE = lineage(record(1, A, 900));

    @Test
    void standbyOfAnAsynchronousSetWaitsForThePreviousLeaderAndItsEntries() {
        ThreeNodeCluster cluster = startedWithWitness(false);
        assertThat(cluster.run(600_000).start()).isEmpty();

        cluster.with(A, 1, ONE, cold(1, 1073)).allowFetchFrom(A).run(5_000);

        assertThat(cluster.start().orElseThrow().lineage().last().map(EpochRecord::firstVersion))
                .contains(1073L);
    }

    @Test
    void synchronousStandbyDoesNotWait() {
        assertThat(startedWithWitness(true).run(2_000).start()).isPresent();
    }

    @Test
    void standbyThatHasFollowedTheLeaderSinceItsStartDoesNotWait() {
        ThreeNodeCluster cluster = startedWithWitness(false).receivedRenewal(B, A, new Position(1, 950), A, B);

        assertThat(cluster.run(2_000).start()).isPresent();
    }

    @Test
    void waitAfterAPowerFailureStaysLimited() {
        assertThat(startedWithWitness(false).coldStarted(B).run(35_000).start()).isPresent();
    }

    @Test
    void forcedFailoverEndsTheWait() {
        ThreeNodeCluster cluster = startedWithWitness(false).run(2_000);
        String reason = cluster.view(B).ineligible().orElseThrow().reason();
        assertThat(reason).endsWith("bring back a");

        assertThat(cluster.submit(B, new Event.FailoverRequested(reason)).accepted())
                .isTrue();

        assertThat(cluster.run(2_000).start()).isPresent();
    }

    private static ThreeNodeCluster startedWithWitness(boolean synchronous) {
        return new ThreeNodeCluster()
                .with(B, 1, ONE, hot(1, 1000))
                .with(W, 1, ONE, ReplicaStatus.EMPTY)
                .receivedRenewal(W, A, new InSyncSet(1, 1, new Position(1, 950), List.of(A, B), synchronous));
    }
}
