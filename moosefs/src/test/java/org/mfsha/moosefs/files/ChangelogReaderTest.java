package org.mfsha.moosefs.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChangelogReaderTest {
    private static final long FIRST = 99_000; // The range includes both five-digit and six-digit versions.
    private static final long NEXT = 120_000;

    @TempDir
    private Path directory;

    private Path file;

    @BeforeEach
    void writeChangelog() throws IOException {
        var text = new StringBuilder();
        for (long version = FIRST; version < NEXT; version++) {
            int length = version % 5_000 == 0 ? ChangelogEntry.MAX_TEXT_CHARS - 20 : (int) (version % 90);
            text.append(version)
                    .append(": 1790000000|CREATE(")
                    .repeat('x', length)
                    .append(")\n");
        }
        file = Files.writeString(directory.resolve("changelog.0.mfs"), text + "120000: 17900");
    }

    @Test
    void seeksToShortlyBeforeRequestedVersion() throws IOException {
        for (long version = FIRST; version < NEXT; version += 997) {
            try (ChangelogReader reader = ChangelogReader.open(file, version)) {
                long first = reader.next().orElseThrow().version();

                assertThat(first).isLessThanOrEqualTo(version).isGreaterThan(version - 5_000);
                for (long next = first + 1; next <= version; next++) {
                    assertThat(reader.next().orElseThrow().version()).isEqualTo(next);
                }
            }
        }
    }

    @Test
    void seeksToNearestEndOfFileWhenVersionIsOutOfRange() throws IOException {
        try (ChangelogReader reader = ChangelogReader.open(file, 5)) {
            assertThat(reader.next().orElseThrow().version()).isEqualTo(FIRST);
        }
        try (ChangelogReader reader = ChangelogReader.open(file, NEXT + 5)) {
            assertThat(reader.next().orElseThrow().version()).isBetween(NEXT - 5_000, NEXT - 1);
        }
    }
}
