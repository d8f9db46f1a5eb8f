package org.mfsha.agent.runtime;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.mfsha.agent.network.crypto.DatagramSecurity;
import org.mfsha.agent.network.crypto.KeyRing;
import org.mfsha.agent.network.transport.DatagramTransport;
import org.mfsha.agent.network.transport.Link;
import org.mfsha.agent.network.transport.StreamClient;
import org.mfsha.agent.network.transport.StreamLimits;
import org.mfsha.agent.network.transport.StreamServer;
import org.mfsha.node.key.KeyException;
import org.mfsha.node.key.KeyFile;

/** Exchanges a datagram and a request over the loopback interface, to train the AOT cache. */
final class NetworkWarmup {
    private static final int UNUSED_PORT = 9;

    /**
     * The timeout of the warm-up's requests. It is far longer than that between agents, because the training runs at
     * normal priority, with cold caches, and often on a busy host.
     */
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static final StreamLimits LIMITS = new StreamLimits(TIMEOUT, TIMEOUT, TIMEOUT, 4, 4);

    private NetworkWarmup() {}

    static void run(Path keyFile) throws IOException, InterruptedException, KeyException {
        var key = new KeyRing(KeyFile.read(keyFile));
        exchangeDatagrams(key);
        exchangeStream(key, UnaryOperator.identity());
    }

    private static void exchangeDatagrams(KeyRing key) {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        DatagramSecurity security = new DatagramSecurity(key, "a", 1, new SecureRandom());
        DatagramSecurity other = new DatagramSecurity(key, "b", 1, new SecureRandom());
        try (DatagramTransport transport = new DatagramTransport(
                List.of(new InetSocketAddress(loopback, 0)),
                Map.of("b", List.of(new InetSocketAddress(loopback, UNUSED_PORT))),
                security,
                _ -> {})) {
            byte[] datagram = other.encrypt("a", new byte[100]);
            security.decrypt(datagram, datagram.length, Optional.of(loopback), System.nanoTime());
            transport.health();
        }
    }

    /**
     * Starts a stream server on the loopback address, and exchanges one request and its reply with that server.
     *
     * @param route returns the address to which the client connects in order to reach the server
     */
    static void exchangeStream(KeyRing key, UnaryOperator<InetSocketAddress> route)
            throws IOException, InterruptedException {
        InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        try (StreamServer server =
                        new StreamServer(any, "a", key, LIMITS, _ -> true, (_, body, out) -> body.transferTo(out));
                StreamClient client = new StreamClient("b", key, LIMITS)) {
            long deadline = System.nanoTime() + TIMEOUT.toNanos();
            while (server.port().isEmpty() && System.nanoTime() < deadline) {
                Thread.sleep(1); // The server does not report when it starts listening.
            }
            InetSocketAddress address = route.apply(
                    new InetSocketAddress(any.getAddress(), server.port().orElseThrow()));
            try (InputStream reply =
                    client.request("a", new Link(any, address), "echo", "x".getBytes(StandardCharsets.UTF_8))) {
                reply.readAllBytes();
            }
        }
    }
}
