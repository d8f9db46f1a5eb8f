package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.agent.runtime.CandidateFixture.END;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.runtime.CandidateFixture.Settings;
import org.mfsha.core.history.Position;

/** Starts a candidate on a copy of the files that another one had at some step of its takeover. */
final class InterruptedTakeoverTest {
    @TempDir
    private Path original;

    @TempDir
    private Path copy;

    @Test
    void undoesIfMasterHasWrittenNothing() throws Exception {
        Path replicaDir = exitAt("open gate");
        assertThat(CandidateFixture.endOfChangelog(replicaDir)).isGreaterThan(END);

        assertThat(restart()).isEqualTo(new Position(1, END));
        assertThat(restart()).isEqualTo(new Position(1, END));
    }

    @Test
    void keepsEpochIfMasterHasWrittenEntry() throws Exception {
        Path replicaDir = exitAt("open gate");
        long version = CandidateFixture.endOfChangelog(replicaDir);
        CandidateFixture.append(replicaDir, version, "ACCESS(1)");

        assertThat(restart()).isEqualTo(new Position(2, version + 1));
    }

    @Test
    void keepsEpochAfterReboot() throws Exception {
        exitAt("open gate");
        Path marker = copy.resolve("data/run/takeover");
        Files.writeString(marker, Files.readString(marker).replaceFirst("^[0-9a-f-]{36}", "earlier-boot"));

        assertThat(restart().epoch()).isEqualTo(2);
    }

    @Test
    void keepsEpochIfMasterWasListening() throws Exception {
        exitAt("unblock clients");

        assertThat(restart().epoch()).isEqualTo(2);
    }

    /** Copies the files during the given call, and returns the copy of the replica. */
    private Path exitAt(String call) throws Exception {
        try (var node = new CandidateFixture(original, Settings.DEFAULT)) {
            Path replicaDir = node.directory();
            node.calls.onNext(call, this::copyFiles);
            node.takeOver();
            return copy.resolve(original.relativize(replicaDir));
        }
    }

    private void copyFiles() throws IOException {
        try (Stream<Path> files = Files.walk(original.resolve("data"))) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve(original.relativize(file)));
            }
        }
    }

    private Position restart() throws Exception {
        try (var node = new CandidateFixture(copy, Settings.DEFAULT)) {
            return node.position();
        }
    }
}
