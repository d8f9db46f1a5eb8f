package org.mfsha.agent.leader.connections;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.agent.leader.connections.ChunkserverWatch.GRACE_NANOS;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ChunkserverList.Disks;
import org.mfsha.moosefs.wire.MooseVersion;

/** Tests when a leader without chunkservers reports an outage. */
final class ChunkserverWatchTest {
    private Optional<List<Chunkserver>> listed = servers(false, false);
    private final ChunkserverWatch watch =
            new ChunkserverWatch(() -> new ChunkserverList(listed.orElseThrow(IOException::new)), 0);

    private static Optional<List<Chunkserver>> servers(Boolean... connected) {
        return Optional.of(Stream.of(connected)
                .map(each -> new Chunkserver(
                        "10.0.0.1", 9422, new MooseVersion(4, 57, 5), each, false, each ? Disks.REGULAR : Disks.NONE))
                .toList());
    }

    private boolean reports(boolean anyConnection, long now) {
        watch.check(anyConnection, now);
        return watch.problem().isPresent();
    }

    @Test
    void reportsOnlyAfterTheChunkserversCouldHaveReconnected() {
        assertThat(reports(false, GRACE_NANOS - 1)).isFalse();
        assertThat(reports(false, GRACE_NANOS)).isTrue();
        assertThat(reports(true, GRACE_NANOS + 1)).isFalse();
        assertThat(reports(false, 2 * GRACE_NANOS)).isFalse();
    }

    @Test
    void acceptsChunkserverThatOnlyTheMasterLists() {
        listed = servers(false, true);

        assertThat(reports(false, GRACE_NANOS)).isFalse();
    }

    @Test
    void acceptsNewFileSystemWithoutChunkservers() {
        listed = servers();

        assertThat(reports(false, GRACE_NANOS)).isFalse();
    }

    @Test
    void keepsItsVerdictWhileTheMasterDoesNotReply() {
        listed = Optional.empty();
        assertThat(reports(false, GRACE_NANOS)).isFalse();
        listed = servers(false);
        assertThat(reports(false, GRACE_NANOS)).isTrue();
        listed = Optional.empty();
        assertThat(reports(false, GRACE_NANOS)).isTrue();
    }
}
