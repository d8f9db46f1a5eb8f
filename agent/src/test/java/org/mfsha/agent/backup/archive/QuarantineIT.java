package org.mfsha.agent.backup.archive;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.history.Lineage;
import org.mfsha.linux.zstd.ZstdInput;
import org.mfsha.node.archive.Archive;
import org.mfsha.node.archive.ArchiveFixtures;
import org.mfsha.node.archive.Branch;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.archive.ReplicaDirScanner;
import org.mfsha.node.archive.Retention;
import org.mfsha.node.archive.Segment;
import org.mfsha.node.storage.Ownership;
import org.mfsha.node.storage.QuarantineMarker;
import org.mfsha.node.storage.ReplicaDirStore;

class QuarantineIT {
    private static final Lineage FIRST_EPOCH = ArchiveFixtures.lineage(1);
    private static final Lineage TWO_EPOCHS = ArchiveFixtures.lineage(1, 100);

    @TempDir
    private Path root;

    private ReplicaDirStore store;
    private Archive archive;
    private Quarantine quarantine;

    @BeforeEach
    void setUp() throws IOException {
        store = new ReplicaDirStore(root, Ownership.of("daemon", "daemon"));
        archive = new Archive(store.archiveDirectory());
        quarantine = new Quarantine(store, archive);
    }

    @Test
    void archivesAndRemovesReplacedReplica() throws IOException {
        Path quarantined = store.archive(createReplica(FIRST_EPOCH, 10, 60), "replaced");

        sweep();

        assertThat(quarantined).doesNotExist();
        assertThat(isRestorable(FIRST_EPOCH, 10)).isTrue();
        assertThat(isRestorable(FIRST_EPOCH, 60)).isTrue();
        assertThat(quarantine.retainedItems()).isEmpty();
    }

    @Test
    void removesNothingWhileArchiveHasReader() throws IOException {
        Path quarantined = store.archive(createReplica(FIRST_EPOCH, 10, 60), "replaced");
        try (Closeable _ = archive.lockShared()) {
            sweep();
            assertThat(quarantined).isDirectory();
            assertThat(isRestorable(FIRST_EPOCH, 60)).isTrue();
        }

        sweep();

        assertThat(quarantined).doesNotExist();
    }

    @Test
    void doesNotArchiveAlreadyArchivedEntriesAgain() throws IOException {
        store.archive(createReplica(FIRST_EPOCH, 10, 60), "replaced");
        sweep();
        int files = archive.read().segments().size();
        Path quarantined = store.archive(createReplica(FIRST_EPOCH, 20, 50), "unused");

        sweep();

        assertThat(quarantined).doesNotExist();
        assertThat(archive.read().segments()).hasSize(files);
    }

    @Test
    void archivesLeaderLogWithReplicaSoLostEntriesRemainRestorable() throws IOException {
        // The replica was loaded at version 40, served epoch 1 up to 130 and saved a checkpoint at 90. Epoch 2
        // continued from version 100.
        Path replica = createReplica(FIRST_EPOCH, 90, 120);
        Path leaderLog = ArchiveFixtures.writeChangelog(store.leaderLog(1), FIRST_EPOCH, 40, 130);
        ArchiveFixtures.writeChangelog(
                leaderLog.resolveSibling("epoch-000001.000000000130.mfs"), FIRST_EPOCH, 130, 140);
        store.archive(createReplica(TWO_EPOCHS, 10, 110), "replaced");
        sweep(leaderLog, leaderLog.resolveSibling("epoch-000001.000000000130.mfs"));
        store.archive(replica, "replaced");

        sweep();

        assertThat(store.leaderLogDirectory()).isEmptyDirectory();
        assertThat(isRestorable(FIRST_EPOCH, 140))
                .as("restorable when epoch 1 is requested")
                .isTrue();
        assertThat(isRestorable(TWO_EPOCHS, 110)).isTrue();
        assertThat(isRestorable(TWO_EPOCHS, 111)).isFalse();
        Catalogue all = archive.read();
        Branch newest = all.timelineEndingAt(Optional.empty()).branch();
        assertThat(newest.lineage()).isEqualTo(TWO_EPOCHS);
        assertThat(all.divergedEpochs(newest)).containsExactly(1L);
    }

