package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.StandardProtocolFamily;
import java.nio.channels.SocketChannel;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.mfsha.linux.net.TcpConnections.Connection;

/** Tests the search for the sockets of a program, with those of the test's own process. */
final class SocketOwnersTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final Set<String> THIS_PROGRAM = Set.of("java");

    /** MooseFS's clients use IPv4 sockets, whereas Java's default is an IPv6 socket with a mapped address. */
    private static Socket connect(ServerSocket server) throws IOException {
        SocketChannel channel = SocketChannel.open(StandardProtocolFamily.INET);
        channel.connect(server.getLocalSocketAddress());
        return channel.socket();
    }

    @Test
    void findsOnlyTheConnectionsOfTheNamedProgramToTheGivenPort() throws Exception {
        try (var server = new ServerSocket(0, 1, LOOPBACK);
                var otherServer = new ServerSocket(0, 1, LOOPBACK);
                var client = connect(server);
                var _ = connect(otherServer)) {
            int port = server.getLocalPort();

            assertThat(SocketOwners.connectionsOf(THIS_PROGRAM, port))
                    .containsExactly(new Connection(
                            new InetSocketAddress(LOOPBACK, client.getLocalPort()),
                            new InetSocketAddress(LOOPBACK, port)));
            assertThat(SocketOwners.connectionsOf(Set.of("mfsmount"), port)).isEmpty();
        }
    }

    @Test
    void omitsAConnectionThatItsProgramHasClosed() throws Exception {
        try (var server = new ServerSocket(0, 1, LOOPBACK)) {
            connect(server).close();

            assertThat(SocketOwners.connectionsOf(THIS_PROGRAM, server.getLocalPort()))
                    .isEmpty();
        }
    }

    @Test
    void listeningPortsOfAProcessExcludeThoseOfItsOutgoingConnections() throws Exception {
        try (var server = new ServerSocket(0, 1, LOOPBACK);
                var client = connect(server)) {
            assertThat(Listeners.tcpPortsOf(ProcessHandle.current().pid()))
                    .contains(server.getLocalPort())
                    .doesNotContain(client.getLocalPort());
        }
    }
}
