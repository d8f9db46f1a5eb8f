package org.mfsha.lab.safeoperations;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.Advice;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.moosefs.wire.MasterProbe;

/** Tests that the disruptive commands keep the quorum, the failover, the second copy and the chunk copies. */
@Tag("long")
class RiskLabTest extends SharedClusterTests {
    private static final String WITNESS = "w1";
    private static final String NO_DOWNLOAD_LIMIT = "0";

    /** Restored metadata has 8 MB because of its reserved inode numbers, so its download takes several seconds. */
    private static final String SLOW_DOWNLOAD = "1000000";

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(2, 1, 2, 1).withFiles(10_000));
    }

    @Test
    void witnessThatQuorumDependsOnNeitherStepsDownNorLeaves() throws Exception {
        cluster.stopAgent(standby);
        cluster.awaitProblem(WITNESS, "node-unreachable", standby);

        Advice.ofRefusal(cluster, WITNESS, "leave", "--yes").mentions("the quorum would be lost", "--allow-outage");
        Advice.ofRefusal(cluster, WITNESS, "step-down").mentions("the quorum would be lost", "--allow-outage");

        assertThat(cluster.lab().host(WITNESS).etc("mfsha.cfg")).exists();
        assertThat(cluster.leader().epoch()).isEqualTo(epoch);
    }

    @Test
    void rollbackThatReportedSuccessSurvivesLossOfLeader() throws Exception {
        long version = cluster.leader().node(leader).orElseThrow().positionVersion();
        try (Lab.TemporaryMount mount = cluster.lab().mountTemporarily("client1")) {
            Files.createDirectory(mount.path().resolve("mistake"));
        }
        limitDownloads(standby, SLOW_DOWNLOAD);

        Commands.Result rollback = cluster.mfsha(leader, "rollback", "--yes", "--version", Long.toString(version));
        cluster.lab().powerOff(leader);

        assertThat(rollback.exit()).as(rollback.output()).isZero();
        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        limitDownloads(standby, NO_DOWNLOAD_LIMIT);
        assertThat(exists("mistake")).isFalse();
    }

    @Test
    void standbyTakesOverIfLeaderIsLostDuringReinit() throws Exception {
        try (Lab.TemporaryMount mount = cluster.lab().mountTemporarily("client1")) {
            Files.createDirectory(mount.path().resolve("kept"));
        }
        limitDownloads(standby, "64KiB");
        Path output = start(standby, "reinit", "--yes");
        awaitOutput(output, "downloading the metadata");

        cluster.lab().powerOff(leader);

        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        limitDownloads(standby, NO_DOWNLOAD_LIMIT);
        awaitOutput(output, "the replica was not replaced");
        assertThat(exists("kept")).isTrue();
    }

    private void limitDownloads(String node, String bytesPerSecond) throws Exception {
        cluster.set(node, "DOWNLOAD_BYTES_PER_SECOND", bytesPerSecond);
        cluster.lab().agent(node).reload();
    }

    /** Starts an mfsha command in the background, and returns the file with its output. */
    private Path start(String node, String... arguments) throws Exception {
        return start(cluster, node, directory.resolve(arguments[0] + ".log"), arguments);
    }

    private static Path start(Cluster cluster, String node, Path output, String... arguments) throws Exception {
        Host host = cluster.lab().host(node);
        List<String> command = new ArrayList<>(List.of(arguments));
        command.addFirst(cluster.lab().spec().agentProgram().toString());
        command.addAll(List.of("-c", host.etc("mfsha.cfg").toString()));
        Commands.start(host.namespace().inside(command), output);
        return output;
    }

    private static void awaitOutput(Path output, String text) throws Exception {
        Await.until(
                "\"" + text + "\" in " + output,
                Cluster.TIMEOUT,
                () -> Files.exists(output) && Files.readString(output).contains(text));
    }

    private boolean exists(String name) throws Exception {
        try (Lab.TemporaryMount mount = cluster.lab().mountTemporarily("client1")) {
            return Files.exists(mount.path().resolve(name));
        }
    }

    @Test
    void stepDownOfChunkserverHostWaitsUntilChunksHaveOtherCopies() throws Exception {
        String node = "m2";
        try (Cluster converged = Cluster.start(
                Cluster.spec().withHosts(2, 1, 1, 1), prepared -> prepared.lab().installChunkserver(node))) {
            Await.until("both chunkservers to report their disks", Cluster.TIMEOUT, () -> countDisks(converged) == 2);
            Files.writeString(converged.lab().mount("client1").resolve("file"), "content");
            // A killed chunkserver could leave its copy damaged.
            for (HostProcess process : converged.lab().processes("cs1", new ProcessSelector.Named("mfschunkserver"))) {
                Commands.run("kill", Long.toString(process.pid()));
            }
            Await.until(
                    "the chunkserver to exit",
                    Cluster.TIMEOUT,
                    () -> converged.lab().processes("cs1", ProcessSelector.ALL).isEmpty());
            Await.until(
                    "mfsmaster to count the endangered chunk",
                    Cluster.TIMEOUT,
                    () -> converged.mfsha(node, "doctor").output().contains("[chunks-endangered]"));

            Path output = start(converged, node, directory.resolve("step-down.log"), "step-down");
            awaitOutput(output, "1 chunk has only one of its copies");
            assertThat(converged.mfsha(node, "step-down", "--agent-only")).returns(0, Commands.Result::exit);
            assertThat(output).content().doesNotContain("can now be restarted");

            converged.lab().start("cs1");
            awaitOutput(output, "can now be restarted");
        }
    }

    private static long countDisks(Cluster cluster) throws IOException, InterruptedException {
        var master = new InetSocketAddress(
                Cluster.VIRTUAL_IP, cluster.lab().spec().ports().clients());
        return cluster.lab().host("client1").namespace().call(() -> {
            try (MasterProbe probe = MasterProbe.connect(master, Cluster.TIMEOUT)) {
                return probe.chunkservers().servers().stream()
                        .filter(server -> server.disks().hasRegular())
                        .count();
            }
        });
    }
}
