package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.junit.jupiter.api.Test;

class ListenersTest {
    private static final long SELF = ProcessHandle.current().pid();

    @Test
    void identifiesProcessThatOwnsTcpListenerOrUdpSocket() throws Exception {
        // Below the ephemeral ports, which any other process may be given at any time.
        int port = ThreadLocalRandom.current().nextInt(20_000, 30_000);
        try (ServerSocket stream = new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
                DatagramSocket datagrams = new DatagramSocket(port + 1, InetAddress.getLoopbackAddress())) {
            assertThat(Listeners.on(Set.of(stream.getLocalPort(), datagrams.getLocalPort())))
                    .hasSize(2)
                    .allSatisfy(listener -> assertThat(listener.pid()).isEqualTo(SELF))
                    .allSatisfy(listener -> assertThat(listener).hasToString("java " + SELF));
        }
        assertThat(Listeners.on(Set.of(port))).isEmpty();
    }

    @Test
    void listsTheSocketsOfOneAddressButNotThoseOfAllAddresses() throws Exception {
        Inet4Address address = Inet4Address.ofLiteral("127.77.0.2");
        try (ServerSocket stream = new ServerSocket(0, 1, address);
                DatagramSocket datagrams = new DatagramSocket(0, address);
                ServerSocket _ = new ServerSocket(0)) {
            assertThat(Listeners.boundTo(List.of(address)))
                    .map(Object::toString)
                    .containsExactlyInAnyOrder(
                            "TCP 127.77.0.2:" + stream.getLocalPort() + " (java " + SELF + ")",
                            "UDP 127.77.0.2:" + datagrams.getLocalPort() + " (java " + SELF + ")");
        }
    }

    @Test
    void listsOnlyTheTcpPortsOfTheGivenProcess() throws Exception {
        Process other = new ProcessBuilder("cat").start();
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThat(Listeners.tcpPortsOf(SELF)).contains(socket.getLocalPort());
            assertThat(Listeners.tcpPortsOf(other.pid())).isEmpty();
        } finally {
            other.destroyForcibly();
        }
    }

    /** The kernel produces its list in parts of a few hundred sockets, so it omits those that are closed meanwhile. */
    @Test
    void filtersListeningSocketsBeforeTheWholeListHasBeenRead() throws Exception {
        InetAddress address = InetAddress.ofLiteral("127.77.0.1");
        List<ServerSocket> sockets = new ArrayList<>();
        try {
            for (int i = 0; i < 2_000; i++) {
                sockets.add(new ServerSocket(0, 1, address));
            }

            Set<Integer> found = TcpConnections.listeningPorts((listening, _) -> {
                boolean isOwn = listening.equals(address);
                if (isOwn) {
                    closeAll(sockets);
                }
                return isOwn;
            });

            assertThat(found.size()).isBetween(1, sockets.size() - 1);
        } finally {
            closeAll(sockets);
        }
    }

    private static void closeAll(List<ServerSocket> sockets) {
        try {
            for (ServerSocket socket : sockets) {
                socket.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
