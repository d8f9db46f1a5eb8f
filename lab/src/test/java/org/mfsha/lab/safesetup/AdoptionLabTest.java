package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Advice;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.StandaloneMaster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;

/**
 * Tests the conversion of a single-master MooseFS installation into a cluster. All files must survive, and the original
 * metadata must remain unchanged.
 */
@RequiresLab
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class AdoptionLabTest {
    private static final int FILE_COUNT = 50;

    private Path masterData;
    private Path chunkserverData;
    private Cluster cluster;

    /** Runs MooseFS without mfsha, writes files, stops the daemons and saves a copy of their data directories. */
    @BeforeAll
    void createInstallation(@TempDir Path installation) throws Exception {
        LabSpec spec = Cluster.spec().asBare().withHosts(1, 0, 1, 1);
        try (Lab bare = Lab.up(spec)) {
            Path mount = bare.mount("client1");
            for (int i = 0; i < FILE_COUNT; i++) {
                Files.writeString(mount.resolve("file" + i), "content of " + i);
            }
            stop(bare, "client1");
            stop(bare, "cs1");
            stop(bare, "m1");
            masterData = copy(bare.host("m1").var("mfs"), installation.resolve("master"));
            chunkserverData = copy(bare.host("cs1").var(""), installation.resolve("chunkserver"));
        }
    }

    @AfterEach
    void removeCluster() throws IOException {
        if (cluster != null) {
            cluster.close();
            cluster = null;
        }
    }

    @Test
    @Tag("moosefs")
    void filesSurviveAdoptionAndTakeoverAndOriginalMetadataIsUnchanged() throws Exception {
        prepare("m1");
        Map<String, String> before = contents(cluster.lab().host("m1").var("mfs"));

        cluster.lab().startAll();

        Path mount = cluster.lab().mount("client1");
        assertThat(mount).satisfies(AdoptionLabTest::assertAllFilesPresent);
        cluster.restoreSteadyState();
        for (String candidate : cluster.candidates()) {
            StandaloneMaster.awaitDirectoryOutOfUse(cluster.lab().host(candidate));
        }
        AgentStatus status = cluster.leader();
        cluster.lab().powerOff(status.node());
        cluster.awaitLeaderAbove(status.epoch());
        assertThat(mount).satisfies(AdoptionLabTest::assertAllFilesPresent);
        Files.writeString(mount.resolve("new"), "new");
        assertThat(contents(cluster.lab().host("m1").var("mfs")))
                .containsEntry("outdated-metadata.mfs-1", before.get("metadata.mfs"))
                .containsValues(before.entrySet().stream()
                        .filter(file -> !file.getKey().startsWith("."))
                        .map(Map.Entry::getValue)
                        .toArray(String[]::new));
    }

    @Tag("long")
    @Test
    void adoptedMetadataIsImportedAgainOnlyAfterConfirmation() throws Exception {
        prepare("m1");
        cluster.restoreSteadyState();
        StandaloneMaster.awaitDirectoryOutOfUse(cluster.lab().host("m1"));
        assertThat(cluster.mfsha("m1", "init", "--import", "--yes").output()).contains("already had a leader");
        List<String> nodes = List.of("m2", "w1", "m1");
        for (String node : nodes) {
            cluster.stopAgent(node);
            Host host = cluster.lab().host(node);
            Files.move(host.var("mfsha"), host.var("mfsha.lost"));
        }
        for (String node : nodes) {
            cluster.lab().start(node);
        }

        cluster.awaitNotReady("m1", "m1", "no-replica", "mfsha init --import");
        assertThat(cluster.mfsha("m1", "init", "--import").output()).contains("OUTDATED", "cancelled");
        assertThat(cluster.lab().leader()).isEmpty();

        Advice.forNode(cluster, "m1", "m1", "no-replica").follow("m1", "init", "--yes");
        cluster.lab().startAll();
        assertThat(cluster.lab().mount("client1")).satisfies(AdoptionLabTest::assertAllFilesPresent);
    }

    @Tag("long")
    @Test
    void leavesUnmanagedMasterRunningAndAdoptsItsDataAfterItExits(@TempDir Path directory) throws Exception {
        prepare("m1");
        Host host = cluster.lab().host("m1");
        long pid = Commands.start(
                host.namespace()
                        .inside(List.of(
                                "mfsmaster",
                                "-f",
                                "-a",
                                "-c",
                                host.etc("mfsmaster.cfg").toString())),
                directory.resolve("mfsmaster.log"));
        Await.until(
                "the unmanaged mfsmaster to start",
                Cluster.TIMEOUT,
                () -> Files.readString(directory.resolve("mfsmaster.log")).contains("daemon initialized properly"));

        for (String agent : List.of("m1", "m2", "w1")) {
            cluster.lab().start(agent);
        }
        cluster.awaitNotReady("m1", "m1", "awaiting-adoption", String.valueOf(pid));
        assertThat(cluster.lab().leader()).isEmpty();

        Commands.run("kill", Long.toString(pid));
        cluster.restoreSteadyState();
        cluster.lab().startAll();
        assertThat(cluster.lab().mount("client1")).satisfies(AdoptionLabTest::assertAllFilesPresent);
    }

    @Tag("long")
    @Test
    void otherCandidateDoesNotCreateEmptyFileSystemWhileExistingMetadataIsLoading(@TempDir Path directory)
            throws Exception {
        prepare("m2");
        assertThat(cluster.mfsha("m2", "init", "--import").exit()).isZero();
        Path slowMaster = directory.resolve("mfsmaster");
        Files.writeString(
                slowMaster, "#!/bin/sh\nsleep 3\nexec mfsmaster \"$@\"\n"); // simulates loading large metadata
        Files.setPosixFilePermissions(slowMaster, PosixFilePermissions.fromString("rwxr-xr-x"));
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        cluster.set("m2", "MASTER_PROGRAM", slowMaster.toString());

        cluster.lab().startAll();

        assertThat(cluster.lab().mount("client1")).satisfies(AdoptionLabTest::assertAllFilesPresent);
        cluster.restoreSteadyState();
    }

    /**
     * Prepares a cluster in which the given candidate and the only chunkserver have the data of the saved installation.
     */
    private void prepare(String candidate) throws Exception {
        cluster = Cluster.prepare(Cluster.spec().withHosts(2, 1, 1, 1));
        copy(masterData, cluster.lab().host(candidate).var("mfs"));
        copy(chunkserverData, cluster.lab().host("cs1").var(""));
    }

    private static void assertAllFilesPresent(Path mount) throws IOException {
        for (int i = 0; i < FILE_COUNT; i++) {
            assertThat(mount.resolve("file" + i)).hasContent("content of " + i);
        }
    }

    /** Sends SIGTERM to all processes of a host and waits until they have exited. */
    private static void stop(Lab lab, String host) throws Exception {
        for (HostProcess process : lab.processes(host, ProcessSelector.ALL)) {
            Commands.tryRun(List.of("kill", Long.toString(process.pid())));
        }
        Await.until(
                "all processes to exit on " + host,
                Cluster.TIMEOUT,
                () -> lab.processes(host, ProcessSelector.ALL).isEmpty());
    }

    private static Path copy(Path from, Path to) throws IOException, InterruptedException {
        Files.createDirectories(to);
        Commands.run("cp", "-a", from + "/.", to.toString());
        return to;
    }

    private static Map<String, String> contents(Path directory) throws IOException {
        Map<String, String> contents = new TreeMap<>();
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                contents.put(
                        file.getFileName().toString(), java.util.HexFormat.of().formatHex(Files.readAllBytes(file)));
            }
        }
        return contents;
    }
}
