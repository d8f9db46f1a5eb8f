package org.mfsha.lab.onemaster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Advice;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.watch.ServingHosts;
import org.mfsha.lab.watch.SplitBrainMonitor;

/** Tests the first start of a cluster that has never had a leader. */
@Tag("long")
@RequiresLab
class FirstStartLabTest {
    @AutoClose
    private Cluster cluster;

    private void prepare(LabSpec spec) throws Exception {
        cluster = Cluster.prepare(spec);
    }

    @Test
    void electsNoLeaderUntilUnknownHostReleasesVirtualIp() throws Exception {
        prepare(Cluster.spec().withHosts(2, 1, 0, 1));
        cluster.on("client1", "ip", "address", "add", Cluster.VIRTUAL_IP + "/24", "dev", "eth0");
        String conflictingMac = SplitBrainMonitor.hardwareAddress(cluster.lab(), "client1");

        startAgents();

        cluster.awaitNotReady("m1", "m1", "address-conflict", Cluster.VIRTUAL_IP, conflictingMac);
        cluster.awaitNotReady("w1", "m1", "address-conflict", Cluster.VIRTUAL_IP, conflictingMac, "remove the address");
        Advice.forNode(cluster, "w1", "m1", "address-conflict").mentions("remove the address from that host");
        AgentStatus status = cluster.awaitStatus(
                "w1", "no leader", current -> current.leader().isEmpty());
        assertThat(status.noLeaderId()).isEqualTo("no-node-ready");
        assertThat(status.epoch()).isZero();

        cluster.on("client1", "ip", "address", "del", Cluster.VIRTUAL_IP + "/24", "dev", "eth0");
        cluster.restoreSteadyState();
        cluster.awaitNoProblemAbout("m1", conflictingMac);
    }

    @Test
    void firstElectionRequiresAllNodes() throws Exception {
        prepare(Cluster.spec().withHosts(2, 1, 0, 0));
        cluster.lab().start("m1");
        cluster.lab().start("w1");

        AgentStatus status = cluster.awaitStatus(
                "m1", "which node is unreachable", current -> current.hasNoLeader("first-election", "m2"));
        assertThat(status.leader()).isEmpty();

        cluster.lab().start(Advice.forCluster(cluster, "m1", "first-election").value("unreachable: (\\S+)"));
        cluster.restoreSteadyState();
    }

    @Test
    void nextCandidateTakesOverIfPreferredCandidateCannotStartMfsmaster() throws Exception {
        prepare(Cluster.spec().withHosts(3, 0, 0, 0));
        cluster.lab().startAll();
        cluster.restoreSteadyState();
        AgentStatus before = cluster.leader();
        String blocked = cluster.otherCandidate(before.node()); // preferred because it is listed first
        String healthy = cluster.candidates().stream()
                .filter(name -> !name.equals(blocked) && !name.equals(before.node()))
                .findFirst()
                .orElseThrow();
        cluster.occupyClientPort(blocked);

        cluster.lab().powerOff(before.node());

        AgentStatus after = cluster.awaitStatus(
                healthy, "that it is the leader", status -> status.isLeader() && status.leaseRemainingMillis() > 0);
        assertThat(after.epoch())
                .as("epoch after at most one failed takeover and one successful "
                        + "takeover; stalls of the test machine can add more")
                .isBetween(before.epoch() + 1, before.epoch() + 4);
        assertThat(ServingHosts.among(cluster.lab(), cluster.candidates())).containsExactly(healthy);
        cluster.awaitNotReady(healthy, blocked, "ports-in-use", "9421");
        cluster.lab().kill(blocked, new ProcessSelector.Named("perl"));
        cluster.awaitHot(blocked);
        assertThat(cluster.leader()).returns(healthy, AgentStatus::node).returns(after.epoch(), AgentStatus::epoch);
    }

    private void startAgents() throws Exception {
        for (var host : cluster.lab().hosts()) {
            if (host.kind() == HostKind.CANDIDATE || host.kind() == HostKind.WITNESS) {
                cluster.lab().start(host.name());
            }
        }
    }
}
