package org.mfsha.lab.safeoperations;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Host;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests that the cluster-wide settings are compared, validated and distributed. */
@Tag("long")
@RequiresLab
@Timeout(300)
class SettingsLabTest {
    private static final List<String> NODES = List.of("m1", "m2", "w1");

    @AutoClose
    private Cluster cluster;

    private String leader;
    private String standby;

    @BeforeEach
    void start() throws Exception {
        cluster = Cluster.start(
                Cluster.spec().withHosts(2, 1, 0, 0), prepared -> prepared.setOnCandidates("SYNCHRONOUS", "off"));
        leader = cluster.leader().node();
        standby = cluster.otherCandidate(leader);
    }

    private String mfsha(String host, int expectedExit, String... arguments) throws Exception {
        Commands.Result result = cluster.mfsha(host, arguments);
        assertThat(result.exit()).as(result.output()).isEqualTo(expectedExit);
        return result.output();
    }

    private Path file(String host) throws IOException {
        return cluster.lab().host(host).etc("mfsha.cfg");
    }

    @Test
    void reportsDifferentSettingAndAppliesItOnlyIfValidOnEveryNode() throws Exception {
        cluster.set(leader, "SYNCHRONOUS", "on");
        mfsha(leader, 0, "reload");
        cluster.awaitProblem(leader, "config-not-applied", "SYNCHRONOUS = on", standby);
        assertThat(cluster.mfsha(leader, "doctor").output()).contains("[config-not-applied]");

        String before = Files.readString(file(standby));
        cluster.set(leader, "DETECTION_MILLIS", "51");
        assertThat(mfsha(leader, 1, "apply")).contains("nothing was changed", "is less than LEASE_MILLIS");
        cluster.set(leader, "DETECTION_MILLIS", "2345");
        cluster.set("w1", "LOG_LEVEL", "loud");
        assertThat(mfsha(leader, 1, "apply")).contains("nothing was changed", "w1: ", "LOG_LEVEL = loud");
        cluster.set("w1", "LOG_LEVEL", "info");
        assertThat(mfsha(leader, 0, "apply", "--dry-run")).contains("SYNCHRONOUS: off -> on");
        assertThat(file(standby)).hasContent(before);

        assertThat(mfsha(leader, 0, "apply")).containsSubsequence("-> 2345 (after a restart", "Applied");
        for (String node : NODES) {
            assertThat(file(node)).content().contains("DETECTION_MILLIS = 2345", "NODE_NAME = " + node);
            cluster.awaitProblem(node, "config-not-applied", "DETECTION_MILLIS");
            cluster.awaitNoProblem(node, "config-not-applied", "SYNCHRONOUS");
        }
        cluster.lab().switchover(Optional.of(standby));
        cluster.awaitStatus(
                standby,
                "synchronous replication",
                status -> status.isLeader() && status.synchronous().equals(List.of(leader)));

        // A tool that edits the file and restarts the agent must not find its edit reverted.
        cluster.set("w1", "DETECTION_MILLIS", "2346");
        cluster.stopAgent("w1");
        cluster.restoreSteadyState();
        cluster.awaitProblem(standby, "config-not-applied", "w1", "2346");
        assertThat(file("w1")).content().contains("DETECTION_MILLIS = 2346");
    }

    @Test
    void returningNodeFetchesCurrentSettingsAndForcedClusterAdoptsLocalFiles() throws Exception {
        cluster.stopAgent(standby);
        cluster.set(leader, "MASTER_HANG_MILLIS", "7001");
        mfsha(leader, 0, "apply");
        cluster.set(leader, "MASTER_HANG_MILLIS", "7002");
        mfsha(leader, 0, "reload");
        cluster.restoreSteadyState();
        assertThat(file(standby)).content().contains("MASTER_HANG_MILLIS = 7002");

        cluster.stopAgent(standby);
        Files.writeString(
                cluster.lab().host(leader).etc("mfsexports.cfg"), "10.8.8.8 / ro\n", StandardOpenOption.APPEND);
        mfsha(leader, 0, "apply");
        cluster.lab().powerOff(leader);
        cluster.lab().start(standby);
        cluster.awaitNotReady(standby, standby, "config-outdated");
        cluster.lab().powerOff("w1");
        Host survivor = cluster.lab().host(standby);
        Files.writeString(survivor.etc("mfsexports.cfg"), "10.9.9.9 / ro,password=secret\n");
        Await.until(
                "the command to ask for confirmation",
                Cluster.TIMEOUT,
                () -> cluster.mfsha(standby, "force-new-cluster").output().contains("no terminal"));
        assertThat(mfsha(standby, 1, "apply")).contains("a quorum requires");
        cluster.awaitNotReady(standby, standby, "config-outdated");

        assertThat(mfsha(standby, 0, "force-new-cluster", "--yes"))
                .contains("+ 10.9.9.9", "is the leader in epoch 1000000001")
                .doesNotContain("secret");
        assertThat(survivor.var("mfsha").resolve("run/mfsexports.cfg"))
                .content()
                .contains("10.9.9.9");
    }

    @Test
    void setChangesKeyOnAllNodesOrOnNone() throws Exception {
        List<String> nodes = List.of("m1", "m2", "w1");
        mfsha("w1", 0, "set", "ARCHIVE_KEEP_DAYS=60");
        mfsha(standby, 0, "set", "ARCHIVE_KEEP_DAYS=61", "--dry-run");
        assertThat(mfsha(leader, 1, "set", "ARCHIVE_KEEP_DAYS=many")).contains("nothing was changed");
        assertThat(mfsha(leader, 1, "set", "HOOKS_PATH=/tmp")).contains("cannot be changed while the agent is running");
        for (String node : nodes) {
            assertThat(mfsha(node, 0, "reload")).contains("no settings have changed");
        }

        cluster.stopAgent("w1");
        assertThat(mfsha(leader, 1, "set", "ARCHIVE_KEEP_DAYS=62")).contains("nothing was changed", "w1");

        for (String node : nodes) {
            assertThat(Files.readAllLines(file(node)))
                    .contains("ARCHIVE_KEEP_DAYS = 60")
                    .noneMatch(line -> line.startsWith("HOOKS_PATH = /tmp"));
        }
    }
}
