package org.mfsha.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.NetworkNamespace;

/** Tests a cluster whose witness is at a remote site, behind a link with 60 ms one-way latency and 2 % packet loss. */
@Tag("long")
class RemoteWitnessLabTest extends SharedClusterTests {
    private static final String SCRIPT = "slow-link.py";
    private static final List<String> LATENCY_AND_LOSS = List.of("60", "2");
    /** Number of times to wait for progress of the workload. Each wait takes about a second. */
    private static final int PROGRESS_ROUNDS = 20;

    @AutoClose
    private ClientWorkload workload;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(
                Cluster.spec(), cluster -> insertSlowLink(cluster.lab().host("w1"), directory));
    }

    /**
     * Inserts a slow link between a host and the network. The original interface of the host becomes the far end of
     * that link.
     *
     * @param directory a temporary directory
     */
    static void insertSlowLink(Host host, Path directory) throws IOException, InterruptedException {
        Path script = directory.resolve(SCRIPT);
        try (InputStream text = RemoteWitnessLabTest.class.getResourceAsStream(SCRIPT)) {
            Files.copy(text, script);
        }
        NetworkNamespace namespace = host.namespace();
        namespace.ip("link", "set", "eth0", "down");
        namespace.ip("addr", "flush", "dev", "eth0");
        namespace.ip("link", "set", "eth0", "name", "line");
        namespace.ip("link", "add", "eth0", "type", "veth", "peer", "name", "house");
        namespace.ip("addr", "add", host.address() + "/24", "dev", "eth0");
        for (String device : List.of("line", "house", "eth0")) {
            namespace.ip("link", "set", device, "up");
        }
        // Reply to ARP requests only on the interface that has the requested address.
        Commands.run(namespace.inside(List.of("sh", "-c", "echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore")));
        Path log = host.logDirectory().resolve("slow-link.log");
        Commands.start(
                namespace.inside(List.of(
                        "/usr/bin/python3",
                        script.toString(),
                        "line",
                        "house",
                        LATENCY_AND_LOSS.getFirst(),
                        LATENCY_AND_LOSS.getLast())),
                log);
        try {
            Await.until(
                    "the slow link",
                    Cluster.TIMEOUT,
                    () -> Files.readString(log).startsWith("open"));
        } catch (TimeoutException e) {
            throw new IOException("the slow link did not start: " + Files.readString(log), e);
        }
    }

    @BeforeAll
    void startWorkload() throws Exception {
        workload = new ClientWorkload(cluster);
    }

    @Test
    void voteOfRemoteWitnessIsEnoughForTakeover() throws Exception {
        long fault = System.nanoTime();
        cluster.lab().powerOff(leader);

        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        workload.printStalls("host failure, witness with 60 ms latency", fault);
        workload.assertOnlyLastOperationsLostSince(fault);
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
