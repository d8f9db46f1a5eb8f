package org.mfsha.agent.network.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.network.crypto.KeyRing;
import org.mfsha.node.key.ClusterKey;
import org.mfsha.node.testing.Await;

final class StreamTest {
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(20);
    private static final int MAX_CONNECTIONS = 3;
    private static final int MAX_UNAUTHENTICATED = 8;

    /** The timeouts are long enough not to expire on a busy machine. Tests of a timeout set a shorter one. */
    private StreamLimits limits =
            new StreamLimits(LONG_TIMEOUT, LONG_TIMEOUT, LONG_TIMEOUT, MAX_CONNECTIONS, MAX_UNAUTHENTICATED);

    private final KeyRing key = KeyRing.of(new ClusterKey(new byte[32]));
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final AtomicInteger handled = new AtomicInteger();
    private final List<AutoCloseable> opened = new ArrayList<>();

    @AfterEach
    void closeAll() throws Exception {
        for (AutoCloseable closeable : opened) {
            closeable.close();
        }
    }

    private InetSocketAddress serve(StreamHandler handler) {
        return addressOf(server(handler));
    }

    private StreamServer server(StreamHandler handler) {
        InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        StreamServer server =
                new StreamServer(any, "server", key, limits, LOOPBACK::equals, (request, body, response) -> {
                    handled.incrementAndGet();
                    handler.handle(request, body, response);
                });
        opened.add(server);
        return server;
    }

