package org.mfsha.node.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collection;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Disks;
import org.mfsha.moosefs.wire.MooseVersion;

final class KnownChunkserversTest {
    private static final long SECOND = 1_000_000_000;

    private final KnownChunkservers known = new KnownChunkservers();

    private static ChunkserverList.Chunkserver server(boolean connected) {
        return new ChunkserverList.Chunkserver(
                "10.0.0.1", 9422, new MooseVersion(4, 59, 2), connected, false, connected ? Disks.REGULAR : Disks.NONE);
    }

    private Collection<Long> list(boolean connected, long version, long seconds) {
        known.accept(new ChunkserverList(List.of(server(connected))), version, seconds * SECOND);
        return known.absentSince(seconds * SECOND).values();
    }

    @Test
    void absenceStartsAgainAfterAReturnOrAGapInTheLists() {
        assertThat(list(false, 10, 0)).containsExactly(10L);
        assertThat(list(false, 20, 2)).containsExactly(10L);
        assertThat(list(true, 30, 4)).isEmpty();
        assertThat(list(false, 40, 6)).containsExactly(40L);

        assertThat(known.absentSince(36 * SECOND)).isEmpty();
        assertThat(list(false, 50, 36)).containsExactly(50L);
    }

    @Test
    void isLongAbsentOnlyAfterAnUninterruptedAbsenceOfMoreThanOneWrite() {
        LongStream.rangeClosed(0, 81).forEach(second -> list(false, 10, second));
        assertThat(known.longAbsent(90 * SECOND)).isEmpty();

        list(false, 10, 82);
        assertThat(known.longAbsent(90 * SECOND)).containsExactly("10.0.0.1:9422");
        assertThat(known.longAbsent(112 * SECOND)).isEmpty();

        list(true, 10, 83);
        list(false, 10, 84);
        assertThat(known.longAbsent(90 * SECOND)).isEmpty();
    }
}
