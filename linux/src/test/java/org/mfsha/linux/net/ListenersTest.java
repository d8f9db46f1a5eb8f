package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ListenersTest {
    private static final long SELF = ProcessHandle.current().pid();

    @Test
    void identifiesProcessThatOwnsTcpListenerOrUdpSocket() throws Exception {
        int releasedPort;
        try (ServerSocket stream = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                DatagramSocket datagrams = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            releasedPort = stream.getLocalPort();
            assertThat(Listeners.on(Set.of(stream.getLocalPort(), datagrams.getLocalPort())))
                    .hasSize(2)
                    .allSatisfy(listener -> assertThat(listener.pid()).isEqualTo(SELF))
                    .allSatisfy(listener -> assertThat(listener).hasToString("java " + SELF));
        }
        assertThat(Listeners.on(Set.of(releasedPort))).isEmpty();
    }
}
