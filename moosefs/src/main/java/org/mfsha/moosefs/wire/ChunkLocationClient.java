package org.mfsha.moosefs.wire;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Asks mfsmaster where chunks are, as {@code mfsfileinfo} does (matoclserv.c, matoclserv_fuse_check; 3.0.117 and
 * 4.59.2). That needs a session for the root directory. The session opens no file, and changes nothing. Each call sends
 * all its requests at once, so it should have at most a thousand. Not thread-safe.
 */
public final class ChunkLocationClient implements ChunkLocations, AutoCloseable {
    /** Identifies the session in mfsmaster's lists. No mount has this name, because it is not an absolute path. */
    static final String MOUNT_POINT = "mfsha: locations of chunks";

    private static final int GETATTR = 408;
    private static final int CHECK = 440;
    private static final byte WITH_PARTS = 1;
    private static final int MARKED_FOR_REMOVAL = 1;
    private static final int MAX_PAYLOAD_BYTES = 65_536;

    /** A longer file may be a huge hole, so its chunks are counted instead of derived from its length. */
    private static final long MAX_CHUNKS_BY_LENGTH = 16_384;

    private final PacketChannel channel;
    private final RootSession session;

    private ChunkLocationClient(PacketChannel channel, RootSession session) {
        this.channel = channel;
        this.session = session;
    }

    /**
     * Creates a session. Closes the connection if that fails.
     *
     * @param connection from an address to which the root directory is exported
     * @param passwordDigest the MD5 digest of that export's password, in hexadecimal digits
     * @param timeout for each reply
     */
    public static ChunkLocationClient open(
            PacketChannel.Connection connection, MooseVersion master, Optional<String> passwordDigest, Duration timeout)
            throws IOException {
        var channel = new PacketChannel(connection, MAX_PAYLOAD_BYTES);
        return new ChunkLocationClient(
                channel, RootSession.open(channel, master, MOUNT_POINT, "/", passwordDigest, timeout));
    }

    @Override
    public Totals totals() throws IOException {
        channel.send(Packet.empty(Packet.INFO));
        Packet info = session.receive(Packet.INFO);
        var in = new PayloadReader("info from " + channel.peer(), info);
        in.skip(4 + 7 * 8 + 4 + 8 + 4); // version, use of resources, trash, sustained files
        return new Totals(in.u32(), MasterInfo.parse(info, channel.peer()).metaVersion());
    }

    @Override
    public List<Inode> inodes(long first, int count) throws IOException {
        channel.sendAll(LongStream.range(first, first + count)
                .mapToObj(inode -> aboutInode(GETATTR, inode))
                .toList());
        List<Inode> found = new ArrayList<>();
        for (long inode = first; inode < first + count; inode++) {
            PayloadReader in = replyAbout(GETATTR, inode);
            if (in.remaining() > 1) {
                in.skip(1); // flags
                int type = in.u16() >> 12;
                in.skip(6 * 4); // owner, times, links
                boolean isFile = type == 1 || type == 8 || type == 9; // regular, in the trash, or sustained
                found.add(new Inode(inode, isFile ? Math.ceilDiv(in.i64(), MooseConstants.CHUNK_BYTES) : 0));
            }
        }
        for (int i = 0; i < found.size(); i++) {
            if (found.get(i).chunks() > MAX_CHUNKS_BY_LENGTH) {
                found.set(i, counted(found.get(i).number()));
            }
        }
        return found;
    }

    /** The reply counts the file's chunks by their numbers of copies, and its holes before the last chunk. */
    private Inode counted(long inode) throws IOException {
        channel.send(aboutInode(CHECK, inode));
        PayloadReader in = replyAbout(CHECK, inode);
        long chunks = 0;
        while (in.remaining() > 1) {
            chunks += in.u32();
        }
        return new Inode(inode, chunks);
    }

    /** The inode is also the id of the message. */
    private static Packet aboutInode(int type, long inode) {
        return new Packet(
                type,
                ByteBuffer.allocate(8).putInt((int) inode).putInt((int) inode).array());
    }

    @Override
    public List<List<Piece>> pieces(List<Position> positions) throws IOException {
        boolean hasParts = session.master().major() > 3;
        List<Packet> requests = new ArrayList<>();
        for (Position position : positions) {
            ByteBuffer payload = ByteBuffer.allocate(hasParts ? 13 : 12).putInt((int) position.inode());
            if (hasParts) {
                payload.put(WITH_PARTS);
            }
            payload.putInt((int) position.inode()).putInt((int) position.index());
            requests.add(new Packet(CHECK, payload.array()));
        }
        channel.sendAll(requests);
        List<List<Piece>> all = new ArrayList<>();
        for (Position position : positions) {
            all.add(readPieces(replyAbout(CHECK, position.inode()), hasParts));
        }
        return all;
    }

    private static List<Piece> readPieces(PayloadReader in, boolean hasParts) throws ProtocolException {
        in.skip(Math.min(in.remaining(), 8 + 4)); // the chunk and its version, or else a status
        List<Piece> pieces = new ArrayList<>();
        while (in.remaining() > 0) {
            String address = Ipv4.dotted(in.i32());
            in.skip(2); // port
            boolean isCurrent = in.u8() <= MARKED_FOR_REMOVAL;
            int part = hasParts ? in.u8() : 0;
            if (isCurrent) { // The parts are numbered from 0x10 if four are needed, and from 0x20 if eight are.
                pieces.add(new Piece(address, part == 0 ? 1 : part < 0x20 ? 4 : 8, part));
            }
        }
        return pieces;
    }

    private PayloadReader replyAbout(int requestType, long inode) throws IOException {
        PayloadReader in = session.reply(requestType);
        if (in.u32() != inode) {
            throw new ProtocolException(
                    channel.peer() + " did not reply to the query for inode " + inode + " in order");
        }
        return in;
    }

    /** Ends the session, and closes the connection. */
    @Override
    public void close() throws IOException {
        session.close();
    }
}
