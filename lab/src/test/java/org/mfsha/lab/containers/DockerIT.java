package org.mfsha.lab.containers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.lab.containers.Deployment.TIMEOUT;

import java.io.IOException;
import java.nio.file.Files;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Signals;

/** Tests the shipped image and compose file in Docker. */
final class DockerIT extends ContainerScenarios<ComposeCluster> {
    private static final String HEALTH = "inspect --format '{{.State.Health.Status}}'";

    @Override
    void startCluster() throws Exception {
        cluster = new ComposeCluster(engine);
        cluster.up();
    }

    @Test
    void candidateHasOnlyNetworkCapabilitiesAdded() throws Exception {
        assertThat(cluster.docker("inspect --format '{{.HostConfig.Privileged}} {{.HostConfig.CapAdd}}'", "m1"))
                .isEqualTo("false [NET_ADMIN NET_RAW]");
    }

    @Test
    void agentRefusesToStartWithoutVolume() throws Exception {
        Commands.Result result = engine.attempt(
                "docker run --rm --network none --env 'MFSHA_SETTINGS=CANDIDATES = m1@10.0.0.1' localhost/mfsha");

        assertThat(result.exit()).isEqualTo(1);
        assertThat(result.output()).contains("/var/lib/mfsha is not in a volume");
    }

    @Test
    void agentWithNewVolumeNamesSetupCommands() throws Exception {
        Commands.Result result = engine.attempt("docker run --rm --network none --volume /etc/mfs localhost/mfsha");

        assertThat(result.exit()).isEqualTo(1);
        assertThat(result.output()).contains("does not define a cluster", "mfsha init");
    }

    @Test
    void setupCommandsWriteConfigurationToVolumes() throws Exception {
        String run = "docker run --rm -i --network docker_default --ip 10.77.0.%1$d --hostname n%1$d"
                + " -v n%1$d-config:/etc/mfs -v n%1$d-data:/var/lib/mfsha localhost/mfsha mfsha ";

        engine.run(run.formatted(41) + "init --yes --virtual-ip 10.77.0.101 --candidate n42@10.77.0.42"
                + " --witness n43@10.77.0.43 --set SYNCHRONOUS=on");
        engine.run(run.formatted(41).replace("-i ", "--log-driver none ") + "invite | " + run.formatted(42) + "join");

        assertThat(Files.readAllLines(engine.file("/var/lib/docker/volumes/n42-config/_data/mfsha.cfg")))
                .contains("NODE_NAME = n42", "SYNCHRONOUS = on");
    }

    @Test
    void engineRestartsContainerAfterAgentCrashes() throws Exception {
        cluster.takeOver(node -> Signals.KILL.send(cluster.pids(node, "java")), _ -> {});
    }

    @Test
    void recreatedContainersKeepKeyAndFiles() throws Exception {
        long epoch = cluster.awaitSteadyState().epoch();
        String digest = "sha256sum /var/lib/mfsha-key/mfsha.key";
        String keyDigest = cluster.exec("w1", digest);
        Files.writeString(cluster.mount(1).resolve("kept"), "content");

        cluster.compose("stop");
        for (String node : Deployment.CANDIDATES) {
            assertThat(cluster.docker("inspect --format '{{.State.ExitCode}}'", node))
                    .isEqualTo("0");
        }
        cluster.compose("down");
        cluster.up();

        assertThat(cluster.awaitSteadyState().epoch()).isGreaterThan(epoch);
        assertThat(cluster.exec("w1", digest)).isEqualTo(keyDigest);
        assertThat(cluster.mount(2).resolve("kept")).hasContent("content");
    }

    @Test
    void healthCheckFailsWhileNodeIsCutOff() throws Exception {
        cluster.awaitSteadyState();
        cluster.disconnect("w1");
        try {
            Await.until(
                    "w1 to be unhealthy",
                    TIMEOUT,
                    () -> cluster.docker(HEALTH, "w1").equals("unhealthy"));
        } finally {
            cluster.reset("w1");
        }
        Await.until(
                "w1 to be healthy", TIMEOUT, () -> cluster.docker(HEALTH, "w1").equals("healthy"));
    }

