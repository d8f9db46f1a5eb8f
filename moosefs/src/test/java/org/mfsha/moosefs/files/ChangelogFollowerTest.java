package org.mfsha.moosefs.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ChangelogFollowerTest {
    /** Pads each line so that 20,000 lines are about four times the size of a single read. */
    private static final String PADDING = "x".repeat(90);

    @TempDir
    private Path directory;

    @Test
    void readsEntriesStartingAtAnyVersion() throws IOException {
        write("changelog.0.mfs", lines(1, 20_000));

        for (long version : new long[] {1, 2, 17, 4_000, 12_378, 19_999, 20_000}) {
            assertThat(versionsFrom(version)).as("from %d", version).isEqualTo(range(version, 20_000));
        }
        assertThat(versionsFrom(20_001)).isEmpty();
    }

    @Test
    void losesNoEntryAtAnyReadBoundary() throws IOException {
        String rest = lines(2, 6_000);
        for (int shift = 0; shift < 110; shift++) {
            write("changelog.0.mfs", "1: FIRST(" + "y".repeat(shift) + ")\n" + rest);

            assertThat(versionsFrom(1)).as("shift %d", shift).hasSize(6_000);
            assertThat(versionsFrom(2_900)).as("shift %d", shift).isEqualTo(range(2_900, 6_000));
        }
    }

    @Test
    void readsEntriesOfMaximumLength() throws IOException {
        String longest = ": " + "z".repeat(ChangelogEntry.MAX_TEXT_CHARS) + "\n";
        write("changelog.0.mfs", lines(1, 1) + "2" + longest + "3" + longest + "4" + longest + "5" + longest);

        assertThat(versionsFrom(2)).isEqualTo(range(2, 5));
        assertThat(versionsFrom(4)).isEqualTo(range(4, 5));
    }

    @Test
    void preservesNonAsciiNamesByteForByte() throws IOException {
        byte[] line = "1: 5|CREATE(1,\u00fc\u00ff,f)\n".getBytes(StandardCharsets.ISO_8859_1);
        Files.write(directory.resolve("changelog.0.mfs"), line);

        try (ChangelogFollower follower = ChangelogFollower.from(directory, 1)) {
            assertThat(follower.next())
                    .singleElement()
                    .satisfies(read -> assertThat(read.bytes()).isEqualTo(line));
        }
    }

    @Test
    void returnsEntryOnlyWhenItsLineIsComplete() throws IOException {
        write("changelog.0.mfs", lines(1, 3) + "4: 1|CREA");
        try (ChangelogFollower follower = ChangelogFollower.from(directory, 2)) {
            assertThat(versions(follower.next())).isEqualTo(range(2, 3));
            assertThat(follower.next()).isEmpty();

            append("changelog.0.mfs", "TE(1)\n");

            assertThat(follower.next()).containsExactly(new ChangelogEntry(4, "1|CREATE(1)"));
        }
    }

    @Test
    void followsMultipleRotations() throws IOException {
        write("changelog.0.mfs", lines(1, 3));
        try (ChangelogFollower follower = ChangelogFollower.from(directory, 4)) {
            assertThat(follower.next()).isEmpty();
            append("changelog.0.mfs", lines(4, 5));
            rotate();
            assertThat(versions(follower.next())).isEqualTo(range(4, 5)); // The next file does not exist yet.
            assertThat(follower.next()).isEmpty();

            write("changelog.0.mfs", lines(6, 7));
            rotate();
            write("changelog.0.mfs", lines(8, 8));
            rotate();
            write("changelog.0.mfs", lines(9, 9));

            assertThat(versions(follower.next())).isEqualTo(range(6, 7));
            assertThat(versions(follower.next())).isEqualTo(range(8, 8));
            assertThat(versions(follower.next())).isEqualTo(range(9, 9));
            assertThat(follower.next()).isEmpty();
        }
    }

    /** With {@code BACK_LOGS = 0}, mfsmaster deletes the changelog instead of renaming it. */
    @Test
    void continuesWithOldestFileAfterCurrentFileIsDeleted() throws IOException {
        write("changelog.0.mfs", lines(1, 3));
        try (ChangelogFollower follower = ChangelogFollower.from(directory, 1)) {
            append("changelog.0.mfs", lines(4, 4));
            Files.delete(directory.resolve("changelog.0.mfs"));
            write("changelog.0.mfs", lines(5, 5));

            assertThat(versions(follower.next())).isEqualTo(range(1, 4));
            assertThat(versions(follower.next())).isEqualTo(range(5, 5));
        }
    }

    @Test
    void startsInRotatedFileOrAtOldestAvailableEntry() throws IOException {
        write("changelog.2.mfs", lines(1, 10));
        write("changelog.1.mfs", lines(11, 20));
        write("changelog.0.mfs", "");

        assertThat(versionsFrom(15)).isEqualTo(range(15, 20));
        assertThat(versionsFrom(11)).isEqualTo(range(11, 20));
        assertThat(versionsFrom(2)).isEqualTo(range(2, 20));

        Files.delete(directory.resolve("changelog.2.mfs"));
        assertThat(versionsFrom(2)).isEqualTo(range(11, 20));
    }

    @Test
    void readsChangelogThatIsCreatedLater() throws IOException {
        try (ChangelogFollower follower = ChangelogFollower.from(directory, 3)) {
            assertThat(follower.next()).isEmpty();

            write("changelog.0.mfs", lines(3, 4));

            assertThat(versions(follower.next())).isEqualTo(range(3, 4));
        }
    }

    @Test
    void skipsPartialLineAtEndOfRotatedFile() throws IOException {
        write("changelog.1.mfs", lines(1, 3) + "4: 1|CREA");
        write("changelog.0.mfs", lines(5, 6));

        assertThat(versionsFrom(3)).containsExactly(3L, 5L, 6L);
    }

    @Test
    void skipsOnlyTheEntryTornByFullDisk() throws IOException {
        write(
                "changelog.0.mfs",
                lines(156_804, 156_805) + "156806: 1790000000|CREATE(40431,d6496" + lines(156_807, 156_809));

        assertThat(versionsFrom(156_805)).containsExactly(156_805L, 156_807L, 156_808L, 156_809L);
    }

    private List<Long> versionsFrom(long version) throws IOException {
        List<Long> all = new ArrayList<>();
        try (ChangelogFollower follower = ChangelogFollower.from(directory, version)) {
            for (List<ChangelogEntry> batch = follower.next(); !batch.isEmpty(); batch = follower.next()) {
                all.addAll(versions(batch));
            }
        }
        return all;
    }

    /** Rotates the changelogs in the same way as mfsmaster's {@code changelog_rotate}. */
    private void rotate() throws IOException {
        for (int number = 9; number >= 0; number--) {
            Path file = directory.resolve("changelog." + number + ".mfs");
            if (Files.exists(file)) {
                Files.move(file, directory.resolve("changelog." + (number + 1) + ".mfs"));
            }
        }
    }

    private static List<Long> versions(List<ChangelogEntry> entries) {
        return entries.stream().map(ChangelogEntry::version).toList();
    }

    private static List<Long> range(long first, long last) {
        return LongStream.rangeClosed(first, last).boxed().toList();
    }

    private static String lines(long first, long last) {
        return LongStream.rangeClosed(first, last)
                .mapToObj(version -> version + ": 1790000000|ACCESS(" + PADDING + ")\n")
                .collect(Collectors.joining());
    }

    private void write(String name, String text) throws IOException {
        Files.writeString(directory.resolve(name), text);
    }

    private void append(String name, String text) throws IOException {
        Files.writeString(directory.resolve(name), text, StandardOpenOption.APPEND);
    }
}
