package org.mfsha.lab.anynetwork;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.control.AgentClient;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Mounts;

/** Tests two file systems whose masters share the same hosts. Each file system has its own agents. */
@Tag("long")
class SecondFileSystemLabTest extends SharedClusterTests {
    private static final String SECOND_VIRTUAL_IP = "10.77.0.101";
    private static final String NAME = "second";

    @BeforeAll
    void startSecondFileSystem() throws Exception {
        for (Host host : cluster.lab().hosts()) {
            if (host.hasAgent()) {
                configure(host);
                startSecondAgent(host);
            }
        }
        awaitLeaderOfSecond("");
    }

    /**
     * Writes the configuration of the second file system: a copy of the first, with the settings changed that the guide
     * lists.
     */
    private static void configure(Host host) throws IOException {
        Path directory = Files.createDirectories(host.etc(NAME));
        Path dataPath = Files.createDirectories(host.var(NAME));
        Files.setAttribute(dataPath, "unix:uid", Files.getAttribute(host.var("mfs"), "unix:uid"));
        String config = Files.readString(host.etc("mfsha.cfg"))
                .replace("AGENT_PORT = 9430", "AGENT_PORT = 9440\nHTTP_PORT = 9441")
                .replace(Cluster.VIRTUAL_IP, SECOND_VIRTUAL_IP)
                .replace(host.var("mfsha").toString(), host.var("mfsha-" + NAME).toString())
                .replace(host.controlSocket().toString(), socket(host).toString())
                .replace("= " + host.var("mfs") + "\n", "= " + dataPath + "\n")
                .replace(
                        host.etc("mfsmaster.cfg").toString(),
                        directory.resolve("mfsmaster.cfg").toString());
        Files.writeString(directory.resolve("mfsha.cfg"), config);
        Files.createDirectories(host.var("mfsha-" + NAME));
        if (Files.exists(host.etc("mfsmaster.cfg"))) {
            Files.writeString(
                    directory.resolve("mfsmaster.cfg"),
                    Files.readString(host.etc("mfsmaster.cfg"))
                            .replace("= " + host.var("mfs") + "\n", "= " + dataPath + "\n")
                            .replace("MATOML_LISTEN_PORT = 9419", "MATOML_LISTEN_PORT = 9519"));
        }
    }

    private static Path socket(Host host) {
        return host.controlSocket().resolveSibling(NAME + ".sock");
    }

    private void startSecondAgent(Host host) throws IOException {
        Commands.start(
                host.namespace()
                        .inside(List.of(
                                "env",
                                "--default-signal",
                                cluster.lab().spec().agentProgram().toString(),
                                "run",
                                "-c",
                                host.etc(NAME).resolve("mfsha.cfg").toString())),
                host.logDirectory().resolve("agent-" + NAME + ".log"));
    }

    /**
     * Waits until a candidate other than the given one is the leader of the second file system, and returns its name.
     */
    private String awaitLeaderOfSecond(String excluded) throws Exception {
        return Await.value("a leader of the second file system", Cluster.TIMEOUT, () -> {
            for (String candidate : cluster.candidates()) {
                if (!candidate.equals(excluded) && isLeaderOfSecond(candidate)) {
                    return Optional.of(candidate);
                }
            }
            return Optional.empty();
        });
    }

    private boolean isLeaderOfSecond(String candidate) throws IOException {
        try {
            AgentStatus status = new AgentClient(socket(cluster.lab().host(candidate))).status();
            return status.isLeader() && status.leaseRemainingMillis() > 0;
        } catch (IOException unreachable) {
            return false;
        }
    }

    @Test
    void bothFileSystemsFailOverIndependentlyWhenSharedHostFails() throws Exception {
        String secondLeader = awaitLeaderOfSecond("");
        assertThat(secondLeader)
                .as("leader of the second file system, which has the same first candidate as the first")
                .isEqualTo(leader);
        Host client = cluster.lab().host("client2");
        Path mount = Files.createDirectories(client.directory().resolve(NAME));
        Commands.start(
                client.namespace()
                        .inside(List.of(
                                client.moosefs().program("mfsmount").toString(),
                                mount.toString(),
                                "-f",
                                "-H",
                                SECOND_VIRTUAL_IP)),
                client.logDirectory().resolve("mfsmount-" + NAME + ".log"));
        Await.until("the mount of the second file system", Cluster.TIMEOUT, () -> Mounts.isMountPoint(mount));
        Files.createDirectory(mount.resolve("before"));

        try (ClientWorkload workload = new ClientWorkload(cluster)) {
            cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
            long fault = System.nanoTime();
            cluster.lab().powerOff(leader);
            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
            assertThat(awaitLeaderOfSecond(leader)).isEqualTo(standby);
            assertThat(mount.resolve("before")).exists();
            Files.createDirectory(mount.resolve("after"));
            workload.assertNothingLostSince(fault);

            long rejoin = System.nanoTime();
            cluster.lab().powerOn(leader);
            startSecondAgent(cluster.lab().host(leader));
            cluster.awaitHot(leader);
            workload.assertNothingLostSince(rejoin);
        } finally {
            Mounts.detach(mount);
        }
        assertThat(cluster.leader().node()).isEqualTo(standby);
    }
}
