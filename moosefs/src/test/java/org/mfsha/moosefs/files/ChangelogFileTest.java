package org.mfsha.moosefs.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChangelogFileTest {
    @TempDir
    Path directory;

    private Path file;

    @BeforeEach
    void chooseFile() {
        file = directory.resolve("changelog.0.mfs");
    }

    @Test
    void writesEntriesInMooseFsChangelogFormat() throws Exception {
        try (ChangelogFile changelog = ChangelogFile.open(file, 10)) {
            assertThat(changelog.append(new ChangelogEntry(10, "5|ACCESS(1)")))
                    .isEqualTo(new ChangelogFile.AppendResult.Appended());
            changelog.append(new ChangelogEntry(11, "6|ACCESS(2)"));
            changelog.force();
        }
        assertThat(file).hasContent("10: 5|ACCESS(1)\n11: 6|ACCESS(2)\n");
    }

    @Test
    void doesNotFollowSymbolicLink() throws Exception {
        Path victim = Files.createFile(directory.resolve("victim"));
        Files.createSymbolicLink(file, victim);

        assertThatThrownBy(() -> ChangelogFile.open(file, 10)).isInstanceOf(IOException.class);
        assertThat(victim).isEmptyFile();
    }

    @Test
    void batchAppendIsEquivalentToSingleAppendsAndRejectsGaps() throws Exception {
        try (ChangelogFile changelog = ChangelogFile.open(file, 100)) {
            changelog.append(entry(100));
            changelog.appendAll(IntStream.range(101, 40_100)
                    .mapToObj(version -> entry(version))
                    .toList());
            assertReadable(changelog);
            assertThatThrownBy(() -> changelog.appendAll(List.of(entry(40_100), entry(40_102))))
                    .hasMessageContaining("expected changelog entry 40101");
            assertThat(changelog.append(entry(40_100))).isEqualTo(new ChangelogFile.AppendResult.Appended());
        }
        assertThat(Files.readAllLines(file)).hasSize(40_001);
    }

    @Test
    void reportsGapDuplicateAndDivergenceWithoutWriting() throws Exception {
        try (ChangelogFile changelog = ChangelogFile.open(file, 10)) {
            changelog.append(new ChangelogEntry(10, "a"));
            assertThat(changelog.append(new ChangelogEntry(12, "c"))).isEqualTo(new ChangelogFile.AppendResult.Gap(11));
            assertThat(changelog.append(new ChangelogEntry(10, "a")))
                    .isEqualTo(new ChangelogFile.AppendResult.Duplicate());
            assertThat(changelog.append(new ChangelogEntry(10, "b")))
                    .isEqualTo(new ChangelogFile.AppendResult.Diverged(new ChangelogEntry(10, "a")));
            assertThat(changelog.append(new ChangelogEntry(9, "z"))).isEqualTo(new ChangelogFile.AppendResult.TooOld());
        }
        assertThat(file).hasContent("10: a\n");
    }

    @Test
    void reopeningDropsPartialLineAndAppendsAfterLastCompleteEntry() throws Exception {
        Files.writeString(file, "10: a\n11: b\n12: tor");
        try (ChangelogFile changelog = ChangelogFile.open(file, 1)) {
            assertThat(changelog.firstVersion()).isEqualTo(10);
            assertThat(changelog.nextVersion()).isEqualTo(12);
            changelog.append(new ChangelogEntry(12, "c"));
        }
        assertThat(file).hasContent("10: a\n11: b\n12: c\n");
    }

    @Test
    void reopeningAFileWithAGapFails() throws Exception {
        Files.writeString(file, "10: a\n12: c\n");
        assertThatThrownBy(() -> ChangelogFile.open(file, 1))
                .isInstanceOfSatisfying(
                        GapException.class,
                        gap -> assertThat(gap.firstMissing()).isEqualTo(11));
    }

    @Test
    void readsVersionsAroundIndexBoundariesBeforeAndAfterReopening() throws Exception {
        try (ChangelogFile changelog = ChangelogFile.open(file, 100)) {
            for (int i = 0; i < 40_000; i++) {
                changelog.append(entry(100 + i));
            }
            assertReadable(changelog);
        }
        try (ChangelogFile changelog = ChangelogFile.open(file, 1)) {
            assertReadable(changelog);
        }
    }

    @Test
    void readReturnsWholeEntriesUpToByteLimitButAtLeastOne() throws Exception {
        try (ChangelogFile changelog = ChangelogFile.open(file, 1)) {
            for (int i = 1; i <= 10; i++) {
                changelog.append(new ChangelogEntry(i, "x".repeat(100)));
            }
            assertThat(changelog.read(1, 1)).hasSize(1);
            assertThat(changelog.read(1, 250)).hasSize(2);
            assertThat(changelog.read(8, 1_000_000))
                    .extracting(ChangelogEntry::version)
                    .containsExactly(8L, 9L, 10L);
            assertThat(changelog.read(11, 100)).isEmpty();
            assertThatThrownBy(() -> changelog.read(12, 100)).isInstanceOf(IllegalArgumentException.class);
        }
    }

    @Test
    void concurrentReaderSeesCompleteEntriesInOrder() throws Exception {
        int count = 20_000;
        try (ChangelogFile changelog = ChangelogFile.open(file, 1)) {
            Thread appender = Thread.ofPlatform().start(() -> appendAll(changelog, count));
            List<ChangelogEntry> seen = new ArrayList<>();
            while (seen.size() < count) {
                seen.addAll(changelog.read(seen.size() + 1, 10_000));
            }
            appender.join();
            for (int i = 0; i < count; i++) {
                assertThat(seen.get(i)).isEqualTo(entry(i + 1));
            }
        }
    }

    @Test
    void forceKeepsFailingAfterFsyncFailure() throws Exception {
        try (ChangelogFile changelog =
                ChangelogFile.open(Path.of("/dev/null"), 1)) { // fsync on /dev/null fails with EINVAL
            assertThatThrownBy(changelog::force).isInstanceOf(IOException.class).hasMessageContaining("fsync failed:");
            assertThatThrownBy(changelog::force).isInstanceOf(IOException.class).hasMessageContaining("earlier fsync");
        }
    }

    @Test
    void detectsExternalTruncation() throws Exception {
        try (ChangelogFile changelog = ChangelogFile.open(file, 1)) {
            changelog.append(entry(1));
            Files.newByteChannel(file, StandardOpenOption.WRITE).truncate(3).close();
            assertThatThrownBy(() -> changelog.read(1, 100)).isInstanceOf(MetadataException.class);
        }
    }

    private static void appendAll(ChangelogFile changelog, int count) {
        try {
            for (int i = 1; i <= count; i++) {
                changelog.append(entry(i));
            }
        } catch (java.io.IOException e) {
            throw new java.io.UncheckedIOException(e);
        }
    }

    private static void assertReadable(ChangelogFile changelog) throws Exception {
        assertThat(changelog.nextVersion()).isEqualTo(40_100);
        for (long version : new long[] {100, 1123, 1124, 1125, 20_000, 40_099}) {
            assertThat(changelog.read(version, 1)).containsExactly(entry(version));
        }
    }

    private static ChangelogEntry entry(long version) {
        return new ChangelogEntry(version, version % 1000 + "|ACCESS(" + version + ")");
    }
}
