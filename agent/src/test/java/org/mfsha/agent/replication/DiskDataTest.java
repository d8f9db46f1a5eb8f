package org.mfsha.agent.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.backup.archive.ArchiveFixtures;
import org.mfsha.agent.storage.QuarantineMarker;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;

final class DiskDataTest {
    private static final Lineage LINEAGE =
            new Lineage(List.of(new EpochRecord(7, new NodeId("m1"), 1, EpochRecord.Reason.FIRST_START)));

    @TempDir
    private Path replica;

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
}
