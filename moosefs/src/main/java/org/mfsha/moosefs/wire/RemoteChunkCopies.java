package org.mfsha.moosefs.wire;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.zip.CRC32;

/**
 * Accesses the copies on a chunkserver with the requests of clients and of other chunkservers (csserv.c, mainserv.c;
 * 3.0.117 to 4.59.2). Not thread-safe.
 *
 * <p>Each request waits for the reply to the previous one. Two concurrent queries on one connection can crash a
 * chunkserver (csserv.c, csserv_get_chunk_blocks).
 */
final class RemoteChunkCopies implements ChunkCopies {
    static final int BLOCK_BYTES = 1 << 16;
    static final int BLOCKS = (int) (MooseConstants.CHUNK_BYTES / BLOCK_BYTES);

    /** The highest version that {@link #version} finds. */
    static final int MAX_VERSION = 1 << 14;

    /** CLTOCS_WRITE: {@code chunk:64 version:32}. */
    private static final int WRITE = 210;

    /** CSTOCL_WRITE_STATUS: {@code chunk:64 id:32 status:8}. */
    private static final int WRITE_STATUS = 211;

    /** CLTOCS_WRITE_DATA: {@code chunk:64 id:32 block:16 offset:16 size:32 checksum:32 data}. */
    private static final int WRITE_DATA = 212;

    /** CLTOCS_WRITE_FINISH: {@code chunk:64 version:32}. It has no reply. */
    private static final int WRITE_FINISH = 213;

    /** ANTOCS_GET_CHUNK_BLOCKS: {@code chunk:64 version:32}. The reply adds {@code blocks:16 status:8}. */
    private static final int GET_BLOCKS = 250;

    /** ANTOCS_GET_CHUNK_CHECKSUM_TAB: {@code chunk:64 version:32}. The reply adds the checksums, or a status. */
    private static final int GET_CHECKSUMS = 302;

    /** MFS_ERROR_NOTDONE: the chunk stayed in use, or the chunkserver is overloaded. */
    private static final int NOT_DONE = 16;

    private static final int ANY_VERSION = 0;
    private static final int ZEROS_CHECKSUM = checksum(new byte[BLOCK_BYTES]);

    private final PacketChannel channel;
    private final Duration timeout;

    RemoteChunkCopies(PacketChannel channel, Duration timeout) {
        this.channel = channel;
        this.timeout = timeout;
    }

    /**
     * No request of MooseFS 3 returns the version, so this tries them in turn. It starts again with each longer range,
     * because a copy gets its version only at the end of its replication.
     */
    @Override
    public OptionalInt version(long chunk) throws IOException {
        for (int limit = 4; storedChecksums(chunk, ANY_VERSION).isPresent(); limit *= 4) {
            if (limit > MAX_VERSION) {
                throw new IOException("the version of chunk %016X on %s is unknown".formatted(chunk, channel.peer()));
            }
            for (int version = 1; version <= limit; version++) {
                if (blocks(chunk, version).isPresent()) {
                    return OptionalInt.of(version);
                }
            }
        }
        return OptionalInt.empty();
    }

    /** Returns the length of a copy; empty unless it has this version. */
    private OptionalInt blocks(long chunk, int version) throws IOException {
        channel.send(request(GET_BLOCKS, chunk, version));
        PayloadReader reply = reply(GET_BLOCKS + 1, chunk);
        reply.skip(Integer.BYTES);
        int blocks = Math.min(reply.u16(), BLOCKS);
        return hasSucceeded(reply) ? OptionalInt.of(blocks) : OptionalInt.empty();
    }

    @Override
    public Optional<int[]> checksums(long chunk, int version) throws IOException {
        OptionalInt blocks = blocks(chunk, version);
        Optional<int[]> checksums = blocks.isPresent() ? storedChecksums(chunk, version) : Optional.empty();
        // A file can have lost its end, and kept the checksums. Reads then return zeros (hddspacemgr.c, hdd_read).
        checksums.ifPresent(all -> Arrays.fill(all, blocks.orElseThrow(), BLOCKS, ZEROS_CHECKSUM));
        return checksums;
    }

    private Optional<int[]> storedChecksums(long chunk, int version) throws IOException {
        channel.send(request(GET_CHECKSUMS, chunk, version));
        PayloadReader reply = reply(GET_CHECKSUMS + 1, chunk);
        reply.skip(Integer.BYTES);
        if (reply.remaining() == 1 && !hasSucceeded(reply)) {
            return Optional.empty();
        }
        int[] checksums = new int[BLOCKS];
        for (int block = 0; block < BLOCKS; block++) {
            checksums[block] = reply.i32();
        }
        return Optional.of(checksums);
    }

    @Override
    public byte[] read(long chunk, int version, int block) throws IOException {
        var request = ByteBuffer.allocate(20).putLong(chunk).putInt(version);
        request.putInt(block * BLOCK_BYTES).putInt(BLOCK_BYTES);
        channel.send(new Packet(ChunkserverProbe.READ, request.array()));
        // chunk:64 block:16 offset:16 size:32 checksum:32 data. After an error, only the status arrives.
        ByteBuffer reply = ByteBuffer.wrap(
                channel.expect(ChunkserverProbe.READ_DATA, timeout).payload());
        byte[] data = Arrays.copyOfRange(reply.array(), Math.min(20, reply.limit()), reply.limit());
        if (data.length != BLOCK_BYTES
                || reply.getLong(0) != chunk
                || reply.getShort(8) != block
                || reply.getInt(16) != checksum(data)) {
            throw new ProtocolException("%s sent a wrong block for chunk %016X".formatted(channel.peer(), chunk));
        }
        requireSuccess(ChunkserverProbe.READ_STATUS, chunk);
        return data;
    }

    @Override
    public void write(long chunk, int version, int block, byte[] data) throws IOException {
        channel.send(request(WRITE, chunk, version));
        requireSuccess(WRITE_STATUS, chunk);
        var request = ByteBuffer.allocate(24 + data.length).putLong(chunk).putInt(1);
        request.putShort((short) block).putShort((short) 0).putInt(data.length).putInt(checksum(data));
        channel.send(new Packet(WRITE_DATA, request.put(data).array()));
        requireSuccess(WRITE_STATUS, chunk);
        channel.send(request(WRITE_FINISH, chunk, version));
    }

    private void requireSuccess(int type, long chunk) throws IOException {
        PayloadReader reply = reply(type, chunk);
        reply.skip(Math.max(0, reply.remaining() - 1));
        int status = reply.u8();
        if (status != 0) {
            throw new IOException("%s returned status %d for chunk %016X".formatted(channel.peer(), status, chunk));
        }
    }

    private boolean hasSucceeded(PayloadReader reply) throws IOException {
        int status = reply.u8();
        if (status == NOT_DONE) {
            throw new IOException("the chunkserver " + channel.peer() + " is too busy to examine a chunk");
        }
        return status == 0;
    }

    /** Receives a reply, and returns its fields after the chunk. */
    private PayloadReader reply(int type, long chunk) throws IOException {
        var reply = new PayloadReader("reply from " + channel.peer(), channel.expect(type, timeout));
        if (reply.i64() != chunk) {
            throw new ProtocolException("the reply from %s is not for chunk %016X".formatted(channel.peer(), chunk));
        }
        return reply;
    }

    private static Packet request(int type, long chunk, int version) {
        return new Packet(
                type, ByteBuffer.allocate(12).putLong(chunk).putInt(version).array());
    }

    private static int checksum(byte[] data) {
        var checksum = new CRC32();
        checksum.update(data);
        return (int) checksum.getValue();
    }
}
