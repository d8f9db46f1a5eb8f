package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.fixture.Advice;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Commands;

/** Tests the return to plain MooseFS with interruptions. {@code GuideLabTest} covers the steps that need systemd. */
@Tag("guarantee")
class LeaveLabTest extends SharedClusterTests {
    @Test
    void interruptedLeaveResumesAndPlainMasterServesNewestMetadata() throws Exception {
        Host host = cluster.lab().host(leader);
        cluster.lab().awaitChunkserverDisks(Cluster.TIMEOUT);
        Files.writeString(cluster.lab().mount("client1").resolve("first"), "content");
        cluster.awaitPlaceholders(MooseFs.selected().version().major() >= 4 ? 2 : 0);
        Files.writeString(host.var("mfs/changelog.7.mfs"), "outdated");
        Files.writeString(host.var("mfs/chunkserverid.mfs"), "belongs to a chunkserver");
        assertThat(leave(standby, "--master")).contains("this node is not the leader");
        assertThat(leave(leader)).contains("this node has the newest metadata");
        Path damaged = Files.createDirectory(host.var("mfsha/replicas/000098"));
        Files.writeString(damaged.resolve("mfsha.lineage"), "damaged");
        assertThat(leave(leader, "--master")).contains("may be unreadable");
        Commands.run("rm", "-r", damaged.toString());

        // The lab has no systemd, so the first run ends where it would stop the agent. The agent then crashes.
        assertThat(leave(leader, "--master")).contains("stop the agent");
        Files.writeString(cluster.lab().mount("client1").resolve("last"), "content");
        cluster.stopAgent(leader);
        Files.createDirectory(host.var("mfsha/replicas/000099")); // an interrupted build
        assertThat(cluster.on(leader, "nft", "list", "tables").output()).contains("mfsha");
        Advice.forCluster(cluster, standby, "dissolved").mentions("repeat it", "run `mfsha leave` on all other nodes");
        assertThat(cluster.mfsha(standby, "maintenance", standby, "off").output())
                .contains("the cluster was dissolved");

        // The second run fails after the commit point, because a mount point cannot be moved.
        String obstacle = Files.createDirectory(host.var("mfsha/obstacle")).toString();
        Commands.run("mount", "-t", "tmpfs", "obstacle", obstacle);
        try {
            assertThat(leave(leader, "--master")).contains(obstacle);
        } finally {
            Commands.run("umount", obstacle);
        }
        assertThat(leave(leader, "--master")).contains("Completing", "Start mfsmaster now", "has left the cluster");

        assertThat(cluster.on(leader, "nft", "list", "tables").output()).doesNotContain("mfsha");
        assertThat(host.var("mfs").toFile().list()).containsOnly("metadata.mfs", "chunkserverid.mfs");
        assertThat(host.var("mfsha").toFile().list()).hasSize(1);
        assertThat(host.var("mfsha")).isDirectoryRecursivelyContaining("glob:**/*changelog.7.mfs*");
        Commands.start(
                host.namespace()
                        .inside(List.of(
                                "mfsmaster",
                                "-f",
                                "-c",
                                host.etc("mfsmaster.cfg").toString())),
                directory.resolve("mfsmaster.log"));
        assertThat(cluster.lab().mount("client2").resolve("last")).hasContent("content");
        assertThat(cluster.lab().leader()).isEmpty();
        assertThat(cluster.chunkservers().placeholders()).isEmpty();
        assertThat(cluster.chunkservers().servers()).hasSameSizeAs(cluster.lab().chunkserverHosts());

        Path otherInstallation = cluster.lab().host(standby).var("mfs");
        Files.writeString(otherInstallation.resolve("metadata.mfs"), "outdated");
        cluster.stopAgent(standby);
        assertThat(leave(standby, "--master", "--force")).contains("serving at the virtual IP");
        assertThat(leave(standby)).contains("has left the cluster");
        assertThat(otherInstallation).isEmptyDirectory();
    }

    private String leave(String node, String... options) throws Exception {
        return cluster.mfsha(
                        node,
                        Stream.concat(Stream.of("leave", "--yes"), Stream.of(options))
                                .toArray(String[]::new))
                .output();
    }
}
