package org.mfsha.moosefs.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.EOFException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class PacketChannelTest {
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(50);

    @Test
    void resumesPartiallyReceivedPacketAfterTimeout() throws Exception {
        CountDownLatch sendRest = new CountDownLatch(1);
        try (FakeMaster master = new FakeMaster((_, out) -> {
                    out.writeInt(10);
                    out.writeInt(4);
                    out.writeShort(1);
                    out.flush();
                    sendRest.await();
                    out.writeShort(2);
                    Thread.sleep(LONG_TIMEOUT);
                });
                PacketChannel channel = PacketChannel.connect(master.address(), LONG_TIMEOUT, 100)) {
            assertThat(channel.receive(SHORT_TIMEOUT)).isEmpty();
            sendRest.countDown();
            Packet packet = channel.receive(LONG_TIMEOUT).orElseThrow();
            assertThat(packet.type()).isEqualTo(10);
            assertThat(packet.payload()).containsExactly(0, 1, 0, 2);
        }
    }

    @Test
    void rejectsOversizedPacketBeforeAllocatingMemory() throws Exception {
        try (FakeMaster master = new FakeMaster((_, out) -> {
                    out.writeInt(51);
                    out.writeInt(0xffff_ffff);
                    Thread.sleep(LONG_TIMEOUT);
                });
                PacketChannel channel = PacketChannel.connect(master.address(), LONG_TIMEOUT, 1_500_000)) {
            assertThatThrownBy(() -> channel.receive(LONG_TIMEOUT))
                    .isInstanceOf(ProtocolException.class)
                    .hasMessageContaining("type 51")
                    .hasMessageContaining("4294967295");
        }
    }

    @Test
    void throwsEofWhenPeerClosesConnection() throws Exception {
        try (FakeMaster master = new FakeMaster((_, _) -> {});
                PacketChannel channel = PacketChannel.connect(master.address(), LONG_TIMEOUT, 100)) {
            assertThatThrownBy(() -> channel.receive(LONG_TIMEOUT)).isInstanceOf(EOFException.class);
        }
    }

    @Test
    void expectSkipsNopsAndTimesOut() throws Exception {
        try (FakeMaster master = new FakeMaster((_, out) -> {
                    FakeMaster.writePacket(out, Packet.NOP, new byte[0]);
                    Thread.sleep(LONG_TIMEOUT);
                });
                PacketChannel channel = PacketChannel.connect(master.address(), LONG_TIMEOUT, 100)) {
            assertThatThrownBy(() -> channel.expect(11, SHORT_TIMEOUT)).isInstanceOf(SocketTimeoutException.class);
        }
    }
}
