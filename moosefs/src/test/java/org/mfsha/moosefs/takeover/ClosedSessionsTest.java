package org.mfsha.moosefs.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.compare.BaseComparison;
import org.mfsha.moosefs.compare.Comparison;
import org.mfsha.moosefs.files.BaseFile;
import org.mfsha.moosefs.testing.TestBases;

final class ClosedSessionsTest {
    @TempDir
    private Path directory;

    /** A save in which the given session has inode 5 open. */
    private BaseFile save(byte[] sessions, int sessionWithOpenFile) throws IOException {
        byte[] open =
                ByteBuffer.allocate(16).putInt(sessionWithOpenFile).putInt(5).array();
        Path file = Files.createTempDirectory(directory, "save").resolve("metadata.mfs");
        return BaseFile.open(TestBases.write(file, 10, 1, Map.of("SESS 1.5", sessions, "OPEN 1.0", open)));
    }

    @Test
    void sessionThatTheLeaderHasJustClosedIsCompared() throws IOException {
        assertThat(ClosedSessions.oneSided(save(TestBases.sessions(1), 2), save(TestBases.sessions(1, 2), 2)))
                .isEmpty();
    }

    @Test
    void findsASessionThatEitherSideHasNeverLoaded() throws IOException {
        BaseFile with = save(TestBases.sessions(1, 2), 2);
        BaseFile without = save(TestBases.sessions(1), 1);

        assertThat(ClosedSessions.oneSided(with, without)).containsExactly(2L);
        assertThat(ClosedSessions.oneSided(without, with)).containsExactly(2L);
    }

    @Test
    void openFilesOfTheOtherSessionsAreStillCompared() throws IOException {
        Comparison comparison =
                BaseComparison.of(save(TestBases.sessions(1, 2), 2), save(TestBases.sessions(1), 1), Set.of(2L));

        assertThat(comparison.divergences())
                .singleElement()
                .satisfies(found -> assertThat(found.inWords())
                        .contains("OPEN", "session 1")
                        .doesNotContain("session 2"));
    }
}
