package org.mfsha.lab.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the client of the agent's control socket against a server with canned replies. */
@Timeout(20)
class AgentClientTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    @TempDir
    private Path directory;

    private final BlockingQueue<String> requests = new ArrayBlockingQueue<>(10);
    private ServerSocketChannel server;
    private Path path;

    @BeforeEach
    void listen() throws IOException {
        path = directory.resolve("s");
        server = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        server.bind(UnixDomainSocketAddress.of(path));
    }

    @AfterEach
    void close() throws IOException {
        server.close();
    }

    @Test
    void parsesStatusWithMissingAndUnknownFields() throws Exception {
        replyWith("""
                {"ok":true,"result":{"node":"m1","leader":"m1","epoch":3,"novelty":[1],
                "nodes":[{"name":"m2","role":"standby","hot":true,"position":{"epoch":3,"version":99}}]}}
                """);

        AgentStatus status = new AgentClient(path).status();

        assertThat(requests.poll(5, TimeUnit.SECONDS)).contains("\"operation\":\"status\"");
        assertThat(status.isLeader()).isTrue();
        assertThat(status.epoch()).isEqualTo(3);
        assertThat(status.node("m2")).hasValueSatisfying(node -> {
            assertThat(node.hot()).isTrue();
            assertThat(node.positionVersion()).isEqualTo(99);
        });
    }

    @Test
    void agentIsNotLeaderIfStatusHasNoLeader() throws Exception {
        replyWith("{\"ok\":true,\"result\":{\"node\":\"m1\",\"leader\":null}}");

        assertThat(new AgentClient(path).status().isLeader()).isFalse();
    }

    @Test
    void switchoverRequestIncludesTargetNode() throws Exception {
        replyWith("{\"ok\":true,\"result\":{}}");

        new AgentClient(path).switchover(Optional.of("m2"));

        assertThat(requests.poll(5, TimeUnit.SECONDS))
                .isEqualTo("{\"operation\":\"switchover\",\"dryRun\":false,\"force\":true,\"target\":\"m2\"}");
    }

    @Test
    void sortsTakeoverHistoryByEpoch() throws Exception {
        replyWith(
                "{\"ok\":true,\"result\":[{\"epoch\":2,\"leader\":\"m2\",\"listeningAt\":\"1970-01-01T00:00:00.005Z\"},"
                        + "{\"epoch\":1}]}");

        assertThat(new AgentClient(path).history())
                .extracting(TakeoverInfo::epoch, TakeoverInfo::listeningAtEpochMillis)
                .containsExactly(tuple(1L, 0L), tuple(2L, 5L));
    }

    @Test
    void includesAgentErrorMessageInException() {
        replyWith("{\"ok\":false,\"error\":\"m2 is not a hot standby\"}");

        assertThatThrownBy(() -> new AgentClient(path).switchover(Optional.empty()))
                .hasMessageContaining("m2 is not a hot standby");
    }

    @Test
    void timesOutIfAgentDoesNotReply() {
        AgentClient client = new AgentClient(path);

        assertThatThrownBy(() -> client.request("status", Map.of(), Duration.ofMillis(50)))
                .hasMessageContaining("the agent did not reply in time");
    }

    @Test
    void pollGivesUpOnSlowAgentWhileStatusWaitsForIt() throws Exception {
        AgentClient client = new AgentClient(path);
        FutureTask<AgentStatus> status = new FutureTask<>(client::status);
        Thread.ofVirtual().start(status);

        try (SocketChannel waiting = server.accept()) {
            assertThat(client.poll()).isEmpty();
            assertThat(client.poll()).isEmpty();
            waiting.write(StandardCharsets.UTF_8.encode("{\"ok\":true,\"result\":{\"node\":\"m1\"}}\n"));

            assertThat(status.get().node()).isEqualTo("m1");
        }
    }

    @Test
    void failsIfControlSocketDoesNotExist() {
        AgentClient client = new AgentClient(directory.resolve("missing"));

        assertThatThrownBy(() -> client.request("status", Map.of(), TIMEOUT)).isInstanceOf(IOException.class);
    }

    private void replyWith(String json) {
        String line = json.replace("\n", "") + "\n";
        Thread.ofVirtual().start(() -> {
            try (SocketChannel client = server.accept()) {
                BufferedReader reader = new BufferedReader(Channels.newReader(client, StandardCharsets.UTF_8));
                requests.add(reader.readLine());
                client.write(ByteBuffer.wrap(line.getBytes(StandardCharsets.UTF_8)));
            } catch (IOException e) {
                requests.add(e.toString());
            }
        });
    }
}
