package org.mfsha.agent.standby;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.cluster.PeerStatuses;
import org.mfsha.agent.cluster.PeerTable;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Position;
import org.mfsha.node.status.Role;

final class StandbyReadinessTest {
    private final StandbyReadiness readiness = new StandbyReadiness(new PeerTable(), List::of);

    private boolean hasCaughtUp(long local, long leader) {
        return readiness.hasCaughtUp(new Position(1, local), new Position(1, leader));
    }

    @Test
    void standbyIsCaughtUpOnceItReachesPreviousLeaderPosition() {
        assertThat(hasCaughtUp(100, 2000)).isFalse();
        assertThat(hasCaughtUp(1900, 3000)).isFalse();
        assertThat(hasCaughtUp(3500, 4000)).isTrue();
    }

    @Test
    void standbyAtLeaderPositionIsCaughtUpImmediately() {
        assertThat(hasCaughtUp(100, 100)).isTrue();
    }

    /** A hung mfsmaster may have passed an entry to its local agent but to no other node. */
    @Test
    void laggingStandbyIsReadyImmediatelyWhenLeaderIsLost() {
        var peers = new PeerTable();
        peers.accept(new NodeId("m1"), 1, PeerStatuses.of(Role.LEADER, new Position(1, 100)), true);
        var lagging = new StandbyReadiness(peers, List::of);
        lagging.onNewLeader();
        assertThat(lagging.isReady()).isFalse();

        lagging.onLeaderLost();

        assertThat(lagging.isReady()).isTrue();
    }
}
