package org.mfsha.agent.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.store.EvidenceNote;
import org.mfsha.agent.store.ImageStore;
import org.mfsha.agent.store.Ownership;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;

final class EpochRollbackTest {
    private static final Lineage BEFORE =
            new Lineage(List.of(new EpochRecord(7, new NodeId("b"), 1, EpochRecord.Reason.FIRST_START)));
    private static final Lineage FAILED =
            BEFORE.followedBy(new EpochRecord(8, new NodeId("a"), 20, EpochRecord.Reason.LEASE_LOST));
    private static final EvidenceNote NOTE = new EvidenceNote(20, "it could not serve");

    @Test
    void anEpochIsTakenBackAsSoonAsTheDiskAllowsIt(@TempDir Path root) throws Exception {
        var store = new ImageStore(root, Ownership.of("daemon", "daemon"));
        Path image = Files.createDirectories(store.freshImageDirectory());
        store.saveLineage(image, FAILED);
        Path inTheWay = Files.createDirectories(image.resolve("mfsha.evidence").resolve("full"));
        var rollback = new EpochRollback(store);

        rollback.add(image, NOTE, BEFORE);
        assertThat(store.lineage(image)).isEqualTo(FAILED);

        Files.delete(inTheWay);
        Files.delete(inTheWay.getParent());
        rollback.settle();

        assertThat(store.lineage(image)).isEqualTo(BEFORE);
        assertThat(EvidenceNote.of(image)).contains(NOTE);
    }

    @Test
    void unexpectedFailureBehindTheOpenGatePreventsTheRollback() {
        var unexpected = new IllegalStateException();

        assertThatThrownBy(() -> Leading.rethrowIfPossiblyServed(unexpected, true))
                .isSameAs(unexpected);
        assertThatNoException().isThrownBy(() -> Leading.rethrowIfPossiblyServed(unexpected, false));
        assertThatNoException().isThrownBy(() -> Leading.rethrowIfPossiblyServed(new IOException(), true));
    }
}
