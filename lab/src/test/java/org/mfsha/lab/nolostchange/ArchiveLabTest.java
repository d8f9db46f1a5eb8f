package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Tests point-in-time restore with real clients and data: an accidental deletion is undone by restoring the metadata to
 * an earlier time.
 */
@Tag("long")
@Timeout(300)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ArchiveLabTest extends SharedClusterTests {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final DateTimeFormatter TIME_FORMAT =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss", Locale.ROOT);
    private static final Pattern RESTORED_VERSION =
            Pattern.compile("Restored and verified .*metadata\\.mfs, version ([0-9]+)\\.");
    private static final int FILE_COUNT = 20;

    private Path tree;

    /** The start of mfsmaster is delayed for as long as the script {@code hold} exists and succeeds. */
    @Override
    protected Cluster startCluster() throws Exception {
        Path program = directory.resolve("mfsmaster");
        Files.writeString(program, """
                #!/bin/sh
                while [ $# -gt 1 ] && sh %s/hold 2>/dev/null; do sleep 0.1; done
                exec mfsmaster "$@"
                """.formatted(directory));
        Commands.run("chmod", "755", directory.toString(), program.toString());
        return Cluster.start(Cluster.spec(), prepared -> {
            prepared.setOnCandidates("MASTER_PROGRAM", program.toString());
        });
    }

    @BeforeAll
    void mount() throws Exception {
        tree = cluster.lab().mount("client1").resolve("tree");
    }

    @Test
    @Order(1)
    void everyCandidateArchivesAutomatically() throws Exception {
        for (String candidate : cluster.candidates()) {
            Await.until(
                    "an archived checkpoint on " + candidate,
                    TIMEOUT,
                    () -> hasArchivedCheckpoint(candidate)); // Polling with mfsha would starve the archive thread.
            assertThat(cluster.mfsha(candidate, "archive", "list").output()).contains("checkpoint-");
            assertThat(cluster.mfsha(candidate, "archive", "verify").output()).contains(" 0 corrupt");
        }
        String node = cluster.leader().node();
        cluster.awaitNoProblem(node, "archive-failed");
        cluster.awaitNoProblem(node, "archive-failed");
        cluster.awaitNoProblem(node, "archive-failed");
    }

    private boolean hasArchivedCheckpoint(String candidate) throws IOException, InterruptedException {
        Path archive = cluster.lab().host(candidate).var("mfsha").resolve("archive");
        return cluster.on(candidate, "sh", "-c", "ls " + archive + "/epoch-*/checkpoint-*.zst")
                        .exit()
                == 0;
    }

    @Test
    @Order(2)
    void restoresDeletedTreeWithContentsFromTimeBeforeDeletion(@TempDir Path directory) throws Exception {
        for (int i = 0; i < FILE_COUNT; i++) {
            Path file = tree.resolve("directory-" + i % 4).resolve("file-" + i);
            Commands.run("mkdir", "-p", file.getParent().toString());
            Commands.run("sh", "-c", "echo content " + i + " > '" + file + "' && sync '" + file + "'");
        }
        String before = awaitNextSecond();
        awaitNextSecond();
        Commands.run("rm", "-rf", tree.toString());
        assertThat(tree).doesNotExist();
        // The lab can be in another user's checkout, where the command would refuse to write.
        Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwx--x--x"));
        Path restored = directory.resolve("restored");

        // Restore on the standby while the cluster keeps running.
        Commands.Result result = cluster.mfsha(standby, "restore", "--at", before, "--into", restored.toString());

        assertThat(result.output()).contains("At " + before).contains("mfsha rollback");
        Matcher version = RESTORED_VERSION.matcher(result.output());
        assertThat(version.find()).as(result.output()).isTrue();
        assertThat(java.nio.ByteBuffer.wrap(Files.readAllBytes(restored.resolve("metadata.mfs")))
                        .getLong(8))
                .isEqualTo(Long.parseLong(version.group(1)));

        assertThat(cluster.mfsha(standby, "rollback", "--yes", "--at", before).output())
                .contains("run the command on the leader");
        assertThat(cluster.mfsha(leader, "rollback", "--at", before).output())
                .contains("UNDONE", cluster.lab().host("client1").address(), "cancelled");
        assertThat(cluster.leader().epoch()).isEqualTo(epoch);

        Commands.Result rollback = cluster.mfsha(leader, "rollback", "--yes", "--at", before);

        assertThat(rollback.exit()).as(rollback.output()).isZero();
        cluster.restoreSteadyState();
        assertThat(cluster.mfsha("w1", "status").output())
                .contains(", rollback, ", "UNDONE")
                .doesNotContain("no acknowledged change was lost");
        cluster.lab().switchover(Optional.of(standby));
        for (int i = 0; i < FILE_COUNT; i++) {
            Path file = tree.resolve("directory-" + i % 4).resolve("file-" + i);
            assertThat(awaitContent(file)).isEqualTo("content " + i + "\n");
        }

        cluster.restoreSteadyState();
        String undone = rollback.output().strip().replaceFirst("(?s).*--version ([0-9]+).*", "$1");
        Commands.Result undo = cluster.mfsha(standby, "rollback", "--yes", "--version", undone);
        assertThat(undo.exit()).as(undo.output()).isZero();
        assertThat(exists("tree")).isFalse();
    }

    @Test
    void rollbackThatIsInterruptedBeforeRestoreChangesNothing() throws Exception {
        interruptRollback("early", "stops serving as the leader");
        cluster.restoreSteadyState();

        assertThat(exists("early")).isTrue();
    }

    @Test
    void rollbackThatIsInterruptedAfterRestoreCompletesAtNextStart() throws Exception {
        interruptRollback("late", "building a replica");
        cluster.restoreSteadyState();

        assertThat(exists("late")).isFalse();
        assertThat(cluster.mfsha(leader, "status").output()).contains(", rollback, ");
    }

    @Test
    void forcedFailoverCancelsInterruptedRollbackAndFormerLeaderRejoins() throws Exception {
        interruptRollback("cancelled", "building a replica");
        Commands.Result failover = cluster.mfsha(standby, "failover", "--yes");
        assertThat(failover.exit()).as(failover.output()).isZero();
        cluster.restoreSteadyState();
        cluster.lab().switchover(Optional.of(leader));

        assertThat(exists("cancelled")).isTrue();
    }

    /** Creates a directory, starts a rollback that removes it, and kills the leader's processes at a log message. */
    private void interruptRollback(String name, String message) throws Exception {
        String before = awaitNextSecond();
        awaitNextSecond();
        try (Lab.TemporaryMount mount = cluster.lab().mountTemporarily("client2")) {
            Files.createDirectory(mount.path().resolve(name));
        }
        int start = cluster.log(leader).length();
        Host host = cluster.lab().host(leader);
        Path hold = Files.writeString(
                directory.resolve("hold"),
                "tail -c +%s %s/agent.log | grep -q '%s'".formatted(start, host.logDirectory(), message));
        try {
            String program = cluster.lab().spec().agentProgram().toString();
            String config = host.etc("mfsha.cfg").toString();
            Commands.start(
                    host.namespace().inside(List.of(program, "rollback", "--yes", "--at", before, "-c", config)),
                    host.logDirectory().resolve("rollback.log"));
            Await.until(message, TIMEOUT, () -> cluster.log(leader).indexOf(message, start) >= 0);
            cluster.awaitNotReady(standby, standby, "entries-missing", leader, "mfsha rollback");
            cluster.lab().kill(leader, ProcessSelector.ALL);
        } finally {
            Files.delete(hold);
        }
        cluster.stopAgent(leader);
    }

    @Test
    void reinitArchivesReplicaAndDownloadsAnotherButRefusesWithoutLeader() throws Exception {
        assertThat(cluster.mfsha(leader, "reinit", "--yes").output()).contains("this node is the leader");
        int start = cluster.log(standby).length();

        assertThat(cluster.mfsha(standby, "reinit", "--yes").exit()).isZero();

        assertThat(cluster.log(standby).substring(start))
                .contains("building a replica from " + leader, "hot standby is loaded");
        Await.until(
                "the former replica to be archived",
                TIMEOUT,
                () -> cluster.log(standby).indexOf("moved a replaced replica", start) >= 0);
        cluster.restoreSteadyState();
        cluster.stopAgent("w1");
        cluster.stopAgent(leader);
        cluster.awaitStatus(standby, "no leader", status -> status.leader().isEmpty());
        assertThat(cluster.mfsha(standby, "reinit", "--yes").output()).contains("keeps its replica");
    }

    private boolean exists(String name) throws Exception {
        try (Lab.TemporaryMount mount = cluster.lab().mountTemporarily("client2")) {
            return Files.exists(mount.path().resolve(name));
        }
    }

    private static String awaitContent(Path file) throws Exception {
        return Await.value("the content of " + file, TIMEOUT, () -> {
            try {
                return Optional.of(Files.readString(file));
            } catch (IOException e) {
                return Optional.empty(); // The client is still reconnecting to the new master.
            }
        });
    }

    /**
     * Waits until the current second has passed and returns its timestamp. Changelog timestamps have a resolution of
     * one second.
     */
    private static String awaitNextSecond() throws Exception {
        LocalDateTime now = LocalDateTime.now(ZoneId.systemDefault());
        Await.until(
                "the next second",
                TIMEOUT,
                () -> LocalDateTime.now(ZoneId.systemDefault()).getSecond() != now.getSecond());
        return TIME_FORMAT.format(now);
    }
}
