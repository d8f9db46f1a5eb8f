package org.mfsha.moosefs.recovery.registration;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.recovery.Scenario;
import org.mfsha.moosefs.recovery.registration.RegistrationPacer.Demand;
import org.mfsha.moosefs.wire.MooseVersion;

/** Tests {@link RegistrationPacer} on virtual time, alone and with a model of mfsmaster's loop. */
final class RegistrationPacerTest {
    private static final long MILLISECOND = 1_000_000;

    /** The chunkservers whose replies are held, and those that may send their next packet. */
    private final List<Integer> stopped = new ArrayList<>();

    private final List<Integer> released = new ArrayList<>();
    private long turnEnd;
    private long now = Long.MAX_VALUE - 10 * MILLISECOND;
    private final RegistrationPacer pacer = new RegistrationPacer(this::startTurn, now);

    private void startTurn(long end) {
        turnEnd = end;
        released.addAll(stopped);
        stopped.clear();
    }

    /** Does what the interposer does when mfsmaster replies to a chunkserver's packet. */
    private void replyTo(int server) {
        if (now - turnEnd < 0) {
            released.add(server);
        } else {
            stopped.add(server);
            pacer.onStopped(server, turnEnd, now);
        }
    }

    private Demand busy() {
        return new Demand(OptionalLong.of(now), false);
    }

    private void holdFirstPacket() {
        now += RegistrationPacer.MIN_TURN;
        replyTo(1);
        assertThat(pacer.advance(busy(), now)).isPresent();
        assertThat(released).isEmpty();
    }

    /** Returns the share of ten seconds in which a master that needs 0.7 ms for a packet registers chunks. */
    private double registrationShare(int chunkservers, Supplier<Demand> demand) {
        IntStream.range(0, chunkservers).forEach(this::replyTo);
        List<Integer> iteration = List.of();
        int remaining = 0;
        int busy = 0;
        for (int step = 0; step < 100_000; step++, now += MILLISECOND / 10) {
            if (remaining == 0) {
                iteration.forEach(this::replyTo);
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
    void ignoresALateReportOfAReplyThatTheCurrentTurnHasReleased() {
        long earlierEnd = turnEnd;
        holdFirstPacket();
        assertThat(pacer.advance(Demand.NONE, now)).isEmpty();
        now += MILLISECOND;

        pacer.onStopped(2, earlierEnd, now);

        assertThat(pacer.advance(busy(), now)).isEmpty();
        assertThat(pacer.turn()).isOne();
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
