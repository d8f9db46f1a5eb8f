package org.mfsha.agent.standby.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.history.Lineage;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;

final class AvailableLogTest {
    private final List<ChangelogFile> opened = new ArrayList<>();

    @TempDir
    private Path directory;

    @AfterEach
    void close() throws IOException {
        for (ChangelogFile changelog : opened) {
            changelog.close();
        }
    }

    @Test
    void returnsEntriesFromRequestedVersion() throws IOException {
        assertThat(versions(availableLog(createChangelog(5, 10)), 8)).containsExactly(8L, 9L, 10L);
    }

    @Test
    void returnsNothingOutsideAvailableRange() throws IOException {
        AvailableLog log = availableLog(createChangelog(5, 10));

        assertThat(versions(log, 4)).isEmpty();
        assertThat(versions(log, 11)).isEmpty();
        assertThat(versions(log, 12)).isEmpty();
        assertThat(versions(log, 0)).isEmpty();
        assertThat(versions(log, Long.MIN_VALUE)).isEmpty();
        assertThat(versions(log, Long.MAX_VALUE)).isEmpty();
    }

    @Test
    void readsFromFileThatContainsRequestedVersion() throws IOException {
        AvailableLog log = availableLog(createChangelog(5, 7), createChangelog(8, 10));

        assertThat(versions(log, 6)).containsExactly(6L, 7L);
        assertThat(versions(log, 8)).containsExactly(8L, 9L, 10L);
    }

    @Test
    void returnsNothingFromOverwrittenFile() throws IOException {
        ChangelogFile truncated = createChangelog(5, 10);
        Files.write(truncated.file(), new byte[8]);

        assertThat(versions(availableLog(truncated), 8)).isEmpty();
    }

    @Test
    void skipsEmptyFile() throws IOException {
        AvailableLog log = availableLog(createChangelog(5, 4), createChangelog(5, 6));

        assertThat(versions(log, 5)).containsExactly(5L, 6L);
    }

    @Test
    void returnsLongLogInContiguousBatches() throws IOException {
        ChangelogFile changelog = createChangelog(1, 0);
        for (long version = 1; version <= 100; version++) {
            changelog.append(new ChangelogEntry(version, "x".repeat(20_000)));
        }
        AvailableLog log = availableLog(changelog);
        List<Long> all = new ArrayList<>();
        List<Long> batch = versions(log, 1);
        assertThat(batch).hasSizeBetween(10, 50);
        while (!batch.isEmpty()) {
            all.addAll(batch);
            batch = versions(log, all.getLast() + 1);
        }

        assertThat(all).hasSize(100).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void returnsEntryLargerThanBatchSize() throws IOException {
        ChangelogFile changelog = createChangelog(1, 0);
        for (long version = 1; version <= 4; version++) {
            changelog.append(new ChangelogEntry(version, "x".repeat(ChangelogEntry.MAX_TEXT_CHARS)));
        }

        assertThat(versions(availableLog(changelog), 1)).isNotEmpty();
    }

    @Test
    void emptyLogReturnsNothing() throws IOException {
        assertThat(AvailableLog.NONE.readFrom(1)).isEmpty();
    }

    @Test
    void withholdsEntriesFromEndVersionOnward() throws IOException {
        var log = new AvailableLog(Lineage.EMPTY, false, List.of(createChangelog(5, 10)), 8);

        assertThat(versions(log, 6)).containsExactly(6L, 7L);
        assertThat(versions(log, 8)).isEmpty();
    }

    private static List<Long> versions(AvailableLog log, long from) throws IOException {
        return log.readFrom(from).stream().map(ChangelogEntry::version).toList();
    }

    private static AvailableLog availableLog(ChangelogFile... changelogs) {
        return new AvailableLog(Lineage.EMPTY, false, List.of(changelogs));
    }

    private ChangelogFile createChangelog(long first, long last) throws IOException {
        ChangelogFile changelog = ChangelogFile.open(directory.resolve("journal" + opened.size()), first);
        opened.add(changelog);
        for (long version = first; version <= last; version++) {
            changelog.append(new ChangelogEntry(version, "1|X()"));
        }
        return changelog;
    }
}
