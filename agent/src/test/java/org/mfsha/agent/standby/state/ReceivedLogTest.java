package org.mfsha.agent.standby.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.node.archive.ArchiveFixtures;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.storage.TestOwnership;

/** The replica has the entries before version 15, and its leader log those before 17, at which epoch 8 starts. */
final class ReceivedLogTest {
    private static final Lineage SEVEN =
            new Lineage(List.of(new EpochRecord(7, new NodeId("m1"), 1, EpochRecord.Reason.FIRST_START)));
    private static final Lineage EIGHT =
            SEVEN.followedBy(new EpochRecord(8, new NodeId("m2"), 17, EpochRecord.Reason.SWITCHOVER));

    private ReplicaDirStore store;
    private Path replica;

    @BeforeEach
    void writeReplica(@TempDir Path root) throws IOException {
        store = new ReplicaDirStore(root, TestOwnership.of(root));
        replica = ArchiveFixtures.writeReplica(store.nextReplicaDir(), SEVEN, 10, 15);
        Files.writeString(store.leaderLog(7), "15: 5|ACCESS(1)\n16: 5|ACCESS(1)\n");
    }

    private DiskData scan() throws IOException {
        Lineage lineage = store.lineage(replica);
        return DiskData.scan(replica, store.leaderLogs(lineage), lineage);
    }

    private static ChangelogEntry entry(long version) {
        return new ChangelogEntry(version, "6|ACCESS(1)");
    }

    @Test
    void restartFindsTheLeaderLogAndTheReceivedEntriesInTheNewEpoch() throws IOException {
        for (long version = 17; version < 19; version++) {
            ReceivedLog log =
                    ReceivedLog.continuing(scan(), Long.MAX_VALUE, store).orElseThrow();
            log.enterEpoch(EIGHT);
            log.appendNext(List.of(entry(version)));
            log.release();
        }

        var state = new ReplicaState.OnDisk(scan());
        assertThat(state.position()).isEqualTo(new Position(8, 19));
        assertThat(state.availableLog().readFrom(15)).hasSize(2);
        assertThat(state.availableLog().readFrom(18)).containsExactly(entry(18));
        assertThat(store.leaderLog(7)).doesNotExist();
    }

    @Test
    void doesNotContinueDivergedOrDamagedFiles() throws IOException {
        assertThat(ReceivedLog.continuing(scan(), 16, store)).isEmpty();

        Files.writeString(store.leaderLog(7), "19: 5|ACCESS(1)\n", StandardOpenOption.APPEND);
        assertThat(ReceivedLog.continuing(scan(), Long.MAX_VALUE, store)).isEmpty();
    }

    @Test
    void streamContinuesInAReplacementThatIsAheadButDoesNotLabelItsDivergedEntries() throws IOException {
        var current = new CurrentLog(ReceivedLog.continuing(scan(), 17, store).orElseThrow(), _ -> {});
        Files.delete(store.leaderLog(7));
        replica = ArchiveFixtures.writeReplica(store.nextReplicaDir(), SEVEN, 10, 18);
        ReceivedLog replacement =
                ReceivedLog.continuing(scan(), Long.MAX_VALUE, store).orElseThrow();

        assertThat(current.replace(replacement, () -> false)).isFalse();
        assertThat(current.nextVersion()).isEqualTo(17);
        assertThat(current.replace(replacement, () -> true)).isTrue();
        current.appendNext(List.of(entry(17), entry(18)));

        assertThat(replacement.nextVersion()).isEqualTo(19);
        assertThatThrownBy(() -> current.enterEpoch(EIGHT)).hasMessageContaining("diverged");
    }
}
