package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.StandardProtocolFamily;
import java.nio.channels.ServerSocketChannel;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests how {@link TcpConnections} lists connections and closes listening sockets. */
class TcpConnectionsIT extends ConnectionFixture {
    @Test
    void listsEstablishedConnectionsOnGivenPorts() throws Exception {
        assertThat(onServer(() -> TcpConnections.established(List.of(virtualIp), Set.of(PORT))))
                .containsExactly(new TcpConnections.Connection(new InetSocketAddress(virtualIp, PORT), peer()));
        assertThat(onServer(() -> TcpConnections.established(List.of(virtualIp), Set.of(9420))))
                .isEmpty();
    }

    @Test
    void countsDataAsAcknowledgedOnlyWhenThePeerHasReceivedIt() throws Exception {
        var local = new InetSocketAddress(virtualIp, PORT);
        accepted.getOutputStream().write(new byte[100]);
        await().untilAsserted(() -> assertThat(onServer(() -> TcpConnections.deliveries(local)))
                .containsExactly(new TcpConnections.Delivery(peer(), 100, 100, false)));
        onServer(() -> {
            Nft.apply("table ip fault { chain in { type filter hook input priority 0; policy drop; }; }\n");
            return true;
        });

        accepted.getOutputStream().write(new byte[20]);

        assertThat(onServer(() -> TcpConnections.deliveries(local)))
                .containsExactly(new TcpConnections.Delivery(peer(), 120, 100, false));
        assertThat(onServer(() -> TcpConnections.deliveries(new InetSocketAddress(virtualIp, 9420))))
                .isEmpty();
    }

    @Test
    void changeTokenChangesWhenConnectionCloses() throws Exception {
        String before = onServer(TcpConnections::changeToken);
        assertThat(onServer(TcpConnections::changeToken)).isEqualTo(before);

        abortServerSide();
        assertThat(onServer(TcpConnections::changeToken)).isNotEqualTo(before);
    }

    @Test
    void findsListeningPortsOnAnyAddress() throws Exception {
        Set<Integer> listening = onServer(() -> {
            try (var wildcard = new ServerSocket(7)) {
                return TcpConnections.listening(Set.of(PORT, wildcard.getLocalPort(), 9));
            }
        });

        assertThat(listening).containsExactlyInAnyOrder(PORT, 7);
    }

    @Test
    void findsOnlyListenersBoundToGivenAddressOrWildcard() throws Exception {
        Set<Integer> conflicting = onServer(() -> {
            try (var wildcard = new ServerSocket(7);
                    var loopback = new ServerSocket(8, 1, InetAddress.getLoopbackAddress())) {
                return TcpConnections.listening(
                        Set.of(PORT, wildcard.getLocalPort(), loopback.getLocalPort(), 9), virtualIp);
            }
        });

        assertThat(conflicting).containsExactlyInAnyOrder(PORT, 7);
    }

    @Test
    void stopListeningFreesPortWhileOwnerStillHasSocketOpen() throws Exception {
        InetSocketAddress local = new InetSocketAddress(virtualIp, PORT);
        assertThat(onServer(() -> TcpConnections.stopListening(local))).isTrue();

        assertThat(onServer(() -> TcpConnections.listening(Set.of(PORT)))).isEmpty();
        assertThat(onServer(() -> TcpConnections.stopListening(local))).isFalse();
        assertThat(listener.isClosed()).isFalse();
        try (ServerSocketChannel next = onServer(
                () -> ServerSocketChannel.open(StandardProtocolFamily.INET).bind(new InetSocketAddress(PORT)))) {
            assertThat(next.isOpen()).isTrue();
            assertThat(onServer(() -> TcpConnections.listening(Set.of(PORT)))).containsExactly(PORT);
        }
    }

    @Test
    void countsRetransmissionsAndResetsAConnectionButNeverItsListener() throws Exception {
        var connection = new TcpConnections.Connection(new InetSocketAddress(virtualIp, PORT), peer());
        assertThat(onServer(() -> TcpConnections.entries(_ -> true)))
                .containsExactly(new TcpConnections.Entry(connection, false, false, 0));
        onServer(() -> {
            Nft.apply("table ip fault { chain in { type filter hook input priority 0; policy drop; }; }\n");
            return true;
        });
        accepted.getOutputStream().write(1);
        await().until(() ->
                onServer(() -> TcpConnections.entries(_ -> true)).getFirst().unanswered() >= 2);

        assertThat(onServer(() -> TcpConnections.reset(connection))).isTrue();
        assertThatThrownBy(() -> accepted.getInputStream().read()).hasMessageContaining("abort");
        assertThat(onServer(() -> TcpConnections.reset(connection))).isFalse();
        assertThat(onServer(() -> TcpConnections.listening(Set.of(PORT)))).containsExactly(PORT);
    }
}
