package org.mfsha.moosefs.wire;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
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

    private static final int REGISTER = 400;
    private static final int GETATTR = 408;
    private static final int CHECK = 440;
    private static final byte GET_RANDOM = 1;
    private static final byte NEW_SESSION = 2;
    private static final byte CLOSE_SESSION = 6;
    private static final byte WITH_PARTS = 1;
    private static final int MARKED_FOR_REMOVAL = 1;
    private static final int MAX_PAYLOAD_BYTES = 65_536;

    /** A longer file may be a huge hole, so its chunks are counted instead of derived from its length. */
    private static final long MAX_CHUNKS_BY_LENGTH = 16_384;

    private final PacketChannel channel;
    private final MooseVersion master;
    private final Duration timeout;
    private int session;

    private ChunkLocationClient(PacketChannel channel, MooseVersion master, Duration timeout) {
        this.channel = channel;
        this.master = master;
        this.timeout = timeout;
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
        var client = new ChunkLocationClient(new PacketChannel(connection, MAX_PAYLOAD_BYTES), master, timeout);
        try {
            client.register(passwordDigest);
            return client;
        } catch (IOException e) {
            client.channel.close();
            throw e;
        }
    }

    private void register(Optional<String> passwordDigest) throws IOException {
        byte[] response = new byte[0];
        if (passwordDigest.isPresent()) {
            channel.send(registration(GET_RANDOM, ByteBuffer.allocate(0)));
            byte[] challenge = reply(REGISTER).bytes(Challenge.BYTES);
            response = Challenge.response(challenge, HexFormat.of().parseHex(passwordDigest.get()));
        }
        byte[] name = (MOUNT_POINT + "\0").getBytes(StandardCharsets.US_ASCII);
        // Without the explicit session 0, mfsmaster could continue that of a mount at the same address (iptosesid.c).
        ByteBuffer body = ByteBuffer.allocate(18 + name.length + response.length)
                .putInt(master.toWire())
                .putInt(name.length)
                .put(name)
                .putInt(2)
                .put(new byte[] {'/', 0})
                .putInt(0)
                .put(response);
        channel.send(registration(NEW_SESSION, body));
        PayloadReader reply = reply(REGISTER);
        if (reply.remaining() == 1) {
            throw new IOException("mfsmaster refused a session for the root directory with status " + reply.u8());
        }
        reply.skip(4); // version
        session = reply.i32();
    }

    private static Packet registration(byte code, ByteBuffer body) {
        byte[] magic = ReservationClient.REGISTER_MAGIC.getBytes(StandardCharsets.US_ASCII);
        var payload = ByteBuffer.allocate(magic.length + 1 + body.capacity());
        return new Packet(
                REGISTER, payload.put(magic).put(code).put(body.clear()).array());
    }

    @Override
    public Totals totals() throws IOException {
        channel.send(Packet.empty(Packet.INFO));
        Packet info = receive(Packet.INFO);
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
        boolean hasParts = master.major() > 3;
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
        PayloadReader in = reply(requestType);
        if (in.u32() != inode) {
            throw new ProtocolException(
                    channel.peer() + " did not reply to the query for inode " + inode + " in order");
        }
        return in;
    }

    private PayloadReader reply(int requestType) throws IOException {
        return new PayloadReader("reply from mfsmaster", receive(requestType));
    }

    /** Skips the keep-alives and the notifications that every session gets. */
    private Packet receive(int requestType) throws IOException {
        long deadline = System.nanoTime() + timeout.toNanos();
        Optional<Packet> reply = Optional.empty();
        while (reply.isEmpty()) {
            long remaining = deadline - System.nanoTime();
            if (remaining <= 0) {
                throw new SocketTimeoutException("mfsmaster did not reply within " + timeout.toMillis() + " ms");
            }
            reply = channel.receive(Duration.ofNanos(remaining)).filter(packet -> packet.type() == requestType + 1);
        }
        return reply.get();
    }

    /** Ends the session, and closes the connection. */
    @Override
    public void close() throws IOException {
        try (channel) {
            channel.send(registration(CLOSE_SESSION, ByteBuffer.allocate(4).putInt(session)));
            var _ = receive(REGISTER); // mfsmaster may discard what it has not read when the connection ends.
        }
    }
}
