package org.mfsha.lab.anynetwork;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.PrivateNodeNetwork;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;

/**
 * Tests a cluster with synchronous replication in which each node has one address in the client network and one in a
 * second network.
 */
@Tag("long")
class SecondNetworkLabTest extends SharedClusterTests {
    private static final List<String> NODES = List.of("m1", "m2", "w1");

    @AutoClose
    private ClientWorkload workload;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec(), prepared -> {
            PrivateNodeNetwork.add(prepared.lab(), SecondNetworkLabTest::bothAddresses);
        });
    }

    private static String bothAddresses(Host host) {
        return host.address() + "+" + PrivateNodeNetwork.ipv4(host);
    }

    @BeforeAll
    void startWorkload() throws Exception {
        workload = new ClientWorkload(cluster);
    }

    @BeforeEach
    void awaitBothNetworks() throws Exception {
        for (String node : NODES) {
            PrivateNodeNetwork.link(cluster.lab().host(node)).heal();
        }
        for (String node : NODES) {
            cluster.awaitNoProblem(node, "link-failed");
        }
        awaitReplicationFrom(cluster.lab().host(leader).address());
        workload.awaitProgress();
    }

    /**
     * Waits until the standby receives changelog entries from the given address, sends its acknowledgements to it, and
     * is a synchronous standby.
     */
    private void awaitReplicationFrom(String address) throws Exception {
        Await.until(
                "replication from " + address,
                Cluster.TIMEOUT,
                () -> isConnected("--tcp", address + ":9419") && isConnected("--udp", address + ":9430"));
        cluster.awaitStatus(
                leader,
                "the synchronous standby " + standby,
                status -> status.synchronous().contains(standby));
    }

    private boolean isConnected(String protocol, String peer) throws IOException, InterruptedException {
        return cluster.on(standby, "ss", "--numeric", protocol, "state", "established")
                .output()
                .contains(peer);
    }

    private void assertSameLeader() throws Exception {
        assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);
    }

    @Test
    void reportsFailureOfSecondNetworkAndKeepsLeader() throws Exception {
        long fault = System.nanoTime();
        PrivateNodeNetwork.link(cluster.lab().host(leader)).cut();

        cluster.awaitProblem(
                standby,
                "link-failed",
                leader,
                PrivateNodeNetwork.ipv4(cluster.lab().host(leader)));
        workload.printStalls("failure of the second network", fault);
        workload.assertNothingLostSince(fault);
        assertSameLeader();
    }

    @Test
    void leaderKeepsServingSynchronouslyWhenOtherNodesLoseClientNetwork() throws Exception {
        long fault = System.nanoTime();
        cluster.lab().cut(standby);
        cluster.lab().cut("w1");

        cluster.awaitNotReady(leader, standby, "isolated");
        cluster.awaitProblem(leader, "leader-isolated");
        awaitReplicationFrom(PrivateNodeNetwork.ipv4(cluster.lab().host(leader)));
        workload.printStalls("all other nodes partitioned from the client network", fault);
        workload.assertNothingLostSince(fault);
        assertSameLeader();
    }

    @Test
    void leaderPartitionedFromClientNetworkSwitchesOverAndBecomesFollower() throws Exception {
        long fault = System.nanoTime();
        cluster.lab().cut(leader);

        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        workload.printStalls("leader partitioned from the client network", fault);
        workload.assertNothingLostSince(fault);
        cluster.awaitNotReady(standby, leader, "isolated");
    }

    /** In this case the standby cannot reach a majority of the nodes in the client network either. */
    @Test
    void switchesOverWhenNetworkSwitchOfLeaderAndWitnessFails() throws Exception {
        long fault = System.nanoTime();
        cluster.lab().unplug("w1");
        cluster.lab().unplug(leader);

        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        workload.printStalls("failure of the network switch of the leader and the witness", fault);
        workload.assertNothingLostSince(fault);
        cluster.awaitNotReady(standby, leader, "no-link");
    }

    @Test
    void electsLeaderEvenIfAllNodesArePartitionedInClientNetwork() throws Exception {
        cluster.lab().cut(standby);
        cluster.lab().cut("w1");
        cluster.awaitNotReady(leader, standby, "isolated");

        long fault = System.nanoTime();
        cluster.lab().kill(leader, ProcessSelector.MFSMASTER);

        cluster.awaitLeaderAbove(epoch);
        cluster.restoreSteadyState();
        workload.assertNothingLostSince(fault);
    }

    /** NetworkManager removes the addresses of an interface when its cable is unplugged. */
    @Test
    void replacesLeaderWhoseFirstAddressIsRemoved() throws Exception {
        Host host = cluster.lab().host(leader);
        long fault = System.nanoTime();
        cluster.lab().unplug(leader);
        host.namespace().ip("addr", "flush", "dev", "eth0");
        try {
            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
            workload.printStalls("first address removed", fault);
            workload.assertNothingLostSince(fault);
        } finally {
            host.namespace().ip("addr", "add", host.address() + "/24", "dev", "eth0");
        }
    }

    @Test
    void voteOverSecondNetworkIsSufficientForTakeover() throws Exception {
        cluster.lab().cut("w1");
        cluster.awaitProblem(standby, "link-failed", "w1");

        long fault = System.nanoTime();
        PrivateNodeNetwork.link(cluster.lab().host(leader)).cut();
        cluster.lab().powerOff(leader);

        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        workload.printStalls("host failure, witness reachable only in the second network", fault);
        workload.assertNothingLostSince(fault);
    }

    @Test
    void removesAndAddsNodeAddressWhileClusterIsRunning() throws Exception {
        Host host = cluster.lab().host(standby);
        long startNanos = System.nanoTime();
        for (String addresses : List.of(host.address(), bothAddresses(host))) {
            assertThat(cluster.mfsha("w1", "member", "add", standby + "@" + addresses)
                            .output())
                    .contains(standby + " is now at " + addresses, "Restart its agent");
            cluster.awaitProblem(standby, "addresses-changed");
            cluster.stopAgent(standby);
            cluster.restoreSteadyState();
            cluster.awaitNoProblem(standby, "addresses-changed");
        }
        assertThat(cluster.lab().host("w1").etc("mfsha.cfg")).content().contains(bothAddresses(host));
        workload.assertNothingLostSince(startNanos);
    }
}
