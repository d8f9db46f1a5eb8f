package org.mfsha.agent.cluster.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;

final class LineageCodecTest {
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final DataOutputStream out = new DataOutputStream(bytes);

    @Test
    void randomLineagesRoundTrip() throws IOException {
        var random = new RandomPeerMessages(7);
        for (int round = 0; round < 200; round++) {
            Lineage lineage = random.lineage();
            bytes.reset();
            LineageCodec.write(out, lineage);
            assertThat(read()).isEqualTo(lineage);
        }
    }

    @Test
    void everyReasonRoundTrips() throws IOException {
        for (EpochRecord.Reason reason : EpochRecord.Reason.values()) {
            var lineage = Lineage.EMPTY.followedBy(new EpochRecord(1, new NodeId("a"), 2, reason));
            bytes.reset();
            LineageCodec.write(out, lineage);
            assertThat(read()).isEqualTo(lineage);
        }
    }

    @Test
    void rejectsNonIncreasingEpochs() throws IOException {
        out.writeByte(2);
        writeRecord(5, "a", 1, 1);
        writeRecord(5, "b", 2, 1);

        assertRejected("must be strictly increasing");
    }

    @Test
    void rejectsInvalidNodeName() throws IOException {
        out.writeByte(1);
        writeRecord(5, "no such name", 1, 1);

        assertRejected("no such name");
    }

    @Test
    void rejectsNegativeEpoch() throws IOException {
        out.writeByte(1);
        writeRecord(-5, "a", 1, 1);

        assertRejected("-5");
    }

    @Test
    void rejectsUnknownReasonCode() throws IOException {
        out.writeByte(1);
        writeRecord(5, "a", 1, 200);

        assertRejected("unknown reason code 200");
    }

    private void writeRecord(long epoch, String leader, long first, int reason) throws IOException {
        out.writeLong(epoch);
        out.writeUTF(leader);
        out.writeLong(first);
        out.writeByte(reason);
    }

    private void assertRejected(String expectedMessage) {
        assertThatThrownBy(this::read).isInstanceOf(IOException.class).hasMessageContaining(expectedMessage);
    }

    private Lineage read() throws IOException {
        return LineageCodec.read(new DataInputStream(new ByteArrayInputStream(bytes.toByteArray())));
    }
}
