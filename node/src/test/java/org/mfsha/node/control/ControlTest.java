package org.mfsha.node.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.node.control.ControlException.Kind;

final class ControlTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Text TEXT = new Text("m2\n\"x\"");

    @TempDir
    private Path directory;

    private final CountDownLatch release = new CountDownLatch(1);
    private Path path;
    private ControlServer server;

    @BeforeEach
    void startServer() throws IOException {
        path = directory.resolve("control.sock");
        server = new ControlServer(path, operations(), TIMEOUT);
    }

    @AfterEach
    void close() throws IOException {
        release.countDown();
        server.close();
    }

    record Text(String text) {}

    private static OperationType<Text, Text> type(String name) {
        return OperationType.ofRecord(name, Text.class, Text.class);
    }

    private OperationTable operations() {
        return new OperationTable()
                .add(type("echo"), (request, caller) -> {
                    caller.progress("one");
                    caller.progress("two");
                    return request;
                })
                .add(type("refuse"), (_, _) -> {
                    throw new OperationException("not a hot standby: 7 entries behind");
                })
                .add(type("broken"), (_, _) -> {
                    throw new IllegalStateException("bug");
                })
                .add(type("slow"), (request, _) -> {
                    try {
                        release.await();
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                    return request;
                });
    }

    private Text request(String operation) throws ControlException {
        return new ControlClient(path, TIMEOUT).request(type(operation), TEXT);
    }

    @Test
    void passesArgumentsAndResultUnchanged() throws Exception {
        assertThat(request("echo")).isEqualTo(TEXT);
    }

    @Test
    void rejectsRequestWithMissingOrMistypedArgument() throws Exception {
        assertThat(exchange("{\"operation\":\"echo\"}")).contains("invalid request", "text is missing");
        assertThat(exchange("{\"operation\":\"echo\",\"text\":4}"))
                .contains("invalid request", "text is missing or invalid");
    }

    @Test
    void resultOfWrongTypeIsBadReply() {
        var client = new ControlClient(path, TIMEOUT);

        assertThatThrownBy(() -> client.request(OperationType.ofOutcome("echo", Text.class), TEXT))
                .isInstanceOfSatisfying(
                        ControlException.class, e -> assertThat(e.kind()).isEqualTo(Kind.BAD_REPLY));
    }

    @Test
    void returnsRefusalToClient() {
        assertThatThrownBy(() -> request("refuse"))
                .isInstanceOfSatisfying(
                        ControlException.class, e -> assertThat(e.kind()).isEqualTo(Kind.REFUSED))
                .hasMessage("not a hot standby: 7 entries behind");
    }

    @Test
    void keepsServingAfterOperationThrows() throws Exception {
        assertThatThrownBy(() -> request("broken")).hasMessageContaining("bug");
        assertThat(request("echo")).isNotNull();
    }

    @Test
    void sendsProgressBeforeReplyOnlyIfRequested() throws Exception {
        List<String> steps = new ArrayList<>();

        assertThat(new ControlClient(path, TIMEOUT).request(type("echo"), TEXT, Caller.withProgress(steps::add)))
                .isEqualTo(TEXT);
        assertThat(steps).containsExactly("one", "two");
        assertThat(exchange("{\"operation\":\"echo\",\"text\":\"a\"}"))
                .isEqualTo("{\"ok\":true,\"result\":{\"text\":\"a\"}}");
    }

    @Test
    void errorForUnknownOperationListsSupportedOperations() {
        assertThatThrownBy(() -> request("dance")).hasMessageContaining("broken, echo, refuse, slow");
    }

    @Test
    void closesConnectionWhenOperationTimesOut() throws IOException {
        server.close();
        server = new ControlServer(path, operations(), Duration.ofMillis(100));

        assertThatThrownBy(() -> request("slow"))
                .isInstanceOfSatisfying(
                        ControlException.class, e -> assertThat(e.kind()).isEqualTo(Kind.BAD_REPLY));
    }

    @Test
    void clientTimesOutIfAgentDoesNotReply() throws Exception {
        Path silent = directory.resolve("silent.sock");
        try (ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            listener.bind(UnixDomainSocketAddress.of(silent));
            assertThatThrownBy(() -> new ControlClient(silent, Duration.ofMillis(100)).request(type("echo"), TEXT))
                    .hasMessageContaining("did not respond within");
        }
    }

    @Test
    void servesClientThatStallsAfterConnecting() throws Exception {
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(path))) {
            Thread.sleep(2_500); // A command has no raised priority, and loads its classes on first use.
            channel.write(ByteBuffer.wrap(new byte[] {'\n'}));

            assertThat(Wire.readLine(Channels.newInputStream(channel), 100_000)).startsWith("{\"ok\":");
        }
    }

    @Test
    void socketIsAccessibleOnlyToOwner() throws Exception {
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                .isEqualTo("rw-------");
    }

    @Test
    void doesNotReplaceSocketOfRunningAgent() throws Exception {
        assertThatThrownBy(() -> new ControlServer(path, new OperationTable(), TIMEOUT))
                .hasMessageContaining("another mfsha agent is listening");
        assertThat(request("echo")).isNotNull();
    }

    @Test
    void replacesStaleSocket() throws Exception {
        Path stale = directory.resolve("stale.sock");
        try (ServerSocketChannel dead = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            dead.bind(UnixDomainSocketAddress.of(stale));
        }
        try (ControlServer _ = new ControlServer(stale, operations(), TIMEOUT)) {
            assertThat(new ControlClient(stale, TIMEOUT).request(type("echo"), TEXT))
                    .isNotNull();
        }
    }

    @Test
    void doesNotDeleteRegularFileAtSocketPath() throws Exception {
        Path file = Files.writeString(directory.resolve("precious"), "data");
        assertThatThrownBy(() -> new ControlServer(file, new OperationTable(), TIMEOUT))
                .hasMessageContaining("is not a socket");
        assertThat(file).hasContent("data");
    }

    @Test
    void closeRemovesSocketAndClientReportsAgentNotRunning() throws Exception {
        server.close();
        assertThat(path).doesNotExist();
        assertThatThrownBy(() -> request("echo"))
                .isInstanceOfSatisfying(
                        ControlException.class, e -> assertThat(e.kind()).isEqualTo(Kind.UNREACHABLE))
                .hasMessageContaining("agent is not running");
    }

    @Test
    void rejectsMalformedRequestsAndKeepsServing() throws Exception {
        long seed = 13;
        Random random = new Random(seed);
        List<String> lines = List.of(
                "", "[]", "{", "null", "{\"operation\":null}", "{\"operation\":7}", "\"x\"", "{\"operation\":\"echo\"");
        for (int round = 0; round < 200; round++) {
            byte[] noise = new byte[random.nextInt(300)];
            // Use no bytes below 32, so that each random request is a single line.
            for (int index = 0; index < noise.length; index++) {
                noise[index] = (byte) random.nextInt(32, 256);
            }
            byte[] bytes = round < lines.size() ? lines.get(round).getBytes(StandardCharsets.UTF_8) : noise;
            assertThat(exchange(bytes)).startsWith("{\"ok\":false");
        }
        assertThat(request("echo")).as("seed %d", seed).isNotNull();
    }

    @Test
    void closesConnectionOnOverlongLine() throws Exception {
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(path))) {
            byte[] block = new byte[4096];
            assertThatThrownBy(() -> {
                        for (int sent = 0; sent < 1000; sent++) {
                            channel.write(ByteBuffer.wrap(block));
                        }
                    })
                    .isInstanceOf(IOException.class);
        }
    }

    private String exchange(String line) throws IOException {
        return exchange(line.getBytes(StandardCharsets.UTF_8));
    }

    private String exchange(byte[] bytes) throws IOException {
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(path))) {
            channel.write(ByteBuffer.wrap(bytes));
            channel.write(ByteBuffer.wrap(new byte[] {'\n'}));
            return Wire.readLine(Channels.newInputStream(channel), 100_000);
        }
    }

    /** Every release reads {@code result} as the message, and ignores other members. */
    @Test
    void outcomeIsItsMessageFollowedByOptionalFacts() throws Exception {
        assertThat(Wire.success(Outcome.of("done", new Api.NotAdded(true))))
                .isEqualTo("{\"ok\":true,\"result\":\"done\",\"facts\":{\"awaitsHeartbeat\":true}}\n");
        assertThat(Wire.readReply(Api.RELOAD, () -> "{\"ok\":true,\"result\":\"done\"}", Caller.LOCAL))
                .isEqualTo(Outcome.of("done"));
    }
}
