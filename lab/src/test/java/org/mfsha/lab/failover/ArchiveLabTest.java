package org.mfsha.lab.failover;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
        cluster.awaitNoProblem(cluster.leader().node(), "archive");
    }

    private boolean hasArchivedCheckpoint(String candidate) throws IOException, InterruptedException {
        Path archive = cluster.lab().host(candidate).var("mfsha").resolve("archive");
        return cluster.on(candidate, "sh", "-c", "ls " + archive + "/epoch-*/checkpoint-*.zst")
                        .exit()
                == 0;
    }

    @Test
    @Order(2)
    void restoresDeletedTreeWithContentsFromTimeBeforeDeletion() throws Exception {
        for (int i = 0; i < FILE_COUNT; i++) {
            Path file = tree.resolve("directory-" + i % 4).resolve("file-" + i);
            Commands.run("mkdir", "-p", file.getParent().toString());
            Commands.run("sh", "-c", "echo content " + i + " > '" + file + "' && sync '" + file + "'");
        }
        String before = awaitNextSecond();
        awaitNextSecond();
        Commands.run("rm", "-rf", tree.toString());
        assertThat(tree).doesNotExist();
        String firstCandidate = cluster.candidates().getFirst();
        // The lab's var directories belong to mfsmaster's user, so the command would refuse to write there.
        Path restored = cluster.lab().host(firstCandidate).directory().resolve("restored");

        // Restore on the standby while the cluster keeps running, into a directory of the first candidate.
        Commands.Result result = cluster.mfsha(standby, "restore", "--at", before, "--into", restored.toString());

        assertThat(result.output()).contains("At " + before).contains("Stop the agents on ALL nodes");
        Matcher version = RESTORED_VERSION.matcher(result.output());
        assertThat(version.find()).as(result.output()).isTrue();
        assertThat(java.nio.ByteBuffer.wrap(Files.readAllBytes(restored.resolve("metadata.mfs")))
                        .getLong(8))
                .isEqualTo(Long.parseLong(version.group(1)));

        restartClusterFrom(restored, firstCandidate);

        cluster.restoreSteadyState();
        for (int i = 0; i < FILE_COUNT; i++) {
            Path file = tree.resolve("directory-" + i % 4).resolve("file-" + i);
            assertThat(awaitContent(file)).isEqualTo("content " + i + "\n");
        }
    }

    /** Restarts the cluster from the restored metadata, following the steps that {@code mfsha restore} prints. */
    private void restartClusterFrom(Path restored, String firstCandidate) throws Exception {
        for (String host : List.of("m1", "m2", "w1")) {
            cluster.lab().kill(host, org.mfsha.lab.ProcessSelector.AGENT);
        }
        for (String host : List.of("m1", "m2", "w1")) {
            Await.until(
                    "all processes to exit on " + host,
                    TIMEOUT,
                    () -> cluster.lab()
                            .processes(host, org.mfsha.lab.ProcessSelector.ALL)
                            .isEmpty());
            Path data = cluster.lab().host(host).var("mfsha");
            Files.move(data, data.resolveSibling("mfsha.before"));
        }
        Path installation = cluster.lab().host(firstCandidate).var("mfs");
        if (Files.exists(installation)) {
            Files.move(installation, installation.resolveSibling("mfs.before"));
        }
        Commands.run("cp", "-a", restored.toString(), installation.toString());
        for (String host : List.of("m1", "m2", "w1")) {
            cluster.lab().start(host);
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
