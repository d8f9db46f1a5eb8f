package org.mfsha.moosefs.wire;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Asks a chunkserver whether it has a chunk, as a client would. Not thread-safe.
 *
 * <p>The request is a read of the chunk's last byte, which needs the disk only if the chunk has the requested version
 * (mainserv.c, mainserv_read). A read is used instead of ANTOCS_GET_CHUNK_BLOCKS, because it enters the same queue as
 * deletions and so cannot overtake one (bgjobs.c, 3.0.117 and 4.59.2).
 */
public final class ChunkserverProbe implements AutoCloseable {
    /** CLTOCS_READ: {@code chunk:64 version:32 offset:32 size:32}. */
    static final int READ = 200;

    /** CSTOCL_READ_DATA, which precedes the status of a successful read. */
    static final int READ_DATA = 202;

    /** CSTOCL_READ_STATUS: {@code chunk:64 status:8}. */
    static final int READ_STATUS = 201;

    private static final int IMPOSSIBLE_VERSION = -1;
    private static final int OK = 0;
    private static final int NO_CHUNK = 13;
    private static final int WRONG_VERSION = 19;

    /** CLTOCS_HDD_LIST. The reply has {@code size:16 path flags:8 error:96 used:64 total:64 ...} for each disk. */
    private static final int DISK_LIST = 600;

    /** CS_HDD_DAMAGED and CS_HDD_INVALID. */
    private static final int DISK_FAILED = 2 | 8;

    private static final int DISK_SCANNING = 4;
    private static final int MAX_PAYLOAD_BYTES = 1 << 20;

    /**
     * The values of the highest byte of a chunk id that denote the first two parts of an erasure-coded chunk. The first
     * two values apply with four data parts, and the others with eight (chunks.c, 4.59.2).
     */
    private static final List<Long> FIRST_PARTS = List.of(0x10L, 0x11L, 0x20L, 0x21L);

