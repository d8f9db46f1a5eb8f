package org.mfsha.core.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord.Reason;
import org.mfsha.core.history.Lineage.Relation;

final class LineageTest {
    private static final NodeId A = new NodeId("a");

    private static EpochRecord record(long epoch, long firstVersion) {
        return new EpochRecord(epoch, A, firstVersion, Reason.LEASE_LOST);
    }

    private static Lineage lineage(EpochRecord... records) {
        return new Lineage(List.of(records));
    }

    private final Lineage three = lineage(record(1, 10), record(4, 100), record(6, 150));

    @Test
    void logUpToFirstVersionOfNextEpochIsPrefix() {
        assertThat(three.relationOf(new Position(1, 100))).isEqualTo(new Relation.Prefix());
    }

    @Test
    void logBeyondFirstVersionOfNextEpochDivergesThere() {
        assertThat(three.relationOf(new Position(1, 101))).isEqualTo(new Relation.DivergesAt(100));
    }

    @Test
    void epochEndsAtLowestFirstVersionOfLaterEpochs() {
        Lineage shrinking = lineage(record(1, 10), record(4, 100), record(6, 90));
        assertThat(shrinking.relationOf(new Position(1, 95))).isEqualTo(new Relation.DivergesAt(90));
    }

    @Test
    void anyPositionInLatestEpochIsPrefix() {
        assertThat(three.relationOf(new Position(6, 1_000_000))).isEqualTo(new Relation.Prefix());
    }

    @Test
    void positionInUnknownEpochIsUnrelated() {
        assertThat(three.relationOf(new Position(5, 1))).isEqualTo(new Relation.Unrelated());
        assertThat(three.relationOf(Position.NONE)).isEqualTo(new Relation.Unrelated());
    }

    @Test
    void mapsPositionInSkippedEpochToPrecedingEpoch() {
        assertThat(three.withKnownEpoch(new Position(5, 150))).isEqualTo(new Position(4, 150));
        assertThat(three.withKnownEpoch(new Position(4, 150))).isEqualTo(new Position(4, 150));
    }

    @Test
    void doesNotMapPositionPastNextEpochsStartOrOutsideLineage() {
        assertThat(three.withKnownEpoch(new Position(5, 151))).isEqualTo(new Position(5, 151));
        assertThat(three.withKnownEpoch(new Position(7, 100))).isEqualTo(new Position(7, 100));
        assertThat(lineage(record(4, 100)).withKnownEpoch(new Position(3, 100))).isEqualTo(new Position(3, 100));
    }

    @Test
    void epochBumpDoesNotEndLog() {
        Lineage bumped = lineage(record(1, 10), record(2, EpochRecord.SAME_LOG));
        assertThat(bumped.relationOf(new Position(1, 5_000))).isEqualTo(new Relation.Prefix());
    }

    @Test
    void beforeLatestLogDropsAllEpochsOfLatestLog() {
        Lineage bumped = lineage(
                record(1, 10), record(4, 100), record(5, EpochRecord.SAME_LOG), record(6, EpochRecord.SAME_LOG));
        assertThat(bumped.beforeLatestLog()).isEqualTo(lineage(record(1, 10)));
        assertThat(three.beforeLatestLog()).isEqualTo(three.withoutLast());
        assertThat(Lineage.EMPTY.beforeLatestLog()).isEqualTo(Lineage.EMPTY);
    }

    @Test
    void firstLogRemainsFirstAfterEpochBump() {
        assertThat(lineage(record(4, 100)).isFirstLog()).isTrue();
        assertThat(lineage(record(4, 100), record(5, EpochRecord.SAME_LOG)).isFirstLog())
                .isTrue();
        assertThat(three.isFirstLog()).isFalse();
        assertThat(Lineage.EMPTY.isFirstLog()).isFalse();
    }

    @Test
    void possiblyTruncatedLineageIsNotFirstLog() {
        Lineage longest = LongStream.range(2, 17)
                .mapToObj(epoch -> record(epoch, EpochRecord.SAME_LOG))
                .reduce(lineage(record(1, 10)), Lineage::followedBy, (_, last) -> last);
        assertThat(longest.isFirstLog()).isFalse();
    }

    @Test
    void newLogEndsBothOriginalAndBumpedEpoch() {
        Lineage continued = lineage(record(1, 10), record(2, EpochRecord.SAME_LOG), record(3, 50));
        assertThat(continued.relationOf(new Position(1, 51))).isEqualTo(new Relation.DivergesAt(50));
        assertThat(continued.relationOf(new Position(2, 51))).isEqualTo(new Relation.DivergesAt(50));
    }

    @Test
    void normalisesPositionToLatestEpochOfSameLog() {
        Lineage chain =
                lineage(record(1, 10), record(2, EpochRecord.SAME_LOG), record(3, EpochRecord.SAME_LOG), record(4, 70));
        assertThat(chain.normalise(new Position(1, 60))).isEqualTo(new Position(3, 60));
        assertThat(chain.normalise(new Position(4, 80))).isEqualTo(new Position(4, 80));
    }

    @Test
    void keepsOnlyLatestRecords() {
        Lineage many = LongStream.rangeClosed(1, 70)
                .mapToObj(epoch -> record(epoch, epoch))
                .reduce(Lineage.EMPTY, Lineage::followedBy, (first, _) -> first);
        assertThat(many.records()).hasSize(48);
        assertThat(many.epoch()).isEqualTo(70);
        assertThat(many.contains(22)).isFalse();
    }

    @Test
    void bumpedEpochHasFirstVersionOfPrecedingEpoch() {
        Lineage continued = lineage(record(1, 10), record(2, EpochRecord.SAME_LOG), record(3, 50));
        assertThat(continued.firstVersionOf(2)).isEqualTo(10);
        assertThat(continued.firstVersionOf(3)).isEqualTo(50);
        assertThat(lineage(record(2, EpochRecord.SAME_LOG)).firstVersionOf(2)).isZero();
    }

    @Test
    void rejectsEpochsThatDoNotIncrease() {
        assertThatThrownBy(() -> lineage(record(2, 1), record(2, 1))).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void upToTruncatesAfterKnownEpochAndIsEmptyForUnknownEpoch() {
        assertThat(three.upTo(4).epoch()).isEqualTo(4);
        assertThat(three.upTo(5)).isEqualTo(Lineage.EMPTY);
    }

    @Test
    void fetchedUpToOmitsLaterEpochsWithoutFetchedEntries() {
        long next = three.firstVersionOf(three.epoch());
        long before = three.withoutLast().epoch();
        assertThat(three.fetchedUpTo(new Position(before, next)).epoch()).isEqualTo(before);
        assertThat(three.fetchedUpTo(new Position(before, next + 1))).isEqualTo(three);
        assertThat(three.fetchedUpTo(new Position(before + 1_000, next))).isEqualTo(three);
    }

    @Test
    void ordersPositionsByEpochThenVersion() {
        assertThat(new Position(1, 900).isBehind(new Position(2, 5))).isTrue();
        assertThat(new Position(2, 5).isBehind(new Position(2, 5))).isFalse();
        assertThat(new Position(2, 4).isBehind(new Position(2, 5))).isTrue();
    }
}
