package org.mfsha.agent.standby.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.node.storage.QuarantineMarker;
import org.mfsha.node.storage.ReplicaDirStore;
import org.mfsha.node.storage.TestOwnership;

final class EpochUndoTest {
    private static final Lineage BEFORE =
            new Lineage(List.of(new EpochRecord(7, new NodeId("b"), 1, EpochRecord.Reason.FIRST_START)));
    private static final Lineage FAILED =
            BEFORE.followedBy(new EpochRecord(8, new NodeId("a"), 20, EpochRecord.Reason.LEASE_LOST));
    private static final QuarantineMarker MARKER = new QuarantineMarker(20, "the takeover failed");

    @Test
    void retriesUndoUntilDiskWriteSucceeds(@TempDir Path root) throws Exception {
        var store = new ReplicaDirStore(root, TestOwnership.of(root));
        Path replica = Files.createDirectories(store.nextReplicaDir());
        store.saveLineage(replica, FAILED);
        Path blockingDirectory =
                Files.createDirectories(replica.resolve("mfsha.quarantine").resolve("full"));
        var undo = new EpochUndo(store);

        undo.add(replica, MARKER, BEFORE);
        assertThat(store.lineage(replica)).isEqualTo(FAILED);

        Files.delete(blockingDirectory);
        Files.delete(blockingDirectory.getParent());
        undo.writePending();

        assertThat(store.lineage(replica)).isEqualTo(BEFORE);
        assertThat(QuarantineMarker.read(replica)).contains(MARKER);
    }
}
