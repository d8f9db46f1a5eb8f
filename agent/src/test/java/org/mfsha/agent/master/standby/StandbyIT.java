package org.mfsha.agent.master.standby;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.agent.leader.ReplayBarrier;
import org.mfsha.agent.master.GuardedMaster;
import org.mfsha.agent.master.MasterLauncher;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.linux.ProcessState;
import org.mfsha.linux.gate.Gate;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogFile;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.takeover.replay.CheckpointRepair;
import org.mfsha.node.storage.DiskTrace;
import org.mfsha.node.storage.SyncedCheckpoint;
import org.mfsha.node.testing.Await;

/** Tests a standby with the real mfsmaster, gate and guard. */
@Tag("moosefs")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class StandbyIT {
    private static final String VALID_ENTRY = "1700000000|ACCESS(1)";
    /** An entry for a nonexistent inode, which makes mfsmaster's replay fail. */
    private static final String INVALID_ENTRY = "1700000000|ACCESS(987654)";

    private static final Lineage LINEAGE =
            new Lineage(List.of(new EpochRecord(7, new NodeId("a"), 1, EpochRecord.Reason.FIRST_START)));

    private final List<Standby> loaded = new ArrayList<>();
    private PrivateHost host;

    @BeforeAll
    void createHost() throws IOException {
        host = new PrivateHost();
    }

    @AfterEach
    void closeStandbys() throws IOException {
        for (Standby standby : loaded) {
            standby.close();
        }
        loaded.clear();
    }

    @AfterAll
    void removeHost() throws IOException {
        host.close();
    }

    @Test
    void loadsReplicaWithEmptyChangelogWithoutListening() throws Exception {
        host.run(() -> {
            ReplicaDir replica = host.createReplica();
            Standby standby = loadStandby(replica);

            assertThat(standby.position()).isEqualTo(new Position(7, replica.checkpointVersion()));
            assertThat(standby.exited()).isNotDone();
            assertThat(isListening(9419)).isFalse();
        });
    }

    @Test
    void loadsReplicaUpToLastEntry() throws Exception {
        host.run(() -> {
            ReplicaDir replica = host.createReplica(VALID_ENTRY, VALID_ENTRY, VALID_ENTRY);
            Standby standby = loadStandby(replica);

            assertThat(standby.nextVersion()).isEqualTo(replica.checkpointVersion() + 3);
            assertThat(standby.exited()).isNotDone();
        });
    }

    @Test
    void appendingToEmptyChangelogDoesNotMakeMasterListen() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(host.createReplica());
            long first = standby.nextVersion();

            for (long version = first; version < first + 50; version++) {
                assertThat(standby.append(new ChangelogEntry(version, VALID_ENTRY)))
                        .isEqualTo(new ChangelogFile.AppendResult.Appended());
            }

            assertThat(standby.position()).isEqualTo(new Position(7, first + 50));
            assertThat(standby.exited()).isNotDone();
            assertThat(isListening(9419)).isFalse();
        });
    }

    @Test
    void replaysAppendedEntriesAndExitsOnInvalidEntry() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(host.createReplica(VALID_ENTRY));
            standby.append(new ChangelogEntry(standby.nextVersion(), VALID_ENTRY));
            standby.append(new ChangelogEntry(standby.nextVersion(), INVALID_ENTRY));

            assertThat(standby.exited().get(10, TimeUnit.SECONDS)).contains("mfsmaster exited");
        });
    }

    @Test
    void rejectsOutOfSequenceEntriesAndContinues() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(host.createReplica(VALID_ENTRY));
            long next = standby.nextVersion();

            assertThat(standby.append(new ChangelogEntry(next + 1, VALID_ENTRY)))
                    .isEqualTo(new ChangelogFile.AppendResult.Gap(next));
            assertThat(standby.append(new ChangelogEntry(next - 1, VALID_ENTRY)))
                    .isEqualTo(new ChangelogFile.AppendResult.Duplicate());
            assertThat(standby.append(new ChangelogEntry(next - 1, INVALID_ENTRY)))
                    .isInstanceOf(ChangelogFile.AppendResult.Diverged.class);
            assertThat(standby.append(new ChangelogEntry(next, VALID_ENTRY)))
                    .isEqualTo(new ChangelogFile.AppendResult.Appended());
        });
    }

    @Test
    void appendsUnsupportedOperationAndReportsProblem() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(host.createReplica(VALID_ENTRY));
            assertThat(standby.problem()).isEmpty();

            assertThat(standby.append(new ChangelogEntry(standby.nextVersion(), "1700000000|SEAL[1;{2}]")))
                    .isEqualTo(new ChangelogFile.AppendResult.Appended());
            assertThat(standby.append(new ChangelogEntry(standby.nextVersion(), "1700000000|SEAL(1)")))
                    .isEqualTo(new ChangelogFile.AppendResult.Appended());

            assertThat(standby.problem())
                    .hasValueSatisfying(problem -> assertThat(problem.message())
                            .contains(
                                    "does not support changelog operation SEAL, changelog operation without a name:",
                                    "upgrade mfsha"));
        });
    }

    @Test
    void replicaWithDivergedEntriesIsNotPrefixOfOtherReplica() throws Exception {
        host.run(() -> {
            Standby newer = loadStandby(host.createReplica(VALID_ENTRY, VALID_ENTRY, VALID_ENTRY));
            Standby old = loadStandby(host.createReplica(VALID_ENTRY));
            assertThat(newer.isPrefixOf(old)).isTrue();

            old.enterEpoch(LINEAGE.followedBy(
                    new EpochRecord(8, new NodeId("b"), old.nextVersion(), EpochRecord.Reason.LEASE_LOST)));

            assertThat(newer.isPrefixOf(old)).isFalse();
            assertThat(old.isPrefixOf(old)).isTrue();
        });
    }

    @Test
    void persistsLineageWhenEnteringNewEpoch() throws Exception {
        host.run(() -> {
            ReplicaDir replica = host.createReplica(VALID_ENTRY);
            Standby standby = loadStandby(replica);
            Lineage later = LINEAGE.followedBy(
                    new EpochRecord(9, new NodeId("b"), standby.nextVersion(), EpochRecord.Reason.LEASE_LOST));

            standby.enterEpoch(later);

            assertThat(host.store().lineage(replica.directory())).isEqualTo(later);
            assertThat(standby.position()).isEqualTo(new Position(9, standby.nextVersion()));
        });
    }

    @Test
    void entryCountsAsReplayedOnlyAfterMasterHasProcessedIt() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(host.createReplica(VALID_ENTRY));
            long version = standby.nextVersion();
            assertThat(standby.awaitReplayed(version, Duration.ofSeconds(10))).isTrue();
            signal(standby, "STOP");
            standby.append(new ChangelogEntry(version, VALID_ENTRY));

            assertThat(ReplayBarrier.reply(Optional.of(standby), new Requests.Version(0))
                            .finished())
                    .isFalse();
            assertThat(standby.replayedVersion()).isEqualTo(version);

            signal(standby, "CONT");
            assertThat(standby.awaitReplayed(version + 1, Duration.ofSeconds(10)))
                    .isTrue();
        });
    }

    @Test
    void detectsSigstopAndSigcont() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(host.createReplica(VALID_ENTRY));
            assertThat(standby.isStopped()).isFalse();

            signal(standby, "STOP");
            Await.until("mfsmaster is stopped", standby::isStopped);

            signal(standby, "CONT");
            Await.until("mfsmaster is running again", () -> !standby.isStopped());
            assertThat(standby.append(new ChangelogEntry(standby.nextVersion(), VALID_ENTRY)))
                    .isEqualTo(new ChangelogFile.AppendResult.Appended());
        });
    }

    @Test
    void killedMasterIsNotReportedAsStopped() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(host.createReplica(VALID_ENTRY));
            standby.master().kill();
            standby.exited().get(10, TimeUnit.SECONDS);

            assertThat(standby.isStopped()).isFalse();
        });
    }

    @Test
    void loadFailsWithReasonOnInvalidEntryAndLeavesNoProcess() throws Exception {
        host.run(() -> {
            ReplicaDir replica = host.createReplica(VALID_ENTRY, INVALID_ENTRY, VALID_ENTRY);

            assertThatThrownBy(() -> Standby.load(replica, LINEAGE, host.store(), host.launcher(), _ -> {}))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("mfsmaster could not load the replica")
                    .hasMessageContaining("exited");
            assertThat(host.processes()).isEmpty();
        });
    }

    @Test
    void loadFailsOnCorruptCheckpointAndLeavesNoProcess() throws Exception {
        host.run(() -> {
            ReplicaDir replica = host.createReplica(VALID_ENTRY);
            byte[] checkpoint = Files.readAllBytes(replica.checkpoint());
            for (int i = 100; i < checkpoint.length - 100; i++) {
                checkpoint[i] = (byte) 0xff;
            }
            // Replace the file, because replicas may share their checkpoint through hard links.
            Files.delete(replica.checkpoint());
            Files.write(replica.checkpoint(), checkpoint);

            assertThatThrownBy(() -> Standby.load(replica, LINEAGE, host.store(), host.launcher(), _ -> {}))
                    .isInstanceOf(IOException.class);
            assertThat(host.processes()).isEmpty();
        });
    }

    @Test
    void replaysChangelogThatIsLargerThanThePipeBeforeLoadReturns() throws Exception {
        host.run(() -> {
            String[] entries = new String[10_000];
            Arrays.fill(entries, VALID_ENTRY);
            entries[entries.length - 1] = INVALID_ENTRY;
            ReplicaDir replica = host.createReplica(entries);

            assertThatThrownBy(() -> loadStandby(replica))
                    .hasMessageContaining(Long.toString(replica.nextVersion() - 1));
        });
    }

    @Test
    void loadLeavesOnlyCheckpointAndChangelogInReplica() throws Exception {
        host.run(() -> {
            ReplicaDir replica = host.createReplica(VALID_ENTRY);
            loadStandby(replica);

            try (Stream<Path> files = Files.list(replica.directory())) {
                assertThat(files.filter(file -> !file.getFileName().toString().startsWith(".")))
                        .containsExactlyInAnyOrder(
                                replica.checkpoint(),
                                SyncedCheckpoint.open(replica.directory())
                                        .orElseThrow()
                                        .path(),
                                replica.changelog());
            }
        });
    }

    /** If the gate had opened, mfsmaster would have exited because it cannot listen, and not on the invalid entry. */
    @ParameterizedTest
    @ValueSource(strings = {"HUP", "ALRM", "CHLD"})
    void signalDoesNotOpenGate(String name) throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(host.createReplica(VALID_ENTRY));

            signal(standby, name);
            standby.append(new ChangelogEntry(standby.nextVersion(), INVALID_ENTRY));

            standby.exited().get(10, TimeUnit.SECONDS);
            assertThat(standby.master().rejectedEntry()).isPresent();
        });
    }

    @Test
    void guardKeepsGateClosedAfterAgentHasClosedItsEnd() throws Exception {
        host.run(() -> {
            ReplicaDir replica = host.createReplica(VALID_ENTRY);
            host.store().chownToMaster(replica.directory());
            try (ChangelogFile changelog = ChangelogFile.open(replica.changelog(), replica.checkpointVersion());
                    Gate gate = host.launcher().openGate(replica, changelog);
                    GuardedMaster master = host.launcher().launchStandby(replica.directory())) {
                long pid = master.awaitPid(Duration.ofSeconds(20));
                Await.until("mfsmaster has replayed the changelog", () -> gate.poll(pid));

                gate.release();
                gate.finished().get(10, TimeUnit.SECONDS);
                // The close would have made mfsmaster runnable.
                assertThat(ProcessState.of(pid)).isEqualTo(ProcessState.SLEEPING);

                master.openGate();
                assertThat(master.exited().get(10, TimeUnit.SECONDS)).contains("mfsmaster exited");
            }
        });
    }

    @Test
    void loadFailsWithRemedyIfMasterCannotReachGate() throws Exception {
        host.run(() -> {
            ReplicaDir replica = host.createReplica(VALID_ENTRY);
            MasterLauncher launcher = host.launcherWithRedirection("100<&-");

            assertThatThrownBy(() -> Standby.load(replica, LINEAGE, host.store(), launcher, _ -> {}))
                    .hasMessageContaining("could not open the pipes of the gate");
        });
    }

    @Test
    void manuallyStartedMasterFailsWithoutBlockingOnGateLeftByCrash() throws Exception {
        try (var other = new PrivateHost()) {
            other.run(() -> {
                ReplicaDir replica = other.createReplica(VALID_ENTRY);
                Files.copy(replica.checkpoint(), replica.directory().resolve("metadata.mfs"));
                other.store().chownToMaster(replica.directory());
                try (ChangelogFile changelog = ChangelogFile.open(replica.changelog(), replica.checkpointVersion());
                        Gate _ = other.launcher().openGate(replica, changelog)) {
                    assertThatThrownBy(() -> other.startUnmanagedMaster(replica.directory()))
                            .hasMessageContaining("could not start mfsmaster");
                }
            });
        }
    }

    /** The takeover may still fail, in which case its entries are discarded. */
    @Test
    void takeoverEntriesDoNotAdvanceReportedPosition() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(host.createReplica(VALID_ENTRY));
            Position before = standby.position();

            standby.appendTakeoverEntries(Instant.now().getEpochSecond(), LostTail.UNACKNOWLEDGED);

            assertThat(standby.nextVersion()).isGreaterThan(before.version());
            assertThat(standby.position()).isEqualTo(before);
        });
    }

    /** The leader log continues after these entries, so their loss in a power failure would leave a gap. */
    @Test
    void takeoverEntriesAreFsyncedWhenAppended() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(host.createReplica(VALID_ENTRY));

            DiskTrace trace = DiskTrace.of(
                    () -> standby.appendTakeoverEntries(Instant.now().getEpochSecond(), LostTail.UNACKNOWLEDGED));

            assertThat(trace.synced()).contains(standby.replica().changelog());
            assertThat(trace.unsynced()).doesNotContain(standby.replica().changelog());
        });
    }

    @Test
    void masterExitsIfGateOpensWithoutVirtualIp() throws Exception {
        host.run(() -> {
            Standby standby = loadStandby(host.createReplica(VALID_ENTRY));

            standby.openGate();

            assertThatThrownBy(() -> standby.master().awaitInitialized(Duration.ofSeconds(10)))
                    .isInstanceOf(IOException.class);
            assertThat(standby.exited().get(10, TimeUnit.SECONDS)).contains("mfsmaster exited");
        });
    }

    @Test
    void closeStopsProcessAndLeavesFilesUnchanged() throws Exception {
        host.run(() -> {
            ReplicaDir replica = host.createReplica(VALID_ENTRY);
            byte[] checkpoint = Files.readAllBytes(replica.checkpoint());
            byte[] changelog = Files.readAllBytes(replica.changelog());
            Standby standby = Standby.load(replica, LINEAGE, host.store(), host.launcher(), _ -> {});

            standby.close();

            assertThat(standby.exited())
                    .succeedsWithin(Duration.ofSeconds(10)); // Another thread reads the guard's events.
            assertThat(host.processes()).isEmpty();
            assertThat(replica.checkpoint()).hasBinaryContent(checkpoint);
            assertThat(replica.changelog()).hasBinaryContent(changelog);
        });
    }

    @Test
    void loadsCheckpointWhoseRepairedCopyCannotBeWritten() throws Exception {
        host.run(() -> {
            ReplicaDir replica = host.createReplica(VALID_ENTRY);
            addOpenFileOfUnsavedSession(replica.checkpoint());
            // Creating the copy fails, as it does on a full disk.
            Files.createDirectories(Path.of(replica.checkpoint() + ".new", "obstacle"));
            assertThatThrownBy(() -> CheckpointRepair.apply(replica.checkpoint()))
                    .isInstanceOf(IOException.class);

            assertThat(loadStandby(replica).nextVersion()).isEqualTo(replica.nextVersion());
        });
    }

    /** A record of the section OPEN is {@code session:32 inode:32} (openfiles.c, of_load; 4.59.2). */
    private static void addOpenFileOfUnsavedSession(Path checkpoint) throws IOException {
        MetadataFile.Section open =
                MetadataFile.open(checkpoint).section("OPEN").orElseThrow();
        int start = Math.toIntExact(open.offset());
        byte[] original = Files.readAllBytes(checkpoint);
        ByteBuffer changed = ByteBuffer.allocate(original.length + 8)
                .put(original, 0, start - Long.BYTES)
                .putLong(open.lengthBytes() + 8)
                .putInt(7)
                .putInt(1)
                .put(original, start, original.length - start);
        Files.delete(checkpoint); // Other replicas have links to the same file.
        Files.write(checkpoint, changed.array());
    }

    private Standby loadStandby(ReplicaDir replica) throws IOException, InterruptedException {
        Standby standby = Standby.load(replica, LINEAGE, host.store(), host.launcher(), _ -> {});
        loaded.add(standby);
        return standby;
    }

    private static void signal(Standby standby, String name) throws IOException, InterruptedException {
        long pid = standby.master().awaitPid(Duration.ofSeconds(20));
        assertThat(new ProcessBuilder("kill", "-" + name, Long.toString(pid))
                        .start()
                        .waitFor())
                .isZero();
    }

    private static boolean isListening(int port) {
        try (var socket = new Socket()) {
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 1_000);
            return true;
        } catch (IOException _) {
            return false;
        }
    }
}
