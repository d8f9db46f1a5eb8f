package org.mfsha.lab.onemaster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.PreloadedWallClock;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.fixture.StandaloneMaster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Tests that a standby with a wrong key, a wrong clock or invalid files does not affect the cluster, and that the
 * problem is reported.
 */
class StandbyLabTest extends SharedClusterTests {
    private static final int VERSION_OFFSET = 8;
    private static final int METADATA_ID_OFFSET = 16;

    @Override
    protected Cluster startCluster() throws Exception {
        LabSpec spec = Cluster.spec().withHosts(2, 1, 0, 0);
        // The launcher script reads per-host environment variables from the host's etc/environment.
        Path launcher = directory.resolve("mfsha");
        Files.writeString(
                launcher,
                "#!/bin/sh\nfor last; do :; done\nenvironment=$(dirname \"$last\")/environment\n"
                        + "if [ -r \"$environment\" ]; then . \"$environment\"; fi\nexec '" + spec.agentProgram()
                        + "' \"$@\"\n");
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwxr-xr-x"));
        return Cluster.start(spec.withAgentProgram(launcher));
    }

    @Test
    void nodeWithWrongKeyIsExcludedAndReportedByAddressUntilKeyIsCorrected() throws Exception {
        Path key = cluster.lab().host(standby).etc("mfsha.key");
        Path correctKey = Files.copy(key, directory.resolve("right.key"), StandardCopyOption.COPY_ATTRIBUTES);
        Path wrongKey = directory.resolve("wrong.key");
        Commands.run(cluster.lab().spec().agentProgram().toString(), "keygen", wrongKey.toString());
        restartStandbyWithKey(key, wrongKey);

        cluster.awaitProblem(leader, "key-mismatch", cluster.lab().host(standby).address());
        cluster.awaitProblem(leader, "node-unreachable", standby);
        assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);

