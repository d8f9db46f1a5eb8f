package org.mfsha.agent.backup.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.history.Lineage;
import org.mfsha.node.archive.Archive;
import org.mfsha.node.archive.ArchiveFixtures;
import org.mfsha.node.archive.Branch;
import org.mfsha.node.archive.ReplicaDirScanner;
import org.mfsha.node.archive.Retention;
import org.mfsha.node.archive.Timeline;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.storage.TestOwnership;

class PrunerTest {
    private static final Lineage LINEAGE = ArchiveFixtures.lineage(1);
    private static final Branch BRANCH = new Branch(ArchiveFixtures.METADATA_ID, LINEAGE);
    private static final long KEEP_DAYS = 30;
    private static final long SMALL = 1;
    private static final long LARGE = 1L << 30;
    private static final long DAY = 86_400;

    @TempDir
    private Path directory;

    private Archive archive;
    private Quarantine quarantine;
    private final AdjustableClock clock = new AdjustableClock();

    @BeforeEach
    void populateArchive() throws IOException {
        var store = new ReplicaDirStore(directory, TestOwnership.of(directory));
        archive = new Archive(store.archiveDirectory());
        quarantine = new Quarantine(store, archive);
        archive.importReplica(createReplica("000001", 10, 100));
        Timeline second = createReplica("000002", 100, 200);
        archive.add(second.checkpoints().getFirst(), BRANCH);
        archive.importReplica(second);
        assertThat(archive.read().segments()).hasSize(4);
    }

    private Timeline createReplica(String name, long checkpointVersion, long next) throws IOException {
        Path files = ArchiveFixtures.writeReplica(directory.resolve(name), LINEAGE, checkpointVersion, next);
        return ReplicaDirScanner.scan(files, List.of(), Long.MAX_VALUE);
    }

    @Test
    void deletesOldestFilesOverSizeLimitButKeepsNewestSetAndReportsExcess() throws IOException {
        List<Problem> problems = pruner().prune(BRANCH, KEEP_DAYS, SMALL, 0);

        assertThat(isRestorable(99)).isFalse();
        assertThat(isRestorable(100)).isTrue();
        assertThat(isRestorable(200)).isTrue();
        assertThat(archive.read().segments()).hasSize(2);
        assertThat(problems).singleElement().asString().contains("exceeds ARCHIVE_MAX_SIZE");
        assertThat(problems).map(Problem::id).containsExactly(ProblemId.ARCHIVE_TOO_LARGE);
    }

    @Test
    void deletesOnlyAsMuchAsTheDiskLacksAndReportsWhatItCannotFree() throws IOException {
        assertThat(pruner().prune(BRANCH, KEEP_DAYS, LARGE, 1)).isEmpty();
        assertThat(archive.read().segments()).hasSize(3);

        List<Problem> problems = pruner().prune(BRANCH, KEEP_DAYS, LARGE, LARGE);

        assertThat(archive.read().segments()).hasSize(2);
        assertThat(isRestorable(200)).isTrue();
        assertThat(problems).map(Problem::id).containsExactly(ProblemId.DISK_SPACE_LOW);
    }

    @Test
    void keepsOlderFilesIfNewestCheckpointIsCorrupt() throws IOException {
        Path last = archive.read().timelineOf(BRANCH).checkpoints().getLast().file();
        byte[] content = Files.readAllBytes(last);
        content[content.length / 2] ^= 4;
        Files.write(last, content);

        List<Problem> problems = pruner().prune(BRANCH, KEEP_DAYS, SMALL, 0);

        assertThat(problems)
                .last()
                .asString()
                .contains(
                        "a corrupt archive file was quarantined",
                        last.getFileName().toString());
        assertThat(isRestorable(10)).isTrue();
        assertThat(isRestorable(200)).as("restorable from the older checkpoint").isTrue();
        assertThat(quarantine.retainedItems())
                .singleElement()
                .satisfies(item ->
                        assertThat(item.path().resolve(last.getFileName())).hasBinaryContent(content));

        assertThat(pruner().prune(BRANCH, KEEP_DAYS, LARGE, 0))
                .as("reported until the operator deletes the quarantined file")
                .containsExactly(problems.getLast());
        pruner().prune(BRANCH, KEEP_DAYS, SMALL, 0);
        assertThat(isRestorable(10))
                .as("the older checkpoint is now the newest intact one")
                .isTrue();
    }

