package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.ClientWorkload;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.PreloadedWallClock;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Tests {@code mfsha verify}, which compares a standby's replica with the leader's checkpoint. A replica that differs
 * must be detected, reported and replaced.
 */
@Tag("long")
@Timeout(300)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class VerifyLabTest extends SharedClusterTests {
    /** This is long because a verification runs at the lowest CPU priority. */
    private static final Duration TIMEOUT = Duration.ofSeconds(100);

    private static final int VERSION_OFFSET = 8;

    private PreloadedWallClock clock;

    @AutoClose
    private ClientWorkload workload;

    private int commandCount;

    @Override
    protected Cluster startCluster() throws Exception {
        LabSpec spec = Cluster.spec();
        clock = PreloadedWallClock.create(directory);
        clock.advancePastFullHour();
        return Cluster.start(
                spec.withMasterProgram(clock.wrap(MooseFs.selected().program("mfsmaster"))));
    }

    @BeforeAll
    void startWorkload() throws Exception {
        workload = new ClientWorkload(cluster);
    }

    @Test
    @Order(1)
    void reportsReasonWhenVerificationIsNotPossible() throws Exception {
        assertThat(verify(standby))
                .contains("no checkpoint to compare with: " + leader + " has not saved", "MooseFS saves on the hour")
                .endsWith("exit 7");
        assertThat(verify(leader))
                .contains(leader + " is not a hot standby of the current leader")
                .endsWith("exit 1");
        assertThat(verify("w1")).contains("w1 is a witness").endsWith("exit 1");
    }

    @Test
    @Order(2)
    void replicaMatchesLeaderAfterTakeoverAndUnderLoad() throws Exception {
        long epoch = cluster.leader().epoch();
        cluster.lab().powerOff(leader);
        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        cluster.lab().powerOn(leader);
        resetSharedCluster();
        workload.awaitProgress();
        triggerHourlySave();

        assertThat(verify(standby))
                .contains("the replica matches the metadata that " + leader + " saved at version")
                .endsWith("exit 0");
        assertThat(verify(standby, "--json", standby))
                .contains("\"result\" : \"equal\"")
                .endsWith("exit 0");
        assertThat(verify(leader, standby))
                .startsWith(standby + ": the replica matches the metadata that")
                .endsWith("exit 0");
        assertThat(verifyWorkDirectories(standby)).isEmpty();
        cluster.awaitNoProblem(standby, "replica-differs");
    }

    @Test
    @Order(3)
    void detectsReportsAndReplacesReplicaWithAlteredChangelog() throws Exception {
        AgentStatus before = cluster.leader();
        Path mount = cluster.lab().mount("client1");
        Commands.run(
                "mkdir",
                mount.resolve("permitted").toString(),
                mount.resolve("named").toString());
        triggerHourlySave();
        cluster.stopAgent(standby);
        Path changelog = newest(cluster.lab().host(standby).var("mfsha").resolve("replicas"))
                .resolve("changelog.0.mfs");
        String entries = Files.readString(changelog, StandardCharsets.ISO_8859_1);
        Files.writeString(changelog, alterEntries(entries), StandardCharsets.ISO_8859_1);
        cluster.lab().start(standby);
        cluster.awaitHot(standby); // Only a verification can detect the alteration.

        String output = verify(standby);

        assertThat(output)
                .contains("DIFFERS from the metadata that " + leader + " saved at version")
                .contains("section NODE: 1 record differs: inode ")
                .contains("mode is 0700 on this node but 0755 on the leader")
                .contains("section EDGE: 1 record differs", "name is 'renamed' on this node but 'named' on the leader")
                .endsWith("exit 6");
        cluster.awaitLog(standby, "verification found that the replica differs from the leader's metadata");
        cluster.awaitProblem(standby, "replica-differs", "NODE");
        assertThat(history(standby)).contains("DIFFERS from the metadata that " + leader);
        try (Stream<Path> archived =
                Files.list(cluster.lab().host(standby).var("mfsha").resolve("archive"))) {
            assertThat(archived.map(Path::toString).filter(name -> name.endsWith("-differs")))
                    .as("quarantined directories: the replica and the compared checkpoints")
                    .hasSize(2);
        }
        cluster.awaitHot(standby);
        assertThat(cluster.leader())
                .returns(before.node(), AgentStatus::node)
                .returns(before.epoch(), AgentStatus::epoch);

        workload.awaitProgress();
        triggerHourlySave();
        assertThat(verify(standby))
                .contains("the replica matches the metadata that")
                .endsWith("exit 0");
        cluster.awaitNoProblem(standby, "replica-differs");
    }

    /** In the previous tests mfssupervisor is not available, so the leader saves its metadata only on the hour. */
    @Test
    @Order(4)
    void leaderSavesCheckpointForVerificationIfMfssupervisorIsAvailable() throws Exception {
        Path supervisor = MooseFs.selected().program("mfssupervisor");
        assumeTrue(Files.exists(supervisor), "MooseFS 3 has no mfssupervisor to request a save");
        Files.createSymbolicLink(clock.library().resolveSibling("mfssupervisor"), supervisor);
        Path replicas = cluster.lab().host(leader).var("mfsha").resolve("replicas");
        long before = savedVersion(replicas);
        workload.awaitProgress();

        assertThat(verify(standby))
                .contains("the replica matches the metadata that")
                .endsWith("exit 0");

        assertThat(savedVersion(replicas)).isGreaterThan(before);
        workload.awaitProgress();
    }

    /**
     * Changes the permissions of one directory and the name of another. mfsmaster replays the altered entries without
     * an error.
     */
    private static String alterEntries(String entries) {
        assertThat(entries).containsPattern(",permitted,2,\\d+,").contains(",named,2,");
        return entries.replaceFirst(",permitted,2,\\d+,", ",permitted,2,448,").replace(",named,2,", ",renamed,2,");
    }

    private void triggerHourlySave() throws Exception {
        Path replicas = cluster.lab().host(leader).var("mfsha").resolve("replicas");
        long before = savedVersion(replicas);
        clock.advanceToNextHour();
        long saved = Await.value(
                "the leader to save its metadata",
                TIMEOUT,
                () -> Optional.of(savedVersion(replicas)).filter(version -> version > before));
        cluster.awaitStatus(
                leader,
                "that " + standby + " has reached version " + saved,
                status -> status.node(standby)
                        .filter(node -> node.positionVersion() >= saved)
                        .isPresent());
    }

    /**
     * Returns the version of the newest replica's checkpoint, or 0 while mfsmaster is replacing that file (metadata.c).
     */
    private static long savedVersion(Path replicas) throws IOException {
        Path checkpoint = newest(replicas).resolve("metadata.mfs.back");
        try {
            return java.nio.ByteBuffer.wrap(Files.readAllBytes(checkpoint)).getLong(VERSION_OFFSET);
        } catch (NoSuchFileException _) {
            return 0;
        }
    }

    private static Path newest(Path replicas) throws IOException {
        try (Stream<Path> all = Files.list(replicas)) {
            return all.max(Comparator.naturalOrder()).orElseThrow();
        }
    }

    private List<Path> verifyWorkDirectories(String host) throws IOException {
        try (Stream<Path> files =
                Files.list(cluster.lab().host(host).var("mfsha").resolve("run"))) {
            return files.filter(file -> file.getFileName().toString().startsWith("verify-"))
                    .toList();
        }
    }

    private String history(String host) throws Exception {
        return mfsha(host, "history");
    }

    /** Runs {@code mfsha verify} for a host and returns its output, followed by a line with the exit status. */
    private String verify(String host, String... arguments) throws Exception {
        return mfsha(
                host, Stream.concat(Stream.of("verify"), Stream.of(arguments)).toArray(String[]::new));
    }

    private String mfsha(String host, String... arguments) throws Exception {
        String command = cluster.lab().spec().agentProgram() + " " + String.join(" ", arguments) + " -c "
                + cluster.lab().host(host).etc("mfsha.cfg");
        Path log = directory.resolve("command-" + ++commandCount);
        Commands.start(List.of("sh", "-c", command + "; echo exit $?"), log);
        Await.until(
                command,
                TIMEOUT,
                () -> Files.exists(log)
                        && Files.readString(log)
                                .strip()
                                .lines()
                                .reduce("", (_, last) -> last)
                                .startsWith("exit "));
        return Files.readString(log).strip();
    }
}
