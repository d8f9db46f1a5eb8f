package org.mfsha.moosefs.simulation;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.moosefs.wire.Packet;

/**
 * A successful reply to READ_CHUNK or WRITE_CHUNK. A write passes through the servers in their order.
 *
 * @param listsUnreachable whether the reply also has an address at which no chunkserver listens
 */
record Location(long fileLength, long chunkId, int version, List<Chunkserver> servers, boolean listsUnreachable) {
    Location withChunk(long otherId, int otherVersion) {
        return new Location(fileLength, otherId, otherVersion, servers, listsUnreachable);
    }

    static Location of(Packet reply, List<Chunkserver> all) {
        ByteBuffer in = ByteBuffer.wrap(reply.payload());
        List<Chunkserver> servers = new ArrayList<>();
        boolean listsUnreachable = false;
        for (int offset = 25; offset < in.limit(); offset += 14) {
            int address = in.getInt(offset);
            if (address <= all.size()) {
                servers.add(all.get(address - 1));
            } else {
                listsUnreachable = true;
            }
        }
        return new Location(in.getLong(5), in.getLong(13), in.getInt(21), servers, listsUnreachable);
    }
}
