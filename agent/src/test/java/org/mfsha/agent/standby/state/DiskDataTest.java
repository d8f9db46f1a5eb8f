package org.mfsha.agent.standby.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ReplicaDirAssembler;
import org.mfsha.node.archive.ArchiveFixtures;
import org.mfsha.node.storage.QuarantineMarker;
import org.mfsha.node.storage.SyncedCheckpoint;

final class DiskDataTest {
    private static final Lineage LINEAGE =
            new Lineage(List.of(new EpochRecord(7, new NodeId("m1"), 1, EpochRecord.Reason.FIRST_START)));

    private static final String HOLE = "\0".repeat(4096);

    @TempDir
    private Path replica;

    @TempDir
    private Path work;

    @BeforeEach
    void createReplica() throws IOException {
        ArchiveFixtures.writeCheckpoint(replica.resolve("metadata.mfs.back"), 10, 42);
        Files.writeString(replica.resolve("changelog.0.mfs"), "10: 5|ACCESS(1)\n11: 5|ACCESS(1)\n12: 5|SESDEL(3)\n");
    }

    @Test
    void readsLogPositionFromDisk() throws IOException {
        assertThat(DiskData.scan(replica, List.of(), LINEAGE).position()).isEqualTo(new Position(7, 13));
    }

    @Test
    void excludesEntriesOfFailedTakeoverAfterRestart() throws IOException {
        new QuarantineMarker(12, "the takeover failed").write(replica);

        DiskData found = DiskData.scan(replica, List.of(), LINEAGE);

        assertThat(found.position()).isEqualTo(new Position(7, 12));
        assertThat(found.cutoffVersion()).hasValue(12);
    }

    @Test
    void rejectsFullyQuarantinedReplicaAfterRestart() throws IOException {
        new QuarantineMarker(0, "its metadata belongs to another cluster").write(replica);

        assertThatThrownBy(() -> DiskData.scan(replica, List.of(), LINEAGE))
                .hasMessageContaining("belongs to another cluster");
    }

    @Test
    void endsBeforeGapBetweenChangelogAndLeaderLog() throws IOException {
        assertLoadsUpTo(13, leaderLog("20: 5|ACCESS(1)\n21: 5|ACCESS(1)\n"));
    }

    @Test
    void ignoresZerosAtTheEndOfTheChangelog() throws IOException {
        appendToChangelog("13: 5|ACC" + "\0".repeat(512 << 10));

        assertLoadsUpTo(13);
    }

    @Test
    void endsBeforeHoleEvenIfWhatFollowsLooksLikeTheNextEntry() throws IOException {
        appendToChangelog(HOLE + "13: 5|ACCESS(2)\n114: 5|ACCESS(1)\n");

        assertLoadsUpTo(13);
    }

    @Test
    void endsBeforeStaleDataOfAnotherFile() throws IOException {
        appendToChangelog("not a changelog\n3: 5|ACCESS(1)\n");

        assertLoadsUpTo(13);
    }

    @Test
    void endsBeforeEntryThatDiffersBetweenTheFiles() throws IOException {
        assertLoadsUpTo(12, leaderLog("12: 5|SESDEL(4)\n13: 5|ACCESS(1)\n"));
    }

    @Test
    void fillsHoleInTheLeaderLogFromTheChangelog() throws IOException {
        appendToChangelog("13: 5|ACCESS(1)\n14: 5|ACCESS(1)\n");

        assertLoadsUpTo(16, leaderLog("13: 5|ACC" + HOLE + "SS(1)\n15: 5|ACCESS(1)\n"));
    }

    @Test
    void offersTheEntriesBeforeTheDamageToOtherNodesAndLeavesTheFileUnchanged() throws IOException {
        appendToChangelog(HOLE + "\n20: 5|ACCESS(1)\n21: 5|ACC");
        byte[] before = Files.readAllBytes(replica.resolve("changelog.0.mfs"));

        var state = new ReplicaState.OnDisk(DiskData.scan(replica, List.of(), LINEAGE));

        assertThat(state.availableLog().readFrom(11))
                .map(ChangelogEntry::version)
                .containsExactly(11L, 12L);
        assertThat(replica.resolve("changelog.0.mfs")).hasBinaryContent(before);
    }

    @Test
    void prefersTheFsyncedCheckpointToANewerOneThatMayHaveHoles() throws IOException {
        saveCheckpointLikeMfsmaster(12);

        assertThat(DiskData.scan(replica, List.of(), LINEAGE)
                        .source()
                        .checkpoint()
                        .version())
                .isEqualTo(10);
    }

    @Test
    void usesTheFsyncedCheckpointIfTheNewerOneIsEmpty() throws IOException {
        saveCheckpointLikeMfsmaster(12);
        Files.write(replica.resolve("metadata.mfs.back"), new byte[0]);

        assertLoadsUpTo(13);
    }

    @Test
    void usesTheNewerCheckpointIfTheChangelogDoesNotReachIt() throws IOException {
        saveCheckpointLikeMfsmaster(50);

        assertLoadsUpTo(50);
    }

    @Test
    void fallsBackToTheFsyncedCheckpointAfterFailedBuild() throws IOException {
        saveCheckpointLikeMfsmaster(50);

        assertThat(DiskData.scan(replica, List.of(), LINEAGE).rescan().nextVersion())
                .isEqualTo(13);
    }

    @Test
    void rescanFindsLaterDamageAndKeepsTheCutoff() throws IOException {
        DiskData found = DiskData.scan(replica, List.of(), LINEAGE).truncatedAt(12, LINEAGE);
        Files.writeString(replica.resolve("changelog.0.mfs"), "10: 5|ACCESS(1)\n" + HOLE);

        assertThat(found.rescan())
                .returns(11L, DiskData::nextVersion)
                .returns(OptionalLong.of(12), DiskData::cutoffVersion);
    }

    /** With {@code BACK_META_KEEP_PREVIOUS = 0}, or after two saves, the previous checkpoint no longer has a name. */
    private void saveCheckpointLikeMfsmaster(long version) throws IOException {
        SyncedCheckpoint.update(replica);
        Files.delete(replica.resolve("metadata.mfs.back"));
        ArchiveFixtures.writeCheckpoint(replica.resolve("metadata.mfs.back"), version, 42);
    }

    private void appendToChangelog(String text) throws IOException {
        Files.writeString(replica.resolve("changelog.0.mfs"), text, StandardOpenOption.APPEND);
    }

    private Path leaderLog(String text) throws IOException {
        return Files.writeString(work.resolve("epoch-000007.mfs"), text);
    }

    /** Checks that the reported position is the one at which a replica can be built. */
    private void assertLoadsUpTo(long version, Path... leaderLogs) throws IOException {
        DiskData data = DiskData.scan(replica, List.of(leaderLogs), LINEAGE);

        assertThat(data.position()).isEqualTo(new Position(7, version));
        assertThat(ReplicaDirAssembler.assemble(
                                data.source(), work.resolve("new"), data.buildLimit(OptionalLong.empty()))
                        .nextVersion())
                .isEqualTo(version);
    }
}
