package org.mfsha.agent.standby.loading;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.atIndex;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.takeover.lost.LostChange;

final class LostChangeReporterTest {
    @TempDir
    private Path directory;

    @Test
    void countsButDoesNotDescribeEntriesBeyondMemoryLimit() throws IOException {
        String longEntries = LongStream.rangeClosed(4, 50)
                .mapToObj(version -> version + ": 1|ADDATTR(1," + "x".repeat(190_000) + ")\n")
                .collect(Collectors.joining());

        List<LostChange> lost = lostChanges(List.of(write("a", longEntries), write("b", lines(1, 3))), 1);

        assertThat(lost).extracting(change -> change.description().length()).allMatch(length -> length < 3_000);
        assertThat(lost).hasSize(50).endsWith(LostChange.omitted(50));
        assertThat(lost).extracting(LostChange::operation).startsWith("ACCESS", "ACCESS", "ACCESS", "ADDATTR");
    }

    @Test
    void describesEntriesFromGivenVersion() throws IOException {
        Path file = write("a", "1: 5|UNLINK(1,old):3\n2: 6|UNLINK(1,report.txt):4\n");

        assertThat(lostChanges(List.of(file), 2))
                .extracting(LostChange::format)
                .containsExactly("entry 2: removed \"/report.txt\", inode 4");
    }

    @Test
    void reportsNothingIfChangelogEndsBeforeVersion() throws IOException {
        assertThat(lostChanges(List.of(write("a", lines(1, 9))), 10)).isEmpty();
    }

    @Test
    void reportsEntryPresentInTwoFilesOnce() throws IOException {
        List<Path> files = List.of(write("a", lines(1, 9)), write("b", lines(7, 12)));

        assertThat(lostChanges(files, 8)).hasSize(5).doesNotHaveDuplicates();
    }

    /** Simulates a disk that was full twice; the second time, only mfsmaster's changelog was affected. */
    @Test
    void reportsEntriesMissingFromAllFilesAsUnknown() throws IOException {
        Path master = write("a", lines(1, 3) + "4: 5|CREATE(1,a6: 5|ACCESS(6)\n" + lines(7, 8) + lines(11, 12));
        Path leaderLog = write("b", lines(7, 9));

        assertThat(lostChanges(List.of(master, leaderLog), 2))
                .extracting(LostChange::format)
                .satisfies(all -> assertThat(all).hasSize(11))
                .filteredOn(description -> description.contains("unknown operation"))
                .satisfiesExactly(
                        four -> assertThat(four).startsWith("entry 4:"),
                        five -> assertThat(five).startsWith("entry 5:"),
                        ten -> assertThat(ten).startsWith("entry 10:"));
    }

    @Test
    void doesNotReportVersionsThatRollbackHasSkipped() throws IOException {
        List<LostChange> lost = lostChanges(List.of(write("a", "10000000000: 6|UNLINK(1,report.txt):4\n")), 500);

        assertThat(lost.getFirst().format()).isEqualTo("entry 10000000000: removed \"/report.txt\", inode 4");
        assertThat(lost).hasSize(1);
    }

    @Test
    void ignoresIncompleteLastLine() throws IOException {
        assertThat(lostChanges(List.of(write("a", lines(1, 3) + "4: 5|UNL")), 3))
                .hasSize(1);
    }

    @Test
    void reportsAllEntriesWithoutLimit() throws IOException {
        assertThat(lostChanges(List.of(write("a", lines(1, 3_000))), 1)).hasSize(3_000);
    }

    @Test
    void reportsEntriesDespiteUnreadableCheckpoint() throws IOException {
        write("metadata.mfs.back", "not a checkpoint");

        assertThat(lostChanges(List.of(write("a", lines(1, 3))), 2)).hasSize(2);
    }

    @Test
    void reportsNothingWithoutChangelogs() throws IOException {
        assertThat(lostChanges(List.of(), 1)).isEmpty();
    }

    @Test
    void reportsEntriesOnBothSidesOfDamagedLine() throws IOException {
        Path file = write("a", "1: 5|ACCESS(1)\nwhat is this\n3: 5|ACCESS(1)\n");

        assertThat(lostChanges(List.of(file), 1)).hasSize(3).contains(LostChange.unknown(2), atIndex(1));
    }

    private List<LostChange> lostChanges(List<Path> changelogs, long version) throws IOException {
        return LostChangeReporter.collect(directory.resolve("metadata.mfs.back"), changelogs, version);
    }

    private static String lines(long first, long last) {
        return LongStream.rangeClosed(first, last)
                .mapToObj(version -> version + ": 1|ACCESS(" + version + ")\n")
                .collect(Collectors.joining());
    }

    private Path write(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text);
    }
}