    /** A quota of 50 ms per second, which a busy loop uses up, stalls the container for longer than the lease. */
    @Test
    void clientsContinueAfterLeaderExhaustsCpuQuota() throws Exception {
        cluster.takeOver(
                node -> {
                    cluster.docker("update --cpu-period 1000000 --cpu-quota 1900000", node);
                    assertThat(cluster.doctor(node).output()).contains("[resources-low]");
                    cluster.exec(node, "sh -c '" + busyLoop(60) + "'");
                    cluster.docker("update --cpu-quota 50000", node);
                },
                node -> {
                    Signals.KILL.send(cluster.pids(node, "yes"));
                    cluster.docker("update --cpu-quota -1", node);
                });
    }

    /** Without CAP_SYS_PTRACE, root cannot inspect the open files of mfsmaster to identify it. */
    @Test
    void doctorComparesSizeOfMfsmasterWithAvailableMemory() throws Exception {
        String leader = cluster.container(cluster.awaitSteadyState().node());
        Files.writeString(engine.file("/run/meminfo"), "MemTotal: 100000000 kB\nMemAvailable: 1000 kB\n");

        Commands.Result result =
                engine.attempt(("docker run --rm --cap-add NET_ADMIN --volume /run/meminfo:/proc/meminfo"
                                + " --pid container:%1$s --network container:%1$s "
                                + "--volumes-from %1$s localhost/mfsha mfsha doctor")
                        .formatted(leader));

        assertThat(result.output()).contains("[host-too-small]");
    }

    /** Runs m1 in the network of the engine's system, whose bridge stands for the host's interface. */
    @Test
    void virtualIpInHostNetworkOutlivesOnlyKilledContainer() throws Exception {
        String address = cluster.network + ".11/24 dev " + cluster.bridge();
        cluster.awaitSteadyState();
        cluster.stop("m1");
        engine.run("ip address add " + address);
        try {
            engine.run("docker run --detach --name host-m1 --network host --stop-timeout 60 --cpu-shares 262144"
                    + " --cap-add NET_ADMIN --cap-add NET_RAW --cap-add SYS_NICE --cap-add IPC_LOCK"
                    + " --volumes-from " + cluster.container("m1") + " localhost/mfsha");

            takeOverFromHostNetwork("docker stop host-m1", () -> {
                assertThat(hostHasVirtualIp()).isFalse();
                assertThat(engine.run("nft list tables; ip rule")).doesNotContain("mfsha", cluster.virtualIp());
            });
            takeOverFromHostNetwork(
                    "kill -KILL $(docker top host-m1 -o pid,comm | sed -n 's/ java$//p'); docker wait host-m1",
                    () -> assertThat(hostHasVirtualIp()).isFalse());
            takeOverFromHostNetwork("docker kill host-m1", () -> {
                assertThat(hostHasVirtualIp()).isTrue();
                Await.until(
                        "m2 to report the conflict",
                        TIMEOUT,
                        () -> cluster.agent("m2").status().hasProblem("virtual-ip-conflict", "m1"));
            });
            assertThat(hostHasVirtualIp())
                    .as("the virtual IP after a new start")
                    .isFalse();
        } finally {
            engine.run("docker stop host-m1; docker rm host-m1; ip address delete " + address);
            cluster.start("m1");
        }
    }

    private interface Assertions {
        void run() throws Exception;
    }

    private void takeOverFromHostNetwork(String fault, Assertions whileStopped) throws Exception {
        if (cluster.awaitSteadyState().node().equals("m2")) {
            cluster.agent("m2").switchover(Optional.of("m1"));
            Await.until("m1 to be the leader", TIMEOUT, this::hostHasVirtualIp);
        }
        cluster.takeOver(_ -> engine.run(fault), _ -> {
            whileStopped.run();
            engine.run("docker start host-m1");
        });
    }

    private boolean hostHasVirtualIp() throws IOException, InterruptedException {
        return !engine.run("ip address show to " + cluster.virtualIp()).isEmpty();
    }
}
