package org.mfsha.agent.backup.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.core.history.Lineage;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.node.archive.Archive;
import org.mfsha.node.archive.ArchiveFixtures;
import org.mfsha.node.archive.DiskSpace;
import org.mfsha.node.archive.Segment;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.TestConfig;
import org.mfsha.node.storage.DiskTrace;
import org.mfsha.node.storage.FileTrees;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.storage.SyncedCheckpoint;
import org.mfsha.node.storage.TestOwnership;

/**
 * Tests {@link ArchiveService}. Initially the node's replica has a checkpoint at version 10 and entries up to version
 * 20.
 */
class ArchiveServiceTest {
    private static final Lineage FIRST_EPOCH = ArchiveFixtures.lineage(1);
    private static final long DISK_BYTES = 10L << 30;

    @TempDir
    private Path root;

    private final List<Long> dropped = new ArrayList<>();
    private final AdjustableClock clock = new AdjustableClock();
    private ReplicaDirStore store;
    private Archive archive;
    private ArchiveService service;
    private Path replicaDir;
    private final List<ChangelogFile> changelogs = new ArrayList<>();
    private Lineage lineage = FIRST_EPOCH;
    private long usableBytes = DISK_BYTES;
    private boolean hasReplica = true;
    private Supplier<Optional<Duration>> registrationDuration = Optional::empty;

    @BeforeEach
    void setUp() throws IOException {
        store = new ReplicaDirStore(root, TestOwnership.of(root));
        archive = new Archive(store.archiveDirectory());
        switchToNewReplica(10, 20);
        service = newService();
    }

    private ArchiveService newService() throws IOException {
        var source = new ArchiveService.ArchiveSource() {
            @Override
            public Optional<ActiveFiles> activeFiles() {
                return hasReplica ? Optional.of(new ActiveFiles(replicaDir, lineage, changelogs)) : Optional.empty();
            }

            @Override
            public void dropEntriesBefore(long version) {
                dropped.add(version);
            }

            @Override
            public Optional<Duration> registrationDuration() {
                return registrationDuration.get();
            }
        };
        Config config = TestConfig.ofCandidate("m1", "10.0.0.1").build();
        return new ArchiveService(
                source, store, config, clock, clock::elapsedNanos, () -> new DiskSpace(usableBytes, DISK_BYTES));
    }

    @AfterEach
    void tearDown() throws IOException {
        service.close();
        closeChangelogs();
    }

    private void closeChangelogs() throws IOException {
        for (ChangelogFile changelog : changelogs) {
            changelog.close();
        }
        changelogs.clear();
    }

    @Test
    void archivesNewReplicaImmediatelyExceptEntriesSinceLastPoll() throws IOException {
        poll(1);
        assertThat(archived()).as("after the first poll").isEmpty();
        append(30);

        poll(1);

        assertThat(archived()).containsExactly("checkpoint 10", "entries 10-20");
        poll(1);
        assertThat(service.problems()).isEmpty();
        assertThat(service.status().orElseThrow()).matches(status -> status.files() == 2 && status.bytes() > 0);
    }

    @Test
    void writesNothingOnNearlyFullDisk() throws IOException {
        usableBytes = DiskSpace.MIN_BYTES_TO_WRITE - 1;
        poll(2);
        assertThat(archived()).isEmpty();
        assertThat(service.problems()).singleElement().asString().contains("of disk space is left");

        usableBytes = DISK_BYTES;
        poll(1);
        assertThat(archived()).containsExactly("checkpoint 10", "entries 10-20");
    }

    @Test
    void replacesEntriesWithEarlyCheckpointOnlyBelowFloorOfFreeSpace() throws IOException {
        append(5_000);
        poll(2);
        saveCheckpoint(5_000);
        usableBytes = DISK_BYTES / 9;
        poll(2);
        assertThat(archived()).containsExactly("checkpoint 10", "entries 10-5000");

        usableBytes = DISK_BYTES / 11;
        poll(2);

        assertThat(archived()).containsExactly("checkpoint 5000");
    }

    @Test
    void agentThatStartsOnFullDiskWithoutReplicaFreesSpace() throws IOException {
        poll(2);
        saveCheckpoint(20);
        clock.advance(Duration.ofDays(2));
        poll(1);
        assertThat(archived()).hasSize(3);
        service.close();
        hasReplica = false;
        usableBytes = 0;

        service = newService();
        poll(1);

        assertThat(archived()).containsExactly("checkpoint 20");
    }

