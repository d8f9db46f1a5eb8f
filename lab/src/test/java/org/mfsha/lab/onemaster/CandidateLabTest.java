package org.mfsha.lab.onemaster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Advice;
import org.mfsha.lab.fixture.ArchiveSearch;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.moosefs.files.DurableFile;

/**
 * Tests that a candidate does not become the leader if it has no metadata, has another cluster's metadata, or runs an
 * older mfsmaster.
 */
@Tag("long")
class CandidateLabTest extends SharedClusterTests {
    private Path foreignData;
    private Path mount;

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(2, 1, 0, 1));
    }

    @BeforeAll
    void saveDataOfAnotherCluster() throws Exception {
        foreignData = Files.createDirectory(directory.resolve("foreign"));
        try (Cluster other = Cluster.start(Cluster.spec().withHosts(2, 1, 0, 1))) {
            Files.createDirectory(other.lab().mount("client1").resolve("foreign"));
            other.restoreSteadyState();
            String otherStandby = other.otherCandidate(other.leader().node());
            other.stopAgent(otherStandby);
            Path data = other.lab().host(otherStandby).var("mfsha");
            for (String part : List.of("replicas", "leader-log")) {
                if (Files.exists(data.resolve(part))) {
                    Commands.run("cp", "-a", data.resolve(part).toString(), foreignData.toString());
                }
            }
        }
    }

    @BeforeAll
    void createTestDirectory() throws Exception {
        mount = cluster.lab().mount("client1");
        Files.createDirectory(mount.resolve("kept"));
    }

    /** Only a node of a new cluster may create empty metadata, or vote without a voter state. */
    @Test
    void wipedNodeNeitherVotesNorLeadsUntilItIsRemovedAndAdded() throws Exception {
        switchOverTo("m2");
        for (String host : List.of("m1", "m2", "w1")) {
            cluster.lab().powerOff(host);
        }
        wipeData("m1"); // In a new cluster, m1 would create the empty file system.
        cluster.lab().powerOn("m1");
        cluster.lab().powerOn("w1");

        cluster.awaitStatus(
                "m1",
                "that it is waiting for metadata",
                status -> status.isNotReady("m1", "no-replica", "no metadata")
                        && status.node("w1").filter(AgentStatus.Node::reachable).isPresent());
        assertThat(cluster.lab().leader()).isEmpty();

        cluster.lab().powerOff("w1");
        int logStart = cluster.log("m2").length();
        cluster.lab().powerOn("m2");
        Await.until(
                "m2 to win or to lose an election",
                Cluster.TIMEOUT,
                () -> cluster.lab().leader().isPresent()
                        || cluster.log("m2").substring(logStart).contains("not enough voters replied"));
        assertThat(cluster.lab().leader()).as(Cluster.SAFETY_VIOLATION).isEmpty();
        cluster.awaitProblem("m2", "no-voter-state", "m1");
        cluster.awaitProblem("m1", "no-voter-state", "m1");

        cluster.lab().powerOn("w1");
        // The power failure may have cost m2 an entry that only the wiped disk had, so the administrator decides.
        cluster.awaitNotReady("w1", "m2", "entries-missing", "has lost power");
        Commands.Result failover = cluster.mfsha("m2", "failover", "--yes");
        assertThat(failover.exit()).as(failover.output()).isZero();
        assertThat(cluster.leader().node()).isEqualTo("m2");
        assertThat(cluster.lab().host("m1").var("mfsha").resolve("voter-state"))
                .content()
                .contains("promised 0\n");
        assertThat(cluster.mfsha("m2", "member", "remove", "m1").output()).contains("m1 is now removed");
        String member = "m1@" + cluster.lab().host("m1").address();
        Await.until(
                "the empty disk to be refused",
                Cluster.TIMEOUT,
                () -> cluster.mfsha("m2", "member", "add", member).output().contains("could be confused"));

        cluster.lab().powerOff("m1");
        wipeData("m1");
        // This is the file that `mfsha join` writes.
        DurableFile.write(
                Files.createDirectories(cluster.lab().host("m1").var("mfsha")).resolve("joined"),
                List.of(Long.toString(System.currentTimeMillis())));
        cluster.lab().powerOn("m1");
        Await.until(
                "m1 to be added",
                Cluster.TIMEOUT,
                () -> cluster.mfsha("m2", "member", "add", member).exit() == 0);
        cluster.restoreSteadyState();
        assertThat(cluster.leader().node()).isEqualTo("m2");
        assertThat(mount.resolve("kept")).isDirectory();
        switchOverTo("m1");
        assertThat(mount.resolve("kept")).isDirectory();
    }

    /**
     * Regression test for the metadata ID check in {@code ReplicaCoordinator}. The epochs and versions of the other
     * cluster are indistinguishable from this cluster's.
     */
    @Test
    void quarantinesDataOfAnotherClusterAndRejoinsAsStandby() throws Exception {
        String leader = cluster.leader().node();
        String standby = cluster.otherCandidate(leader);
        Files.createDirectory(mount.resolve("here-too"));
        cluster.stopAgent(standby);
        Path data = cluster.lab().host(standby).var("mfsha");
        for (String part : List.of("replicas", "leader-log")) {
            Commands.run("rm", "-rf", data.resolve(part).toString());
        }
        Commands.run("cp", "-a", foreignData + "/.", data.toString());

        cluster.lab().start(standby);

        cluster.awaitLog(standby, "metadata belongs to another cluster");
        cluster.restoreSteadyState();
        assertThat(Commands.tryRun(ArchiveSearch.search(",foreign,", data.resolve("archive"))))
                .returns(0, result -> result.exit());
        switchOverTo(standby);
        assertThat(mount.resolve("here-too")).isDirectory();
        assertThat(mount.resolve("foreign")).doesNotExist();
    }

    /** Regression test for {@code MasterVersions}. */
    @Test
    void candidateWithOlderMfsmasterTakesOverOnlyAfterNewerOneIsInstalled() throws Exception {
        switchOverTo("m1");
        Path installedProgram = cluster.lab().host("m2").moosefs().program("mfsmaster");
        Path program = directory.resolve("mfsmaster");
        install(program, installedProgram, "if [ \"$1\" = -v ]; then echo 'version: 2.0.91-1 ; build: 1'; exit; fi");
        cluster.set("m2", "MASTER_PROGRAM", program.toString());
        cluster.stopAgent("m2");
        // Without a leader, the agent loads its replica although it is too old, like a standby that a newer one left.
        cluster.stopAgent("m1");
        cluster.stopAgent("w1");
        cluster.lab().start("m2");
        try {
            cluster.awaitStatus(
                    "m2",
                    "a standby",
                    status -> status.node("m2").orElseThrow().role().equals("standby"));
            cluster.lab().freeze("m2", ProcessSelector.ALL);
            cluster.lab().start("m1");
            cluster.lab().start("w1");
            long epoch = cluster.leader().epoch();
            cluster.lab().thaw("m2", ProcessSelector.ALL);
            cluster.awaitNotReady("m1", "m2", "moosefs-outdated", "2.0.91");
            cluster.lab().awaitSynchronous(Cluster.TIMEOUT);
            cluster.lab().powerOff("m1");

            Advice advice = Advice.forNode(cluster, "w1", "m2", "moosefs-outdated");
            advice.mentions("install MooseFS " + MooseFs.selected().version());
            install(program, installedProgram, "");

            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo("m2");
            assertThat(mount.resolve("kept")).isDirectory();
        } finally {
            cluster.set("m2", "MASTER_PROGRAM", installedProgram.toString());
            cluster.stopAgent("m2");
        }
    }

    /** Replaces a script that runs mfsmaster, atomically like a package manager. */
    private static void install(Path script, Path mfsmaster, String firstCommand) throws Exception {
        Path next = Files.writeString(
                Path.of(script + ".new"), "#!/bin/sh\n" + firstCommand + "\nexec '" + mfsmaster + "' \"$@\"\n");
        Files.setPosixFilePermissions(next, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.move(next, script, StandardCopyOption.ATOMIC_MOVE);
    }

    private void wipeData(String host) throws Exception {
        for (String data : List.of("mfsha", "mfs")) {
            Commands.run("find", cluster.lab().host(host).var(data).toString(), "-mindepth", "1", "-delete");
        }
    }

    private void switchOverTo(String host) throws Exception {
        AgentStatus before = cluster.leader();
        if (!before.node().equals(host)) {
            cluster.lab().switchover(Optional.of(host));
            Await.until(
                    host + " to become the leader",
                    Cluster.TIMEOUT,
                    () -> cluster.lab()
                            .leader()
                            .filter(status -> status.node().equals(host))
                            .isPresent());
            cluster.restoreSteadyState();
        }
    }
}
