package org.mfsha.moosefs.takeover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.compare.MetadataComparison;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.ChangelogReader;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.files.ReplicaDirAssembler;
import org.mfsha.moosefs.files.ReplicaDirSource;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;
import org.mfsha.moosefs.testing.OfflineRestore;
import org.mfsha.moosefs.testing.RealMaster;

/**
 * Tests against an unmodified mfsmaster that the takeover entries reserve the inode numbers that a failed leader may
 * have allocated.
 */
@Tag("moosefs")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RealMasterInodesIT {
    private static final int LOST_FILES = 20;
    private static final long REUSE_DELAY_SECONDS = 86_400;

    /** Data directory of a killed mfsmaster. */
    private Path killedMasterData;

    /** The standby has only the entries below this version. */
    private long standbyNextVersion;

    private final List<Long> lostInodes = new ArrayList<>();

    @TempDir
    Path directory;

    @BeforeAll
    void runAndKillMaster(@TempDir Path home) throws Exception {
        try (RealMaster master = RealMaster.startFresh(home)) {
            master.stop();
            master.start();
            Path mount = master.mount();
            runWorkload(mount);
            standbyNextVersion = lastVersion(master) + 1;
            for (int i = 0; i < LOST_FILES; i++) {
                Path file = Files.createFile(mount.resolve("lost" + i));
                lostInodes.add((Long) Files.getAttribute(file, "unix:ino"));
            }
            master.kill();
            master.unmount(mount);
            killedMasterData = master.data();
        }
    }

    @Test
    void newFilesDoNotReuseInodesOfLostFiles() throws Exception {
        ReplicaDir replica = replicaWithoutLastFiles();
        appendTakeoverEntries(replica, Instant.now().getEpochSecond());
        Path standbyData = copyCheckpoint(replica);
        MetadataFile saved;
        try (RealMaster promoted = RealMaster.startOn(directory.resolve("promoted"), replica.directory())) {
            Path mount = promoted.mount();
            for (int i = 0; i < LOST_FILES; i++) {
                Path file = Files.createFile(mount.resolve("new" + i));
                assertThat((Long) Files.getAttribute(file, "unix:ino")).isNotIn(lostInodes);
            }
            assertThat(mount).isDirectoryNotContaining("glob:**.mfsha*");
            promoted.unmount(mount);
            promoted.stop();
            saved = MetadataFile.open(replica.directory().resolve("metadata.mfs"));
        }
        copyChangelogs(replica.directory(), standbyData);
        assertThat(MetadataComparison.of(saved, OfflineRestore.run(standbyData)).divergences())
                .isEmpty();
    }

    @Test
    void newFileReusesInodeOfLostFileWithoutTakeoverEntries() throws Exception {
        ReplicaDir replica = replicaWithoutLastFiles();
        try (RealMaster promoted = RealMaster.startOn(directory.resolve("promoted"), replica.directory())) {
            Path file = Files.createFile(promoted.mount().resolve("new"));
            assertThat((Long) Files.getAttribute(file, "unix:ino")).isIn(lostInodes);
        }
    }

    /** The replay would abort if an inode that is expected to be free were allocated, or vice versa. */
    @Test
    void reservesCorrectInodesAfterInodesOfRemovedFilesAreReleased() throws Exception {
        ReplicaDir first = replicaWithoutLastFiles();
        MetadataFile checkpoint = OfflineRestore.run(first.directory());
        List<Long> removed = new ArrayList<>();
        new TolerantReader().read(checkpoint, "FREE", record -> removed.add(record.value("free inode")));
        assertThat(removed).hasSizeGreaterThan(10);
        Path later = Files.createDirectory(directory.resolve("later"));
        Files.copy(checkpoint.path(), later.resolve(ReplicaDir.CHECKPOINT_NAME));
        Files.createFile(later.resolve(ReplicaDir.CHANGELOG_NAME));
        ReplicaDir replica =
                new ReplicaDir(later, checkpoint.version(), checkpoint.version(), checkpoint.metadataId(), List.of());
        long dayAfter = Instant.now().getEpochSecond() + REUSE_DELAY_SECONDS + 100;
        try (ChangelogFile changelog = ChangelogFile.open(replica.changelog(), replica.checkpointVersion())) {
            long checksum = removed.stream().reduce(0L, (a, b) -> a ^ b);
            long lowest = removed.stream().min(Long::compare).orElseThrow();
            for (String operation : List.of(
                    "FREEINODES(" + REUSE_DELAY_SECONDS + "):" + removed.size() + ",0," + checksum,
                    "CREATE(1,again,1,420,18,0,0,0):" + lowest)) {
                changelog.append(new ChangelogEntry(changelog.nextVersion(), dayAfter + "|" + operation));
            }
        }

        List<ChangelogEntry> entries = appendTakeoverEntries(replica, dayAfter);

        long second = removed.stream().sorted().skip(1).findFirst().orElseThrow();
        assertThat(entries)
                .extracting(ChangelogEntry::text)
                .anyMatch(text -> text.endsWith(",2,448,0,0,0,0):" + second));
        assertThat(OfflineRestore.run(later).version())
                .isEqualTo(entries.getLast().version() + 1);
    }

    @Test
    void mfsmasterReplaysLargestReservation() throws Exception {
        ReplicaDir replica = replicaWithoutLastFiles();
        try (TakeoverEntries planner = plannerFor(replica);
                ChangelogFile changelog = ChangelogFile.open(replica.changelog(), replica.checkpointVersion())) {
            long now = Instant.now().getEpochSecond();
            changelog.appendAll(
                    planner.plan(planner.nextVersion(), now, LostTail.UNBOUNDED).entries());
        }
        try (RealMaster promoted = RealMaster.startOn(directory.resolve("promoted"), replica.directory())) {
            Path file = Files.createFile(promoted.mount().resolve("new"));
            assertThat((Long) Files.getAttribute(file, "unix:ino")).isGreaterThan(4_000_000);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "PATADD(*,4294967295,4294967295,128,4,0,0,224,0)", // undeletable, append-only, immutable
                "PATADD(*,4294967295,4294967295,128,4,0,0,16,0)", // part of a snapshot
                "QUOTA(1,1,17,1,1,1,0,0,0,0,0,0,1)", // one inode
                "SETACL(1,0,1,2,0,0,0,0,1,0,%00%00%00%05%00%07)" // a default ACL that grants the owner nothing
            })
    void mfsmasterAcceptsTakeoverEntriesDespiteRulesForNewFiles(String rule) throws Exception {
        ReplicaDir replica = replicaWithoutLastFiles();
        assumeTrue(
                !rule.startsWith("PAT")
                        || MetadataFile.open(replica.checkpoint())
                                .section("PATT")
                                .isPresent(),
                "the installed MooseFS version does not support patterns");
        long now = Instant.now().getEpochSecond();
        TakeoverEntries planner;
        try (ChangelogFile changelog = ChangelogFile.open(replica.changelog(), replica.checkpointVersion())) {
            changelog.append(new ChangelogEntry(changelog.nextVersion(), now + "|" + rule));
            planner = plannerFor(replica);
            TakeoverEntries.Plan plan = planner.plan(planner.nextVersion(), now, new LostTail(true, 1));
            assertThat(plan.idsAreSafe()).isTrue();
            changelog.appendAll(plan.entries());
            assertThat(OfflineRestore.run(replica.directory()).version()).isEqualTo(changelog.nextVersion());
        }
    }

    private static TakeoverEntries plannerFor(ReplicaDir replica) throws IOException {
        TakeoverEntries planner = TakeoverEntries.from(
                MetadataFile.open(replica.checkpoint()), Instant.now().getEpochSecond());
        try (ChangelogReader reader = ChangelogReader.open(replica.changelog())) {
            for (var entry = reader.next(); entry.isPresent(); entry = reader.next()) {
                planner.accept(entry.get());
            }
        }
        return planner;
    }

    private List<ChangelogEntry> appendTakeoverEntries(ReplicaDir replica, long seconds) throws IOException {
        TakeoverEntries planner = plannerFor(replica);
        TakeoverEntries.Plan plan = planner.plan(planner.nextVersion(), seconds, new LostTail(true, 1));
        assertThat(plan.idsAreSafe()).isTrue();
        try (ChangelogFile changelog = ChangelogFile.open(replica.changelog(), replica.checkpointVersion())) {
            for (ChangelogEntry entry : plan.entries()) {
                changelog.append(entry);
            }
        }
        return plan.entries();
    }

    /** Builds the replica of the failed leader's standby, which lacks the most recently created files. */
    private ReplicaDir replicaWithoutLastFiles() throws IOException {
        return ReplicaDirAssembler.assemble(
                ReplicaDirSource.scan(killedMasterData),
                directory.resolve("image"),
                OptionalLong.of(standbyNextVersion));
    }

    /** Runs all kinds of operations that allocate and release inodes. */
    private static void runWorkload(Path mount) throws Exception {
        Path top = Files.createDirectory(mount.resolve("top"));
        for (int i = 0; i < 30; i++) {
            Files.createFile(top.resolve("file" + i));
            Files.createSymbolicLink(top.resolve("symlink" + i), Path.of("file" + i));
            Files.delete(Files.createDirectory(top.resolve("directory" + i)));
        }
        runSnapshotTool("mfsmakesnapshot", top.toString(), mount.resolve("copy").toString());
        Files.createFile(top.resolve("file30"));
        Files.delete(top.resolve("symlink3"));
        runSnapshotTool(
                "mfsmakesnapshot", "-o", top + "/", mount.resolve("copy").toString());
        runSnapshotTool("mfsrmsnapshot", mount.resolve("copy").toString());
        Files.createFile(mount.resolve("after"));
    }

    private static void runSnapshotTool(String... command) throws Exception {
        Process tool = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(tool.getInputStream().readAllBytes(), java.nio.charset.StandardCharsets.UTF_8);
        assertThat(tool.waitFor()).as(output).isZero();
    }

    private static long lastVersion(RealMaster master) throws IOException {
        long last = 0;
        try (ChangelogReader reader = ChangelogReader.open(master.data().resolve(ReplicaDir.CHANGELOG_NAME))) {
            for (var entry = reader.next(); entry.isPresent(); entry = reader.next()) {
                last = entry.get().version();
            }
        }
        return last;
    }

    private static void copyChangelogs(Path from, Path to) throws IOException {
        try (var files = Files.list(from)) {
            for (Path file : files.filter(each -> each.getFileName().toString().startsWith("changelog"))
                    .toList()) {
                Files.copy(file, to.resolve(file.getFileName()));
            }
        }
    }

    private Path copyCheckpoint(ReplicaDir replica) throws IOException {
        Path copy = Files.createDirectory(directory.resolve("follower"));
        Files.copy(replica.checkpoint(), copy.resolve(ReplicaDir.CHECKPOINT_NAME));
        return copy;
    }
}
