package org.mfsha.moosefs.takeover.clients;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.compare.ComparisonResult;
import org.mfsha.moosefs.compare.MetadataComparison;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.testing.TestMetadataFiles;

final class ClosedSessionsTest {
    @TempDir
    private Path directory;

    /** Writes a checkpoint in which the given session has inode 5 open. */
    private MetadataFile checkpoint(byte[] sessions, int sessionWithOpenFile) throws IOException {
        byte[] open =
                ByteBuffer.allocate(16).putInt(sessionWithOpenFile).putInt(5).array();
        Path file = Files.createTempDirectory(directory, "save").resolve("metadata.mfs");
        return MetadataFile.open(TestMetadataFiles.write(file, 10, 1, Map.of("SESS 1.5", sessions, "OPEN 1.0", open)));
    }

    @Test
    void doesNotExcludeSessionThatLeaderHasJustClosed() throws IOException {
        assertThat(ClosedSessions.findUnmatched(
                        checkpoint(TestMetadataFiles.sessions(1), 2), checkpoint(TestMetadataFiles.sessions(1, 2), 2)))
                .isEmpty();
    }

    @Test
    void findsSessionThatOnlyOneSideHasLoaded() throws IOException {
        MetadataFile with = checkpoint(TestMetadataFiles.sessions(1, 2), 2);
        MetadataFile without = checkpoint(TestMetadataFiles.sessions(1), 1);

        assertThat(ClosedSessions.findUnmatched(with, without)).containsExactly(2L);
        assertThat(ClosedSessions.findUnmatched(without, with)).containsExactly(2L);
    }

    @Test
    void openFilesOfTheOtherSessionsAreStillCompared() throws IOException {
        ComparisonResult comparison = MetadataComparison.of(
                checkpoint(TestMetadataFiles.sessions(1, 2), 2),
                checkpoint(TestMetadataFiles.sessions(1), 1),
                Set.of(2L));

        assertThat(comparison.divergences())
                .singleElement()
                .satisfies(found ->
                        assertThat(found.format()).contains("OPEN", "session 1").doesNotContain("session 2"));
    }
}
