package org.mfsha.agent.serving.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class AbsentPeersTest {
    @Test
    void reportsPeersUntilEachHasReconnectedOnce() {
        List<String> connected = new ArrayList<>(List.of("client 10.0.0.1"));
        var peers = new AbsentPeers(List.of("client 10.0.0.1", "chunkserver 10.0.0.2"), () -> connected);

        assertThat(peers.poll()).isTrue();
        assertThat(peers.problem().orElseThrow())
                .contains("chunkserver 10.0.0.2")
                .doesNotContain("10.0.0.1");

        connected.set(0, "chunkserver 10.0.0.2");
        assertThat(peers.poll()).isFalse();
        assertThat(peers.problem()).isEmpty();
    }
}
