package org.mfsha.node.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.MemberSet;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Pause;
import org.mfsha.core.protocol.ReplicaStatus.Doubt;
import org.mfsha.core.replica.Step;
import org.mfsha.moosefs.files.ChangelogEntry;

/** Opens the state files of {@link StoredData}. */
class StoredStateTest {
    private static final NodeId M1 = new NodeId("m1");
    private static final NodeId M2 = new NodeId("m2");
    private static final Lineage LINEAGE = new Lineage(List.of(
            new EpochRecord(1, M1, 2, EpochRecord.Reason.FIRST_START),
            new EpochRecord(2, M2, 32, EpochRecord.Reason.SWITCHOVER),
            new EpochRecord(3, M1, 45, EpochRecord.Reason.SWITCHOVER)));

    private Path standby;
    private Path formerLeader;
    private Path replica;
    private Path later;

    @BeforeEach
    void copy(@TempDir Path directory) throws IOException {
        standby = StoredData.copy("0.7.0/standby", directory);
        formerLeader = StoredData.copy("0.7.0/former-leader", directory);
        replica = formerLeader.resolve("replicas/000001");
        later = StoredData.copy("0.8.0/data", directory);
    }

    @Test
    void readsVoterState() throws IOException {
        assertThat(VoterStateFile.in(standby).loadAtStartup(standby))
                .isEqualTo(new Action.VoterState(3, LINEAGE, MemberSet.CONFIGURED, Pause.NONE));
        var members = new MemberSet(List.of(
                new MemberSet.Member(M1, NodeKind.CANDIDATE, "10.77.0.11"),
                new MemberSet.Member(M2, NodeKind.CANDIDATE, "10.77.0.12", 1_799_000_000_000L),
                new MemberSet.Member(new NodeId("w1"), NodeKind.WITNESS, "10.77.0.21"),
                new MemberSet.Member(new NodeId("r1"), NodeKind.REMOTE, "10.88.0.11")));
        assertThat(VoterStateFile.in(formerLeader).load())
                .isEqualTo(new Action.VoterState(
                        4, LINEAGE, members, new Pause(2, 600_000_000_000L, "root@m1: switch work")));
    }

    @Test
    void readsInSyncSetsAndElectionSettings() throws IOException {
        assertThat(new InSyncFile(standby.resolve("in-sync")).load())
                .isEqualTo(new InSyncSet(3, 4, new Position(3, 53), List.of(M1, M2), true));
        assertThat(new InSyncFile(formerLeader.resolve("in-sync")).load())
                .isEqualTo(new InSyncSet(3, 5, new Position(3, 53), List.of(M1), false));
        assertThat(ElectionSettingsFile.in(standby).load())
                .contains(new ElectionSettings(List.of("m1", "m2", "w1"), 500));
    }

    @Test
    void readsIncarnationNumbers() throws IOException {
        assertThat(IncarnationNumber.next(standby)).isEqualTo(2);
        assertThat(IncarnationNumber.last(formerLeader))
                .as("the time of joining")
                .isEqualTo(1_799_436_457_807L);
        var peers = new PeerIncarnations(standby);
        assertThat(peers.raise("m1", 1)).isFalse();
        assertThat(peers.raise("w1", 2)).isTrue();
    }

    @Test
    void readsHowTheAgentEnded() {
        assertThat(new ColdStartMarker(standby.resolve("last-boot"), StoredData.BOOT_ID).doubt())
                .contains(Doubt.AGENT_CRASH);
        assertThat(new ColdStartMarker(formerLeader.resolve("last-boot"), "later boot").doubt())
                .isEmpty();
        assertThat(new ColdStartMarker(later.resolve("last-boot"), "later boot").doubt())
                .contains(Doubt.AGENT_CRASH);
    }

    @Test
    void readsPositionsAndDissolution() throws IOException {
        assertThat(new FinalPositionFile(standby).read()).contains(new Position(2, 18));
        assertThat(new AcknowledgedPositionFile(later).get().end()).isEqualTo(new Position(3, 53));
        assertThat(new FinalDrainFile(later).latest()).contains(new FinalDrain(new Position(3, 53), Set.of(2L, 4L)));
        assertThat(new Dissolution(standby).dissolvedBy()).contains("m1");
        assertThat(new Dissolution(standby).lastLeaderEpoch()).contains(2L);
    }

    @Test
    void readsFilesOfReplica() throws IOException {
        assertThat(ReplicaDirStore.readLineage(standby.resolve("replicas/000003")))
                .isEqualTo(LINEAGE);
        assertThat(QuarantineMarker.read(replica))
                .contains(new QuarantineMarker(50, "the leader of epoch 4 does not have these entries"));
        assertThat(UnreportedLoss.read(replica)).contains(new Step.Lost(50, 4));
        assertThat(LeaderLogFiles.of(formerLeader, LINEAGE))
                .containsExactly(formerLeader.resolve("leader-log/epoch-000003.mfs"));
    }

    @Test
    void readsSkippedEntries() throws IOException {
        RejectedEntries entries = RejectedEntries.in(formerLeader);

        assertThat(entries.isSkipped(new ChangelogEntry(44, "1799162195|UNLOCK(2)")))
                .isTrue();
        assertThat(entries.skippedCount()).isOne();
    }

    /** The marker is valid only in the boot that wrote it, which an upgrade does not end. */
    @Test
    void readsTakeoverMarker() throws IOException {
        Path file = formerLeader.resolve("run/takeover");
        Files.writeString(file, Files.readString(file).replaceFirst("^[^ ]+", BootId.read()));

        assertThat(new TakeoverMarker(file).canUndo(replica, 3, 45)).isTrue();
    }
}
