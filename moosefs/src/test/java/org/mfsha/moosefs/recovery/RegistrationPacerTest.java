package org.mfsha.moosefs.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.recovery.RegistrationPacer.Demand;
import org.mfsha.moosefs.wire.MooseVersion;

/** Tests {@link RegistrationPacer} on virtual time, alone and with a model of mfsmaster's loop. */
final class RegistrationPacerTest {
    private static final long MILLISECOND = 1_000_000;
    private static final int PACKET_BYTES = 12_009;

    /** Sequence numbers wrap around within the first packet. */
    private final int start = Math.subtractExact(Integer.MAX_VALUE, 100);

    private final List<Integer> released = new ArrayList<>();
    private long now = Long.MAX_VALUE - 10 * MILLISECOND;
    private final RegistrationPacer pacer = new RegistrationPacer(released::add, now);

    private static ByteBuffer message(int type, int payloadBytes, int firstByte) {
        return ByteBuffer.allocate(9).putInt(0, type).putInt(4, payloadBytes).put(8, (byte) firstByte);
    }

    private void sendsChunks(int id, long connection) {
        pacer.offer(id, connection, start, PACKET_BYTES, message(100, PACKET_BYTES - 8, 61), now);
    }

    private Demand busy() {
        return new Demand(OptionalLong.of(now), false);
    }

    private void holdFirstPacket() {
        now += RegistrationPacer.MIN_TURN;
        sendsChunks(1, 1);
        assertThat(pacer.advance(busy(), now)).isPresent();
        assertThat(released).isEmpty();
    }

    /** Returns the share of ten seconds in which a master that needs 0.7 ms for a packet registers chunks. */
    private double registrationShare(int chunkservers, Supplier<Demand> demand) {
        IntStream.range(0, chunkservers).forEach(server -> sendsChunks(server, server));
        List<Integer> iteration = List.of();
        int remaining = 0;
        int busy = 0;
        for (int step = 0; step < 100_000; step++, now += MILLISECOND / 10) {
            if (remaining == 0) {
                iteration.forEach(server -> sendsChunks(server, server));
            }
            var _ = pacer.advance(demand.get(), now);
            if (remaining == 0) {
                iteration = List.copyOf(released);
                released.clear();
                remaining = 7 * iteration.size();
            }
            if (remaining > 0) {
                remaining--;
                busy++;
            }
        }
        return busy / 100_000.0;
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4, 16, 40, 80})
    void busyClientsLeaveAQuarterOfTheTimeToRegistration(int chunkservers) {
        assertThat(registrationShare(chunkservers, this::busy)).isBetween(0.245, 0.27);
    }

    @Test
    void runsAtFullSpeedWithoutClients() {
        assertThat(registrationShare(16, () -> Demand.NONE)).isOne();
        assertThat(pacer.heldTotal()).isZero();
    }

    @Test
    void runsAtFullSpeedWhileARequestWaitsForTheEnd() {
        assertThat(registrationShare(16, () -> new Demand(OptionalLong.of(now), true)))
                .isOne();
    }

    @Test
    void resumesWhenClientsFallSilent() {
        holdFirstPacket();
        assertThat(pacer.advance(busy(), now + RegistrationPacer.IDLE_TIMEOUT - 1))
                .contains(Duration.ofNanos(1));
        assertThat(pacer.advance(busy(), now + RegistrationPacer.IDLE_TIMEOUT)).isEmpty();
        assertThat(released).containsExactly(1);
    }

    @Test
    void holdIsBoundedAfterALongTurn() {
        now += 5000 * MILLISECOND;
        holdFirstPacket();
        now += RegistrationPacer.MAX_HOLD;
        assertThat(pacer.advance(busy(), now)).isEmpty();
        assertThat(released).containsExactly(1);
    }

    @Test
    void replyToACommandReleasesOnlyItsConnectionAndKeepsTheOrder() {
        holdFirstPacket();
        sendsChunks(2, 2);
        pacer.offer(3, 1, start + PACKET_BYTES - 425, 425, message(7, 7, 7), now); // A retransmission.
        pacer.offer(4, 1, start + PACKET_BYTES, 14, message(103, 6, 0), now);
        assertThat(released).isEmpty();

        pacer.offer(5, 1, start + PACKET_BYTES + 14, 17, message(111, 9, 0), now);
        assertThat(released).containsExactly(1, 3, 4, 5);
    }

    @Test
    void holdsNothingButChunkLists() {
        now += RegistrationPacer.MIN_TURN;
        pacer.offer(1, 1, start, 9, message(100, 1, 62), now);
        pacer.offer(2, 2, start, 17, message(111, 9, 61), now);
        pacer.offer(3, 3, start, 3, ByteBuffer.allocate(3), now);
        pacer.offer(4, 4, start, PACKET_BYTES + 17, message(100, PACKET_BYTES - 8, 61), now);
        assertThat(released).containsExactly(1, 2, 3, 4);
    }

    @Test
    void floodEndsTheHold() {
        holdFirstPacket();
        IntStream.rangeClosed(2, RegistrationPacer.MAX_SEGMENTS).forEach(id -> sendsChunks(id, 1));
        assertThat(pacer.advance(busy(), now)).isEmpty();
        assertThat(released).hasSize(RegistrationPacer.MAX_SEGMENTS);
    }

    @Test
    void isNotUsedWithMooseFs3OrFewChunksOrAfterTheLossOfAChunkserver() {
        assertThat(RegistrationPacer.isUseful(new MooseVersion(4, 57, 5), 10_000_000))
                .isTrue();
        assertThat(RegistrationPacer.isUseful(new MooseVersion(3, 0, 117), 10_000_000))
                .isFalse();
        assertThat(RegistrationPacer.isUseful(new MooseVersion(4, 57, 5), 1000)).isFalse();
        int connected = Scenario.REGISTERING.chunkserversConnected();
        assertThat(RegistrationPacer.hasLostChunkserver(Scenario.REGISTERING, connected))
                .isFalse();
        assertThat(RegistrationPacer.hasLostChunkserver(Scenario.REGISTERING, connected + 1))
                .isTrue();
    }
}
