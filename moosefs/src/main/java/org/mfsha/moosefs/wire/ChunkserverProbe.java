package org.mfsha.moosefs.wire;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;

/**
 * Asks a chunkserver whether it has a chunk, as a client would. Not thread-safe.
 *
 * <p>The request is a read of a version that no chunk has, so no data is read (mainserv.c, mainserv_read). Unlike
 * ANTOCS_GET_CHUNK_BLOCKS, a read enters the same queue as deletions, and cannot overtake one (bgjobs.c, 3.0.117 and
 * 4.59.2).
 */
public final class ChunkserverProbe implements AutoCloseable {
    /** CLTOCS_READ: {@code chunk:64 version:32 offset:32 size:32}. */
    private static final int READ = 200;

    /** CSTOCL_READ_STATUS: {@code chunk:64 status:8}. */
    private static final int READ_STATUS = 201;

    private static final int IMPOSSIBLE_VERSION = -1;
    private static final int NO_CHUNK = 13;
    private static final int WRONG_VERSION = 19;
    private static final int MAX_PAYLOAD_BYTES = 64;
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

    /** A chunkserver waits 10 s for a chunk that is in use (hddspacemgr.c, LOCKED_CHUNK_WAIT_USECS). */
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(15);

    private final PacketChannel channel;

    /** A chunkserver's reply. */
    public enum Presence {
        PRESENT,
        ABSENT,
        /** The chunk stayed in use, or the chunkserver is overloaded. */
        UNKNOWN
    }

    private ChunkserverProbe(PacketChannel channel) {
        this.channel = channel;
    }

    /** Connects to the port at which a chunkserver accepts clients. */
    public static ChunkserverProbe connect(InetSocketAddress chunkserver) throws IOException {
        return new ChunkserverProbe(PacketChannel.connect(chunkserver, CONNECT_TIMEOUT, MAX_PAYLOAD_BYTES));
    }

    /**
     * Asks for a chunk or an erasure-coded part.
     *
     * @throws IOException after a timeout or an invalid reply; the caller must then close this probe
     */
    public Presence find(long chunk) throws IOException {
        var request = ByteBuffer.allocate(20).putLong(chunk).putInt(IMPOSSIBLE_VERSION);
        channel.send(new Packet(READ, request.putInt(0).putInt(1).array()));
        ByteBuffer reply =
                ByteBuffer.wrap(channel.expect(READ_STATUS, REPLY_TIMEOUT).payload());
        if (reply.limit() != Long.BYTES + 1 || reply.getLong() != chunk) {
            throw new ProtocolException("the read status from " + channel.peer() + " is not for chunk " + chunk);
        }
        return switch (reply.get()) {
            case NO_CHUNK -> Presence.ABSENT;
            case WRONG_VERSION -> Presence.PRESENT;
            default -> Presence.UNKNOWN;
        };
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
