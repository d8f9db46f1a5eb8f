package org.mfsha.lab.safeoperations;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests the rotation of the cluster key under load, and the restriction of the metalogger port. */
@Tag("long")
class SecurityLabTest extends SharedClusterTests {
    private Commands.Result startRotation(String host, Path key) throws IOException, InterruptedException {
        String mfsha = cluster.lab().spec().agentProgram().toString();
        String cfg = cluster.lab().host(host).etc("mfsha.cfg").toString();
        return cluster.on(host, "sh", "-c", "\"$0\" rotate-key start -c \"$1\" <\"$2\"", mfsha, cfg, key.toString());
    }

    @Test
    void rotatesKeyWithoutLosingLeaseAndThenRejectsOldKey() throws Exception {
        Path newKey = directory.resolve("new.key");
        Commands.run(cluster.lab().spec().agentProgram().toString(), "keygen", newKey.toString());
        Path witnessKey = cluster.lab().host("w1").etc("mfsha.key");
        String oldKey = Files.readString(witnessKey);

        try (var workload = new ClientWorkload(cluster)) {
            long start = System.nanoTime();
            assertThat(startRotation(leader, newKey).exit()).isZero();
            assertThat(startRotation(standby, newKey).exit()).isZero();
            assertThat(cluster.mfsha(leader, "rotate-key", "finish").output()).contains("w1 did not report the key");
            cluster.awaitProblem(leader, "key-rotation-unfinished");
            assertThat(startRotation("w1", newKey).exit()).isZero();
            for (String host : List.of(leader, "w1", standby)) {
                assertThat(cluster.mfsha(host, "rotate-key", "finish").output()).contains("accepts only the key");
            }

            assertThat(cluster.leader().epoch()).isEqualTo(epoch);
            assertThat(cluster.leader().problems())
                    .map(AgentStatus.Problem::id)
                    .doesNotContain("key-mismatch", "key-rotation-unfinished");
            cluster.lab().switchover(Optional.of(standby));
            cluster.awaitHot(leader);
            workload.assertNothingLostSince(start);
        }

        Files.writeString(witnessKey, oldKey);
        assertThat(cluster.mfsha("w1", "reload").output()).contains("contains no key that the agent uses");
        cluster.stopAgent("w1");
        cluster.lab().start("w1");
        cluster.awaitProblem(standby, "key-mismatch");
        cluster.stopAgent("w1");
        Files.writeString(witnessKey, Files.readString(newKey));
    }

    @Test
    void admitsOnlyNodesAndListedHostsToMetaloggerPort() throws Exception {
        String node = cluster.lab().host(leader).address();
        assertThat(connects(standby, node)).isTrue();
        assertThat(connects("client1", node) || connects("client1", Cluster.VIRTUAL_IP))
                .isFalse();

        cluster.set(leader, "METALOGGERS", cluster.lab().host("client1").address() + ", 192.0.2.1/24, 192.0.2.7");
        assertThat(cluster.mfsha(leader, "reload").exit()).isZero();

        Await.until("client1 to be admitted", Cluster.TIMEOUT, () -> connects("client1", Cluster.VIRTUAL_IP));
        assertThat(connects("client2", node)).isFalse();
    }

    @Test
    void standbyReplicatesAlthoughItsRoutesPreferAnotherSourceAddress() throws Exception {
        String destination = cluster.lab().host(leader).address();
        assertThat(cluster.mfsha(standby, "doctor").output()).doesNotContain("[not-exported]");
        String route = "ip address add 203.0.113.9/32 dev lo && ip route add $0 src 203.0.113.9"
                + " dev $(ip -o route get $0 | sed 's/.* dev \\([^ ]*\\).*/\\1/')";

        assertThat(cluster.on(standby, "sh", "-c", route, destination).exit()).isZero();
        try {
            assertThat(cluster.mfsha(standby, "doctor").output()).contains("[not-exported]", "203.0.113.9");
            cluster.stopAgent(standby);
            Commands.run(
                    "rm",
                    "-r",
                    cluster.lab().host(standby).var("mfsha").resolve("replicas").toString());
            cluster.lab().start(standby);
            cluster.awaitHot(standby);
        } finally {
            cluster.on(standby, "ip", "address", "del", "203.0.113.9/32", "dev", "lo"); // Also removes the route.
        }
    }

    @Test
    void admitsOnlyRootAndMooseFsUserOfCandidatesToMetaloggerPort() throws Exception {
        for (String host : List.of(leader, standby)) {
            for (String address : List.of(cluster.lab().host(leader).address(), Cluster.VIRTUAL_IP)) {
                for (String user : List.of("root", "mfs", "65534")) {
                    String connect =
                            "timeout 5 setpriv --reuid $0 bash -c \"</dev/tcp/$1/9419 && echo connected\" 2>&1; true";
                    assertThat(cluster.on(host, "sh", "-c", connect, user, address)
                                    .output())
                            .as("%s on %s to %s", user, host, address)
                            .contains(user.equals("65534") ? "refused" : "connected");
                }
            }
        }
    }

    private boolean connects(String host, String address) throws IOException, InterruptedException {
        return cluster.on(host, "sh", "-c", "timeout 2 bash -c '</dev/tcp/" + address + "/9419' || exit 1")
                        .exit()
                == 0;
    }
}