    private static InetSocketAddress addressOf(StreamServer server) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), Await.present("a port", server::port));
    }

    private StreamClient client(KeyRing usedKey) {
        StreamClient client = new StreamClient("client", usedKey, limits);
        opened.add(client);
        return client;
    }

    private byte[] sendRequest(InetSocketAddress address, String request, byte[] body) throws IOException {
        try (InputStream reply = client(key).request("server", linkTo(address), request, body)) {
            return reply.readAllBytes();
        }
    }

    private Optional<byte[]> tryRequest(InetSocketAddress address) {
        try {
            return Optional.of(sendRequest(address, "tail", new byte[0]));
        } catch (IOException _) {
            return Optional.empty();
        }
    }

    @Test
    void requestDuringShutdownFailsLikeLostConnection() {
        InetSocketAddress address = serve((_, _, _) -> {});
        StreamClient client = client(key);
        client.close();

        assertThatThrownBy(() -> client.request("server", linkTo(address), "tail", new byte[0]))
                .isInstanceOf(IOException.class)
                .hasMessage("the agent is stopping");
    }

    @Test
    void deliversCompleteReplyThatSpansManyRecords() throws Exception {
        byte[] large = new byte[5_000_001];
        new Random(3).nextBytes(large);
        InetSocketAddress address = serve((_, _, response) -> response.write(large));
        assertThat(sendRequest(address, "large", new byte[0])).isEqualTo(large);
    }

    @Test
    void deliversReplyToSlowReaderEvenIfHandlerDidNotReadEndOfRequest() throws Exception {
        CountDownLatch replied = new CountDownLatch(1);
        InetSocketAddress address = serve((_, body, response) -> {
            assertThat(body.read()).isEqualTo('x');
            response.write(new byte[100_000]);
            replied.countDown();
        });
        try (InputStream reply = client(key).request("server", linkTo(address), "large", new byte[] {'x'})) {
            await(replied);
            TimeUnit.MILLISECONDS.sleep(300); // Wait for the server to close its side, which cannot be observed.

            assertThat(reply.readAllBytes()).hasSize(100_000);
        }
    }

    @Test
    void passesRequestNameAndBodyToHandler() throws Exception {
        InetSocketAddress address = serve((request, body, response) -> {
            response.write(request.getBytes(StandardCharsets.UTF_8));
            body.transferTo(response);
        });
        assertThat(new String(sendRequest(address, "tail ", new byte[] {'x', 'y'}), StandardCharsets.UTF_8))
                .isEqualTo("tail xy");
    }

    @Test
    void acceptsBodyOfMaximumSize() throws Exception {
        byte[] body = new byte[StreamServer.MAX_BODY_BYTES];
        InetSocketAddress address = serve((_, in, out) ->
                out.write(Integer.toString(in.readAllBytes().length).getBytes(StandardCharsets.UTF_8)));
        assertThat(new String(sendRequest(address, "size", body), StandardCharsets.UTF_8))
                .isEqualTo(Integer.toString(body.length));
    }

    @Test
    void returnsHandlerErrorToClient() {
        InetSocketAddress address = serve((_, _, response) -> {
            response.write(1);
            throw new IOException("no such segment");
        });
        assertThatThrownBy(() -> sendRequest(address, "tail", new byte[0]))
                .isInstanceOf(RemoteException.class)
                .hasMessage("no such segment");
    }

    @Test
    void returnsHandlerErrorToClientThatIsStillSending() {
        InetSocketAddress address = serve((_, _, _) -> {
            throw new IOException("not the leader");
        });
        assertThatThrownBy(() -> sendRequest(address, "apply", new byte[StreamServer.MAX_BODY_BYTES]))
                .isInstanceOf(RemoteException.class)
                .hasMessage("not the leader");
    }

    @Test
    void logsHandshakeTimeoutOfNode() throws Exception {
        limits = new StreamLimits(Duration.ofMillis(1), LONG_TIMEOUT, LONG_TIMEOUT, 1, 1);
        InetSocketAddress address = serve((_, _, _) -> {});
        List<String> warnings = new CopyOnWriteArrayList<>();
        Logger log = Logger.getLogger(StreamServer.class.getName());
        log.setFilter(record ->
                record.getLevel().equals(Level.WARNING) && warnings.add(new SimpleFormatter().formatMessage(record)));
        opened.add(() -> log.setFilter(null));

        opened.add(new Socket(address.getAddress(), address.getPort()));

        Await.until("a warning", () -> !warnings.isEmpty());
        assertThat(warnings.getFirst()).contains("127.0.0.1", "handshake timed out after");
    }

    @Test
    void rejectsClientWithDifferentKeyBeforeHandlerRuns() {
        byte[] other = new byte[32];
        other[31] = 1;
        InetSocketAddress address = serve((_, _, _) -> {});
        assertThatThrownBy(() -> client(KeyRing.of(new ClusterKey(other)))
                        .request("server", linkTo(address), "tail", new byte[0]))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("different cluster key");
        assertThat(handled).hasValue(0);
    }

    @Test
    void rejectsConnectionIntendedForAnotherNode() {
        InetSocketAddress address = serve((_, _, _) -> {});
        assertThatThrownBy(() -> client(key).request("elsewhere", linkTo(address), "tail", new byte[0]))
                .isInstanceOf(IOException.class);
        assertThat(handled).hasValue(0);
    }

    @Test
    void readOfTruncatedReplyFails() throws Exception {
        CountDownLatch never = new CountDownLatch(1);
        StreamServer server = server((_, _, response) -> {
            response.write(new byte[100]);
            response.flush();
            await(never);
        });
        try (InputStream reply = client(key).request("server", linkTo(addressOf(server)), "tail", new byte[0])) {
            assertThat(reply.readNBytes(100)).hasSize(100);
            TimeUnit.SECONDS.sleep(1); // The error omits shorter durations.
            server.close();
            assertThatThrownBy(reply::read).isInstanceOf(IOException.class).hasMessageMatching(".* after [0-9]+ s: .*");
        } finally {
            never.countDown();
        }
    }

    @Test
    void readFromStalledServerFailsAfterIdleTimeout() throws Exception {
        CountDownLatch never = new CountDownLatch(1);
        InetSocketAddress address = serve((_, _, _) -> await(never));
        // Only for the client. The server must not be the one that gives up.
        limits = new StreamLimits(
                LONG_TIMEOUT, Duration.ofMillis(100), Duration.ofHours(1), MAX_CONNECTIONS, MAX_UNAUTHENTICATED);
        try {
            assertThatThrownBy(() -> sendRequest(address, "tail", new byte[0]))
                    .isInstanceOf(SocketTimeoutException.class);
        } finally {
            never.countDown();
        }
    }

    private static void await(CountDownLatch latch) throws IOException {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IOException("interrupted", e);
        }
    }

    @Test
    void closesSilentUnauthenticatedConnectionsAndKeepsServing() throws Exception {
        limits = new StreamLimits(
                Duration.ofSeconds(2), LONG_TIMEOUT, LONG_TIMEOUT, MAX_CONNECTIONS, MAX_UNAUTHENTICATED);
        InetSocketAddress address = serve((_, _, response) -> response.write(7));
        List<Socket> unauthenticated = new ArrayList<>();
        try {
            for (int number = 0; number < MAX_UNAUTHENTICATED; number++) {
                unauthenticated.add(new Socket(address.getAddress(), address.getPort()));
            }
            for (Socket socket : unauthenticated) {
                socket.setSoTimeout(10_000);
                assertThat(socket.getInputStream().read()).isEqualTo(-1);
            }
            // The slot of an unauthenticated connection is released shortly after the connection is closed.
            assertThat(Await.present("a reply", () -> tryRequest(address))).containsExactly(7);
        } finally {
            for (Socket socket : unauthenticated) {
                socket.close();
            }
        }
    }

    @Test
    void connectionsFromUnknownAddressesDoNotExhaustQuotaOfNodes() throws Exception {
        StreamServer server = server((_, _, response) -> response.write(7));
        InetSocketAddress address = addressOf(server);
        List<Socket> unauthenticated = new ArrayList<>();
        try {
            for (int number = 0; number < 3 * MAX_UNAUTHENTICATED; number++) {
                InetAddress source = InetAddress.getByName("127.0.1." + (1 + number % MAX_UNAUTHENTICATED));
                unauthenticated.add(new Socket(address.getAddress(), address.getPort(), source, 0));
            }

            assertThat(sendRequest(address, "tail", new byte[0])).containsExactly(7);
            assertThat(server.rejectedPeers())
                    .extracting(RejectedPeer::source)
                    .contains(InetAddress.getByName("127.0.1.1"))
                    .doesNotContain(LOOPBACK);
        } finally {
            for (Socket socket : unauthenticated) {
                socket.close();
            }
        }
    }

    @Test
    void randomBytesNeverReachHandler() throws Exception {
        long seed = 5;
        Random random = new Random(seed);
        StreamServer server = server((_, _, response) -> response.write(7));
        InetSocketAddress address = addressOf(server);
        for (int round = 0; round < 200; round++) {
            byte[] bytes = new byte[random.nextInt(400)];
            random.nextBytes(bytes);
            byte[] prefix = {'m', 'f', 's', 'T', 1, 1, 'x', 6, 's', 'e', 'r', 'v', 'e', 'r'};
            System.arraycopy(prefix, 0, bytes, 0, Math.min(bytes.length, random.nextInt(prefix.length + 1)));
            sendAndClose(address, bytes);
        }
        Await.until("all connections to be refused, seed " + seed, () -> server.refused() >= 200);
        assertThat(server.rejectedPeers())
                .as("a node's address is not listed as a rejected peer")
                .isEmpty();
        assertThat(handled).hasValue(0);
        assertThat(sendRequest(address, "tail", new byte[0])).containsExactly(7);
    }

    private static void sendAndClose(InetSocketAddress address, byte[] bytes) throws IOException {
        try (Socket socket = new Socket(address.getAddress(), address.getPort())) {
            socket.setSoTimeout(10_000);
            socket.getOutputStream().write(bytes);
            socket.shutdownOutput();
            socket.getInputStream().readAllBytes();
        } catch (SocketException e) {
            // The server may reset the connection instead of closing it.
            assertThat(e).hasMessageMatching("(?i).*(reset|broken pipe|aborted).*");
        }
    }

    @Test
    void replayedConnectionDoesNotReachHandler() throws Exception {
        InetSocketAddress address = serve((_, _, response) -> response.write(7));
        byte[] recorded;
        try (RecordingProxy proxy = new RecordingProxy(address)) {
            assertThat(sendRequest(proxy.address(), "tail", new byte[0])).containsExactly(7);
            recorded = proxy.sentByClient();
        }
        sendAndClose(address, recorded);
        assertThat(handled).hasValue(1);
    }

    @Test
    void rejectsRequestAboveConcurrencyLimit() throws Exception {
        CountDownLatch release = new CountDownLatch(1);
        InetSocketAddress address = serve((_, _, _) -> await(release));
        List<InputStream> replies = new ArrayList<>();
        try {
            for (int number = 0; number < MAX_CONNECTIONS; number++) {
                replies.add(client(key).request("server", linkTo(address), "tail", new byte[0]));
            }
            Await.until("all handlers to be running", () -> handled.get() == MAX_CONNECTIONS);
            assertThatThrownBy(() -> sendRequest(address, "apply", new byte[StreamServer.MAX_BODY_BYTES]))
                    .hasMessage("too many concurrent requests");
            assertThat(handled).hasValue(MAX_CONNECTIONS);
        } finally {
            release.countDown();
            for (InputStream reply : replies) {
                reply.close();
            }
        }
    }

    private static Link linkTo(InetSocketAddress server) {
        return new Link(new InetSocketAddress(LOOPBACK, 0), server);
    }
}
