package org.mfsha.agent.monitoring.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.ConnectException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.network.transport.Loopback;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Key;
import org.mfsha.node.config.TestConfig;
import org.mfsha.node.config.VirtualIpConfig;
import org.mfsha.node.testing.Await;

final class WebServerTest {
    private static final Inet4Address LOOPBACK = Inet4Address.ofLiteral("127.0.0.1");
    private static final int PORT = 19_425;

    private final Inet4Address host = new Loopback().host(1);
    private final List<Socket> clients = new ArrayList<>();
    private Optional<WebServer> server = Optional.empty();

    private WebServer start(int port) {
        Snapshot snapshot = Snapshots.seenBy("m1");
        return start(port, () -> snapshot);
    }

    private WebServer start(int port, Supplier<Snapshot> source) {
        Config config = TestConfig.ofCandidate("m1", LOOPBACK.getHostAddress())
                .set("HTTP_LISTEN", host.getHostAddress())
                .set("HTTP_PORT", port)
                .build();
        var created = new WebServer(config, source);
        server = Optional.of(created);
        created.start();
        return created;
    }

    @AfterEach
    void stop() throws IOException {
        server.ifPresent(WebServer::close);
        for (Socket client : clients) {
            client.close();
        }
    }

    private HttpResponse<String> send(String method, String path) throws IOException, InterruptedException {
        try (HttpClient client = HttpClient.newHttpClient()) {
            URI uri = URI.create("http://" + host.getHostAddress() + ":" + PORT + path);
            HttpRequest request = HttpRequest.newBuilder(uri)
                    .method(method, HttpRequest.BodyPublishers.noBody())
                    .timeout(Duration.ofSeconds(20))
                    .build();
            return client.send(request, HttpResponse.BodyHandlers.ofString());
        }
    }

    @Test
    void healthCheckReturnsSameStatusForGetHeadAndOptions() throws Exception {
        WebServer started = start(PORT);
        Await.until("the server to listen", started::isListening);

        for (String method : new String[] {"GET", "HEAD", "OPTIONS"}) {
            assertThat(send(method, "/leader").statusCode()).as(method).isEqualTo(200);
            assertThat(send(method, "/standby").statusCode()).as(method).isEqualTo(503);
        }
        assertThat(send("GET", "/leader").body()).isEqualTo("m1 is the leader and is serving, epoch 4\n");
        assertThat(send("HEAD", "/leader").body()).isEmpty();
        assertThat(send("GET", "/").headers().firstValue("Content-Security-Policy"))
                .isPresent();
    }

    /**
     * Opens more connections than the server allows: some send nothing, some send an incomplete request, and some use
     * another protocol.
     */
    @Test
    void closesStalledConnectionsAndServesNewClients() throws Exception {
        WebServer started = start(PORT);
        Await.until("the server to listen", started::isListening);
        List<Socket> stalled = new ArrayList<>();
        try {
            for (String prefix : new String[] {"", "GET / HTTP/1.1\r\nHost: m1\r\nX: ", "\u0016\u0003\u0001\r\n\r\n"}) {
                for (int i = 0; i < 20; i++) {
                    var socket = new Socket(host, PORT);
                    stalled.add(socket);
                    socket.getOutputStream().write(prefix.getBytes(StandardCharsets.US_ASCII));
                }
            }
            Await.until("a healthy reply", this::isHealthy);
        } finally {
            for (Socket socket : stalled) {
                socket.close();
            }
        }
    }

    @Test
    void clientThatDoesNotReadResponsesCannotStarveOthers() throws Exception {
        WebServer started = start(PORT);
        Await.until("the server to listen", started::isListening);
        byte[] requests = "GET / HTTP/1.1\r\nHost: m1\r\n\r\n".repeat(400).getBytes(StandardCharsets.US_ASCII);
        List<Socket> nonReading = new ArrayList<>();
        try {
            for (int i = 0; i < 80; i++) {
                var socket = new Socket();
                nonReading.add(socket);
                socket.setReceiveBufferSize(4_096);
                socket.bind(new InetSocketAddress("127.0.0.2", 0)); // Not the address of a node.
                socket.connect(new InetSocketAddress(host, PORT));
                try {
                    socket.getOutputStream().write(requests);
                } catch (IOException _) {
                    // The server closed the connection because this address has too many.
                }
            }
            Await.until("a healthy reply", this::isHealthy);
        } finally {
            for (Socket socket : nonReading) {
                socket.close();
            }
        }
    }

