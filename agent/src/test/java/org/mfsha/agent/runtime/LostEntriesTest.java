package org.mfsha.agent.runtime;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.runtime.CandidateFixture.Settings;
import org.mfsha.core.protocol.ReplicaStatus.Doubt;
import org.mfsha.moosefs.files.DurableFile;

/** Restarts a former leader whose log may have lost entries while its agent was not running. */
final class LostEntriesTest {
    @TempDir
    private Path root;

    @Test
    void intactLogIsNotInDoubtAfterCleanStop() throws Exception {
        serveAndStop();

        assertThat(doubtAfterRestart()).isEmpty();
    }

    @Test
    void logThatHasLostItsLastEntryStaysInDoubtAcrossRestarts() throws Exception {
        Path changelog = serveAndStop();
        List<String> entries = Files.readAllLines(changelog, ISO_8859_1);
        Files.write(changelog, entries.subList(0, entries.size() - 1), ISO_8859_1);
        deleteLeaderLogs();

        assertThat(doubtAfterRestart()).contains(Doubt.ENTRIES_LOST);
        assertThat(doubtAfterRestart()).contains(Doubt.ENTRIES_LOST);
    }

    @Test
    void crashDuringAWriteLosesNoEntry() throws Exception {
        Path changelog = serveAndCrash();
        DurableFile.append(changelog, "99: 17".getBytes(ISO_8859_1));

        assertThat(doubtAfterRestart()).contains(Doubt.AGENT_CRASH);
    }

    @Test
    void gapThatIsFoundAfterACrashStaysInDoubtAcrossRestarts() throws Exception {
        Path directory = serveAndCrash().getParent();
        CandidateFixture.append(directory, CandidateFixture.endOfChangelog(directory) + 1, "ACCESS(1)");

        assertThat(doubtAfterRestart()).contains(Doubt.ENTRIES_LOST);
        assertThat(doubtAfterRestart()).contains(Doubt.ENTRIES_LOST);
    }

    /** Returns the changelog. */
    private Path serveAndStop() throws Exception {
        try (var node = new CandidateFixture(root, Settings.DEFAULT)) {
            node.takeOver();
            return node.directory().resolve("changelog.0.mfs");
        }
    }

    private Path serveAndCrash() throws Exception {
        Path changelog = serveAndStop();
        Files.delete(root.resolve("data/acknowledged"));
        DurableFile.rewrite(root.resolve("data/last-boot"), List.of("crashed"));
        return changelog;
    }

    private void deleteLeaderLogs() throws IOException {
        try (Stream<Path> files = Files.walk(root.resolve("data/leader-log"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Files.delete(file);
            }
        }
    }

    private Optional<Doubt> doubtAfterRestart() throws Exception {
        try (var node = new CandidateFixture(root, Settings.DEFAULT)) {
            return node.replica.status().doubt();
        }
    }
}