        restartStandbyWithKey(key, correctKey);
        cluster.awaitHot(standby);
        assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);
    }

    private void restartStandbyWithKey(Path key, Path replacement) throws Exception {
        cluster.stopAgent(standby);
        Files.copy(replacement, key, StandardCopyOption.REPLACE_EXISTING, StandardCopyOption.COPY_ATTRIBUTES);
        cluster.lab().start(standby);
    }

    @Tag("long")
    @Test
    void oneHourClockOffsetWithinLimitIsReportedAndDoesNotAffectElections() throws Exception {
        Path environment = cluster.lab().host(standby).etc("environment");
        PreloadedWallClock clock = PreloadedWallClock.create(directory);
        clock.advance(3_600);
        cluster.setOnCandidates("MAX_CLOCK_OFFSET_SECONDS", "4000"); // Both agents are restarted below.
        Files.writeString(environment, "export LD_PRELOAD=" + clock.library() + "\n");
        try {
            cluster.stopAgent(standby);
            cluster.lab().start(standby);
            cluster.awaitHot(standby);
            cluster.awaitDegradation(leader, standby, "clock-offset");
            assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);

            cluster.lab().powerOff(leader);
            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
            cluster.lab().powerOn(leader);
            cluster.awaitHot(leader);
            cluster.awaitDegradation(leader, standby, "clock-offset"); // Even as the leader.
            cluster.awaitStatus(
                    leader,
                    "that its own clock is right",
                    status -> !status.node(leader).orElseThrow().degradations().contains("clock-offset"));

            cluster.lab().powerOff(standby);
            assertThat(cluster.awaitLeaderAbove(epoch + 1).node()).isEqualTo(leader);
        } finally {
            Files.delete(environment);
            cluster.lab().powerOff(standby);
            cluster.lab().powerOn(standby);
        }
        cluster.awaitHot(standby);
        cluster.awaitNoProblem(leader, "clock-offset");
    }

    @Test
    void standbyIgnoresFilesOfAnotherInstallationAndSyncsFromLeader() throws Exception {
        cluster.stopAgent(standby);
        Path replicas = cluster.lab().host(standby).var("mfsha").resolve("replicas");
        for (Path location : List.of(
                newest(replicas),
                Files.createDirectory(replicas.resolve("000900")),
                cluster.lab().host(standby).var("mfs"))) {
            writeForeignFiles(location);
        }
        Files.writeString(replicas.resolve("junk"), "junk");

        cluster.lab().start(standby);

        cluster.awaitHot(standby);
        AgentStatus.Node node = cluster.leader().node(standby).orElseThrow();
        assertThat(node.positionEpoch()).isEqualTo(epoch);
        assertThat(node.positionVersion()).isLessThan(1_000_000);
        Path replica = newest(replicas);
        assertThat(Files.readAllBytes(replica.resolve("metadata.mfs.back"))).isNotEqualTo(foreignMetadata());
        assertThat(replica.resolve("changelog.0.mfs")).content().doesNotContain("foreign-file");
        StandaloneMaster.awaitDirectoryOutOfUse(cluster.lab().host(standby));

        cluster.lab().powerOff(leader);
        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
    }

    private void writeForeignFiles(Path location) throws IOException {
        Files.write(location.resolve("metadata.mfs"), foreignMetadata());
        Files.write(
                location.resolve("metadata.mfs.back.1"), "MFSM 2.0 and then junk".getBytes(StandardCharsets.US_ASCII));
        Files.writeString(
                location.resolve("changelog.1.mfs"), "1000000: 1700000000|CREATE(1,foreign-file,f,420,0,0,0,0):99\n");
        Files.writeString(location.resolve("changelog_ml.0.mfs"), "neither a change nor a line end");
    }

    /**
     * Returns a complete metadata file that has the metadata ID of another installation and a higher version than the
     * cluster's metadata.
     */
    private byte[] foreignMetadata() throws IOException {
        Path leaderCheckpoint = newest(cluster.lab().host(leader).var("mfsha").resolve("replicas"))
                .resolve("metadata.mfs.back");
        byte[] bytes = Files.readAllBytes(leaderCheckpoint);
        ByteBuffer.wrap(bytes).putLong(VERSION_OFFSET, 1_000_000).putLong(METADATA_ID_OFFSET, 0x0BADCAFEL);
        return bytes;
    }

    @Tag("long")
    @Test
    void standbyRejectsCorruptLeaderCheckpointAndBecomesHotOnceItIsRepaired() throws Exception {
        cluster.stopAgent(standby);
        delete(cluster.lab().host(standby).var("mfsha").resolve("replicas"));
        Path checkpoint = newest(cluster.lab().host(leader).var("mfsha").resolve("replicas"))
                .resolve("metadata.mfs.back");
        Path intact = Files.move(checkpoint, checkpoint.resolveSibling("good"));
        byte[] bytes = Files.readAllBytes(intact);
        Files.write(checkpoint, java.util.Arrays.copyOf(bytes, bytes.length - 10)); // truncates the end marker

        cluster.lab().start(standby);

        cluster.awaitNotReady(leader, standby, "no-replica", "end marker");
        Files.move(intact, checkpoint, StandardCopyOption.REPLACE_EXISTING);
        cluster.awaitHot(standby);
        assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);
    }

    @Test
    void standbyBecomesHotAgainAfterItsMfsmasterIsKilled() throws Exception {
        int logOffset = cluster.log(standby).length();
        assertThat(cluster.lab().kill(standby, ProcessSelector.MFSMASTER)).isPositive();

        // Earlier tests leave the same message in the log.
        Await.until(
                "the agent to notice that its mfsmaster has exited",
                Cluster.TIMEOUT,
                () -> cluster.log(standby).substring(logOffset).contains("stopping the standby on replica"));
        // The leader's view may still be from before the kill.
        cluster.awaitStatus(
                standby,
                "that it is a hot standby again",
                status -> status.node(standby).filter(AgentStatus.Node::hot).isPresent());
        cluster.awaitHot(standby);
        assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);
    }

    private static Path newest(Path replicas) throws IOException {
        try (Stream<Path> all = Files.list(replicas)) {
            return all.filter(Files::isDirectory).max(Comparator.naturalOrder()).orElseThrow();
        }
    }

    private static void delete(Path tree) throws IOException {
        try (Stream<Path> files = Files.walk(tree)) {
            files.sorted(Comparator.reverseOrder()).forEach(file -> {
                try {
                    Files.delete(file);
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        }
    }

    @Test
    void mfsmasterDoesNotInheritMallocSettingsOfAgent() throws Exception {
        assertThat(environment(ProcessSelector.AGENT)).contains("MALLOC_MMAP_THRESHOLD_");
        assertThat(environment(ProcessSelector.MFSMASTER))
                .contains("PATH")
                .noneMatch(name -> name.startsWith("MALLOC_"));
    }

    /** Returns the names of the environment variables of a process on the standby's host. */
    private List<String> environment(ProcessSelector process) throws Exception {
        Path file = Path.of(
                "/proc/" + cluster.lab().processes(standby, process).getFirst().pid(), "environ");
        return Stream.of(Files.readString(file, StandardCharsets.ISO_8859_1).split("\0"))
                .map(variable -> variable.split("=", 2)[0])
                .toList();
    }
}
