package org.mfsha.core.external;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.Timing;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;

/** Tests the leader in external election: network partitions, choice of epochs, stalls and resignation. */
final class ExternalLeaderTest extends ExternalClusterFixture {
    @Test
    void isolatedLeaderIsReplacedAndFollowsAfterReconnecting() {
        makeLeader(A);
        setPosition(B, epoch(A), 150);
        setPosition(C, epoch(A), 150);
        isolated.add(A);
        run(1_000);
        promote(B);
        run(1_500);
        handle(B, new Event.MasterListening(epoch(B)));
        assertThat(nodes.get(B).view(now).leading()).contains(LeaderStage.SERVING);

        isolated.clear();
        run(300);
        assertThat(first(A, Action.StopServing.class)).isPresent();
        assertThat(nodes.get(A).view(now).leader()).contains(B);
        assertThat(nodes.get(B).view(now).leading()).contains(LeaderStage.SERVING);
    }

    @Test
    void partitionedLeadersUseDifferentEpochsAndOneStopsAfterHealing() {
        makeLeader(C);
        setPosition(A, epoch(C), 100);
        setPosition(B, epoch(C), 100);
        demote(C);
        isolated.add(A);
        promote(A);
        promote(B);
        run(1_500);
        for (NodeId node : List.of(A, B)) {
            assertThat(nodes.get(node).view(now).leading()).contains(LeaderStage.STARTING);
            handle(node, new Event.MasterListening(epoch(node)));
        }
        assertThat(epoch(A)).isNotEqualTo(epoch(B));

        isolated.clear();
        run(300);
        long masters = ALL.stream()
                .filter(node -> nodes.get(node).view(now).leading().isPresent())
                .count();
        assertThat(masters).isEqualTo(1);
    }

    @Test
    void leaderThatIsFarBehindStopsDespiteLaterEpoch() {
        makeLeader(C);
        setPosition(A, epoch(C), 100);
        setPosition(B, epoch(C), 100);
        isolated.add(C);
        run(2_000);
        promote(A);
        run(50);
        handle(A, new Event.MasterListening(epoch(A)));
        setPosition(C, epoch(C), 5_000);
        assertThat(epoch(A)).isGreaterThan(epoch(C));

        isolated.clear();
        run(300);
        assertThat(nodes.get(C).view(now).leading()).contains(LeaderStage.SERVING);
        assertThat(nodes.get(A).view(now).leading()).isEmpty();
        assertThat(nodes.get(A).view(now).leader()).contains(C);
    }

    @Test
    void leaderBumpsEpochWhenLaterEpochHasNoLeader() {
        makeLeader(A);
        var record = new EpochRecord(8, B, 50, EpochRecord.Reason.LEASE_LOST);
        restart(B, new Lineage(List.of(record)), 0, 0);
        run(300);
        assertThat(nodes.get(A).view(now).leading()).contains(LeaderStage.SERVING);
        assertThat(epoch(A)).isGreaterThan(8);
        assertThat(nodes.get(B).view(now).leader()).contains(A);
    }

    @Test
    void nodesChooseDistinctEpochsRegardlessOfConfiguredOrder() {
        var epochs = new HashSet<Long>();
        for (NodeId node : ALL) {
            var order = new ArrayList<>(ALL);
            order.remove(node);
            order.addFirst(node);
            var state = new ExternalState(VoterState.INITIAL, now);
            epochs.add(new ExternalContext(new Membership(node, order, List.of()), Timing.lan(), SETTLE, state, now)
                    .nextEpoch());
        }
        assertThat(epochs).hasSize(ALL.size());
    }

    @Test
    void resignsAndFailsCheckWhenMasterFailsToStart() {
        promote(A);
        run(1_300);
        handle(A, new Event.MasterFailed(epoch(A), "no memory"));

        assertThat(nodes.get(A).view(now).leading()).isEmpty();
        assertThat(check(A)).returns(false, Action.CommandResult::accepted);
        promote(B);
        run(1_500);
        assertThat(first(B, Action.StartServing.class)).isPresent();
    }

    @Test
    void leaderDrainsAfterLosingVirtualIp() {
        makeLeader(A);
        removeVirtualIp(A);
        run(SETTLE / MILLI + 50);
        assertThat(first(A, Action.FinalDrain.class)).isPresent();
    }

    @Test
    void stalledLeaderSuspendsAndResumesIfNoPeerTookOver() {
        makeLeader(A);
        now += 3_000 * MILLI;
        handle(A, new Event.Tick());
        assertThat(first(A, Action.Suspend.class)).isPresent();
        assertThat(nodes.get(A).view(now).leaseUntil()).isEmpty();

        run(1_300);
        assertThat(first(A, Action.Resume.class)).isPresent();
        assertThat(nodes.get(A).view(now).leading()).contains(LeaderStage.SERVING);
    }
}
