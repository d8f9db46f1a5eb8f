package org.mfsha.agent.leader.changelog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.SegmentedChangelog;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

final class LeaderLogTest {
    private static final ChangelogFile.AppendResult APPENDED = new ChangelogFile.AppendResult.Appended();

    @TempDir
    private Path directory;

    @Test
    void continuesAfterGapAndReportsItUntilOlderEntriesAreDropped() throws IOException {
        try (SegmentedChangelog changelog = openChangelog(directory.resolve("epoch-000003.mfs"))) {
            var leaderLog = new LeaderLog(changelog, _ -> {});
            assertThat(leaderLog.append(entry(10))).isEqualTo(APPENDED);
            assertThat(leaderLog.problem()).isEmpty();

            assertThat(leaderLog.append(entry(20))).isEqualTo(APPENDED);
            assertThat(leaderLog.append(entry(21))).isEqualTo(APPENDED);

            assertThat(leaderLog.nextVersion()).isEqualTo(22);
            assertThat(leaderLog.problem()).get().asString().contains("before version 20");
            assertThat(leaderLog.problem()).map(Problem::id).contains(ProblemId.LEADER_LOG_INCOMPLETE);
            leaderLog.dropBefore(19);
            assertThat(leaderLog.problem()).isPresent();
            leaderLog.dropBefore(20);
            assertThat(leaderLog.problem()).isEmpty();
        }
    }

    @Test
    void reportsWriteFailureAsProblem() throws IOException {
        SegmentedChangelog changelog = openChangelog(directory.resolve("epoch-000003.mfs"));
        changelog.close();
        var leaderLog = new LeaderLog(changelog, _ -> {});

        assertThatThrownBy(() -> leaderLog.append(entry(10))).isInstanceOf(IOException.class);

        assertThat(leaderLog.problem()).get().asString().contains("could not write the leader log");
    }

    private static SegmentedChangelog openChangelog(Path file) throws IOException {
        return new SegmentedChangelog(ChangelogFile.open(file, 10), 1_000);
    }

    private static ChangelogEntry entry(long version) {
        return new ChangelogEntry(version, "1790000000|ACCESS(" + version + ")");
    }
}
