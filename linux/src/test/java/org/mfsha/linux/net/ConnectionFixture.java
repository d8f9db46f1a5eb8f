package org.mfsha.linux.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.StandardProtocolFamily;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.mfsha.linux.Namespace;
import org.mfsha.linux.Network;

/**
 * Base class for tests that use a client and a server in two network namespaces. Each test starts with one established
 * connection to the virtual IP.
 */
abstract class ConnectionFixture {
    /** Bounds the wait for something that must arrive. */
    static final int TIMEOUT_MILLIS = 20_000;

    static final int PORT = 19_421;
    static final Firewall.Ports PORTS = new Firewall.Ports(19_419, 19_420, PORT);

    Network network;
    Inet4Address virtualIp;
    ServerSocket listener;
    Socket client;
    Socket accepted;
    Firewall firewall;

    @BeforeEach
    void connect() throws Exception {
        network = new Network();
        virtualIp = (Inet4Address) InetAddress.getByName(Network.VIRTUAL_IP);
        network.ip(network.server(), "addr", "add", Network.VIRTUAL_IP + "/24", "dev", "e0");
        // Use an IPv4 socket, as mfsmaster does. By default, Java creates IPv6 sockets with IPv4-mapped addresses.
        listener = onServer(() -> ServerSocketChannel.open(StandardProtocolFamily.INET)
                .bind(new InetSocketAddress(virtualIp, PORT))
                .socket());
        openConnection();
    }

    void openConnection() throws Exception {
        client = Namespace.call(network.client(), () -> {
            Socket socket = new Socket();
            socket.connect(new InetSocketAddress(virtualIp, PORT), TIMEOUT_MILLIS);
            return socket;
        });
        accepted = listener.accept();
        client.setSoTimeout(TIMEOUT_MILLIS);
        accepted.setSoTimeout(TIMEOUT_MILLIS);
    }

    @AfterEach
    void tearDown() throws Exception {
        client.close();
        accepted.close();
        listener.close();
        network.close();
    }

    <T> T onServer(java.util.concurrent.Callable<T> work) throws Exception {
        return Namespace.call(network.server(), work);
    }

    /** Closes the server's socket with a reset, which leaves nothing of it in the kernel. */
    void abortServerSide() throws IOException {
        accepted.setSoLinger(true, 0);
        accepted.close();
    }

    InetSocketAddress peer() {
        return new InetSocketAddress(client.getLocalAddress(), client.getLocalPort());
    }

    void clientSends(int type) throws IOException {
        client.getOutputStream().write(ByteBuffer.allocate(8).putInt(type).array());
    }

    String clientReads() throws IOException {
        return read(client);
    }

    /** Asserts silence for longer than TCP's first retransmission takes. */
    static void assertReceivesNothing(Socket socket) throws IOException {
        socket.setSoTimeout(500);
        assertThat(read(socket)).isEqualTo("nothing");
        socket.setSoTimeout(TIMEOUT_MILLIS);
    }

    String serverReads() throws IOException {
        return read(accepted);
    }

    private static String read(Socket socket) throws IOException {
        try {
            int data = socket.getInputStream().read();
            return data < 0 ? "end" : Integer.toString(data);
        } catch (SocketTimeoutException e) {
            return "nothing";
        } catch (SocketException e) {
            return "reset";
        }
    }

    String ruleset() throws Exception {
        return Network.run(
                Network.in(network.server(), List.of("nft", "list", "ruleset")).toArray(String[]::new));
    }
}
