package org.mfsha.agent.leader.connections;

import static java.time.Duration.ZERO;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.network.messages.ClientConnection;

final class MountStallTest {
    private final MountStall stall = new MountStall();

    private static List<ClientConnection> from(int... ports) {
        return IntStream.of(ports)
                .mapToObj(port -> new ClientConnection(new InetSocketAddress("10.0.0.1", port), 9421))
                .toList();
    }

    @BeforeEach
    void serveTwoMounts() {
        assertThat(stall.update(ZERO, from(1, 2))).isZero();
    }

    @Test
    void hangIsNoOutageUntilAMountMayHaveGivenUpItsConnection() {
        assertThat(stall.update(ofSeconds(6), from(2, 1))).isZero();
        assertThat(stall.update(ofSeconds(7), from(1, 2))).hasSeconds(7);
    }

    @Test
    void wholeHangIsAnOutageOnceAMountHasLeft() {
        assertThat(stall.update(ofSeconds(2), from(1))).hasSeconds(2);
    }

    @Test
    void wholeHangIsAnOutageOnceAMountHasTriedToConnect() {
        assertThat(stall.update(ofSeconds(2), from(1, 2, 3))).hasSeconds(2);
        assertThat(stall.update(ofSeconds(3), from(1, 2))).hasSeconds(3);

        assertThat(stall.update(ZERO, from(1, 4))).isZero();
        assertThat(stall.update(ofSeconds(2), from(1, 4))).isZero();
    }
}
