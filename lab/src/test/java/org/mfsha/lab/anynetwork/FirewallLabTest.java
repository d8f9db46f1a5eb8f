package org.mfsha.lab.anynetwork;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Commands;

/**
 * Tests failover with a stateful firewall on every host, like those set up by firewalld, ufw and Proxmox VE. Only the
 * ports listed in the guide are open.
 */
@Tag("long")
class FirewallLabTest extends SharedClusterTests {
    private static final String RULES = """
            add table inet firewall
            add chain inet firewall in { type filter hook input priority 10; }
            flush chain inet firewall in
            add rule inet firewall in ct state established, related accept
            add rule inet firewall in iifname lo accept
            add rule inet firewall in ct state invalid drop
            add rule inet firewall in meta l4proto . th dport { %s } accept
            add rule inet firewall in reject with icmpx admin-prohibited
            """.replace('\n', ';');

    @AutoClose
    private ClientWorkload workload;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec(), prepared -> {
            for (Host host : prepared.lab().hosts()) {
                addFirewall(host);
            }
        });
    }

    private static void addFirewall(Host host) throws IOException, InterruptedException {
        String openPorts = switch (host.kind()) {
            case CANDIDATE -> "udp . 9430, tcp . 9430, tcp . 9419, tcp . 9420, tcp . 9421";
            case WITNESS -> "udp . 9430, tcp . 9430";
            case CHUNKSERVER -> "tcp . 9422";
            case CLIENT, METALOGGER -> "tcp . 22";
        };
        Commands.run(host.namespace().inside(List.of("nft", RULES.formatted(openPorts))));
    }

    @BeforeAll
    void startWorkload() throws Exception {
        workload = new ClientWorkload(cluster);
    }

    @Test
    void clientsContinueWhenLeaderHostFails() throws Exception {
        cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
        long fault = System.nanoTime();
        cluster.lab().powerOff(leader);
        addFirewall(cluster.lab().host(leader)); // The host would load these rules at its next boot.

        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        workload.printStalls("host failure, firewalls on all hosts", fault);
        workload.assertNothingLostSince(fault);
    }

    @Test
    void clientsContinueWhenMfsmasterIsKilled() throws Exception {
        long fault = System.nanoTime();
        cluster.lab().kill(leader, ProcessSelector.MFSMASTER);

        cluster.awaitLeaderAbove(epoch);
        workload.printStalls("mfsmaster killed, firewalls on all hosts", fault);
        workload.assertNothingLostSince(fault);
    }

    @Test
    void resumedLeaderSendsNoTickleOnLiveConnections() throws Exception {
        cluster.stopAgent(standby);
        workload.awaitProgress();
        String before = ticklesReceived();
        int logOffset = cluster.log(leader).length();

        cluster.lab().freeze("w1", ProcessSelector.AGENT);
        cluster.awaitLog(leader, logOffset, "guard: suspended");
        cluster.lab().thaw("w1", ProcessSelector.AGENT);
        cluster.awaitLog(leader, logOffset, "announced virtual IP");
        workload.awaitProgress();

        assertThat(ticklesReceived()).contains("TCPSYNChallenge").isEqualTo(before);
    }

    /** The kernel counts each SYN that arrives on an established connection (RFC 5961, 4). */
    private String ticklesReceived() throws Exception {
        return cluster.on("cs1", "nstat", "-asz", "TcpExtTCPSYNChallenge").output();
    }

    @Test
    void clientsContinueAfterSwitchover() throws Exception {
        long startNanos = System.nanoTime();
        cluster.lab().agent(leader).switchover(Optional.empty());

        workload.printStalls("switchover, firewalls on all hosts", startNanos);
        workload.assertNothingLostSince(startNanos);
    }
}
