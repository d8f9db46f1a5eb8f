package org.mfsha.agent.leader.connections;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ChunkserverList.Disks;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.node.storage.KnownChunkservers;

final class ChunkserverWakeupTest {
    private Optional<List<Chunkserver>> listed = Optional.empty();
    private final ChunkserverWakeup wakeup = new ChunkserverWakeup(
            () -> new ChunkserverList(listed.orElseThrow(IOException::new)), new KnownChunkservers());
    private ServerSocketChannel listener;

    @BeforeEach
    void listen() throws IOException {
        listener = ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0));
        listener.configureBlocking(false);
    }

    @AfterEach
    void close() throws IOException {
        listener.close();
    }

    private Chunkserver server(String address, boolean connected) {
        return new Chunkserver(
                address,
                listener.socket().getLocalPort(),
                new MooseVersion(4, 59, 2),
                connected,
                false,
                connected ? Disks.REGULAR : Disks.NONE);
    }

    private boolean accepts() throws IOException {
        try (SocketChannel connection = listener.accept()) {
            return connection != null;
        }
    }

    @Test
    void connectsOnceToAnAbsentChunkserverAndKeepsTryingAnUnreachableOne() throws Exception {
        listed = Optional.of(List.of(server("127.0.0.2", false), server("127.0.0.1", false)));
        assertThat(wakeup.wakeAbsent()).isFalse();
        assertThat(accepts()).isTrue();
        assertThat(wakeup.wakeAbsent()).isFalse();
        assertThat(accepts()).isFalse();

        listed = Optional.of(List.of(server("127.0.0.2", true), server("127.0.0.1", false)));
        assertThat(wakeup.wakeAbsent()).isTrue();
    }

    @Test
    void leavesAConnectedChunkserverAlone() throws Exception {
        listed = Optional.of(List.of(server("127.0.0.1", true)));
        assertThat(wakeup.wakeAbsent()).isTrue();
        assertThat(accepts()).isFalse();
    }

    @Test
    void triesAgainIfTheMasterDoesNotReply() throws Exception {
        assertThat(wakeup.wakeAbsent()).isFalse();
    }
}
