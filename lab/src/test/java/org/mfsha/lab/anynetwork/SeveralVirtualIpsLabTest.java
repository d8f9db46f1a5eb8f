package org.mfsha.lab.anynetwork;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.PrivateNodeNetwork;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;

/**
 * Tests a cluster with a virtual IP in each of two networks. The second client is only in the second network, so it
 * can reach the chunkservers only if mfsmaster maps their addresses (MULTILAN_CLASSES, since MooseFS 4).
 */
@Tag("long")
class SeveralVirtualIpsLabTest extends SharedClusterTests {
    private static final String SECOND_VIRTUAL_IP = "10.79.0.100";

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec(), prepared -> {
            PrivateNodeNetwork.connect(
                    prepared.lab(),
                    prepared.lab().hosts().stream()
                            .filter(host -> host.kind() != HostKind.WITNESS)
                            .toList());
            prepared.setOnCandidates("VIRTUAL_IP", Cluster.VIRTUAL_IP + "/24, " + SECOND_VIRTUAL_IP + "/24");
            for (Host candidate : prepared.lab().hosts(HostKind.CANDIDATE)) {
                Files.writeString(
                        candidate.etc("mfsmaster.cfg"),
                        "MULTILAN_BITS = 24\nMULTILAN_CLASSES = 10.77.0.0,10.79.0.0\n",
                        StandardOpenOption.APPEND);
            }
            prepared.lab().host("client2").namespace().ip("addr", "flush", "dev", "eth0");
            prepared.lab().setMasterHost("client2", SECOND_VIRTUAL_IP);
        });
    }

    @AfterEach
    void restoreSecondNetwork() throws Exception {
        for (String candidate : cluster.candidates()) {
            PrivateNodeNetwork.link(cluster.lab().host(candidate)).heal();
        }
    }

    private boolean hasSecondVirtualIp(String host) throws IOException, InterruptedException {
        return cluster.on(host, "ip", "-4", "address", "show", "dev", "eth1")
                .output()
                .contains(SECOND_VIRTUAL_IP + "/24");
    }

    @Test
    void clientsInBothNetworksLoseNothingInHostLossAndSwitchover() throws Exception {
        try (ClientWorkload workload = new ClientWorkload(cluster)) {
            cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
            long fault = System.nanoTime();
            PrivateNodeNetwork.link(cluster.lab().host(leader)).cut();
            cluster.lab().powerOff(leader);

            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
            workload.printStalls("host loss with two virtual IPs", fault);
            workload.assertNothingLostSince(fault);
            assertThat(cluster.mfsha(standby, "history", "--verbose").output()).contains("proxied clients: 2");

            cluster.lab().powerOn(leader);
            cluster.awaitLog(leader, "hot standby is loaded");
            Await.until("the stale address to be removed", Cluster.TIMEOUT, () -> !hasSecondVirtualIp(leader));
            PrivateNodeNetwork.link(cluster.lab().host(leader)).heal();
            cluster.awaitHot(leader);
            long switchover = System.nanoTime();
            cluster.lab().switchover(Optional.of(leader));

            workload.printStalls("switchover with two virtual IPs", switchover);
            workload.assertNothingLostSince(switchover);
            assertThat(hasSecondVirtualIp(standby)).isFalse();
        }
    }

    @Test
    void leaderWithoutQuorumReleasesAddressInNetworkThatStillWorks() throws Exception {
        cluster.lab().cut(leader);

        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);

        assertThat(hasSecondVirtualIp(leader)).isFalse();
        assertThat(hasSecondVirtualIp(standby)).isTrue();
    }

    @Test
    void refusesClientAtNodeAddress() throws Exception {
        assertThat(connect(Cluster.VIRTUAL_IP)).isZero();
        assertThat(connect(cluster.lab().host(leader).address())).isNotZero();
    }

    private int connect(String address) throws IOException, InterruptedException {
        return cluster.on("client1", "timeout", "5", "bash", "-c", "</dev/tcp/" + address + "/9421")
                .exit();
    }

    @Test
    void leaderWithoutSecondLinkSwitchesOverButStillTakesOverAsLastResort() throws Exception {
        PrivateNodeNetwork.link(cluster.lab().host(leader)).unplug();
        long second = cluster.awaitLeaderAbove(epoch).epoch();
        cluster.awaitNotReady(standby, leader, "no-secondary-link", "eth1");
        cluster.lab().awaitSynchronous(Cluster.TIMEOUT);

        cluster.lab().powerOff(standby);

        assertThat(cluster.awaitLeaderAbove(second).node()).isEqualTo(leader);
        cluster.lab().powerOn(standby);
    }

    @Test
    void conflictForSecondAddressDoesNotPreventTheLastTakeover() throws Exception {
        // Only cs1 replies to ARP requests. The standby must still reach the leader, which would otherwise switch over.
        String mac = cluster.on(leader, "ip", "-brief", "link", "show", "eth1")
                .output()
                .split(" +", -1)[2];
        var neighbours = cluster.lab().host(standby).namespace();
        neighbours.ip("neighbour", "replace", SECOND_VIRTUAL_IP, "dev", "eth1", "nud", "permanent", "lladdr", mac);
        cluster.lab().host("cs1").namespace().ip("addr", "add", SECOND_VIRTUAL_IP + "/24", "dev", "eth1");
        try {
            cluster.on(leader, "sysctl", "-w", "net.ipv4.conf.eth1.arp_ignore=8");
            cluster.awaitNotReady(standby, standby, "secondary-address-conflict", SECOND_VIRTUAL_IP);
            cluster.lab().kill(leader, ProcessSelector.ALL);

            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        } finally {
            cluster.lab().host("cs1").namespace().ip("addr", "del", SECOND_VIRTUAL_IP + "/24", "dev", "eth1");
            cluster.on(leader, "sysctl", "-w", "net.ipv4.conf.eth1.arp_ignore=0");
            neighbours.ip("neighbour", "flush", "to", SECOND_VIRTUAL_IP, "nud", "permanent");
        }
    }

    @Test
    void agentThatStartsWithoutSecondNetworkStillServesTheFirst() throws Exception {
        String address = cluster.lab().host(standby).address().replace("10.77.", "10.79.") + "/24";
        cluster.lab().kill(standby, ProcessSelector.ALL);
        cluster.lab().host(standby).namespace().ip("addr", "del", address, "dev", "eth1");
        try {
            cluster.lab().start(standby);
            cluster.awaitNotReady(leader, standby, "no-secondary-link", SECOND_VIRTUAL_IP);
            cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
            cluster.lab().kill(leader, ProcessSelector.ALL);

            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
            assertThat(connect(Cluster.VIRTUAL_IP)).isZero();
        } finally {
            cluster.lab().kill(standby, ProcessSelector.ALL);
            cluster.lab().host(standby).namespace().ip("addr", "add", address, "dev", "eth1");
        }
    }
}