    /** A quarantined replica was owned by mfsmaster's user, who could have put any file there. */
    @Test
    void doesNotFollowSymlinksInQuarantinedReplica(@TempDir Path elsewhere) throws IOException {
        Path secret = Files.writeString(elsewhere.resolve("key"), "of the cluster");
        Path quarantined = store.archive(createReplica(FIRST_EPOCH, 10, 60), "differs");
        Files.writeString(quarantined.resolve("changelog.0.mfs"), "no change");
        Files.createSymbolicLink(quarantined.resolve("file"), secret);
        Files.createSymbolicLink(quarantined.resolve("directory"), elsewhere);
        store.chownToMaster(quarantined.toRealPath());

        sweep();

        assertThat(quarantined).isDirectory();
        assertThat(Files.getOwner(quarantined).getName()).isEqualTo("root");
        assertThat(quarantined.resolve("file.zst")).doesNotExist();
        assertThat(elsewhere).isDirectoryContaining(file -> file.equals(secret));
        assertThat(Files.getOwner(secret).getName()).isEqualTo("root");
        assertThat(elsewhere.toFile().list()).containsExactly("key");
    }

    /**
     * Without this limit, the agent would read a sparse file for hours, or delete valuable archive files to make room
     * for it.
     */
    @Test
    void doesNotReadFileLargerThanItsFileSystem() throws IOException {
        Path replica = createReplica(FIRST_EPOCH, 10, 60);
        Path sparseFile = replica.resolve("metadata.mfs.back.1");
        long large = Files.getFileStore(replica).getTotalSpace() + 1;
        try (var file = new RandomAccessFile(sparseFile.toFile(), "rw")) {
            file.setLength(large);
        }
        Path quarantined = store.archive(replica, "replaced");

        sweep();

        assertThat(quarantined.resolve(sparseFile.getFileName())).hasSize(large);
        assertThat(quarantine.retainedItems()).singleElement().satisfies(item -> {
            assertThat(readMarker(item)).contains("larger than its file system: metadata.mfs.back.1");
            assertThat(item.bytes()).isLessThan(1 << 20);
        });
    }

    @Test
    void ignoresRetentionMarkerThatMfsmasterHasPlanted() throws IOException {
        Path replica = createReplica(FIRST_EPOCH, 10, 60);
        Files.writeString(replica.resolve("mfsha.retained"), "lost-changes true");
        store.chownToMaster(replica);
        Path quarantined = store.archive(replica, "replaced");

        assertThat(quarantine.retainedItems()).isEmpty();
        sweep();

        assertThat(quarantined).doesNotExist();
        assertThat(isRestorable(FIRST_EPOCH, 60)).isTrue();
    }

    @Test
    void keepsLeaderLogThatIsInUse() throws IOException {
        Path leaderLog = ArchiveFixtures.writeChangelog(store.leaderLog(1), FIRST_EPOCH, 40, 130);

        sweep(leaderLog);

        assertThat(leaderLog).exists();
    }

    @Test
    void keepsLeaderLogsOfEpochThatStartedDuringArchiving() throws IOException {
        createReplica(TWO_EPOCHS, 10, 110);
        Path newLeaderLog = Files.createFile(store.leaderLog(2));
        Path segment = ArchiveFixtures.writeChangelog(
                newLeaderLog.resolveSibling("epoch-000002.000000000130.mfs"), TWO_EPOCHS, 130, 140);

        sweep();

        assertThat(newLeaderLog).exists();
        assertThat(segment).exists();
    }

    @Test
    void retainsOrphanedLeaderLogAndDeletesEmptyOne() throws IOException {
        ArchiveFixtures.writeChangelog(store.leaderLog(1), FIRST_EPOCH, 40, 130);
        Files.createFile(store.leaderLog(2));

        sweep();
        sweep();

        assertThat(store.leaderLogDirectory()).isEmptyDirectory();
        assertThat(quarantine.retainedItems()).singleElement().satisfies(item -> {
            assertThat(readMarker(item)).contains("the replica that this leader log belongs to no longer exists");
            assertThat(decompress(item.path().resolve("epoch-000001.mfs.zst")))
                    .startsWith(ArchiveFixtures.line(FIRST_EPOCH, 40));
        });
    }

    @Test
    void retainsMismatchedReplicaAndStopsUsingFilesArchivedFromIt() throws IOException {
        Path replica = createReplica(FIRST_EPOCH, 10, 60);
        archive.importReplica(ReplicaDirScanner.scan(replica, List.of(), Long.MAX_VALUE));
        assertThat(isRestorable(FIRST_EPOCH, 60)).isTrue();
        String entries = Files.readString(replica.resolve("changelog.0.mfs"));
        store.archive(replica, "differs");

        sweep();

        assertThat(isRestorable(FIRST_EPOCH, 60)).isFalse();
        assertThat(quarantine.retainedItems()).singleElement().satisfies(item -> {
            assertThat(item.mayHoldLostChanges()).isFalse();
            assertThat(decompress(item.path().resolve("changelog.0.mfs.zst"))).isEqualTo(entries);
            assertThat(item.path().resolve("changelog.0.mfs")).doesNotExist();
        });
    }

