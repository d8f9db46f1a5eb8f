package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThatNoException;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.network.crypto.KeyRing;
import org.mfsha.agent.network.transport.RecordingProxy;
import org.mfsha.agent.network.transport.StreamLimits;
import org.mfsha.node.key.ClusterKey;

final class NetworkWarmupTest {
    private final List<RecordingProxy> proxies = new ArrayList<>();

    @AfterEach
    void closeProxies() throws IOException {
        for (RecordingProxy proxy : proxies) {
            proxy.close();
        }
    }

    @Test
    void succeedsIfHandshakeTakesLongerThanBetweenAgents() {
        KeyRing key = KeyRing.of(new ClusterKey(new byte[32]));

        assertThatNoException().isThrownBy(() -> NetworkWarmup.exchangeStream(key, this::stalled));
    }

    private InetSocketAddress stalled(InetSocketAddress server) {
        try {
            proxies.add(new RecordingProxy(
                    server, StreamLimits.DEFAULT.handshakeTimeout().plusMillis(500)));
            return proxies.getLast().address();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
