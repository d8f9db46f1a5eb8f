package org.mfsha.agent.vip;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.network.messages.ClientConnection;

final class AnnouncerTest {
    @Test
    void lateBatchOmitsLiveConnectionsAndHostsThatHaveReconnected() {
        var chunkserver = new ClientConnection(new InetSocketAddress("10.0.0.1", 1_001), 9420);
        List<ClientConnection> previous = List.of(chunkserver, mount(1, 1_000), mount(2, 1_000), mount(2, 1_001));

        assertThat(Announcer.lateBatch(previous, Set.of(mount(1, 2_000), mount(2, 1_000)), 0))
                .containsExactly(chunkserver, mount(2, 1_001));
    }

    @Test
    void lateBatchesTakeAllAbsentConnectionsInTurn() {
        List<ClientConnection> previous =
                IntStream.range(1, 150).mapToObj(host -> mount(host, 1_000)).toList();
        List<ClientConnection> tickled = new ArrayList<>();

        for (int round = 7; round < 10; round++) {
            tickled.addAll(Announcer.lateBatch(previous, Set.of(), round));
        }

        assertThat(tickled).containsExactlyInAnyOrderElementsOf(previous);
        assertThat(Announcer.lateBatch(List.of(), Set.of(), 1)).isEmpty();
    }

    private static ClientConnection mount(int host, int port) {
        return new ClientConnection(new InetSocketAddress("10.0.0." + host, port), 9421);
    }
}
