package org.mfsha.node.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.RollbackVersion;
import org.mfsha.moosefs.compare.MetadataComparison;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.takeover.ids.IssuedIds;
import org.mfsha.node.config.MasterFiles;
import org.mfsha.node.storage.Ownership;
import org.mfsha.node.storage.progress.Progress;

/**
 * Verifies that a restore from the archive yields exactly the requested version, by comparing the result with the
 * metadata that a real mfsmaster saved at that version.
 */
@Tag("moosefs")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RealMasterRestoreIT {
    private static final int ROUNDS = 3;

    private Path directory;
    private MasterFiles master;
    private Path data;
    /** The checkpoints saved by the real mfsmaster, in ascending order of version. */
    private final List<MetadataFile> saved = new ArrayList<>();

    /** The output of the most recent restore. */
    private final List<String> output = new ArrayList<>();

    private int restoreCount;

    @BeforeAll
    void generateHistory(@TempDir Path temporary) throws Exception {
        directory = temporary;
        data = directory.resolve("mfsha");
        Path masterData;
        try (var real = new ReferenceMaster(directory.resolve("master"))) {
            masterData = real.data();
            master = new MasterFiles(data, ReferenceMaster.PROGRAM, real.configuration());
            for (int i = 0; i < ROUNDS; i++) {
                int round = i;
                real.serve(mount -> runWorkload(mount, round));
                Path savedCopy = directory.resolve("saved-" + round);
                Files.copy(masterData.resolve("metadata.mfs"), savedCopy);
                saved.add(MetadataFile.open(savedCopy));
            }
        }
        // Treat each round as a separate epoch. The replica starts from the checkpoint saved after the first round.
        Lineage lineage = ArchiveFixtures.lineage(
                saved.stream().mapToLong(MetadataFile::version).toArray());
        Path replica = ArchiveFixtures.writeReplica(data.resolve("replicas/000001"), lineage, 1, 1);
        Files.delete(replica.resolve("changelog.0.mfs"));
        Files.copy(saved.getFirst().path(), replica.resolve("metadata.mfs.back"), StandardCopyOption.REPLACE_EXISTING);
        try (Stream<Path> files = Files.list(masterData)) {
            for (Path file : files.filter(each -> each.getFileName().toString().startsWith("changelog"))
                    .toList()) {
                Files.copy(file, replica.resolve(file.getFileName()));
            }
        }
        archive(replica);
    }

    /** Archives the replica as several small files and adds a second checkpoint in the middle. */
    private void archive(Path replica) throws IOException {
        var archive = new Archive(data.resolve("archive"));
        Timeline first = ReplicaDirScanner.scan(replica, List.of(), Long.MAX_VALUE);
        archive.importReplica(first);
        Path second = Files.createDirectories(directory.resolve("000002"));
        Files.copy(saved.get(1).path(), second.resolve("metadata.mfs.back"));
        Files.copy(replica.resolve("mfsha.lineage"), second.resolve("mfsha.lineage"));
        archive.add(
                ReplicaDirScanner.scan(second, List.of(), Long.MAX_VALUE)
                        .checkpoints()
                        .getFirst(),
                first.branch());
        assertThat(archive.read().segments()).hasSizeGreaterThanOrEqualTo(2 + ROUNDS - 1);
        for (Path file : List.of(replica.resolve("metadata.mfs.back"), replica.resolve("mfsha.lineage"))) {
            Files.delete(file); // From now on, only the archive can be used for restores.
        }
    }

    @ParameterizedTest
    @CsvSource({"daemon, restored", "bin, restored", "bin, ''"})
    void refusesDestinationThatAnotherUserCanModify(String user, String subdirectory) throws IOException {
        Path home = Files.createTempDirectory(directory, "home");
        Ownership.of(user, "daemon").apply(home);
        Path cfg = Files.writeString(directory.resolve("daemon.cfg"), "WORKING_USER = daemon\n");
        var restorer = new Restorer(new MasterFiles(data, ReferenceMaster.PROGRAM, cfg), output::add, new Progress());
        Timeline timeline = Catalogue.ofNode(data).timelineEndingAt(Optional.empty());

        assertThatThrownBy(() -> restorer.restore(timeline, _ -> saved.getLast().version(), home.resolve(subdirectory)))
                .hasMessageContaining("the user " + user + " can modify " + home);
        assertThat(home).isEmptyDirectory();
    }

    @Test
    void otherUsersCanReadNeitherTheResultNorTheLogOfAFailedRestore() throws Exception {
        Timeline timeline = Catalogue.ofNode(data).timelineEndingAt(Optional.empty());
        long version = saved.getLast().version();
        var failing = new Restorer(new MasterFiles(data, Path.of("/bin/false"), master.cfg()), _ -> {}, new Progress());
        Path failed = directory.resolve("failed");
        assertThatThrownBy(() -> failing.restore(timeline, _ -> version, failed))
                .hasMessageContaining("mfsmaster restore failed");

        for (Path file : List.of(
                failed.resolve("mfsmaster-restore.log"),
                restore(Catalogue.ofNode(data), version).path())) {
            assertThat(Files.getPosixFilePermissions(file))
                    .as(file.toString())
                    .doesNotContain(PosixFilePermission.OTHERS_READ);
        }
    }

    private static void runWorkload(Path mount, int round) throws IOException {
        Path top = Files.createDirectory(mount.resolve("round-" + round));
        for (int i = 0; i < 40; i++) {
            Path file = Files.createFile(top.resolve("file-" + i));
            Files.setLastModifiedTime(file, java.nio.file.attribute.FileTime.fromMillis(1_700_000_000_000L + i));
        }
        Files.createSymbolicLink(top.resolve("symlink"), Path.of("file-1"));
        Files.createLink(top.resolve("link"), top.resolve("file-2"));
        Files.move(top.resolve("file-3"), mount.resolve("moved-" + round));
        Files.delete(top.resolve("file-4"));
        Files.setAttribute(top.resolve("file-5"), "user:colour", new byte[] {1, 2, 3});
        try (FileChannel channel = FileChannel.open(top.resolve("file-6"), StandardOpenOption.WRITE)) {
            channel.lock(10, 20, false);
            Files.delete(top.resolve("file-6"));
        }
        if (round > 0) {
            Files.delete(mount.resolve("moved-" + (round - 1)));
        }
    }

    @Test
    void restoredMetadataEqualsMetadataSavedByMfsmasterAtSameVersion() throws Exception {
        for (MetadataFile expected : saved) {
            MetadataFile restored = restore(Catalogue.ofNode(data), expected.version());

            assertThat(restored.version()).isEqualTo(expected.version());
            assertEqualExceptForReservation(expected, restored);
        }
    }

    /** Compares the files after the same reservation has been made in both. */
    private void assertEqualExceptForReservation(MetadataFile expected, MetadataFile restored) throws IOException {
        var issued = new IssuedIds();
        issued.add(expected);
        issued.add(restored);
        Path left = directory.resolve("left-" + restoreCount);
        Path right = directory.resolve("right-" + restoreCount);
        assertThat(issued.reserveIn(expected, left, 1_000)).isTrue();
        assertThat(issued.reserveIn(restored, right, 1_000)).isTrue();
        var comparison = MetadataComparison.of(MetadataFile.open(left), MetadataFile.open(right));
        assertThat(comparison.divergences())
                .as("version %d", expected.version())
                .isEmpty();
        assertThat(comparison.sections()).hasSameSizeAs(expected.sections());
    }

    @Test
    void restoredMetadataIssuesNoIdentifierOfLaterVersions() throws Exception {
        MetadataFile last = saved.getLast();
        long highestInode = header(last, "NODE").getInt();

        MetadataFile restored = restore(Catalogue.ofNode(data), saved.getFirst().version());

        assertThat(header(restored, "CHNK").getLong())
                .isGreaterThan(header(last, "CHNK").getLong());
        assertThat(header(restored, "SESS").getInt())
                .isGreaterThan(header(last, "SESS").getInt());
        try (var real = new ReferenceMaster(directory.resolve("after-restore"))) {
            Files.copy(restored.path(), real.data().resolve("metadata.mfs"), StandardCopyOption.REPLACE_EXISTING);
            real.serve(mount -> {
                assertThat(mount.resolve("round-0/file-1")).exists();
                assertThat(Files.getAttribute(Files.createFile(mount.resolve("new")), "unix:ino"))
                        .isEqualTo(highestInode + IssuedIds.SPARE_INODES + 1);
            });
        }
    }

    @Test
    void checkpointOfCancelledRollbackDoesNotHideIdentifiersOfLaterEpochs() throws Exception {
        Timeline timeline = Catalogue.ofNode(data).timelineEndingAt(Optional.empty());
        long version = RollbackVersion.after(saved.getLast().version());
        Path cancelled = Files.copy(saved.get(1).path(), directory.resolve("cancelled"));
        MetadataFile.open(cancelled).writeVersion(version);
        List<Segment> segments = new ArrayList<>(timeline.segments());
        segments.add(new Segment(timeline.branch().metadataId(), 1, version, version, 0, 0, "000003", cancelled));

        MetadataFile restored = new Restorer(master, output::add, new Progress())
                .restore(
                        new Timeline(timeline.branch(), segments),
                        _ -> saved.getFirst().version(),
                        directory.resolve("after-cancelled"));

        assertThat((long) header(restored, "NODE").getInt())
                .isEqualTo(header(saved.getLast(), "NODE").getInt() + IssuedIds.SPARE_INODES);
    }

    private static ByteBuffer header(MetadataFile file, String section) throws IOException {
        try (var in = file.open(file.section(section).orElseThrow())) {
            return ByteBuffer.wrap(in.readNBytes(Long.BYTES));
        }
    }

    @Test
    void restoresVersionsBetweenCheckpoints() throws Exception {
        long first = saved.getFirst().version();
        long last = saved.getLast().version();
        for (long version : List.of(first, first + 1, (first + last) / 2, last - 1)) {
            assertThat(restore(Catalogue.ofNode(data), version).version()).isEqualTo(version);
        }
    }

    @Test
    void restoreLeavesOnlyMetadataFileInDestination() throws Exception {
        MetadataFile restored = restore(Catalogue.ofNode(data), saved.getLast().version());

        try (Stream<Path> files = Files.list(restored.path().getParent())) {
            assertThat(files).containsExactly(restored.path());
        }
        assertThat(restored.path()).hasFileName("metadata.mfs");
    }

    @Test
    void reportsCorruptCheckpointAndFallsBackToOlderCheckpoint() throws Exception {
        Catalogue copy = copyArchive("damaged-base");
        Path second = segment(copy, true, saved.get(1).version());
        flipBit(second);
        MetadataFile expected = saved.getLast();

        MetadataFile restored = restore(copy, expected.version());

        assertEqualExceptForReservation(expected, restored);
        assertThat(output).anyMatch(line -> line.startsWith("CORRUPT: " + second));
    }

    @Test
    void corruptEntriesFailRestoreOnlyIfNoNewerCheckpointCoversThem() throws Exception {
        Catalogue copy = copyArchive("damaged-changes");
        Path early = segment(copy, false, saved.getFirst().version());
        flipBit(early);
        MetadataFile expected = saved.getLast();

        assertEqualExceptForReservation(expected, restore(copy, expected.version()));

        assertThatThrownBy(() -> restore(copy, saved.getFirst().version() + 5))
                .hasMessageContaining("cannot be restored; restorable versions")
                .hasMessageContaining(saved.get(1).version() + " to " + expected.version());
        assertThat(output).anyMatch(line -> line.contains(early.toString()));
    }

    @Test
    void restoreFromCopyOfArchiveYieldsSameMetadata() throws Exception {
        long between = saved.get(1).version() - 1;

        MetadataFile expected = restore(Catalogue.ofNode(data), between);

        assertEqualExceptForReservation(expected, restore(copyArchive("elsewhere"), between));
    }

    @Test
    void rejectsNonEmptyDestination() throws Exception {
        Path destination = Files.createDirectories(directory.resolve("used"));
        Files.writeString(destination.resolve("metadata.mfs.back.7"), "old");

        assertThatThrownBy(() -> restore(Catalogue.ofNode(data), saved.getLast().version(), destination))
                .hasMessageContaining(destination + " is not empty (it contains metadata.mfs.back.7)");
    }

    @Test
    void restoreOfUnavailableVersionLeavesNoDestination() {
        Path destination = directory.resolve("nothing");

        assertThatThrownBy(() -> restore(Catalogue.ofNode(data), saved.getLast().version() + 1_000_000, destination))
                .hasMessageContaining("cannot be restored");

        assertThat(destination).doesNotExist();
    }

    private MetadataFile restore(Catalogue catalogue, long version) throws Exception {
        return restore(catalogue, version, directory.resolve("restored-" + ++restoreCount));
    }

    private MetadataFile restore(Catalogue catalogue, long version, Path destination) throws Exception {
        output.clear();
        return new Restorer(master, output::add, new Progress())
                .restore(catalogue.timelineEndingAt(Optional.empty()), _ -> version, destination);
    }

    private Catalogue copyArchive(String name) throws Exception {
        Path destination = directory.resolve(name);
        Path archive = data.resolve("archive");
        try (Stream<Path> files = Files.walk(archive)) {
            for (Path file : files.toList()) {
                Files.copy(file, destination.resolve(archive.relativize(file).toString()));
            }
        }
        return Catalogue.ofCopy(destination);
    }

    private static Path segment(Catalogue catalogue, boolean checkpoint, long first) {
        return catalogue.segments().stream()
                .filter(segment -> segment.isCheckpoint() == checkpoint && segment.first() == first)
                .map(Segment::file)
                .findFirst()
                .orElseThrow();
    }

    private static void flipBit(Path file) throws IOException {
        byte[] content = Files.readAllBytes(file);
        content[content.length / 2] ^= 8;
        Files.write(file, content);
    }
}