    @Test
    void answersImmediatelyWhileOtherPeersHoldManyIdleConnections() throws Exception {
        WebServer started = start(PORT);
        Await.until("the server to listen", started::isListening);
        List<Socket> idle = new ArrayList<>();
        try {
            for (int i = 0; i < 200; i++) {
                idle.add(new Socket(host, PORT, InetAddress.getByName("127.0.0." + (2 + i % 10)), 0));
            }

            try (var monitor = new Socket(host, PORT, InetAddress.getByName("127.0.0.99"), 0)) {
                monitor.getOutputStream().write("GET /leader HTTP/1.0\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
                assertThat(new String(monitor.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                        .startsWith("HTTP/1.1 200");
            }
        } finally {
            for (Socket socket : idle) {
                socket.close();
            }
        }
    }

    @Test
    void thousandsOfConnectionsTakeNoThreadsAndFewDescriptors() throws Exception {
        Await.until("the server to listen", start(PORT)::isListening);
        assertThat(exchange("GET /leader HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 200");
        long threads = serverThreads();
        long descriptors = descriptors();

        for (int i = 0; i < 2_000; i++) {
            connect(i, "GET / HTTP/1.1\r\nX: ");
            if (i % 50 == 0) { // Also keeps the backlog from overflowing, which would delay a connection by a second.
                assertThat(exchange("GET /leader HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 200");
            }
        }

        assertThat(descriptors() - descriptors - clients.size()).isLessThan(100);
        assertThat(serverThreads()).isLessThanOrEqualTo(threads);
    }

    @Test
    void clientsThatNeverReadALongHistoryTakeLittleMemoryAndBlockNoHealthCheck() throws Exception {
        Snapshot usual = Snapshots.seenBy("m1");
        var longHistory = new Snapshot(
                usual.atMillis(),
                usual.status(),
                usual.coreIdleMillis(),
                Collections.nCopies(15_000, usual.takeovers().getLast()),
                usual.takeoverCounts(),
                usual.transport(),
                usual.archive(),
                usual.verification(),
                usual.diskProblem(),
                usual.processStats());
        Await.until("the server to listen", start(PORT, () -> longHistory)::isListening);
        assertThat(exchange("GET /history HTTP/1.0\r\n\r\n"))
                .hasSizeGreaterThan(3 << 20)
                .endsWith("}]\n");
        long heap = liveHeapBytes();

        for (int i = 0; i < 64; i++) {
            assertThat(connect(i, "GET /history HTTP/1.0\r\n\r\n")
                            .getInputStream()
                            .read())
                    .isEqualTo('H');
        }

        assertThat(liveHeapBytes() - heap).isLessThan(20 << 20);
        assertThat(exchange("GET /leader HTTP/1.0\r\n\r\n")).startsWith("HTTP/1.1 200");
        assertThat(clients.getFirst().getInputStream().readAllBytes()).hasSizeLessThan(1 << 20);
    }

    @Test
    void rejectsMalformedAndOversizedRequests() throws Exception {
        Await.until("the server to listen", start(PORT)::isListening);

        for (String request : List.of(
                "GET /%zz HTTP/1.0\r\n\r\n",
                "GET /leader\r\n\r\n",
                "GET /leader HTTP/1.0\r\nX: " + "x".repeat(16 * 1024) + "\r\n\r\n",
                "GET /leader HTTP/1.0\r\n" + "a:\r\n".repeat(101) + "\r\n")) {
            assertThat(exchange(request)).startsWith("HTTP/1.1 400");
        }
    }

    @Test
    void answersScriptThatEndsLinesWithLineFeedAndClosesItsOutput() throws Exception {
        Await.until("the server to listen", start(PORT)::isListening);

        Socket script = connect(0, "GET /leader HTTP/1.1\n\n");
        script.shutdownOutput();

        assertThat(script.getInputStream()).asString(StandardCharsets.UTF_8).endsWith("epoch 4\n");
    }

    @Test
    void closesConnectionWhoseRequestStaysIncomplete() throws Exception {
        Await.until("the server to listen", start(PORT)::isListening);

        assertThat(connect(0, "GET /leader HT").getInputStream().read()).isEqualTo(-1);
    }

    @Test
    void reportsBusyAgentAndFailedCollection() throws Exception {
        var collected = new CompletableFuture<Snapshot>();
        Await.until("the server to listen", start(PORT, collected::join)::isListening);

        assertThat(exchange("GET /leader HTTP/1.0\r\n\r\n"))
                .startsWith("HTTP/1.1 503")
                .contains("busy");

        collected.completeExceptionally(new IllegalStateException("a defect"));
        Await.until("an error", () -> exchange("GET /leader HTTP/1.0\r\n\r\n").startsWith("HTTP/1.1 500"));
    }

    /** Sends a text from one of ten addresses that belong to no node. */
    private Socket connect(int number, String text) throws IOException {
        var socket = new Socket();
        clients.add(socket);
        socket.setReceiveBufferSize(4_096);
        socket.setSoTimeout(60_000);
        socket.bind(new InetSocketAddress("127.0.0." + (2 + number % 10), 0));
        socket.connect(new InetSocketAddress(host, PORT));
        socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    private String exchange(String request) {
        try (var socket = new Socket(host, PORT, InetAddress.ofLiteral("127.0.0.99"), 0)) {
            socket.setSoTimeout(60_000);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private static long serverThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("http"))
                .count();
    }

    private static long descriptors() throws IOException {
        try (Stream<Path> open = Files.list(Path.of("/proc/self/fd"))) {
            return open.count();
        }
    }

    private static long liveHeapBytes() {
        ManagementFactory.getMemoryMXBean().gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    private boolean isHealthy() {
        try {
            return send("GET", "/healthz").statusCode() == 200;
        } catch (IOException e) {
            return false; // The connection limit is reached.
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void reportsPortInUseAndListensOnceItIsFree() throws Exception {
        WebServer started;
        try (ServerSocket _ = new ServerSocket(PORT, 1, host)) {
            started = start(PORT);
            Await.until("a problem", () -> !started.problems().isEmpty());
            assertThat(started.problems()).singleElement().asString().contains(":" + PORT, "HTTP_PORT");
        }
        Await.until("the server to listen", started::isListening);
        assertThat(started.problems()).isEmpty();
        assertThat(send("GET", "/healthz").statusCode()).isEqualTo(200);
    }

    @Test
    void listensByDefaultOnlyAtLoopbackAndTheNodesAddressesAndSkipsAnAbsentVirtualIp() throws Exception {
        Config config = TestConfig.ofCandidate("m1", host.getHostAddress())
                .virtualIp(new VirtualIpConfig(Inet4Address.ofLiteral("192.0.2.100"), 24, "eth0"))
                .set("HTTP_PORT", PORT)
                .build();
        var started = new WebServer(config, () -> Snapshots.seenBy("m1"));
        server = Optional.of(started);
        started.start();
        Await.until("the server to listen", started::isListening);

        assertThat(started.problems()).isEmpty();
        for (InetAddress address : List.of(host, LOOPBACK, InetAddress.ofLiteral("127.0.1.1"))) {
            new Socket(address, PORT).close();
        }
        assertThatThrownBy(() -> new Socket(InetAddress.ofLiteral("127.0.0.2"), PORT).close())
                .isInstanceOf(ConnectException.class);
    }

    @Test
    void defaultAddressesIncludeUniqueLocalButNoGlobalIpv6Address() {
        Config config =
                TestConfig.ofCandidate("m1", "10.77.0.11+fd00::11+2001:db8::11").build();

        assertThat(config.value(Key.HTTP_LISTEN).implied(config))
                .contains(InetAddress.ofLiteral("10.77.0.11"), InetAddress.ofLiteral("fd00::11"))
                .doesNotContain(InetAddress.ofLiteral("2001:db8::11"));
    }

    @Test
    void portZeroDisablesServer() {
        WebServer started = start(0);

        assertThat(started.problems()).isEmpty();
        assertThat(started.isListening()).isFalse();
    }
}
