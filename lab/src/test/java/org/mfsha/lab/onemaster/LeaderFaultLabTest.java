package org.mfsha.lab.onemaster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.WorkloadTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.watch.SplitBrainMonitor;

/**
 * Tests that there are never two masters when the leader's agent, mfsmaster or host crashes, freezes, hangs or is
 * partitioned from the network.
 */
@Timeout(400)
class LeaderFaultLabTest extends WorkloadTests {
    private static final Duration SHORTER_THAN_THE_LEASE = Duration.ofMillis(100);

    @BeforeEach
    void awaitProgress() throws Exception {
        workload.awaitProgress();
    }

    @Test
    void restoresFirewallTableAfterRulesetIsFlushed() throws Exception {
        assertThat(cluster.on(leader, "nft", "flush", "ruleset").exit()).isZero();

        String table = "mfsha-" + Lab.VIRTUAL_IP;
        Await.until(
                "the agent's nftables table",
                Cluster.TIMEOUT,
                () -> cluster.on(leader, "nft", "list", "table", "inet", table).exit() == 0);
    }

    @Test
    void mfsmasterStopsAndStandbyTakesOverWhenAgentIsKilled(@TempDir Path directory) throws Exception {
        assertStandbyTakesOver(directory, () -> cluster.lab().kill(leader, ProcessSelector.AGENT));
    }

    @Test
    void mfsmasterOfFrozenAgentIsFencedAndThawedAgentBecomesStandby(@TempDir Path directory) throws Exception {
        assertStandbyTakesOver(directory, () -> {
            cluster.lab().freeze(leader, ProcessSelector.AGENT);
            cluster.awaitLeaderAbove(epoch);
        });
    }

    @Test
    void frozenLeaderHostIsReplacedAndBecomesStandbyWhenThawed(@TempDir Path directory) throws Exception {
        assertStandbyTakesOver(directory, () -> {
            cluster.lab().freeze(leader, ProcessSelector.ALL);
            cluster.awaitLeaderAbove(epoch);
            cluster.lab().thaw(leader, ProcessSelector.ALL);
        });
    }

    @Tag("long")
    @Test
    void replacesLeaderThatCanReceiveButNotSend(@TempDir Path directory) throws Exception {
        assertStandbyTakesOver(directory, () -> dropPackets("output"));
    }

    @Tag("long")
    @Test
    void replacesLeaderThatCanSendButNotReceive(@TempDir Path directory) throws Exception {
        assertStandbyTakesOver(directory, () -> dropPackets("input"));
    }

    /**
     * Drops all incoming or all outgoing packets of the leader's host, except on loopback, until
     * {@link Cluster#restoreSteadyState} removes the table.
     */
    private void dropPackets(String direction) throws IOException, InterruptedException {
        String rules = "add table ip fault; add chain ip fault cut { type filter hook " + direction
                + " priority -500; policy drop; }; add rule ip fault cut "
                + (direction.equals("input") ? "iifname" : "oifname") + " lo accept";
        assertThat(cluster.on(leader, "nft", rules)).returns(0, result -> result.exit());
    }

    /**
     * If the virtual IP were restored immediately, the leader would serve clients while it cannot replicate to the
     * standby.
     */
    @Test
    void losesNothingWhenLeaderHostRestartsItsNetwork() throws Exception {
        String nodeAddress = cluster.lab().host(leader).address() + "/24";
        cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
        long fault = System.nanoTime();
        cluster.on(leader, "ip", "address", "flush", "dev", "eth0", "scope", "global");

        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        assertThat(cluster.on(leader, "ip", "address", "add", nodeAddress, "dev", "eth0"))
                .returns(0, result -> result.exit());
        cluster.restoreSteadyState();
        workload.assertNothingLostSince(fault);
    }

    @Test
    void detectsAndReplacesHungMfsmasterOnHealthyHost(@TempDir Path directory) throws Exception {
        assertStandbyTakesOver(directory, () -> cluster.lab().freeze(leader, ProcessSelector.MFSMASTER));
    }

