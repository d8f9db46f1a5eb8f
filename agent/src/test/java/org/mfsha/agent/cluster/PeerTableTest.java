package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.mfsha.agent.cluster.PeerTable.LastSeen;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Position;
import org.mfsha.linux.BootClock;
import org.mfsha.node.status.Role;

final class PeerTableTest {
    private static final NodeId A = new NodeId("a");
    private static final NodeId B = new NodeId("b");
    private static final Position POSITION = new Position(3, 100);

    private final PeerTable table = new PeerTable();

    @Test
    void peerWithoutHeartbeatIsUnknown() {
        assertThat(table.of(A)).isEmpty();
    }

    @Test
    void keepsLatestHeartbeat() {
        table.accept(A, 1, PeerStatuses.of(Role.REBUILDING, POSITION), true);
        table.accept(A, 1, PeerStatuses.of(Role.STANDBY, POSITION), true);

        assertThat(table.of(A).orElseThrow().status().role()).isEqualTo(Role.STANDBY);
        assertThat(table.reachable()).hasSize(1);
    }

    @Test
    void peerIsUnreachableAfterTwoSecondsWithoutHeartbeat() {
        var status = PeerStatuses.of(Role.STANDBY, POSITION);
        long now = BootClock.nanos();

        assertThat(new LastSeen(1, status, now, 0, true).isReachable()).isTrue();
        assertThat(new LastSeen(1, status, now - PeerTable.HEARTBEAT_TIMEOUT_NANOS, 0, true).isReachable())
                .isFalse();
        assertThat(new LastSeen(1, status, now - PeerTable.HEARTBEAT_TIMEOUT_NANOS, 0, true).ageMillis())
                .isGreaterThanOrEqualTo(2_000);
    }

    @Test
    void leaderPositionIgnoresStandbys() {
        table.accept(A, 1, PeerStatuses.of(Role.STANDBY, new Position(9, 900)), true);
        table.accept(B, 1, PeerStatuses.of(Role.LEADER, POSITION), true);

        assertThat(table.leaderPosition()).contains(POSITION);
    }

    @Test
    void leaderPositionIgnoresSuspendedLeader() {
        table.accept(B, 1, PeerStatuses.of(Role.SUSPENDED, POSITION), true);

        assertThat(table.leaderPosition()).isEmpty();
    }

    @Test
    void leaderPositionUsesHigherEpochIfTwoPeersClaimLeadership() {
        table.accept(A, 1, PeerStatuses.of(Role.LEADER, new Position(2, 900)), true);
        table.accept(B, 1, PeerStatuses.of(Role.LEADER, POSITION), true);

        assertThat(table.leaderPosition()).contains(POSITION);
    }

    @Test
    void measuresClockOffsetOfPeer() {
        long ahead = System.currentTimeMillis() + 3_600_000;
        table.accept(A, 1, PeerStatuses.full(Role.STANDBY, POSITION, ahead, ""), true);

        assertThat(table.of(A).orElseThrow().skewMillis()).isBetween(3_590_000L, 3_600_000L);
    }

    @Test
    void findsPeerByHardwareAddress() {
        table.accept(A, 1, PeerStatuses.full(Role.STANDBY, POSITION, 0, "02:00:00:00:00:01"), true);
        table.accept(B, 1, PeerStatuses.full(Role.STANDBY, POSITION, 0, "02:00:00:00:00:02"), true);

        assertThat(table.nameOf("02:00:00:00:00:02")).contains(B.name());
    }
}