    private static final int PART_SHIFT = 56;
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);

    /**
     * How long to wait for a chunkserver's reply. It is longer than the 10 s for which a chunkserver waits for a chunk
     * that is in use (hddspacemgr.c, LOCKED_CHUNK_WAIT_USECS).
     */
    private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(15);

    private final PacketChannel channel;

    /** A chunkserver's answer to the question whether it has a chunk. */
    public enum Presence {
        PRESENT,
        /**
         * The chunk still has the version that it had before the master's command to increase it. Only
         * {@link #findResult} returns this value.
         */
        HAS_PREVIOUS_VERSION,
        /**
         * The chunk has neither its version from before the master's command nor the one that the command sets. Only
         * {@link #findResult} returns this value.
         */
        HAS_OTHER_VERSION,
        ABSENT,
        /**
         * The chunkserver could not check whether it has the chunk, because the chunk stayed in use or the chunkserver
         * is overloaded.
         */
        UNKNOWN
    }

    /** The state of a chunkserver's disks. */
    public enum Disks {
        /** It has no working disk. */
        NONE,
        /** It has yet to finish scanning a disk, and may report chunks on that disk as absent. */
        SCANNING,
        READY
    }

    private ChunkserverProbe(PacketChannel channel) {
        this.channel = channel;
    }

    /** Connects to the port at which a chunkserver accepts clients. */
    public static ChunkserverProbe connect(InetSocketAddress chunkserver) throws IOException {
        return new ChunkserverProbe(PacketChannel.connect(chunkserver, CONNECT_TIMEOUT, MAX_PAYLOAD_BYTES));
    }

    /**
     * Connects to a chunkserver that has two addresses, of which this host may reach only one. Both are tried at once.
     *
     * @param threads runs the attempts
     */
    public static ChunkserverProbe connect(InetSocketAddress chunkserver, String otherAddress, Executor threads)
            throws IOException {
        var other = new InetSocketAddress(Inet4Address.ofLiteral(otherAddress), chunkserver.getPort());
        if (other.equals(chunkserver)) {
            return connect(chunkserver);
        }
        var first = new CompletableFuture<ChunkserverProbe>();
        var oneFailed = new AtomicBoolean();
        for (InetSocketAddress address : List.of(chunkserver, other)) {
            threads.execute(() -> {
                try {
                    ChunkserverProbe probe = connect(address);
                    if (!first.complete(probe)) {
                        probe.close();
                    }
                } catch (IOException e) {
                    if (oneFailed.getAndSet(true)) {
                        first.completeExceptionally(e);
                    }
                }
            });
        }
        try {
            return first.join(); // Each attempt has a timeout.
        } catch (CompletionException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /**
     * Returns whether the chunkserver has a chunk or an erasure-coded part, with any version.
     *
     * @throws IOException after a timeout or an invalid reply; the caller must then close this probe
     */
    public Presence find(long chunk) throws IOException {
        return presence(read(chunk, IMPOSSIBLE_VERSION));
    }

    private static Presence presence(int status) {
        return switch (status) {
            case NO_CHUNK -> Presence.ABSENT;
            case OK, WRONG_VERSION -> Presence.PRESENT;
            default -> Presence.UNKNOWN;
        };
    }

    /**
     * Asks for the result of a command that creates a chunk or increases its version. A chunk also counts as present
     * if it has been converted to erasure-coded parts. Two parts are requested, because one may be missing. Parts
     * with an older version do not count: they stay on the disks for a while after a write.
     *
     * @param previousVersion the version before the command; 0 if the command creates the chunk
     * @throws IOException as for {@link #find}
     */
    public Presence findResult(long chunk, long previousVersion) throws IOException {
        int version = previousVersion == 0 ? IMPOSSIBLE_VERSION : (int) previousVersion + 1;
        int status = read(chunk, version);
        if (status == WRONG_VERSION && previousVersion != 0) {
            return switch (read(chunk, (int) previousVersion)) {
                case OK -> Presence.HAS_PREVIOUS_VERSION;
                case WRONG_VERSION -> Presence.HAS_OTHER_VERSION;
                default -> Presence.UNKNOWN;
            };
        }
        Presence presence = presence(status);
        for (int i = 0; i < FIRST_PARTS.size() && presence == Presence.ABSENT; i++) {
            int partStatus = read((FIRST_PARTS.get(i) << PART_SHIFT) | chunk, version);
            presence = partStatus == WRONG_VERSION && previousVersion != 0 ? Presence.ABSENT : presence(partStatus);
        }
        return presence;
    }

    private int read(long chunk, int version) throws IOException {
        var request = ByteBuffer.allocate(20).putLong(chunk).putInt(version);
        channel.send(new Packet(
                READ,
                request.putInt((int) MooseConstants.CHUNK_BYTES - 1).putInt(1).array()));
        ByteBuffer reply = ByteBuffer.wrap(
                channel.expect(READ_STATUS, READ_DATA, REPLY_TIMEOUT).payload());
        if (reply.limit() != Long.BYTES + 1 || reply.getLong() != chunk) {
            throw new ProtocolException("the read status from " + channel.peer() + " is not for chunk " + chunk);
        }
        return reply.get();
    }

    /**
     * Returns the state of the disks. Unlike a read, this request does not wait for them (hddspacemgr.c,
     * hdd_diskinfo_data).
     *
     * @throws IOException as for {@link #find}
     */
    public Disks disks() throws IOException {
        channel.send(Packet.empty(DISK_LIST));
        var in = new PayloadReader("disk list from " + channel.peer(), channel.expect(DISK_LIST + 1, REPLY_TIMEOUT));
        Disks disks = Disks.NONE;
        while (in.remaining() > 0) {
            int entryBytes = in.u16();
            int followingBytes = in.remaining() - entryBytes;
            in.skip(in.u8());
            int flags = in.u8();
            in.skip(12 + Long.BYTES);
            long totalBytes = in.i64(); // 0 until the scan has ended, also before it has started
            boolean failed = (flags & DISK_FAILED) != 0;
            if ((flags & DISK_SCANNING) != 0 || (totalBytes == 0 && !failed)) {
                return Disks.SCANNING;
            }
            disks = failed ? disks : Disks.READY;
            in.skip(Math.max(0, in.remaining() - followingBytes));
        }
        return disks;
    }

    /**
     * Waits for a reply that needs no disk.
     *
     * @throws IOException as for {@link #find}
     */
    public void ping(Duration timeout) throws IOException {
        channel.send(Packet.empty(Packet.GET_VERSION));
        var _ = channel.expect(Packet.VERSION, timeout);
    }

    /** Returns the chunkserver's copies, which use this probe's connection. */
    public ChunkCopies copies() {
        return new RemoteChunkCopies(channel, REPLY_TIMEOUT);
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
