package org.mfsha.moosefs.recovery.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ProtocolException;

final class FramerTest implements Framer.Sink {
    private final Framer framer = new Framer(100_000, this);
    private final ByteBuffer output = ByteBuffer.allocate(200_000);
    private final List<String> events = new ArrayList<>();

    @Override
    public void message(Packet packet) {
        events.add("message " + packet.type());
        output.putInt(packet.type()).putInt(packet.payload().length).put(packet.payload());
    }

    @Override
    public void streamStarts(int type, int id) {
        events.add("start " + type + " " + id);
    }

    @Override
    public void streamBytes(ByteBuffer bytes) {
        output.put(bytes);
    }

    @Override
    public void streamEnds(int id) {
        events.add("end " + id);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 7, 9, 4_096, 200_000})
    void reproducesTheInputWhereverItIsSplit(int fragmentBytes) throws Exception {
        var input = ByteBuffer.allocate(200_000);
        new Random(1).nextBytes(input.array());
        int[] lengths = {0, 13, Framer.MAX_BUFFERED_BYTES, Framer.MAX_BUFFERED_BYTES + 1, 100_000, 0};
        for (int type = 0; type < lengths.length; type++) {
            int start = input.putInt(type).putInt(lengths[type]).position();
            input.putInt(start, 40 + type).position(start + lengths[type]);
        }
        input.flip();

        for (int offset = 0; offset < input.limit(); offset += fragmentBytes) {
            framer.feed(input.slice(offset, Math.min(fragmentBytes, input.limit() - offset)));
            assertThat(framer.bufferedBytes()).isLessThanOrEqualTo(Framer.MAX_BUFFERED_BYTES);
        }

        assertThat(output.flip()).isEqualTo(input);
        assertThat(events)
                .containsExactly(
                        "message 0",
                        "message 1",
                        "message 2",
                        "start 3 43",
                        "end 43",
                        "start 4 44",
                        "end 44",
                        "message 5");
    }

    @ParameterizedTest
    @ValueSource(ints = {100_001, -1})
    void rejectsAnOversizedMessageFromItsHeader(int length) {
        assertThatThrownBy(() -> framer.feed(
                        ByteBuffer.allocate(8).putInt(406).putInt(length).flip()))
                .isInstanceOf(ProtocolException.class)
                .hasMessageContainingAll("type 406", Integer.toUnsignedString(length), "100000");
    }
}
