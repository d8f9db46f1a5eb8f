package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.runtime.CandidateFixture.Settings;
import org.mfsha.core.history.Position;
import org.mfsha.node.config.ElectionMode;
import org.mfsha.node.storage.FinalPositionFile;
import org.mfsha.node.testing.Await;

/** Tests the evidence that an agent leaves at its shutdown for the next takeover. */
final class ShutdownTest {
    @TempDir
    private Path root;

    private Optional<Position> recorded() {
        return new FinalPositionFile(root.resolve("data")).read();
    }

    @Test
    void leaderRecordsPositionThatIncludesEntriesWrittenUntilMfsmasterHasExited() throws Exception {
        long next;
        try (var node = new CandidateFixture(root, Settings.DEFAULT)) {
            node.takeOver();
            Path directory = node.directory();
            next = CandidateFixture.endOfChangelog(directory);
            // The first kill is delayed. The second follows after the agent has stopped copying entries.
            node.guard.onNext("kill", () -> node.guard.onNext("kill", () -> writeAndExit(node, directory, next)));
        }

        assertThat(recorded()).hasValue(new Position(2, next + 1));
    }

    @Test
    void leaderRecordsNothingIfItsChangelogHasAGap() throws Exception {
        try (var node = new CandidateFixture(root, Settings.DEFAULT)) {
            node.takeOver();
            Path directory = node.directory();
            long next = CandidateFixture.endOfChangelog(directory);
            node.guard.onNext("kill", () -> writeAndExit(node, directory, next + 1));
        }

        assertThat(recorded()).isEmpty();
    }

    @Test
    void leaderRecordsNothingAfterMfsmasterHasSavedItsMetadata() throws Exception {
        try (var node = new CandidateFixture(root, Settings.DEFAULT)) {
            node.takeOver();
            Thread saving = Thread.ofPlatform().daemon().start(node.replica.leader()::saveAndStop);
            Await.until("the wait for the save", () -> saving.getState() == Thread.State.TIMED_WAITING);
            node.guard.exit("code 0");
            assertThat(saving.join(Duration.ofMinutes(1))).isTrue();
        }

        assertThat(recorded()).isEmpty();
    }

    @Test
    void standbyRecordsNothing() throws Exception {
        new CandidateFixture(root, Settings.DEFAULT).close();

        assertThat(recorded()).isEmpty();
    }

    @Test
    void leaderWithExternalElectionRecordsNothing() throws Exception {
        try (var node = new CandidateFixture(root, Settings.DEFAULT.withElection(ElectionMode.EXTERNAL))) {
            node.takeOver();
        }

        assertThat(recorded()).isEmpty();
    }

    private static void writeAndExit(CandidateFixture node, Path directory, long version) {
        try {
            CandidateFixture.append(directory, version, "ACCESS(1)");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        node.guard.exit("signal 9");
    }
}
