package org.mfsha.moosefs.takeover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.config.MasterPorts;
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
import org.mfsha.moosefs.wire.ClientList;
import org.mfsha.moosefs.wire.MasterProbe;

/** Tests the files that mfsha reads, writes and appends to during a takeover against an unmodified mfsmaster. */
@Tag("moosefs")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RealMasterTakeoverIT {
    /**
     * Data directory of a killed mfsmaster: a checkpoint at version 2 and the changelog of a mount that created 100
     * directories and a file.
     */
    private Path killedMasterData;

    @TempDir
    Path directory;

    @BeforeAll
    void runAndKillMaster(@TempDir Path home) throws Exception {
        try (RealMaster master = RealMaster.startFresh(home)) {
            master.stop();
            master.start();
            Path mount = master.mount();
            for (int i = 0; i < 100; i++) {
                Files.createDirectory(mount.resolve("d" + i));
            }
            Files.createFile(mount.resolve("file"));
            master.kill();
            master.unmount(mount);
            killedMasterData = master.data();
        }
    }

    @Test
    void startingAndStoppingNewInstallationWritesCompleteCheckpoint() throws Exception {
        try (RealMaster master = RealMaster.startFresh(directory)) {
            master.stop();
            MetadataFile checkpoint = MetadataFile.open(master.data().resolve("metadata.mfs"));
            assertThat(checkpoint.version()).isEqualTo(2);
            assertThat(checkpoint.metadataId()).isNotZero();
            assertThat(checkpoint.sections())
                    .extracting(MetadataFile.Section::name)
                    .contains("SESS", "NODE", "EDGE", "OPEN", "CSDB", "CHNK");
        }
    }

    @Test
    void mfsmasterAcceptsReplicaOfKilledMasterWithTakeoverEntries() throws Exception {
        ReplicaDir replica = replicaOfKilledMaster();
        try (ChangelogFile changelog = ChangelogFile.open(replica.changelog(), replica.checkpointVersion())) {
            TakeoverEntries planner = plannerFor(replica);
            TakeoverEntries.Plan plan =
                    planner.plan(changelog.nextVersion(), Instant.now().getEpochSecond(), LostTail.NONE);
            assertThat(plan.entries())
                    .extracting(ChangelogEntry::text)
                    .anyMatch(text -> text.contains("SESDISCONNECTED("));
            for (ChangelogEntry entry : plan.entries()) {
                changelog.append(entry);
            }
        }
        try (RealMaster promoted = RealMaster.startOn(directory.resolve("promoted"), replica.directory())) {
            Path mount = promoted.mount();
            assertThat(mount.resolve("d99")).isDirectory();
            assertThat(mount.resolve("file")).isRegularFile();
        }
        assertThat(directory.resolve("promoted/log")).content().doesNotContain("expected", "garbage", "error");
    }

    /** The second takeover follows a reconnection, which MooseFS 3 does not log. */
    @Test
    void takeoversRenewLiveSessionButNotDeadOne() throws Exception {
        long live = 1;
        long dead = 2;
        try (RealMaster first = RealMaster.startFresh(directory.resolve("first"))) {
            first.stop();
            first.start();
            first.mount();
            first.mountInForeground().destroyForcibly();
            awaitConnected(first, live);
            long diedBy = Instant.now().getEpochSecond();
            Path replica = takeOverFrom(first, "second", diedBy + 10);
            try (RealMaster second = RealMaster.startOn(
                    directory.resolve("home"), replica, first.clients().getHostString())) {
                awaitConnected(second, live);
                long later = diedBy + Duration.ofHours(20).toSeconds();
                MetadataFile result = OfflineRestore.run(takeOverFrom(second, "third", later));

                Map<Long, Long> disconnectedAt = new TreeMap<>();
                new TolerantReader()
                        .read(
                                result,
                                "SESS",
                                record -> disconnectedAt.put(record.value("session"), record.value("disconnected")));
                assertThat(disconnectedAt).containsEntry(live, later);
                assertThat(disconnectedAt.get(dead)).isBetween(diedBy - 60, diedBy);
            }
        }
    }

    private static Set<Long> connectedSessions(RealMaster master) throws IOException {
        try (MasterProbe probe = MasterProbe.connect(master.clients(), Duration.ofSeconds(10))) {
            return probe.clients().clients().stream()
                    .map(ClientList.Client::session)
                    .collect(Collectors.toSet());
        }
    }

    private static void awaitConnected(RealMaster master, long onlySession) throws Exception {
        long deadline = System.nanoTime() + Duration.ofSeconds(60).toNanos();
        while (!connectedSessions(master).equals(Set.of(onlySession))) {
            assertThat(System.nanoTime() - deadline).as("timeout").isNegative();
            Thread.sleep(50); // mfsmaster does not announce sessions.
        }
    }

    /** Kills a master, and returns a replica of it that includes the takeover entries. */
    private Path takeOverFrom(RealMaster master, String name, long seconds) throws IOException {
        Set<Long> connected = connectedSessions(master);
        master.kill();
        ReplicaDir replica = ReplicaDirAssembler.assemble(
                ReplicaDirSource.scan(master.data()), directory.resolve(name), OptionalLong.empty());
        try (TakeoverEntries planner = plannerFor(replica);
                ChangelogFile changelog = ChangelogFile.open(replica.changelog(), replica.checkpointVersion())) {
            if (planner.needsConnectedSessions()) {
                planner.onConnectedSessions(connected, Instant.now().getEpochSecond());
            }
            changelog.appendAll(planner.plan(changelog.nextVersion(), seconds, LostTail.NONE)
                    .entries());
        }
        return replica.directory();
    }

    @Test
    void takeoverEntriesReleaseLocksOfUnfinishedWrites() throws Exception {
        assertThat(locksAfterRestore(true, "RELEASE(1,102)")).isEmpty();
    }

    @Test
    void locksOfUnfinishedWritesRemainWithoutTakeoverEntries() throws Exception {
        assertThat(locksAfterRestore(false)).containsKeys(1L, 2L);
    }

    @Test
    void keepsTheWriteLockOfAFileThatTwoSessionsHaveOpen() throws Exception {
        Map<Long, Long> locks = locksAfterRestore(true, "ACQUIRE(900,102)", "ACQUIRE(901,102)");

        assertThat(locks).containsOnlyKeys(1L);
    }

    @Test
    void unlockingUnknownChunkAbortsReplay() throws Exception {
        ReplicaDir replica = replicaOfKilledMaster();
        try (ChangelogFile changelog = ChangelogFile.open(replica.changelog(), replica.checkpointVersion())) {
            changelog.append(new ChangelogEntry(changelog.nextVersion(), "4000000000|UNLOCK(12345)"));
        }
        assertThatThrownBy(() -> RealMaster.startOn(directory.resolve("promoted"), replica.directory()))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("No such chunk");
    }

    /**
     * A client that wrote to a chunk created by the failed leader reports the end of the write to the new leader, which
     * logs the unlock without checking that the chunk exists.
     */
    @Test
    void unlockingLostChunkDoesNotAbortReplayWhenItsIdIsReserved() throws Exception {
        ReplicaDir replica = replicaOfKilledMaster();
        long now = Instant.now().getEpochSecond();
        try (ChangelogFile changelog = ChangelogFile.open(replica.changelog(), replica.checkpointVersion())) {
            for (ChangelogEntry entry : plannerFor(replica)
                    .plan(changelog.nextVersion(), now, new LostTail(true, 1))
                    .entries()) {
                changelog.append(entry);
            }
            changelog.append(new ChangelogEntry(changelog.nextVersion(), now + "|UNLOCK(1)"));
            changelog.append(new ChangelogEntry(changelog.nextVersion(), now + "|UNLOCK(1000)"));
        }
        try (RealMaster promoted = RealMaster.startOn(directory.resolve("promoted"), replica.directory())) {
            assertThat(promoted.mount().resolve("file")).isRegularFile();
            promoted.stop();
        }
        List<Long> nextChunk = new ArrayList<>();
        new TolerantReader()
                .read(MetadataFile.open(replica.directory().resolve("metadata.mfs")), "CHNK", (record, isHeader) -> {
                    nextChunk.add(record.value("next chunk"));
                    return false;
                });
        assertThat(nextChunk.getFirst()).isBetween(1L << 40, 1L << 56);
    }

    @Test
    void mfsmasterStopsReplayAtDuplicateVersionAndStartsAnyway() throws Exception {
        ReplicaDir replica = replicaOfKilledMaster();
        long version = replica.nextVersion();
        Files.writeString(
                replica.changelog(),
                version + ": placeholder\n" + version + ": 1|CREATE(1,late,2,511,18,0,0,0):103\n",
                StandardOpenOption.APPEND);
        try (RealMaster promoted = RealMaster.startOn(directory.resolve("promoted"), replica.directory())) {
            assertThat(promoted.mount().resolve("late")).doesNotExist();
            assertThat(promoted.log()).content().contains("found garbage at the end of file");
        }
    }

    @Test
    void mfsmasterThatCannotListenSavesMetadataAndMakesReplicaUnusable() throws Exception {
        ReplicaDir replica = replicaOfKilledMaster();
        String host = RealMaster.randomLoopbackAddress();
        try (ServerSocket conflictingListener =
                new ServerSocket(MasterPorts.DEFAULT.clients(), 50, InetAddress.getByName(host))) {
            assertThat(conflictingListener.isBound()).isTrue();
            assertThatThrownBy(() -> RealMaster.startOn(directory.resolve("promoted"), replica.directory(), host))
                    .hasMessageContaining("can't listen on");
        }
        MetadataFile saved = MetadataFile.open(replica.directory().resolve("metadata.mfs"));
        assertThat(saved.version()).isEqualTo(replica.nextVersion());
        assertThat(replica.changelog()).doesNotExist();
    }

    @Test
    void mfsmasterStartsFromCheckpointWhenChangelogIsEmpty() throws Exception {
        Path data = Files.createDirectory(directory.resolve("image"));
        try (RealMaster master = RealMaster.startFresh(directory)) {
            master.stop();
            Files.copy(master.data().resolve("metadata.mfs"), data.resolve(ReplicaDir.CHECKPOINT_NAME));
        }
        Files.createFile(data.resolve(ReplicaDir.CHANGELOG_NAME));
        try (RealMaster restarted = RealMaster.startOn(directory.resolve("again"), data)) {
            assertThat(restarted.log()).exists();
        }
    }

    /**
     * Returns the expiry time of each chunk lock after a restore. Expired locks, which MooseFS 4 also saves, are
     * omitted.
     */
    private Map<Long, Long> locksAfterRestore(boolean withTakeoverEntries, String... before) throws Exception {
        ReplicaDir replica = replicaOfKilledMaster();
        long now = Instant.now().getEpochSecond();
        try (ChangelogFile changelog = ChangelogFile.open(replica.changelog(), replica.checkpointVersion())) {
            for (String operation : before) {
                changelog.append(new ChangelogEntry(changelog.nextVersion(), now + "|" + operation));
            }
            long inode = 102; // the file; the root is inode 1, and directories d0 to d99 are inodes 2 to 101
            changelog.append(new ChangelogEntry(changelog.nextVersion(), now + "|WRITE(" + inode + ",0,1,1):1"));
            changelog.append(new ChangelogEntry(changelog.nextVersion(), now + "|WRITE(" + inode + ",1,1,1):2"));
            changelog.append(new ChangelogEntry(changelog.nextVersion(), now + "|UNLOCK(2)"));
            changelog.append(new ChangelogEntry(changelog.nextVersion(), now + "|TRUNC(" + inode + ",1):2"));
            TakeoverEntries planner = plannerFor(replica);
            for (ChangelogEntry entry :
                    planner.plan(changelog.nextVersion(), now, LostTail.NONE).entries()) {
                if (withTakeoverEntries) {
                    changelog.append(entry);
                }
            }
        }
        try (RealMaster promoted = RealMaster.startOn(directory.resolve("promoted"), replica.directory())) {
            promoted.stop();
        }
        MetadataFile saved = MetadataFile.open(replica.directory().resolve("metadata.mfs"));
        Map<Long, Long> locks = new TreeMap<>();
        List<Long> sessions = new ArrayList<>();
        var reader = new TolerantReader();
        reader.read(saved, "CHNK", record -> {
            if (record.value("locked until") >= now) {
                locks.put(record.value("chunk"), record.value("locked until"));
            }
        });
        reader.read(saved, "SESS", record -> sessions.add(record.value("session")));
        assertThat(sessions).isNotEmpty();
        assertThat(reader.unrecognized()).isEmpty();
        return locks;
    }

    private ReplicaDir replicaOfKilledMaster() throws IOException {
        return ReplicaDirAssembler.assemble(
                ReplicaDirSource.scan(killedMasterData), directory.resolve("image"), OptionalLong.empty());
    }

    private static TakeoverEntries plannerFor(ReplicaDir replica) throws IOException {
        TakeoverEntries planner = TakeoverEntries.from(
                MetadataFile.open(replica.checkpoint()), Instant.now().getEpochSecond());
        List<ChangelogEntry> entries = new ArrayList<>();
        try (ChangelogReader reader = ChangelogReader.open(replica.changelog())) {
            for (var entry = reader.next(); entry.isPresent(); entry = reader.next()) {
                entries.add(entry.get());
            }
        }
        for (ChangelogEntry entry : entries) {
            planner.accept(entry);
        }
        return planner;
    }
}
