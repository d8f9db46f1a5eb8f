package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.linux.Namespace;
import org.mfsha.linux.Network;

/** Tests {@link TransparentProxy} between two network namespaces. */
final class TransparentProxyIT {
    private static final Inet4Address VIRTUAL_IP = Inet4Address.ofLiteral(Network.VIRTUAL_IP);
    private static final InetSocketAddress SERVER = new InetSocketAddress(VIRTUAL_IP, 9421);
    private static final int TIMEOUT_MILLIS = 10_000;

    private final List<AutoCloseable> resources = new ArrayList<>();
    private Network network;
    private TransparentProxy proxy;
    private ServerSocket server;

    @BeforeEach
    void intercept() throws Exception {
        network = closeAfterTest(new Network());
        proxy = onServer(() -> TransparentProxy.open(SERVER, List.of(VIRTUAL_IP)));
        closeAfterTest(proxy.listener());
        network.ip(network.server(), "addr", "add", Network.VIRTUAL_IP + "/24", "dev", "e0");
        server = closeAfterTest(onServer(() -> ServerSocketChannel.open(StandardProtocolFamily.INET)
                .bind(SERVER)
                .socket()));
        server.setSoTimeout(TIMEOUT_MILLIS);
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable resource : resources.reversed()) {
            resource.close();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void serverSeesTheAddressOfARemoteOrLocalClient(boolean local) throws Exception {
        nft("add table ip wall; add chain ip wall in { type filter hook input priority 0; policy drop; };"
                + " add rule ip wall in ct state established accept; add rule ip wall in iifname lo accept;"
                + " add rule ip wall in tcp dport 9421 accept");
        Socket client = connect(local ? network.server() : network.client());
        SocketChannel downstream = accept();
        assertThat(downstream.getRemoteAddress()).isEqualTo(client.getLocalSocketAddress());

        SocketChannel upstream = closeAfterTest(onServer(() -> proxy.connectAs(client.getLocalAddress())));
        Socket accepted = closeAfterTest(server.accept());

        assertThat(accepted.getInetAddress()).isEqualTo(client.getLocalAddress());
        assertThat(TransparentProxy.isUpstreamPort(accepted.getPort())).isTrue();
        accepted.getOutputStream().write(7);
        upstream.configureBlocking(true);
        upstream.finishConnect();
        upstream.socket().setSoTimeout(TIMEOUT_MILLIS);
        assertThat(upstream.socket().getInputStream().read()).isEqualTo(7);
    }

    @Test
    void closingTheListenerAloneSendsNewConnectionsToTheServer() throws Exception {
        proxy.listener().close();

        Socket client = connect(network.client());

        assertThat(closeAfterTest(server.accept()).getRemoteSocketAddress()).isEqualTo(client.getLocalSocketAddress());
    }

    @Test
    void clientSeesOnlyTheCloseThatIsMadeVisible() throws Exception {
        onServer(() -> {
            Firewall.open(List.of(VIRTUAL_IP), new Firewall.Ports(9419, 9420, 9421))
                    .apply(EnumSet.of(Firewall.Rule.SUPPRESS_CLOSE));
            return true;
        });
        Socket hidden = connect(network.client());
        accept().close();
        Socket visible = connect(network.client());
        SocketChannel downstream = accept();

        TransparentProxy.makeCloseVisible(downstream);
        downstream.close();

        assertThat(visible.getInputStream().read()).isEqualTo(-1);
        assertReceivesNothing(hidden);

        Socket inBacklog = connect(network.client());
        proxy.listener().close();
        assertThatThrownBy(() -> inBacklog.getInputStream().read()).isInstanceOf(SocketException.class);
    }

    @Test
    void sendsNothingToClientsOnceVirtualIpIsRemoved() throws Exception {
        Socket client = connect(network.client());
        SocketChannel downstream = accept();
        network.ip(network.server(), "addr", "del", Network.VIRTUAL_IP + "/24", "dev", "e0");

        downstream.write(ByteBuffer.allocate(1));

        assertReceivesNothing(client);
    }

    @Test
    void replacesTheRulesOfADeadProcessAndLeavesNothingBehind() throws Exception {
        proxy.listener().close();
        proxy = onServer(() -> TransparentProxy.open(SERVER, List.of(VIRTUAL_IP)));
        connect(network.client());
        accept();

        onServer(() -> {
            proxy.close();
            return true;
        });

        assertThat(nft("list ruleset")).isEmpty();
        assertThat(network.ip(network.server(), "rule").lines()).hasSize(3);
        assertThat(network.ip(network.server(), "-4", "route", "show", "table", "all"))
                .doesNotContain("default");
    }

    private static void assertReceivesNothing(Socket client) throws IOException {
        client.setSoTimeout(300);
        assertThatThrownBy(() -> client.getInputStream().read()).isInstanceOf(SocketTimeoutException.class);
    }

    private Socket connect(String host) throws Exception {
        return closeAfterTest(Namespace.call(host, () -> {
            var socket = new Socket();
            socket.connect(SERVER, TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            return socket;
        }));
    }

    private SocketChannel accept() throws IOException {
        try (Selector selector = Selector.open()) {
            proxy.listener().register(selector, SelectionKey.OP_ACCEPT);
            selector.select(TIMEOUT_MILLIS);
        }
        return closeAfterTest(proxy.accept().orElseThrow());
    }

    private String nft(String commands) throws IOException {
        return Network.run(
                Network.in(network.server(), List.of("nft", commands)).toArray(String[]::new));
    }

    private <T> T onServer(Callable<T> work) throws Exception {
        return Namespace.call(network.server(), work);
    }

    private <T extends AutoCloseable> T closeAfterTest(T resource) {
        resources.add(resource);
        return resource;
    }
}
