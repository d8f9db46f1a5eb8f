package org.mfsha.agent.leader.changelog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.ChangelogFile;

final class SalvageTest {
    private static final String PADDING = "x".repeat(80);

    @TempDir
    private Path directory;

    @Test
    void appendsEntriesMissingFromLeaderLog() throws IOException {
        write("changelog.0.mfs", lines(5, 20));
        try (ChangelogFile leaderLog = leaderLogWith(5, 12)) {
            Salvage.appendTail(directory, leaderLog);

            assertThat(leaderLog.nextVersion()).isEqualTo(21);
        }
        assertThat(Files.readString(directory.resolve("journal"))).isEqualTo(lines(5, 20));
    }

    @Test
    void readsEntriesAcrossHourlyRotation() throws IOException {
        write("changelog.1.mfs", lines(1, 20));
        write("changelog.0.mfs", lines(21, 25));
        try (ChangelogFile leaderLog = leaderLogWith(15, 17)) {
            Salvage.appendTail(directory, leaderLog);

            assertThat(leaderLog.nextVersion()).isEqualTo(26);
        }
        assertThat(Files.readString(directory.resolve("journal"))).isEqualTo(lines(15, 25));
    }

    @Test
    void readsRotatedChangelogWhenCurrentOneIsEmpty() throws IOException {
        write("changelog.1.mfs", lines(1, 20));
        write("changelog.0.mfs", "");
        try (ChangelogFile leaderLog = leaderLogWith(15, 17)) {
            Salvage.appendTail(directory, leaderLog);

            assertThat(leaderLog.nextVersion()).isEqualTo(21);
        }
    }

    @Test
    void appendsNothingWhenLeaderLogIsComplete() throws IOException {
        write("changelog.0.mfs", lines(1, 17));
        try (ChangelogFile leaderLog = leaderLogWith(15, 17)) {
            Salvage.appendTail(directory, leaderLog);

            assertThat(leaderLog.nextVersion()).isEqualTo(18);
        }
    }

    @Test
    void appendsNothingWithoutChangelog() throws IOException {
        try (ChangelogFile leaderLog = leaderLogWith(15, 17)) {
            Salvage.appendTail(directory, leaderLog);

            assertThat(leaderLog.nextVersion()).isEqualTo(18);
        }
    }

    @Test
    void failsOnGapWithoutAppendingLaterEntries() throws IOException {
        write("changelog.0.mfs", lines(19, 25));
        try (ChangelogFile leaderLog = leaderLogWith(15, 17)) {
            assertThatThrownBy(() -> Salvage.appendTail(directory, leaderLog))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("18")
                    .hasMessageContaining("has a gap");
            assertThat(leaderLog.nextVersion()).isEqualTo(18);
        }
    }

    private ChangelogFile leaderLogWith(long first, long last) throws IOException {
        Path file = directory.resolve("journal");
        Files.writeString(file, lines(first, last));
        return ChangelogFile.open(file, 1);
    }

    private static String lines(long first, long last) {
        return LongStream.rangeClosed(first, last)
                .mapToObj(version -> version + ": " + PADDING + "\n")
                .collect(Collectors.joining());
    }

    private void write(String name, String text) throws IOException {
        Files.writeString(directory.resolve(name), text);
    }
}
