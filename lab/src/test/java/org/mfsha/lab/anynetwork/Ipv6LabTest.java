package org.mfsha.lab.anynetwork;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.PrivateNodeNetwork;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Commands;

/** Tests a cluster whose witness has only an IPv6 address. The candidates have IPv6 addresses in a second network. */
@Tag("long")
class Ipv6LabTest extends SharedClusterTests {
    @AutoClose
    private ClientWorkload workload;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec(), prepared -> {
            PrivateNodeNetwork.add(
                    prepared.lab(),
                    host -> (host.kind() == HostKind.CANDIDATE ? host.address() + "+" : "")
                            + PrivateNodeNetwork.ipv6(host));
            prepared.set("w1", "HTTP_LISTEN", "::");
        });
    }

    @BeforeAll
    void startWorkload() throws Exception {
        workload = new ClientWorkload(cluster);
    }

    @Test
    void voteOfIpv6OnlyWitnessIsSufficientForTakeover() throws Exception {
        cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
        long fault = System.nanoTime();
        cluster.lab().powerOff(leader);

        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        workload.printStalls("host failure, IPv6-only witness", fault);
        workload.assertNothingLostSince(fault);
    }

    @Test
    void standbyStaysHotOverIpv6AndWitnessCanRequestSwitchover() throws Exception {
        long fault = System.nanoTime();
        String address = cluster.lab().host(leader).address();
        cluster.filter(standby, "input", "ip saddr " + address + " drop");
        cluster.awaitProblem(standby, "link-failed", leader, address);
        workload.awaitProgress();

        long leaderVersion = version(cluster.leader(), leader);
        cluster.awaitStatus(
                standby,
                "that it has received newer changelog entries",
                status -> version(status, standby) > leaderVersion);
        // Without IPv4, the standby is not synchronous, which awaitHot would require.
        cluster.awaitStatus(
                leader,
                "that the standby is hot",
                status -> status.node(standby).orElseThrow().hot());
        // The rule also makes the leader's next test of the standby's ports fail, which degrades the standby.
        Commands.Result switchover = cluster.mfsha("w1", "switchover", "--force");
        assertThat(switchover.exit()).as(switchover.output()).isZero();
        workload.assertNothingLostSince(fault);
    }

    @Test
    void refusesSwitchoverToStandbyThatLostItsIpv4Address() throws Exception {
        Host host = cluster.lab().host(standby);
        host.namespace().ip("addr", "flush", "dev", "eth0");
        host.namespace().ip("addr", "add", "169.254.0.1/16", "dev", "eth0"); // Simulates a DHCP failure.
        try {
            cluster.awaitNotReady(leader, standby, "no-link", host.address());

            assertThat(cluster.mfsha("w1", "switchover").exit()).isNotZero();
            assertThat(cluster.leader().epoch()).isEqualTo(epoch);
        } finally {
            host.namespace().ip("addr", "add", host.address() + "/24", "dev", "eth0");
        }
    }

    private static long version(AgentStatus status, String node) {
        return status.node(node).orElseThrow().positionVersion();
    }

    @Test
    void acceptsHttpAtLoopbackOverBothIpVersions() throws Exception {
        assertThat(acceptsHttpConnection("w1", "::1")).isTrue();
        assertThat(acceptsHttpConnection(leader, "127.0.0.1")).isTrue();
        assertThat(acceptsHttpConnection(leader, "::1")).isTrue();
    }

    private boolean acceptsHttpConnection(String host, String address) throws Exception {
        return cluster.on(host, "bash", "-c", ": </dev/tcp/" + address + "/9431")
                        .exit()
                == 0;
    }
}
