package org.mfsha.moosefs.simulation;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.moosefs.wire.Packet;

/** A successful reply to READ_CHUNK or WRITE_CHUNK. A write passes through the servers in their order. */
record Location(long fileLength, long chunkId, int version, List<Chunkserver> servers) {
    static Location of(Packet reply, List<Chunkserver> all) {
        ByteBuffer in = ByteBuffer.wrap(reply.payload());
        List<Chunkserver> servers = new ArrayList<>();
        for (int offset = 25; offset < in.limit(); offset += 14) {
            servers.add(all.get(in.getInt(offset) - 1));
        }
        return new Location(in.getLong(5), in.getLong(13), in.getInt(21), servers);
    }
}
