package org.mfsha.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.EpochRecord.Reason;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;

final class AcknowledgedPositionTest {
    private static final Lineage LINEAGE = new Lineage(List.of(
            new EpochRecord(1, new NodeId("a"), 10, Reason.FIRST_START),
            new EpochRecord(2, new NodeId("a"), EpochRecord.SAME_LOG, Reason.EPOCH_BUMP),
            new EpochRecord(3, new NodeId("b"), 95, Reason.LEASE_LOST)));
    private static final AcknowledgedPosition ACKNOWLEDGED = new AcknowledgedPosition(new Position(1, 100));

    @ParameterizedTest
    @CsvSource({"1, 99, true", "1, 100, false", "2, 99, true", "2, 100, false", "3, 95, false"})
    void entriesAreMissingUntilTheLogHasThemOrBelongsToAnotherLeader(long epoch, long version, boolean missing) {
        assertThat(ACKNOWLEDGED.isMissingFrom(new Position(epoch, version), LINEAGE))
                .isEqualTo(missing);
    }

    @Test
    void doesNotDecreaseWithinOneLog() {
        assertThat(ACKNOWLEDGED.including(new Position(2, 90), LINEAGE)).isEqualTo(ACKNOWLEDGED);
        assertThat(ACKNOWLEDGED.including(new Position(3, 96), LINEAGE).end()).isEqualTo(new Position(3, 96));
    }
}
