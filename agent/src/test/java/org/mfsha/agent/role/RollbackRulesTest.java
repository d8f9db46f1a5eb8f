package org.mfsha.agent.role;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mfsha.node.archive.ArchiveFixtures.METADATA_ID;
import static org.mfsha.node.archive.ArchiveFixtures.catalogue;
import static org.mfsha.node.archive.ArchiveFixtures.lineage;
import static org.mfsha.node.archive.ArchiveFixtures.segment;

import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.core.history.RollbackVersion;
import org.mfsha.node.archive.Catalogue;
import org.mfsha.node.status.TakeoverRecord;
import org.mfsha.node.status.TakeoverRecords;

final class RollbackRulesTest {
    /** The second epoch starts at version 20, so the entries 20 to 24 of the first were lost. */
    private static final Catalogue COMPLETE =
            catalogue(lineage(10, 20), segment(1, 10, 10), segment(1, 10, 25), segment(2, 20, 30));

    @Test
    void startsOnlyOnServingLeaderOfClusterThatIsNotPaused() throws Exception {
        assertThat(RollbackRules.requireServing(Optional.of("master"), false)).isEqualTo("master");
        assertThatThrownBy(() -> RollbackRules.requireServing(Optional.of("master"), true))
                .hasMessageContaining("paused");
        assertThatThrownBy(() -> RollbackRules.requireServing(Optional.empty(), false))
                .hasMessageContaining("not serving");
    }

    @Test
    void restoresFromTimelineOfRequestedEpoch() throws IOException {
        assertThat(RollbackRules.source(COMPLETE, 2, METADATA_ID, 30).end()).isEqualTo(30);
        assertThat(RollbackRules.source(COMPLETE, 1, METADATA_ID, 30).end()).isEqualTo(25);
    }

    @Test
    void refusesFilesOfAnotherFileSystem() {
        assertThatThrownBy(() -> RollbackRules.source(COMPLETE, 2, METADATA_ID + 1, 30))
                .hasMessageContaining("another file system");
    }

    @Test
    void refusesIfLastServedEntryIsMissing() {
        assertThatThrownBy(() -> RollbackRules.source(COMPLETE, 1, METADATA_ID, 31))
                .hasMessageContaining("from version 30 to 31");
    }

    @Test
    void refusesIfGapWouldPreventTheUndo() {
        Catalogue gap = catalogue(lineage(10), segment(1, 10, 10), segment(1, 10, 15), segment(1, 20, 30));

        assertThatThrownBy(() -> RollbackRules.source(gap, 1, METADATA_ID, 30))
                .hasMessageContaining("from version 15 to 30");
    }

    @Test
    void gapOfEarlierRollbackDoesNotPreventItsUndo() throws IOException {
        long restored = RollbackVersion.after(20);
        Catalogue rolledBack = catalogue(
                lineage(10, restored),
                segment(1, 10, 10),
                segment(1, 10, 20),
                segment(1, restored, restored),
                segment(2, restored, restored + 5));

        assertThat(RollbackRules.source(rolledBack, 2, METADATA_ID, restored + 5)
                        .checkpointFor(20))
                .isPresent();
    }

    @Test
    void succeedsOnlyIfRestoredMetadataIsServed() throws IOException {
        assertThat(RollbackRules.conclude(takeover(TakeoverRecord.ROLLBACK), 30))
                .isEqualTo(
                        "m1 serves the restored metadata in epoch 3. To undo this, run: mfsha rollback --version 30");
        assertThatThrownBy(() -> RollbackRules.conclude(takeover("forced"), 30))
                .hasMessageContaining("was not rolled back");
        assertThatThrownBy(() -> RollbackRules.conclude(Optional.empty(), 30))
                .hasMessageContaining("no node has become the leader");
    }

    private static Optional<TakeoverRecord> takeover(String reason) {
        return Optional.of(TakeoverRecords.of(3, "m1", Optional.of("m1"), reason, false));
    }
}