    @Test
    void pausesCompressionUntilChunkRegistrationHasFinished() throws IOException {
        List<Long> bytesWhilePaused = new ArrayList<>();
        registrationDuration = () -> {
            if (bytesWhilePaused.size() == 3) {
                return Optional.empty();
            }
            bytesWhilePaused.add(archive.root().resolve("unfinished").toFile().length());
            return Optional.of(Duration.ofSeconds(1));
        };

        poll(2);

        assertThat(bytesWhilePaused).containsExactly(0L, 0L, 0L);
        assertThat(archived()).containsExactly("checkpoint 10", "entries 10-20");
    }

    /** Archiving pauses during chunk registration. A former leader may replace its replica just as that pause ends. */
    @Tag("root")
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void replicaThatIsMovedDuringAPollIsAProblemOnlyIfItWasNotReplaced(boolean isReplaced) throws IOException {
        Path previous = replicaDir;
        registrationDuration = () -> {
            registrationDuration = Optional::empty;
            try {
                if (isReplaced) {
                    switchToNewReplica(20, 30);
                }
                store.archive(previous, "replaced");
            } catch (IOException e) {
                throw new AssertionError(e);
            }
            return Optional.empty();
        };

        poll(2);

        assertThat(service.problems()).hasSize(isReplaced ? 0 : 1);
        if (isReplaced) {
            poll(2);
            assertThat(archived()).contains("entries 10-20");
        }
    }

    @Test
    @Timeout(30)
    void resumesCompressionIfChunkRegistrationNeverFinishes() throws IOException {
        registrationDuration = () -> Optional.of(Duration.ofHours(1));

        poll(2);

        assertThat(archived()).containsExactly("checkpoint 10", "entries 10-20");
    }

    @Test
    void archivesLaterEntriesOnlyAfterSegmentInterval() throws IOException {
        poll(2);
        append(30);
        poll(2);
        assertThat(archived()).hasSize(2);

        clock.advance(Duration.ofMinutes(61));
        poll(1);

        assertThat(archived()).containsExactly("checkpoint 10", "entries 10-20", "entries 20-30");
    }

    /** Quarantines a replica as if it had differed from the leader's metadata. */
    private Quarantine quarantineMismatchedReplica() throws IOException {
        store.archive(ArchiveFixtures.writeReplica(store.nextReplicaDir(), FIRST_EPOCH, 10, 15), "differs");
        return new Quarantine(store, archive);
    }

    @Tag("root")
    @Test
    void archivingAndPruningContinueAfterClockJumpsYearAheadAndBack() throws IOException {
        Quarantine quarantine = quarantineMismatchedReplica();
        clock.jump(Duration.ofDays(365));
        poll(2);
        assertThat(quarantine.retainedItems()).hasSize(1);
        clock.jump(Duration.ofDays(-365));
        append(30);
        poll(1);

        clock.advance(Duration.ofDays(40));
        poll(1);

        assertThat(quarantine.retainedItems())
                .as("the retention period has expired")
                .isEmpty();
        assertThat(archived()).containsExactly("checkpoint 10", "entries 10-20", "entries 20-30");
    }

    @Test
    void archivesEntriesOfTwoEpochsInSeparateFiles() throws IOException {
        lineage = ArchiveFixtures.lineage(1, 15);
        poll(2);

        assertThat(archived()).containsExactly("checkpoint 10", "entries 10-15", "entries 15-20");
        assertThat(archive.read().segments().getLast().epoch()).isEqualTo(2);
    }

    @Test
    void entriesReceivedBeforeEpochIsRecordedAreArchivedUnderThatEpoch() throws IOException {
        poll(1);
        append(25); // These entries belong to epoch 2, which this node records shortly afterwards.
        poll(1);
        lineage = ArchiveFixtures.lineage(1, 20);
        clock.advance(Duration.ofMinutes(61));
        poll(1);

        assertThat(archived()).containsExactly("checkpoint 10", "entries 10-20", "entries 20-25");
        assertThat(archive.read().segments().getLast().epoch()).isEqualTo(2);
    }

    @Test
    void skipsCheckpointOfNewReplicaThatOverlapsArchive() throws IOException {
        poll(2);
        switchToNewReplica(15, 40);
        poll(2);
        clock.advance(Duration.ofMinutes(61));
        poll(1);

        assertThat(archived()).containsExactly("checkpoint 10", "entries 10-20", "entries 20-40");
    }

