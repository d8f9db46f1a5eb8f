package org.mfsha.agent.leader.chunks;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ChunkserverList.Disks;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.node.status.StorageHost;

final class StorageHostsTest {
    private static final long GIB = 1L << 30;

    private static Chunkserver server(String address, int port, long totalBytes, long usedBytes) {
        return new Chunkserver(
                address, port, new MooseVersion(4, 59, 2), true, false, Disks.REGULAR, 0, false, totalBytes, usedBytes);
    }

    @Test
    void addsUpTheChunkserversOfEachHostAndOmitsPlaceholders() {
        var list = new ChunkserverList(
                List.of(
                        TestChunkservers.server(2, 9422, false),
                        server("10.0.0.1", 9422, 10 * GIB, GIB + 4_096),
                        server("10.0.1.1", 9423, 20 * GIB, 2 * GIB)),
                List.of(server("0.0.0.1", 0, 1, 1)));

        assertThat(StorageHosts.of(list, address -> address.replaceAll(".*\\.", "m")))
                .containsExactly(new StorageHost("m1", 2, 0, 3 * GIB, 30 * GIB), new StorageHost("m2", 1, 1, 0, 0));
    }
}
