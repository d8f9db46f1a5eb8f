package org.mfsha.lab.nolostchange;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests that a cluster with damaged files either starts by itself, or names a command that starts it. */
@Tag("long")
class DamagedReplicaLabTest extends SharedClusterTests {
    private static final String WITNESS = "w1";
    private static final String HOLE = "\0".repeat(256 << 10);

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec().withHosts(2, 1, 0, 1));
    }

    @Test
    void startsByItselfWithDamagedTailsAndReportsTheColdStart() throws Exception {
        Path before = createDirectory("before-the-damage");
        cluster.lab().powerOff(leader, standby, WITNESS);
        append(changelog(standby), HOLE);
        append(changelog(leader), "garbage\n");
        append(leaderLog(leader), HOLE + "ESS(1)\n" + entry(nextVersion(leader) + 5_000));

        powerOn(WITNESS, standby, leader);

        String first = cluster.awaitLeaderAbove(epoch).node();
        cluster.awaitHot(cluster.otherCandidate(first));
        assertThat(before).isDirectory();
        assertThat(cluster.mfsha(first, "status").output()).contains("cold-start", "the last changes may be LOST");
        assertThat(cluster.mfsha(first, "doctor").output()).contains("[cold-start]");
    }

    @Test
    void standbyThatHasLostAnAcknowledgedEntryDoesNotTakeOverByItself() throws Exception {
        createDirectory("confirmed-last");
        cluster.lab().powerOff(leader, WITNESS);
        Cluster.terminateAgent(cluster.lab(), standby);
        Path file = changelog(standby);
        String entries = Files.readString(file, ISO_8859_1);
        Files.writeString(
                file,
                entries.substring(0, entries.lastIndexOf('\n', entries.indexOf("confirmed-last")) + 1),
                ISO_8859_1);

        cluster.lab().start(standby);
        powerOn(WITNESS);

        cluster.awaitNotReady(WITNESS, standby, "entries-missing", "changelog is incomplete", "bring back " + leader);
        powerOn(leader);
        cluster.awaitNotReady(WITNESS, leader, "entries-missing", "has lost power");
        forceFailover(standby, "changelog is incomplete");
        cluster.awaitHot(leader);
        assertThat(namesOnMaster()).contains("confirmed-last");
    }

    @Test
    void failoverContinuesBeforeAHoleInFsyncedEntries() throws Exception {
        Path kept = createDirectory("before-the-hole");
        cluster.lab().powerOff(standby);
        createDirectory("in-the-hole");
        createDirectory("after-the-hole");
        awaitInSyncPosition(nextVersion(leader));
        cluster.lab().powerOff(leader, WITNESS);
        for (Path file : List.of(changelog(leader), leaderLog(leader))) {
            Files.writeString(
                    file, Files.readString(file, ISO_8859_1).replace("in-the-hole", "\0".repeat(11)), ISO_8859_1);
        }

        powerOn(WITNESS, standby, leader);

        forceFailover(standby, "no node has usable files with the missing entries");
        cluster.awaitHot(leader);
        assertThat(namesOnMaster()).contains(kept.getFileName().toString()).doesNotContain("after-the-hole");
    }

    @Test
    void failoverProceedsWithoutRunningNodeThatCannotLoadItsCheckpoint() throws Exception {
        cluster.lab().powerOff(leader, standby, WITNESS);
        Path checkpoint = changelog(leader).resolveSibling("metadata.mfs.back");
        ByteBuffer content = ByteBuffer.wrap(Files.readAllBytes(checkpoint));
        // Keeps the header and the end marker, and advances the version as a later save does.
        content.putLong(8, nextVersion(leader) + 100).put(24, new byte[content.limit() - 40]);
        Files.write(checkpoint, content.array());

        powerOn(WITNESS, standby, leader);

        forceFailover(standby, "but cannot send them");
        cluster.awaitHot(leader);
    }

    @Test
    void failoverOnDivergedNodeDiscardsOnlyTheDivergedEntries() throws Exception {
        Path kept = createDirectory("before-the-divergence");
        cluster.lab().powerOff(leader);
        long lostEpoch = cluster.awaitLeaderAbove(epoch).epoch();
        append(changelog(leader), entry(nextVersion(leader))); // It never left the host.
        cluster.lab().powerOff(standby);

        cluster.lab().powerOn(leader);

        forceFailover(leader, "has diverged");
        assertThat(namesOnMaster()).contains(kept.getFileName().toString());
        assertThat(cluster.mfsha(leader, "history", "--lost", Long.toString(lostEpoch))
                        .output())
                .contains("lost in the takeover of epoch " + lostEpoch);
        cluster.lab().powerOn(standby);
        cluster.awaitHot(standby);
    }

    private void forceFailover(String node, String reason) throws Exception {
        cluster.awaitNotReady(WITNESS, node, "entries-missing", reason, "mfsha failover");
        assertThat(cluster.mfsha(node, "failover").output()).contains(reason, "will be LOST");
        assertThat(cluster.lab().leader()).isEmpty();
        Commands.Result result = cluster.mfsha(node, "failover", "--yes");
        assertThat(result.output()).contains(node + " is the leader in epoch");
    }

    private void awaitInSyncPosition(long version) throws Exception {
        Path file = cluster.lab().host(WITNESS).var("mfsha").resolve("in-sync");
        Await.until(
                "the witness to persist an in-sync set at version " + version,
                Cluster.TIMEOUT,
                () -> Long.parseLong(Files.readAllLines(file).get(1).split(" ", -1)[3]) >= version);
    }

    private Path createDirectory(String name) throws Exception {
        return Files.createDirectory(cluster.lab().mount("client1").resolve(name));
    }

    /** Lists the root directory through a new mount, which has cached nothing. */
    private List<String> namesOnMaster() throws Exception {
        try (var mount = cluster.lab().mountTemporarily("client1");
                Stream<Path> names = Files.list(mount.path())) {
            return names.map(name -> name.getFileName().toString()).toList();
        }
    }

    private void powerOn(String... hosts) throws Exception {
        for (String host : hosts) {
            cluster.lab().powerOn(host);
        }
    }

    private Path changelog(String host) throws IOException {
        return newest(host, "replicas").resolve("changelog.0.mfs");
    }

    private Path leaderLog(String host) throws IOException {
        return newest(host, "leader-log");
    }

    private Path newest(String host, String directory) throws IOException {
        try (Stream<Path> files =
                Files.list(cluster.lab().host(host).var("mfsha").resolve(directory))) {
            return files.max(Comparator.naturalOrder()).orElseThrow();
        }
    }

    private long nextVersion(String host) throws IOException {
        return Files.readAllLines(changelog(host), ISO_8859_1).stream()
                        .filter(line -> line.contains(": "))
                        .mapToLong(line -> Long.parseLong(line.substring(0, line.indexOf(':'))))
                        .max()
                        .orElseThrow()
                + 1;
    }

    private static String entry(long version) {
        return version + ": " + System.currentTimeMillis() / 1_000 + "|ACCESS(1)\n";
    }

    private static void append(Path file, String text) throws IOException {
        Files.writeString(file, text, ISO_8859_1, StandardOpenOption.APPEND);
    }
}