    @Test
    void retainsReplicaOfFailedTakeoverAndArchivesOnlyEarlierEntries() throws IOException {
        Path replica = createReplica(FIRST_EPOCH, 10, 60);
        new QuarantineMarker(55, "takeover failed").write(replica);
        store.archive(replica, "replaced");

        sweep();

        assertThat(isRestorable(FIRST_EPOCH, 55)).isTrue();
        assertThat(isRestorable(FIRST_EPOCH, 56)).isFalse();
        assertThat(quarantine.retainedItems())
                .singleElement()
                .satisfies(item -> assertThat(readMarker(item)).startsWith("why takeover failed\n"));
    }

    /**
     * The metadata that mfsmaster saved before it exited contains entries that are not part of the committed history.
     */
    @Test
    void doesNotArchiveCheckpointSavedByFailedTakeover() throws IOException {
        Path replica = createReplica(FIRST_EPOCH, 10, 60);
        ArchiveFixtures.writeCheckpoint(replica.resolve("metadata.mfs"), 58, ArchiveFixtures.METADATA_ID);
        new QuarantineMarker(55, "takeover failed").write(replica);
        store.archive(replica, "replaced");

        sweep();

        assertThat(archive.read().segments())
                .filteredOn(Segment::isCheckpoint)
                .singleElement()
                .returns(10L, Segment::first);
        assertThat(isRestorable(FIRST_EPOCH, 55)).isTrue();
    }

    @Test
    void retainsButDoesNotArchiveReplicaOfAnotherCluster() throws IOException {
        Path replica = createReplica(FIRST_EPOCH, 10, 60);
        ArchiveFixtures.writeCheckpoint(replica.resolve("metadata.mfs.back"), 10, 77);
        store.archive(replica, "replaced");

        sweep();

        assertThat(archive.read().segments()).isEmpty();
        assertThat(quarantine.retainedItems())
                .singleElement()
                .satisfies(item -> assertThat(readMarker(item)).contains("another cluster"));
    }

    @Test
    void retainsUnreadableReplicaBecauseItMayHoldLostChanges() throws IOException {
        Path replica = createReplica(FIRST_EPOCH, 10, 60);
        Files.writeString(replica.resolve("changelog.0.mfs"), "not a changelog\n");
        store.archive(replica, "replaced");

        sweep();

        assertThat(quarantine.retainedItems()).singleElement().returns(true, Retention.Item::mayHoldLostChanges);
    }

    @Test
    void retainsIncompleteReplicaAndStillArchivesOthers() throws IOException {
        Path incomplete = createReplica(FIRST_EPOCH, 10, 60);
        Files.delete(incomplete.resolve("mfsha.lineage"));
        store.archive(incomplete, "replaced");
        store.archive(createReplica(FIRST_EPOCH, 10, 60), "replaced");

        sweep();

        assertThat(isRestorable(FIRST_EPOCH, 60)).isTrue();
        assertThat(quarantine.retainedItems())
                .singleElement()
                .satisfies(item -> assertThat(readMarker(item)).contains("the replica is incomplete"));
    }

    @Test
    void compressesFileAgainAfterCrashDuringCompression() throws IOException {
        Path replica = createReplica(FIRST_EPOCH, 10, 60);
        Path quarantined = store.archive(replica, "differs");
        String entries = Files.readString(quarantined.resolve("changelog.0.mfs"));
        Files.writeString(quarantined.resolve("changelog.0.mfs.zst"), "an older attempt, not removed yet");

        sweep();

        assertThat(decompress(quarantined.resolve("changelog.0.mfs.zst"))).isEqualTo(entries);
        try (Stream<Path> files = Files.list(quarantined)) {
            assertThat(files.map(file -> file.getFileName().toString()))
                    .containsExactlyInAnyOrder(
                            "changelog.0.mfs.zst", "metadata.mfs.back.zst", "mfsha.retained", "mfsha.lineage");
        }
    }

    private Path createReplica(Lineage lineage, long checkpointVersion, long next) throws IOException {
        return ArchiveFixtures.writeReplica(store.nextReplicaDir(), lineage, checkpointVersion, next);
    }

    private void sweep(Path... inUse) throws IOException {
        quarantine.sweep(ArchiveFixtures.METADATA_ID, List.of(inUse));
    }

    private boolean isRestorable(Lineage lineage, long version) throws IOException {
        return archive.read()
                .timelineOf(new Branch(ArchiveFixtures.METADATA_ID, lineage))
                .checkpointFor(version)
                .isPresent();
    }

    private static String readMarker(Retention.Item item) throws IOException {
        return Files.readString(item.path().resolve("mfsha.retained"));
    }

    private static String decompress(Path file) throws IOException {
        try (InputStream in = new ZstdInput(Files.newInputStream(file))) {
            return new String(in.readAllBytes(), java.nio.charset.StandardCharsets.ISO_8859_1);
        }
    }
}
