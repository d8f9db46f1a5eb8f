package org.mfsha.agent.runtime;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.SocketChannel;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.master.standby.PrivateHost;
import org.mfsha.node.testing.Await;

/** Tests {@link LostHostReset} in a network namespace, in which no other host answers. */
final class LostHostResetIT {
    private static final InetSocketAddress CHUNKSERVER = new InetSocketAddress("10.0.0.2", 9422);

    private final AtomicInteger failedAttempts = new AtomicInteger();
    private final AtomicBoolean stopped = new AtomicBoolean();

    @Test
    void oneRoundEndsSeveralAttemptsToConnect() throws Exception {
        Set<InetAddress> lost = Set.of(CHUNKSERVER.getAddress());
        var reset = new LostHostReset(9420);
        try (var host = new PrivateHost()) {
            host.run(() -> {
                Thread.ofPlatform().daemon().start(this::keepConnecting); // It inherits the namespace.
                Await.until("a round that ends three attempts", () -> {
                    int before = failedAttempts.get();
                    reset.startRound(lost, Set.of());
                    reset.resetConnections(lost);
                    return failedAttempts.get() - before >= 3;
                });
            });
        } finally {
            stopped.set(true);
        }
    }

    private void keepConnecting() {
        while (!stopped.get()) {
            try (var channel = SocketChannel.open(StandardProtocolFamily.INET)) {
                channel.socket().connect(CHUNKSERVER, 10_000);
            } catch (IOException _) {
                failedAttempts.incrementAndGet();
            }
        }
    }
}
