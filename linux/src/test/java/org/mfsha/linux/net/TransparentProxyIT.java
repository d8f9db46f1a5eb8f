package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.BindException;
import java.net.Inet4Address;
import java.net.InetAddress;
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
    private static final Inet4Address CLIENT = Inet4Address.ofLiteral("10.0.0.2");
    private static final Firewall.Ports PORTS = new Firewall.Ports(9419, 9420, 9421, 19_421);
    private static final int TIMEOUT_MILLIS = 10_000;

    private final List<AutoCloseable> resources = new ArrayList<>();
    private Network network;
    private TransparentProxy proxy;
    private ServerSocket server;

    @BeforeEach
    void listen() throws Exception {
        network = closeAfterTest(new Network());
        proxy = new TransparentProxy(List.of(VIRTUAL_IP), PORTS);
        proxy.reserve();
        runOnServer(() -> proxy.listen(List.of(CLIENT)));
        closeAfterTest(proxy.listener());
        network.ip(network.server(), "addr", "add", Network.VIRTUAL_IP + "/24", "dev", "e0");
        server = closeAfterTest(onServer(() -> ServerSocketChannel.open(StandardProtocolFamily.INET)
                .bind(new InetSocketAddress(VIRTUAL_IP, PORTS.privateClients()))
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
                + " add rule ip wall in tcp dport 9421 accept;"
                + " add chain ip wall nat { type nat hook postrouting priority 100; };"
                + " add rule ip wall nat ip saddr 10.0.0.2 masquerade");
        Socket client = connect(local ? network.server() : network.client());
        SocketChannel downstream = accept();
        assertThat(downstream.getRemoteAddress()).isEqualTo(client.getLocalSocketAddress());

        SocketChannel upstream = closeAfterTest(onServer(() -> proxy.connectAs(client.getLocalAddress())));
        Socket accepted = closeAfterTest(server.accept());

        assertThat(accepted.getInetAddress()).isEqualTo(client.getLocalAddress());
        accepted.getOutputStream().write(7);
        upstream.configureBlocking(true);
        upstream.finishConnect();
        upstream.socket().setSoTimeout(TIMEOUT_MILLIS);
        assertThat(upstream.socket().getInputStream().read()).isEqualTo(7);
    }

    @Test
    void remoteClientCannotReachThePrivatePort() {
        assertThatThrownBy(() -> Namespace.call(network.client(), () -> {
                    closeAfterTest(new Socket()).connect(server.getLocalSocketAddress(), 300);
                    return true;
                }))
                .hasStackTraceContaining("timed out");
    }

    @Test
    void probeAndRehearsalNameTheMissingFirewallRule() throws Exception {
        runOnServer(() -> proxy.probe(CLIENT));
        nft("add table ip wall; add chain ip wall in { type filter hook input priority 0; policy drop; };"
                + " add rule ip wall in ip saddr 127.0.0.0/8 ip daddr 127.0.0.0/8 accept");

        assertThatThrownBy(() -> runOnServer(() -> proxy.probe(CLIENT))).hasStackTraceContaining("iifname lo accept");
        server.close();
        proxy.release();
        assertThatThrownBy(() -> runOnServer(() -> proxy.rehearse(List.of(CLIENT))))
                .hasStackTraceContaining("iifname lo accept");
        nft("add rule ip wall in iifname lo accept");
        runOnServer(() -> proxy.rehearse(List.of(CLIENT)));
    }

    @Test
    void probePassesWhileTheServerIsBusyOrHasMoved() throws Exception {
        for (int i = 0; i < 55; i++) { // More than the backlog.
            runOnServer(() -> proxy.probe(CLIENT));
        }
        assertThat(onServer(() -> TcpConnections.isBacklogFull(proxy.masterEndpoint())))
                .isTrue();

        server.close();

        runOnServer(() -> proxy.probe(CLIENT));
        assertThat(onServer(proxy::masterEndpoint)).isEqualTo(SERVER);
    }

    @Test
    void takeoverEndsATestOfTheClientPort() throws Exception {
        server.close();
        proxy.release();
        ServerSocket test = onServer(() -> proxy.listenForTest(VIRTUAL_IP));
        assertThat(onServer(proxy::portsInUse)).isEmpty();

        proxy.reserve();

        assertThat(test.isClosed()).isTrue();
        assertThatThrownBy(() -> proxy.listenForTest(VIRTUAL_IP)).isInstanceOf(BindException.class);
    }

    @Test
    void oneBannedClientDoesNotFailTheRehearsal() throws Exception {
        server.close();
        proxy.release();
        nft("table ip wall { chain in { type filter hook input priority 0; ip saddr 10.0.0.2 drop; }; }");

        runOnServer(() -> proxy.rehearse(List.of(InetAddress.ofLiteral("10.0.0.3"), CLIENT)));
    }

    @Test
    void findsARuleThatAppliesOnlyToTheAbsentVirtualIp() throws Exception {
        network.ip(network.server(), "addr", "del", Network.VIRTUAL_IP + "/24", "dev", "e0");
        nft("table ip wall { chain in { type filter hook input priority 0; "
                + "ip daddr != 10.0.0.1 tcp dport 9421 drop; }; }");
        assertThat(onServer(() -> proxy.isFiltered(9421))).isFalse();

        Namespace.call(network.client(), () -> {
            for (int port : List.of(9420, 9421)) {
                TransparentProxy.sendFilterTest(
                        CLIENT, InetAddress.ofLiteral("10.0.0.1"), new InetSocketAddress(VIRTUAL_IP, port));
            }
            return true;
        });

        assertThat(onServer(() -> List.of(proxy.isFiltered(9420), proxy.isFiltered(9421))))
                .containsExactly(false, true);
        nft("insert rule ip wall in fib daddr type != local drop");
        assertThat(onServer(() -> proxy.isFiltered(9421)))
                .as("a result that is inconclusive")
                .isFalse();
    }

    private interface Action {
        void run() throws IOException;
    }

    private void runOnServer(Action action) throws Exception {
        onServer(() -> {
            action.run();
            return true;
        });
    }

    @Test
    void clientSeesOnlyTheCloseThatIsMadeVisible() throws Exception {
        onServer(() -> {
            Firewall.open(List.of(VIRTUAL_IP), PORTS).apply(EnumSet.of(Firewall.Rule.SUPPRESS_CLOSE));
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
    void removesTheRulesOfADeadProcessWithOtherPorts() throws Exception {
        proxy = new TransparentProxy(List.of(VIRTUAL_IP), new Firewall.Ports(1, 2, 3, 4));

        runOnServer(proxy::close);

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
            socket.getOutputStream().write(0);
            return socket;
        }));
    }

    private SocketChannel accept() throws IOException {
        try (Selector selector = Selector.open()) {
            proxy.listener().register(selector, SelectionKey.OP_ACCEPT);
            selector.select(TIMEOUT_MILLIS);
        }
        SocketChannel channel = closeAfterTest(proxy.accept().orElseThrow());
        channel.read(ByteBuffer.allocate(1));
        return channel;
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