    @Test
    void deletesNothingWhileArchiveHasReader() throws IOException {
        try (Closeable _ = archive.lockShared()) {
            pruner().prune(BRANCH, KEEP_DAYS, SMALL, 0);
            assertThat(archive.read().segments()).hasSize(4);
        }

        pruner().prune(BRANCH, KEEP_DAYS, SMALL, 0);

        assertThat(archive.read().segments()).hasSize(2);
    }

    @Test
    void deletesExpiredQuarantinedFilesAndSegments() throws IOException {
        quarantine.quarantine(Files.writeString(directory.resolve("anything"), "at all"), "orphan", "a test");
        Pruner pruner = pruner();
        pruner.prune(BRANCH, KEEP_DAYS, LARGE, 0);
        assertThat(quarantine.retainedItems()).hasSize(1);
        assertThat(archive.read().segments()).hasSize(4);
        clock.advance(Duration.ofDays(40));

        assertThat(pruner.prune(BRANCH, KEEP_DAYS, LARGE, 0)).isEmpty();

        assertThat(quarantine.retainedItems()).isEmpty();
        assertThat(archive.read().segments()).hasSize(2);
    }

    @Test
    void briefClockJumpDeletesNothing() throws IOException {
        Pruner pruner = pruner();
        clock.jump(Duration.ofDays(365));
        pruner.prune(BRANCH, KEEP_DAYS, LARGE, 0);
        pruner.prune(BRANCH, KEEP_DAYS, LARGE, 0);
        clock.jump(Duration.ofDays(-365));
        pruner.prune(BRANCH, KEEP_DAYS, LARGE, 0);

        assertThat(archive.read().segments()).hasSize(4);
    }

    @Test
    void cutoffAdvancesOnlyTenMinutesWhenClockIsYearAheadForOneMinute() {
        Pruner pruner = pruner();
        long monthAgo = clock.instant().getEpochSecond() - 30 * DAY;
        assertThat(cutoff(pruner, monthAgo)).isEqualTo(monthAgo);
        clock.advance(Duration.ofHours(1));
        assertThat(cutoff(pruner, monthAgo)).isEqualTo(monthAgo + 3_600);

        clock.jump(Duration.ofDays(365));
        clock.advance(Duration.ofMinutes(1));
        assertThat(cutoff(pruner, monthAgo)).isEqualTo(monthAgo + 3_600 + 600);
        clock.jump(Duration.ofDays(-365));

        assertThat(cutoff(pruner, monthAgo)).as("after the clock is corrected").isEqualTo(monthAgo + 3_660);
    }

    @Test
    void cutoffCatchesUpGraduallyAfterLongDowntime() {
        Pruner pruner = pruner();
        long twoMonthsAgo = clock.instant().getEpochSecond() - 60 * DAY;
        assertThat(cutoff(pruner, twoMonthsAgo)).isEqualTo(twoMonthsAgo);

        clock.advance(Duration.ofDays(3));
        assertThat(cutoff(pruner, twoMonthsAgo)).isEqualTo(twoMonthsAgo + 30 * DAY);
        clock.advance(Duration.ofDays(1));
        assertThat(cutoff(pruner, twoMonthsAgo)).isEqualTo(twoMonthsAgo + 34 * DAY);
    }

    private static long cutoff(Pruner pruner, long oldest) {
        return pruner.cutoff(List.of(new Retention.Item(Path.of("old"), 1, oldest, false, Optional.empty())), 30);
    }

    private boolean isRestorable(long version) throws IOException {
        return archive.read().timelineOf(BRANCH).checkpointFor(version).isPresent();
    }

    private Pruner pruner() {
        return new Pruner(archive, quarantine, clock, clock::elapsedNanos);
    }
}
