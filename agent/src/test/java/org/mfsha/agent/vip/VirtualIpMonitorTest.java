package org.mfsha.agent.vip;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.mfsha.agent.cluster.PeerStatuses;
import org.mfsha.agent.network.messages.PeerStatus;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.node.status.Role;

class VirtualIpMonitorTest {
    private static final PeerStatus LEADER = PeerStatuses.of(Role.LEADER, new Position(1, 1));

    @Test
    void leaseRequestedBeforeArpClaimDoesNotConfirmLeadership() {
        assertThat(VirtualIpMonitor.isRenewedSince(1_000, 1_499, 500)).isFalse();
        assertThat(VirtualIpMonitor.isRenewedSince(1_000, 1_500, 500)).isTrue();
    }

    @Test
    void reportsMasterPortsThatDifferFromLeader() {
        assertThat(VirtualIpMonitor.portMismatch(LEADER, MasterPorts.DEFAULT)).isEmpty();
        assertThat(VirtualIpMonitor.portMismatch(LEADER, new MasterPorts(9419, 9420, 19_421)))
                .hasValueSatisfying(reason -> assertThat(reason).contains("MATOCL_LISTEN_PORT = 9421"));
    }
}