    @Test
    void archivesCheckpointOfNewReplicaThatStartsAfterGap() throws IOException {
        poll(2);
        switchToNewReplica(30, 40);
        poll(2);

        assertThat(archived()).containsExactly("checkpoint 10", "entries 10-20", "checkpoint 30", "entries 30-40");
    }

    @Test
    void archivesNewerCheckpointOncePerDay() throws IOException {
        poll(2);
        append(100);
        poll(1);
        saveCheckpoint(90);
        clock.advance(Duration.ofHours(23));
        poll(1);
        assertThat(archived()).doesNotContain("checkpoint 90");

        clock.advance(Duration.ofHours(2));
        poll(2);

        assertThat(archived()).containsOnlyOnce("checkpoint 90");
    }

    @Test
    void dropsLeaderLogEntriesOnlyWhenArchivedAndOlderThanLastCheckpoint() throws IOException {
        poll(2);
        assertThat(dropped).as("checkpoint 10").containsExactly(10L);
        append(100);
        poll(1);
        saveCheckpoint(90);
        poll(1);
        assertThat(dropped.getLast()).as("archived up to 20").isEqualTo(20);

        clock.advance(Duration.ofMinutes(61));
        poll(1);

        assertThat(dropped.getLast()).as("archived up to 100, checkpoint 90").isEqualTo(90);
    }

    @Test
    void keepsArchivingAfterMfsmasterRotatesChangelogOnLeader() throws IOException {
        poll(2);
        append(30);
        changelogs.add(ChangelogFile.open(root.resolve("epoch-2.mfs"), 30)); // The node becomes the leader.
        append(40);
        Path changelog = replicaDir.resolve("changelog.0.mfs");
        Files.move(changelog, replicaDir.resolve("changelog.1.mfs"));
        saveCheckpoint(35);
        clock.advance(Duration.ofMinutes(61));

        poll(2);
        assertThat(archived()).contains("entries 20-30", "entries 30-40");

        Files.writeString(changelog, "40: " + (ArchiveFixtures.START_SECONDS + 40) + "|ACCESS(1)\n");
        append(50);
        poll(1);
        clock.advance(Duration.ofMinutes(61));
        poll(1);

        assertThat(archived()).contains("entries 40-50");
        assertThat(service.problems()).isEmpty();
    }

    /** Simulates a full disk, where every step that needs disk space fails. */
    @Tag("root")
    @Test
    void prunesExpiredFilesEvenIfArchivingFails() throws IOException {
        Quarantine quarantine = quarantineMismatchedReplica();
        poll(2);
        assertThat(quarantine.retainedItems()).hasSize(1);
        Files.delete(replicaDir.resolve("changelog.0.mfs"));
        Files.createDirectory(replicaDir.resolve("changelog.0.mfs"));
        append(30);
        clock.advance(Duration.ofDays(40));

        poll(2);

        assertThat(service.problems()).isNotEmpty();
        assertThat(quarantine.retainedItems()).isEmpty();
    }

    @Test
    void prunesExpiredFilesWhileNodeHasNoReplica() throws IOException {
        Quarantine quarantine = quarantineMismatchedReplica();
        poll(2);
        hasReplica = false;
        clock.advance(Duration.ofDays(40));

        poll(2);

        assertThat(quarantine.retainedItems()).isEmpty();
    }

    /** Otherwise every save in the last few seconds before a poll would add another checkpoint to the archive. */
    @Test
    void defersCheckpointNewerThanArchivableEntriesUntilNextPoll() throws IOException {
        poll(2);
        append(100);
        saveCheckpoint(90);
        clock.advance(Duration.ofMinutes(61));
        poll(1);
        assertThat(archived()).containsExactly("checkpoint 10", "entries 10-20");

        poll(1);

        assertThat(archived()).containsExactly("checkpoint 10", "entries 10-20", "entries 20-100");
    }

    @Test
    void resumesAfterChangelogGapAtNextCheckpointWithoutDuplicates() throws IOException {
        changelogs.add(ChangelogFile.open(root.resolve("afterwards"), 30));
        append(40);
        poll(4);
        assertThat(archived()).containsExactly("checkpoint 10", "entries 10-20");

        saveCheckpoint(35);
        poll(1);

        assertThat(dropped.getLast()).isEqualTo(35);
        assertThat(archived()).containsExactly("checkpoint 10", "entries 10-20", "checkpoint 35", "entries 35-40");
    }

