package org.mfsha.agent.monitoring.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Fuzzes the HTTP server. No request may cause an internal error or add a line to the reply's header. */
public final class HttpFuzzer {
    private static final String M1 = "http://10.77.0.11:9431";
    private static final InetSocketAddress LOCAL = new InetSocketAddress(InetAddress.getLoopbackAddress(), 9431);
    private static final Optional<Snapshot> SNAPSHOT = Optional.of(Snapshots.seenBy("m2"));
    private static final Routes ROUTES = new Routes(new Overview(Map.of("m1", M1)), new AllowedOrigins(Set.of(M1)));

    private HttpFuzzer() {}

    public static void fuzzerTestOneInput(byte[] input) {
        var connection = new EmbeddedChannel();
        HttpExchange.start(
                connection,
                LOCAL,
                new ConnectionTable(_ -> false),
                (request, loop) -> CompletableFuture.supplyAsync(() -> ROUTES.handle(request, SNAPSHOT), loop));
        connection.writeInbound(Unpooled.wrappedBuffer(input));
        connection.runPendingTasks();
        ByteBuf head = connection.readOutbound();
        if (head == null) {
            assertThat(connection.isOpen())
                    .as("waits for the rest of the request")
                    .isTrue();
            return;
        }
        String reply = head.toString(StandardCharsets.ISO_8859_1);
        head.release();
        connection.finishAndReleaseAll();
        String header = reply.substring(0, reply.indexOf("\r\n\r\n"));
        assertThat(header).doesNotStartWith("HTTP/1.1 500");
        assertThat(header.replace("\r\n", "")).doesNotContainPattern("\\p{Cntrl}");
    }
}
