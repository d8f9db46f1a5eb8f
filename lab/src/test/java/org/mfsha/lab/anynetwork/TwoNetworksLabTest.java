package org.mfsha.lab.anynetwork;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.PrivateNodeNetwork;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;

/**
 * Tests a cluster whose nodes communicate over a private network, so that they stay in contact when the client network
 * fails.
 */
@Tag("long")
class TwoNetworksLabTest extends SharedClusterTests {

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(
                Cluster.spec(), prepared -> PrivateNodeNetwork.add(prepared.lab(), PrivateNodeNetwork::ipv4));
    }

    @Test
    void leaderSwitchesOverWhenItsLinkToClientsGoesDown() throws Exception {
        try (ClientWorkload workload = new ClientWorkload(cluster)) {
            long fault = System.nanoTime();
            cluster.lab().unplug(leader);

            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
            workload.printStalls("link to the client network down", fault);
            workload.assertNothingLostSince(fault);
            cluster.awaitNotReady(standby, leader, "no-link", "eth0");
        }
    }

    @Test
    void keepsLeaderIfNoOtherCandidateHasLinkToClients() throws Exception {
        cluster.lab().unplug(standby);
        cluster.awaitNotReady(leader, standby, "no-link");
        cluster.lab().unplug(leader);
        cluster.awaitProblem(leader, "leader-isolated", "eth0");

        cluster.lab().heal(leader);
        cluster.awaitNoProblem(leader, "leader-isolated");
        assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);
    }
}
