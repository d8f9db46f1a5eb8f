package org.mfsha.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Commands;

/** The nodes' own network comes first, so replication goes there; that of the clients is the second. */
@Tag("long")
class ReplicationNetworkLabTest extends SharedClusterTests {
    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec(), prepared -> {
            NodesNetwork.add(prepared, host -> NodesNetwork.ipv4(host) + "+" + host.address());
            prepared.setOnCandidates("SYNCHRONOUS", "strict");
        });
    }

    @Test
    void withoutItsAddressesTheLeaderServesOnAndCanHandOver() throws Exception {
        try (Applications applications = new Applications(cluster)) {
            long fault = System.nanoTime();
            for (String candidate : cluster.candidates()) {
                cluster.lab().host(candidate).namespace().ip("addr", "flush", "dev", "eth1");
            }

            cluster.awaitProblem(leader, standby + " does not answer at");
            applications.tellStalls("the network for replication lost, strict", fault);
            assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);

            cluster.awaitHot(standby);
            assertThat(cluster.mfsha("w1", "switchover")).returns(0, Commands.Result::exit);
            applications.assertNothingLostSince(fault);
        }
    }
}
