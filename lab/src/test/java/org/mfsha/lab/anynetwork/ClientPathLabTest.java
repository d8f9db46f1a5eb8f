package org.mfsha.lab.anynetwork;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.moosefs.wire.MasterProbe;

/** Tests firewalls that keep clients or votes from their destination. */
@Tag("long")
@RequiresLab
final class ClientPathLabTest {
    private static final ProcessSelector CHUNKSERVER = new ProcessSelector.Named("mfschunkserver");
    private Cluster cluster;

    @BeforeEach
    void start() throws Exception {
        cluster = Cluster.start(
                Cluster.spec().withHosts(2, 1, 1, 2),
                prepared -> prepared.setOnCandidates("CHUNKSERVER_WAIT_MILLIS", "60000"));
        Await.until(
                "m1 to know all connections",
                Cluster.TIMEOUT,
                () -> cluster.on("m1", "nft", "list ruleset").output().contains("10.77.0.72 . "));
    }

    @AfterEach
    void stop() throws IOException {
        cluster.close();
    }

    private void filterInput(String host, String rules) throws Exception {
        cluster.filter(host, "input", rules);
    }

    private void assertWritable() throws Exception {
        Path file = cluster.lab().mount("client1").resolve("file");
        assertThat(Await.within("a write", Cluster.TIMEOUT, () -> Files.writeString(file, "data")))
                .hasContent("data");
    }

    private void startLongRecovery() throws Exception {
        cluster.lab().freeze("cs1", CHUNKSERVER);
        cluster.lab().switchover(Optional.empty());
        cluster.awaitStatus("m2", "proxied clients", status -> status.recovery().proxiedClients() == 2);
    }

    @Test
    void takeoverNeedsNoStreamBetweenAgentsAndTheNewLeaderIsUnknownWithoutIt() throws Exception {
        long epoch = cluster.leader().epoch();
        for (String host : List.of("m1", "m2", "w1")) {
            filterInput(host, "tcp dport 9430 drop");
        }

        cluster.lab().powerOff("m1");

        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo("m2");
        assertWritable();
        cluster.awaitProblem("w1", "report-missing", "m2");

        assertThat(cluster.on("m2", "nft", "delete table ip fault").exit()).isZero();
        cluster.awaitNoProblem("w1", "report-missing");
    }

    @Test
    void proxyWorksDespiteANarrowLoopbackRule() throws Exception {
        filterInput(
                "m2",
                "policy drop; ct state established accept; ip saddr 127.0.0.0/8 ip daddr 127.0.0.0/8 accept;"
                        + " ip saddr 10.77.0.0/24 th dport 9419-9430 accept");

        startLongRecovery();
        Path directory = cluster.lab().mount("client1").resolve("proxied");
        Await.within("a mkdir", Cluster.TIMEOUT, () -> Files.createDirectory(directory));
        cluster.lab().thaw("cs1", CHUNKSERVER);

        assertWritable();
        cluster.awaitStatus("m2", "the end of the recovery", status -> !status.recovering());
        cluster.awaitNoProblem("m2", "recovery-proxy-failed");
    }

    @Test
    void floodOfConnectionsFromOneAddressDoesNotExcludeAnotherClient() throws Exception {
        startLongRecovery();
        var master = new InetSocketAddress(Cluster.VIRTUAL_IP, 9421);
        List<Socket> flood = new ArrayList<>();
        try {
            cluster.lab().host("client2").namespace().call(() -> {
                while (flood.size() < 2_000) {
                    flood.add(new Socket(master.getAddress(), master.getPort()));
                    flood.getLast().getOutputStream().write(0); // An incomplete request never gets a reply.
                }
                return true;
            });

            printDuration(
                    "new connection during a flood",
                    () -> cluster.lab().host("client1").namespace().call(() -> {
                        try (MasterProbe probe = MasterProbe.connect(master, Cluster.TIMEOUT)) {
                            return probe.version();
                        }
                    }));
            printDuration(
                    "mkdir during a flood",
                    () -> Files.createDirectory(cluster.lab().mount("client1").resolve("flood")));
            assertThat(cluster.recovery().proxiedClients()).isEqualTo(2);
        } finally {
            for (Socket socket : flood) {
                socket.close();
            }
        }
    }

