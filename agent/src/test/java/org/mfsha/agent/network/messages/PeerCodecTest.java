package org.mfsha.agent.network.messages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.mfsha.agent.network.messages.PeerMessage.ElectionMessage;
import org.mfsha.agent.network.messages.PeerMessage.Flag;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Message;
import org.mfsha.node.status.ProblemId;

final class PeerCodecTest {
    private static final int ROUNDS = 300;
    private static final PeerMessage DENIAL = new ElectionMessage(-1, new Message.LeaseDenied(1, 2));

    /** A message as one release defines it. */
    record Earlier(long epoch, List<Earlier.Part> parts) {
        record Part(String name) {}
    }

    /** The same message in the next release, with a new field at each level. */
    record Later(long epoch, List<Later.Part> parts, Optional<Position> added) {
        record Part(String name, Optional<List<Long>> added) {}
    }

    static List<Class<?>> types() {
        return MessageTypes.roots();
    }

    @ParameterizedTest
    @MethodSource("types")
    <M> void everyMessageRoundTrips(Class<M> type) throws IOException {
        var messages = new RandomMessages(1);
        for (int round = 0; round < ROUNDS; round++) {
            M message = messages.of(type);

            assertThat(PeerCodec.decode(type, PeerCodec.encode(type, message)))
                    .usingRecursiveComparison()
                    .isEqualTo(message);
        }
    }

    @Test
    void earlierReleaseIgnoresNewFields() throws IOException {
        var part = new Later.Part("m1", Optional.of(List.of(1L, 2L)));
        var sent = new Later(7, List.of(part, part), Optional.of(new Position(3, 4)));

        assertThat(PeerCodec.decode(Earlier.class, PeerCodec.encode(Later.class, sent)))
                .isEqualTo(new Earlier(7, List.of(new Earlier.Part("m1"), new Earlier.Part("m1"))));
    }

    @Test
    void laterReleaseReadsMissingFieldsAsEmpty() throws IOException {
        var sent = new Earlier(7, List.of(new Earlier.Part("m1")));

        assertThat(PeerCodec.decode(Later.class, PeerCodec.encode(Earlier.class, sent)))
                .isEqualTo(new Later(7, List.of(new Later.Part("m1", Optional.empty())), Optional.empty()));
    }

    @Test
    void rejectsMessageWithoutRequiredField() {
        record One(long first) {}
        record Two(long first, long second) {}

        assertThatThrownBy(() -> PeerCodec.decode(Two.class, PeerCodec.encode(One.class, new One(1))))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("second is missing");
    }

    @Test
    void rejectsValueThatTheRecordRefuses() {
        record Unchecked(long epoch, long version) {}
        byte[] negative = PeerCodec.encode(Unchecked.class, new Unchecked(-1, 1));

        assertThatThrownBy(() -> PeerCodec.decode(Position.class, negative))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("invalid Position");
    }

    @Test
    void errorDoesNotQuoteTheMessage() {
        record Text(String value) {}
        record Count(long value) {}

        assertThatThrownBy(() -> PeerCodec.decode(Count.class, PeerCodec.encode(Text.class, new Text("password"))))
                .hasMessageContaining("value is missing or invalid")
                .hasMessageNotContaining("password");
    }

    @Test
    void replacesHalfOfASurrogatePair() throws IOException {
        record Text(String value) {}
        byte[] sent = PeerCodec.encode(Text.class, new Text("a" + Character.MIN_HIGH_SURROGATE));

        assertThat(PeerCodec.decode(Text.class, sent)).isEqualTo(new Text("a\ufffd"));
    }

    @Test
    void readsUnknownProblemId() throws IOException {
        byte[] sent = PeerCodec.encode(Flag.class, new Flag("m1", ProblemId.COLD_START));

        assertThat(PeerCodec.decode(Flag.class, replace(sent, "cold-start", "later-name")))
                .isEqualTo(new Flag("m1", ProblemId.AGENT_OUTDATED));
    }

    @Test
    void rejectsUnknownMessageType() {
        assertThatThrownBy(() -> PeerCodec.decode(replace(PeerCodec.encode(DENIAL), "LeaseDenied", "LeaseLapsed")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("unknown message type LeaseLapsed");
    }

    private static byte[] replace(byte[] message, String text, String other) {
        return new String(message, StandardCharsets.ISO_8859_1)
                .replace(text, other)
                .getBytes(StandardCharsets.ISO_8859_1);
    }

    @Test
    void rejectsOtherProtocolVersion() {
        byte[] bytes = PeerCodec.encode(DENIAL);
        bytes[0] = 99;

        assertThatThrownBy(() -> PeerCodec.decode(bytes))
                .isInstanceOf(PeerCodec.OtherVersionException.class)
                .hasMessageContaining("version 99");
    }

    @Test
    void rejectsDatagramTruncatedAtAnyOffset() {
        var messages = new RandomMessages(2);
        for (int round = 0; round < 30; round++) {
            PeerMessage message = messages.of(PeerMessage.class);
            byte[] bytes = PeerCodec.encode(message);
            for (int length = 0; length < bytes.length; length++) {
                byte[] truncated = Arrays.copyOf(bytes, length);
                assertThatThrownBy(() -> PeerCodec.decode(truncated))
                        .as("%d bytes of %s", length, message)
                        .isInstanceOf(IOException.class);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("types")
    <M> void corruptedMessageCausesOnlyIoException(Class<M> type) {
        var random = new Random(3);
        var messages = new RandomMessages(3);
        for (int round = 0; round < ROUNDS; round++) {
            byte[] bytes = PeerCodec.encode(type, messages.of(type));
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            try {
                PeerCodec.decode(type, bytes);
            } catch (IOException _) {
                // Rejecting the input is a valid outcome.
            }
        }
    }
}
