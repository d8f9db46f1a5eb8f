package org.mfsha.agent.leader.chunks;

import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ChunkserverList.Disks;
import org.mfsha.moosefs.wire.MooseVersion;

/** Creates entries of mfsmaster's list of chunkservers. */
final class TestChunkservers {
    private TestChunkservers() {}

    /** Returns a chunkserver at 10.0.0.{@code host}. The hosts 1 to 26 have the labels A to Z. */
    static Chunkserver server(int host, int port, boolean connected) {
        return new Chunkserver(
                "10.0.0." + host,
                port,
                new MooseVersion(4, 59, 2),
                connected,
                false,
                connected ? Disks.REGULAR : Disks.NONE,
                1 << (host - 1),
                false,
                0,
                0);
    }
}
