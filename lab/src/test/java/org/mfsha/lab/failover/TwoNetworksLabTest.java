package org.mfsha.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.control.AgentStatus;

/** The nodes have a network of their own, so they hear each other whatever happens to that of the clients. */
@Tag("long")
class TwoNetworksLabTest extends SharedClusterTests {

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec(), prepared -> NodesNetwork.add(prepared, NodesNetwork::ipv4));
    }

    @Test
    void aLeaderThatLosesTheLinkToItsClientsHandsOver() throws Exception {
        try (Applications applications = new Applications(cluster)) {
            long fault = System.nanoTime();
            cluster.lab().unplug(leader);

            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
            applications.tellStalls("link to the clients lost", fault);
            applications.assertNothingLostSince(fault);
            cluster.awaitProblem(standby, leader + " is not hot", "eth0, where clients find the master, has no link");
        }
    }

    @Test
    void whereNobodyElseHasALinkTheLeaderStays() throws Exception {
        cluster.lab().unplug(standby);
        cluster.awaitProblem(leader, standby + " is not hot", "has no link");
        cluster.lab().unplug(leader);
        cluster.awaitProblem(leader, "has no link; no other node can lead instead");

        cluster.lab().heal(leader);
        cluster.awaitNoProblem(leader, "no other node can lead instead");
        assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);
    }
}
