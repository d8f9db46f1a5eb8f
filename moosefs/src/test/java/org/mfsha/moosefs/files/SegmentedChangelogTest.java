package org.mfsha.moosefs.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.testing.RealMaster;

class SegmentedChangelogTest {
    private static final long SEGMENT_BYTES = 100;

    @TempDir
    private Path directory;

    private SegmentedChangelog changelog;

    @BeforeEach
    void openChangelog() throws IOException {
        changelog =
                new SegmentedChangelog(ChangelogFile.open(directory.resolve("epoch-000003.mfs"), 10), SEGMENT_BYTES);
    }

    @AfterEach
    void closeChangelog() throws IOException {
        changelog.close();
    }

    @Test
    void splitsAppendedEntriesIntoSegmentsWithoutGaps() throws IOException {
        append(10, 40);

        List<Long> versions = new ArrayList<>();
        for (ChangelogFile segment : changelog.segments()) {
            segment.read(segment.firstVersion(), 1_000_000).forEach(entry -> versions.add(entry.version()));
        }
        assertThat(changelog.segments()).hasSizeGreaterThan(2);
        assertThat(versions).isSorted().hasSize(30).startsWith(10L).endsWith(39L);
        assertThat(changelog.nextVersion()).isEqualTo(40);
    }

    @Test
    void detectsDuplicateAndDivergentEntriesInOlderSegments() throws IOException {
        append(10, 40);

        assertThat(changelog.append(entry(11))).isEqualTo(new ChangelogFile.AppendResult.Duplicate());
        assertThat(changelog.append(new ChangelogEntry(11, "1|OTHER():1")))
                .isInstanceOf(ChangelogFile.AppendResult.Diverged.class);
        assertThat(changelog.append(entry(9))).isEqualTo(new ChangelogFile.AppendResult.TooOld());
        assertThat(changelog.append(entry(50))).isEqualTo(new ChangelogFile.AppendResult.Gap(40));
    }

    @Test
    void dropsOnlyWholeSegmentsAndNeverTheActiveOne() throws IOException {
        append(10, 40);
        long second = changelog.segments().get(1).firstVersion();

        changelog.dropBefore(second + 1);

        assertThat(changelog.segments().getFirst().firstVersion()).isEqualTo(second);
        assertThat(directory.resolve("epoch-000003.mfs")).doesNotExist();

        changelog.dropBefore(Long.MAX_VALUE);

        assertThat(changelog.segments()).hasSize(1);
        append(40, 41);
        try (var files = Files.list(directory)) {
            assertThat(files).hasSize(1);
        }
    }

    @Tag("root")
    @Test
    void startsNewSegmentAfterFsyncFailure() throws IOException {
        // With /dev/null mounted over the file, fsync fails with EINVAL.
        Path failing = Files.createFile(directory.resolve("epoch-000004.mfs"));
        RealMaster.run("mount", "--bind", "/dev/null", failing.toString());
        try (var other = new SegmentedChangelog(ChangelogFile.open(failing, 10), SEGMENT_BYTES)) {
            other.append(entry(10));
            assertThatThrownBy(() -> other.last().force()).hasMessageContaining("fsync failed");

            assertThat(other.append(entry(11))).isEqualTo(new ChangelogFile.AppendResult.Appended());

            assertThat(other.last().firstVersion()).isEqualTo(11);
            other.last().force();
        } finally {
            RealMaster.run("umount", failing.toString());
        }
    }

    @Test
    void continuesInNewSegmentAfterSkippingVersions() throws IOException {
        append(10, 12);

        changelog.skipTo(20);

        append(20, 22);
        assertThat(changelog.segments()).extracting(ChangelogFile::nextVersion).containsExactly(12L, 22L);
        assertThat(changelog.append(entry(15))).isEqualTo(new ChangelogFile.AppendResult.TooOld());
    }

    private void append(long from, long until) throws IOException {
        for (long version = from; version < until; version++) {
            assertThat(changelog.append(entry(version))).isEqualTo(new ChangelogFile.AppendResult.Appended());
        }
    }

    private static ChangelogEntry entry(long version) {
        return new ChangelogEntry(version, "1790000000|ACCESS(" + version + ")");
    }
}