    private static void printDuration(String name, Callable<?> action) throws Exception {
        long start = System.nanoTime();
        Await.within(name, Cluster.TIMEOUT, action);
        System.out.println(name + ": " + (System.nanoTime() - start) / 1_000_000 + " ms");
    }

    @Test
    void leaderThatClientsCannotReachIsReplaced() throws Exception {
        filterInput("m1", "tcp dport { 9420, 9421 } drop");

        assertThat(cluster.awaitLeaderAbove(1).node()).isEqualTo("m2");
        assertWritable();
        cluster.awaitDegradation("w1", "m1", "client-path");
        cluster.restoreSteadyState();
        cluster.awaitStatus(
                "w1",
                "no degradation",
                status -> status.nodes().stream()
                        .allMatch(node -> node.degradations().isEmpty()));
    }

    @Test
    void leadershipMovesOnlyOnceIfNoNodeIsReachable() throws Exception {
        for (String node : cluster.candidates()) {
            // Handshakes pass, and the test of a standby cannot find this rule.
            cluster.filter(
                    node, "output", "oifname != lo ip saddr 10.77.0.100 tcp sport 9421 tcp flags & psh == psh drop");
        }

        cluster.awaitDegradation("m2", "m2", "virtual-ip-unreachable", "10.77.0.100:9421");
        cluster.awaitHot("m1");

        assertThat(cluster.on("m2", "curl", "-si", "http://10.77.0.12:9431/readyz")
                        .output())
                .startsWith("HTTP/1.1 503");
        assertThatThrownBy(() -> cluster.lab().awaitLeader(2, Duration.ofSeconds(6)))
                .isInstanceOf(TimeoutException.class);
    }

    @Test
    void clientPortThatIsBlockedOnAllCandidatesIsCriticalEverywhere() throws Exception {
        assertThat(cluster.mfsha("w1", "doctor").exit()).isIn(0, 9);
        filterInput("m2", "iifname != lo tcp dport 9421 drop");
        filterInput("m1", "iifname != lo tcp dport 9421 drop");

        cluster.awaitProblem("w1", "virtual-ip-unreachable");

        Commands.Result doctor = cluster.mfsha("w1", "doctor");
        assertThat(doctor.exit()).as(doctor.output()).isEqualTo(10);
        assertThat(doctor.output()).startsWith("CRITICAL  [virtual-ip-unreachable]");
        assertThat(cluster.on("w1", "curl", "-s", "http://10.77.0.21:9431/metrics")
                        .output())
                .contains("{id=\"virtual-ip-unreachable\",severity=\"critical\",impact=\"outage\"} 1");
        assertThat(cluster.on("w1", "curl", "-si", "http://10.77.0.11:9431/readyz")
                        .output())
                .startsWith("HTTP/1.1 503");
    }

    @Test
    void leaderShowsThatTheStandbyCannotReachTheWitness() throws Exception {
        filterInput("m2", "ip saddr 10.77.0.21 drop");

        cluster.awaitProblem("m1", "messages-blocked", "m2", "w1");
    }

    @Test
    void ruleThatOmitsTheVirtualIpIsReportedBeforehand() throws Exception {
        filterInput("m2", "iifname != lo ip daddr != 10.77.0.12 tcp dport 9421 drop");

        cluster.awaitDegradation("w1", "m2", "client-path", "`ip daddr 10.77.0.100 tcp dport 9421 accept`");
    }

    @Test
    void faultOnTheStandbyDoesNotRemoveALeaderThatServes() throws Exception {
        cluster.filter("m2", "output", "oifname != lo tcp dport 9420 drop");

        cluster.awaitProblem("m1", "leader-probe-blocked", "w1");

        assertThatThrownBy(() -> cluster.lab().awaitLeader(1, Duration.ofSeconds(5)))
                .isInstanceOf(TimeoutException.class);
    }
}