    @Test
    void defendsVirtualIpAgainstArpAnnouncementFromUnknownHost() throws Exception {
        // A reset from that host could discard the grant of a chunk lock, which would then block a writer
        // for two minutes (docs/reference/moosefs-defects.md, "Interrupted operations").
        cluster.filterFirst("client2", "input", "ip daddr " + Cluster.VIRTUAL_IP + " meta l4proto tcp drop");
        long fault = System.nanoTime();
        claimVirtualIp("client2");
        try {
            awaitClientArpEntryForLeader();
        } finally {
            cluster.on("client2", "ip", "address", "delete", Cluster.VIRTUAL_IP + "/24", "dev", "eth0");
            cluster.on("client2", "nft", "delete", "table", "ip", "fault");
        }
        workload.assertNothingLostSince(fault);
        assertLeaderUnchanged();
    }

    /** A node is left in this state if its agent and its guard are killed at the same time. */
    @Tag("long")
    @Test
    void defendsVirtualIpAgainstStoppedNodeThatStillHasItAndReportsThatNode() throws Exception {
        cluster.stopAgent(standby);
        claimVirtualIp(standby);

        awaitClientArpEntryForLeader();
        cluster.awaitProblem(leader, "virtual-ip-conflict", standby);

        cluster.restoreSteadyState(); // The standby's agent removes the address when it starts.
        cluster.awaitNoProblem(leader, "virtual-ip-conflict");
        assertLeaderUnchanged();
    }

    private void claimVirtualIp(String host) throws Exception {
        String virtualIp = Cluster.VIRTUAL_IP;
        int logOffset = cluster.log(leader).length();
        assertThat(cluster.on(host, "ip", "address", "add", virtualIp + "/24", "dev", "eth0"))
                .returns(0, result -> result.exit());
        cluster.on(host, "arping", "-q", "-U", "-c", "1", "-w", "1", "-S", virtualIp, "-i", "eth0", virtualIp);
        // The clients' ARP entries are also correct if the claim has not arrived. If it arrives during one of the
        // leader's periodic probes, the probes find the conflict instead, and log the second message.
        Await.until("the leader to notice the claim", Cluster.TIMEOUT, () -> {
            String log = cluster.log(leader).substring(logOffset);
            return log.contains("claimed virtual IP") || log.contains("is in use by");
        });
    }

    /**
     * Waits until the ARP cache of client1 maps the virtual IP to the leader. As long as the conflicting host replies
     * to ARP requests, only an announcement by the leader can replace its entry.
     */
    private void awaitClientArpEntryForLeader() throws Exception {
        String leaderMac = SplitBrainMonitor.hardwareAddress(cluster.lab(), leader);
        Await.until(
                "client1 to resolve the virtual IP to the leader's MAC address",
                Cluster.TIMEOUT,
                () -> cluster.on("client1", "ip", "neighbour", "show", Cluster.VIRTUAL_IP)
                        .output()
                        .contains(leaderMac));
    }

    @Test
    void keepsLeaderWhenAgentFreezesForLessThanLease() throws Exception {
        long fault = System.nanoTime();
        cluster.lab().freezeFor(leader, ProcessSelector.AGENT, SHORTER_THAN_THE_LEASE);

        workload.assertNothingLostSince(fault);
        assertLeaderUnchanged();
    }

    @Tag("long")
    @Test
    void keepsLeaderWhenWitnessRestarts() throws Exception {
        cluster.stopAgent("w1");
        cluster.awaitProblem(leader, "node-unreachable", "w1");
        cluster.restoreSteadyState();

        assertLeaderUnchanged();
    }

    @Tag("long")
    @Test
    void keepsLeaderWhenStandbyRestarts() throws Exception {
        cluster.stopAgent(standby);
        cluster.awaitProblem(leader, "node-unreachable", standby);
        cluster.restoreSteadyState();

        assertLeaderUnchanged();
    }

    private void assertLeaderUnchanged() throws Exception {
        assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);
    }
}
