package org.mfsha.lab.anynetwork;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.PrivateNodeNetwork;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Commands;

/**
 * Tests a cluster with a dedicated replication network. Each node's first address is in that network, and its second
 * address is in the client network.
 */
@Tag("long")
class ReplicationNetworkLabTest extends SharedClusterTests {
    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec(), prepared -> {
            PrivateNodeNetwork.add(prepared.lab(), host -> PrivateNodeNetwork.ipv4(host) + "+" + host.address());
            prepared.setOnCandidates("SYNCHRONOUS", "strict");
        });
    }

    @Test
    void leaderKeepsServingAndCanSwitchOverWhenReplicationAddressesAreRemoved() throws Exception {
        try (ClientWorkload workload = new ClientWorkload(cluster)) {
            long fault = System.nanoTime();
            for (String candidate : cluster.candidates()) {
                cluster.lab().host(candidate).namespace().ip("addr", "flush", "dev", "eth1");
            }

            cluster.awaitProblem(leader, "link-failed", standby);
            workload.printStalls("replication network failure, SYNCHRONOUS = strict", fault);
            assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);

            cluster.awaitHot(standby);
            assertThat(cluster.mfsha("w1", "switchover")).returns(0, Commands.Result::exit);
            workload.assertNothingLostSince(fault);
        }
    }
}
