package org.mfsha.agent.monitoring.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Fuzzes the HTTP server. No request may cause an internal error or add a line to the reply's header. */
public final class HttpFuzzer {
    private static final String M1 = "http://10.77.0.11:9431";
    private static final InetSocketAddress LOCAL = new InetSocketAddress(InetAddress.getLoopbackAddress(), 9431);
    private static final Optional<Snapshot> SNAPSHOT = Optional.of(Snapshots.seenBy("m2"));
    private static final Routes ROUTES = new Routes(
            () -> SNAPSHOT, new Overview(new StatusHistory(), 500, Map.of("m1", M1)), new AllowedOrigins(Set.of(M1)));

    private HttpFuzzer() {}

    public static void fuzzerTestOneInput(byte[] input) {
        List<String> head;
        try {
            head = HttpConnection.readHead(new ByteArrayInputStream(input));
        } catch (IOException _) {
            return; // An incomplete request.
        }
        String reply = new String(HttpConnection.respond(head, LOCAL, ROUTES), StandardCharsets.UTF_8);
        String header = reply.substring(0, reply.indexOf("\r\n\r\n"));
        assertThat(header).doesNotStartWith("HTTP/1.1 500");
        assertThat(header.replace("\r\n", "")).doesNotContainPattern("\\p{Cntrl}");
    }
}
