package org.mfsha.agent.cluster.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.cluster.rpc.ControlException.Kind;

final class ControlTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @TempDir
    private Path directory;

    private final CountDownLatch release = new CountDownLatch(1);
    private Path path;
    private ControlServer server;

    @BeforeEach
    void startServer() throws IOException {
        path = directory.resolve("control.sock");
        server = new ControlServer(path, operations(), Duration.ofSeconds(2));
    }

    @AfterEach
    void close() throws IOException {
        release.countDown();
        server.close();
    }

    private Map<String, Operation> operations() {
        return Map.of(
                "echo", arguments -> Map.of("got", arguments),
                "refuse",
                        _ -> {
                            throw new OperationException("not a hot standby: 7 entries behind");
                        },
                "broken",
                        _ -> {
                            throw new IllegalStateException("bug");
                        },
                "slow",
                        _ -> {
                            try {
                                release.await();
                            } catch (InterruptedException e) {
                                Thread.currentThread().interrupt();
                            }
                            return "late";
                        });
    }

    private Object request(String operation, Map<String, ?> arguments) throws ControlException {
        return new ControlClient(path, TIMEOUT).request(operation, arguments);
    }

    @Test
    void passesArgumentsAndResultUnchanged() throws Exception {
        assertThat(request("echo", Map.of("target", "m2\n\"x\"")))
                .isEqualTo(Map.of("got", Map.of("target", "m2\n\"x\"")));
    }

    @Test
    void returnsRefusalToClient() {
        assertThatThrownBy(() -> request("refuse", Map.of()))
                .isInstanceOfSatisfying(
                        ControlException.class, e -> assertThat(e.kind()).isEqualTo(Kind.REFUSED))
                .hasMessage("not a hot standby: 7 entries behind");
    }

    @Test
    void keepsServingAfterOperationThrows() throws Exception {
        assertThatThrownBy(() -> request("broken", Map.of())).hasMessageContaining("bug");
        assertThat(request("echo", Map.of())).isNotNull();
    }

    @Test
    void sendsProgressBeforeReplyOnlyIfRequested() throws Exception {
        List<String> steps = new ArrayList<>();
        Operation.WithProgress operation = (arguments, progress) -> {
            progress.accept("one");
            progress.accept("two");
            return arguments;
        };
        try (ControlServer _ = new ControlServer(directory.resolve("steps.sock"), Map.of("walk", operation), TIMEOUT)) {
            var client = new ControlClient(directory.resolve("steps.sock"), TIMEOUT);
            assertThat(client.requestWithProgress("walk", Map.of("far", true), steps::add))
                    .isEqualTo(Map.of("far", true));
            assertThat(client.request("walk", Map.of())).isEqualTo(Map.of());
        }
        assertThat(steps).containsExactly("one", "two");
    }

    @Test
    void errorForUnknownOperationListsSupportedOperations() {
        assertThatThrownBy(() -> request("dance", Map.of())).hasMessageContaining("broken, echo, refuse, slow");
    }

    @Test
    void closesConnectionWhenOperationTimesOut() {
        assertThatThrownBy(() -> request("slow", Map.of()))
                .isInstanceOfSatisfying(
                        ControlException.class, e -> assertThat(e.kind()).isEqualTo(Kind.BAD_REPLY));
    }

    @Test
    void clientTimesOutIfAgentDoesNotReply() throws Exception {
        Path silent = directory.resolve("silent.sock");
        try (ServerSocketChannel listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            listener.bind(UnixDomainSocketAddress.of(silent));
            assertThatThrownBy(() -> new ControlClient(silent, Duration.ofMillis(100)).request("echo", Map.of()))
                    .hasMessageContaining("did not respond within");
        }
    }

    @Test
    void socketIsAccessibleOnlyToOwner() throws Exception {
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                .isEqualTo("rw-------");
    }

    @Test
    void doesNotReplaceSocketOfRunningAgent() throws Exception {
        assertThatThrownBy(() -> new ControlServer(path, Map.of(), TIMEOUT))
                .hasMessageContaining("another mfsha agent is listening");
        assertThat(request("echo", Map.of())).isNotNull();
    }

    @Test
    void replacesStaleSocket() throws Exception {
        Path stale = directory.resolve("stale.sock");
        try (ServerSocketChannel dead = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
            dead.bind(UnixDomainSocketAddress.of(stale));
        }
        try (ControlServer _ = new ControlServer(stale, operations(), TIMEOUT)) {
            assertThat(new ControlClient(stale, TIMEOUT).request("echo", Map.of()))
                    .isNotNull();
        }
    }

    @Test
    void doesNotDeleteRegularFileAtSocketPath() throws Exception {
        Path file = Files.writeString(directory.resolve("precious"), "data");
        assertThatThrownBy(() -> new ControlServer(file, Map.of(), TIMEOUT)).hasMessageContaining("is not a socket");
        assertThat(file).hasContent("data");
    }

    @Test
    void closeRemovesSocketAndClientReportsAgentNotRunning() throws Exception {
        server.close();
        assertThat(path).doesNotExist();
        assertThatThrownBy(() -> request("echo", Map.of()))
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
            sendLine(bytes);
        }
        assertThat(request("echo", Map.of())).as("seed %d", seed).isNotNull();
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

    private void sendLine(byte[] bytes) throws IOException {
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(path))) {
            channel.write(ByteBuffer.wrap(bytes));
            channel.write(ByteBuffer.wrap(new byte[] {'\n'}));
            assertThat(Lines.read(channel, 100_000)).startsWith("{\"ok\":false");
        }
    }
}