    @Tag("root")
    @Test
    void archivesAndRemovesQuarantinedReplica() throws IOException {
        Path quarantined =
                store.archive(ArchiveFixtures.writeReplica(store.nextReplicaDir(), FIRST_EPOCH, 10, 15), "replaced");

        poll(1);

        assertThat(quarantined).doesNotExist();
        assertThat(archived()).containsExactly("checkpoint 10", "entries 10-15");
    }

    @Test
    void keepsQuarantinedReplicaAndLeaderLogWhileNodeHasNoReplica() throws IOException {
        hasReplica = false;
        Path quarantined =
                store.archive(ArchiveFixtures.writeReplica(store.nextReplicaDir(), FIRST_EPOCH, 10, 30), "replaced");

        poll(2);

        assertThat(quarantined).isDirectory();
        assertThat(dropped).isEmpty();
    }

    @Test
    void reportsFailureUntilCauseIsFixed() throws IOException {
        poll(1);
        Path obstruction = Files.createFile(archive.root().resolve("epoch-000001-" + ArchiveFixtures.METADATA_ID));

        poll(1);
        assertThat(service.problems()).singleElement().asString().contains("could not update the archive");

        Files.delete(obstruction);
        poll(1);

        assertThat(service.problems()).isEmpty();
        assertThat(archived()).hasSize(2);
    }

    @Test
    void rearchivesExternallyDeletedFilesFromReplica() throws IOException {
        poll(2);
        FileTrees.delete(archive.root().resolve("epoch-000001-" + ArchiveFixtures.METADATA_ID));

        poll(1);

        assertThat(archived()).containsExactly("checkpoint 10", "entries 10-20");
    }

    @Test
    void fsyncsNewCheckpointBeforeEntriesAreDropped() throws Exception {
        poll(2);
        Path checkpoint = replicaDir.resolve("metadata.mfs.back");
        Files.delete(checkpoint);
        ArchiveFixtures.writeCheckpoint(checkpoint, 20, ArchiveFixtures.METADATA_ID);

        DiskTrace trace = DiskTrace.of(() -> poll(1));

        assertThat(dropped).endsWith(20L);
        assertThat(trace.synced()).containsSubsequence(replicaDir.resolve("mfsha.checkpoint"), replicaDir);
        assertThat(SyncedCheckpoint.open(replicaDir).orElseThrow().version()).isEqualTo(20);
    }

    private void poll(int times) {
        for (int i = 0; i < times; i++) {
            service.poll();
        }
    }

    /** Replaces the current replica with a new one. */
    private void switchToNewReplica(long checkpointVersion, long next) throws IOException {
        closeChangelogs();
        replicaDir = ArchiveFixtures.writeReplica(store.nextReplicaDir(), FIRST_EPOCH, checkpointVersion, next);
        changelogs.add(ChangelogFile.open(replicaDir.resolve("changelog.0.mfs"), checkpointVersion));
    }

    private void append(long next) throws IOException {
        ChangelogFile changelog = changelogs.getLast();
        while (changelog.nextVersion() < next) {
            long version = changelog.nextVersion();
            changelog.append(new ChangelogEntry(version, (ArchiveFixtures.START_SECONDS + version) + "|ACCESS(1)"));
        }
    }

    /** Replaces the checkpoint, as a serving mfsmaster does every hour. */
    private void saveCheckpoint(long version) throws IOException {
        Files.delete(replicaDir.resolve("metadata.mfs.back"));
        ArchiveFixtures.writeCheckpoint(replicaDir.resolve("metadata.mfs.back"), version, ArchiveFixtures.METADATA_ID);
    }

    /** Checks the integrity of all archived segments and returns their descriptions, sorted by version. */
    private List<String> archived() throws IOException {
        List<Segment> segments = archive.read().segments();
        for (Segment segment : segments) {
            segment.check();
        }
        return segments.stream()
                .sorted(Comparator.comparingLong(Segment::first))
                .map(segment -> segment.isCheckpoint()
                        ? "checkpoint " + segment.first()
                        : "entries " + segment.first() + "-" + segment.next())
                .toList();
    }
}
