package org.mfsha.moosefs.takeover.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ProtocolException;
import org.mfsha.moosefs.wire.ReplyRecord;

final class ReplyRecordsTest {
    private final ReplyRecords records = new ReplyRecords();

    private static ReplyRecord recordOf(long version, int checksum) {
        return new ReplyRecord(version, 1, checksum, 3, Optional.of(new Packet(421, new byte[] {0, 0, 0, 3, 0})));
    }

    @Test
    void receiptOutlastsADuplicateOfItsRecordAndATransfer() throws ProtocolException {
        records.add(recordOf(10, 77));
        records.add(new ReplyRecord(10, 1, 0, 0, Optional.empty()));
        records.add(recordOf(10, 77));
        var other = new ReplyRecords();
        other.add(recordOf(10, 77));

        other.addAll(records.of(10, 1).getFirst().encode());

        assertThat(other.of(10, 1)).containsExactly(new ReplyRecord(10, 1, 77, 3, Optional.empty()));
    }

    @Test
    void recordOfALaterLeaderReplacesThatOfALostEntry() {
        records.add(recordOf(10, 77).received());
        records.add(recordOf(10, 78));

        assertThat(records.of(10, 1))
                .map(ReplyRecord::encode)
                .containsExactly(recordOf(10, 78).encode());
    }

    @Test
    void keepsOnlyTheLatestRecords() {
        LongStream.rangeClosed(0, ReplyRecords.CAPACITY).forEach(version -> records.add(recordOf(version, 1)));

        assertThat(records.snapshot()).hasSize(ReplyRecords.CAPACITY).doesNotContainKey(0L);
    }

    @Test
    void readsTheLocalMasterOnDemand() {
        records.includeLocalMaster(recordOf(10, 77)::encode);

        assertThat(records.of(10, 1)).hasSize(1);
        assertThat(records.of(9, 1)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "27, 4", "27, 53"})
    void rejectsWrongTypeOrLength(int offset, byte value) {
        byte[] message = recordOf(10, 77).encode();
        message[offset] = value;
        records.includeLocalMaster(() -> message);

        assertThatThrownBy(() -> records.addAll(message)).isInstanceOf(ProtocolException.class);
        assertThat(records.snapshot()).isEmpty();
    }
}
