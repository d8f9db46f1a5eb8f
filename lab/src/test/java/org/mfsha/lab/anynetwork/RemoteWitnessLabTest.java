package org.mfsha.lab.anynetwork;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Link;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;

/** Tests a cluster whose witness is at a remote site, behind a link with 60 ms one-way latency and 2 % packet loss. */
@Tag("long")
class RemoteWitnessLabTest extends SharedClusterTests {
    /** Number of times to wait for progress of the workload. Each wait takes about a second. */
    private static final int PROGRESS_ROUNDS = 20;

    @AutoClose
    private ClientWorkload workload;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(
                Cluster.spec(), cluster -> Link.of(cluster.lab().host("w1")).delay(60, 2));
    }

    @BeforeAll
    void startWorkload() throws Exception {
        workload = new ClientWorkload(cluster);
    }

    @Test
    void voteOfRemoteWitnessIsEnoughForTakeover() throws Exception {
        cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
        long fault = System.nanoTime();
        cluster.lab().powerOff(leader);

        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        workload.printStalls("host failure, witness with 60 ms latency", fault);
        workload.assertNothingLostSince(fault);
    }

    @Test
    void leaderKeepsLeaseWithOnlyRemoteWitness() throws Exception {
        cluster.stopAgent(standby);
        for (int round = 0; round < PROGRESS_ROUNDS; round++) {
            workload.awaitProgress();
        }
        assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);
        assertThat(cluster.log(leader)).doesNotContain("suspended", "suspending");
    }
}
