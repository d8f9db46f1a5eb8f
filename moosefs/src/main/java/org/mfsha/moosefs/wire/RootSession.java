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

/**
 * A client session for MooseFS's root directory, which mfsmaster admits by its exports like any mount (matoclserv.c,
 * matoclserv_fuse_register; 3.0.117 and 4.59.2). Only {@link #keepAlive} and {@link #abandon} are thread-safe.
 */
public final class RootSession implements AutoCloseable {
    private static final int REGISTER = 400;
    private static final byte GET_RANDOM = 1;
    private static final byte NEW_SESSION = 2;
    private static final byte CLOSE_SESSION = 6;
    private static final int READ_ONLY = 1;
    private static final int MAX_PAYLOAD_BYTES = 1 << 20;

    /** mfsmaster executes a batch in about a millisecond, and serves the other clients between two batches. */
    private static final int BATCH_REQUESTS = 200;

    /** A batch fits into the socket's buffers, so sending does not block if the master hangs. */
    private static final int BATCH_BYTES = 16_384;

    private final PacketChannel channel;
    private final MooseVersion master;
    private final Duration timeout;
    private int id;
    private long metadataId;
    private boolean privileged;

    /** mfsmaster has refused the session, because no export admits the address with that password. */
    public static final class RefusedException extends IOException {
        private static final long serialVersionUID = 1;

        private RefusedException(int status) {
            super("mfsmaster refused a session for the root directory with status " + status);
        }
    }

    private RootSession(PacketChannel channel, MooseVersion master, Duration timeout) {
        this.channel = channel;
        this.master = master;
        this.timeout = timeout;
    }

    /**
     * Connects to mfsmaster, and creates a session.
     *
     * @param name stands for the mount point in mfsmaster's lists; ASCII
     * @param passwordDigest the MD5 digest of the export's password, in hexadecimal digits
     * @param timeout for the connection, and for each reply
     */
    public static RootSession open(
            Route route, MooseVersion master, String name, Optional<String> passwordDigest, Duration timeout)
            throws IOException {
        return open(
                PacketChannel.connect(route, timeout, MAX_PAYLOAD_BYTES), master, name, "/", passwordDigest, timeout);
    }

    /** Returns whether a session with this mount point belongs to the leader's agent, and is therefore no mount. */
    static boolean belongsToAgent(String mountPoint) {
        return mountPoint.equals(ChunkLocationClient.MOUNT_POINT) || mountPoint.equals(UnlockClient.MOUNT_POINT);
    }

    /** Creates a session on a connection, with any export as its root. Closes the connection if that fails. */
    static RootSession open(
            PacketChannel channel,
            MooseVersion master,
            String name,
            String directory,
            Optional<String> passwordDigest,
            Duration timeout)
            throws IOException {
        var session = new RootSession(channel, master, timeout);
        try {
            session.register(name, directory, passwordDigest);
            return session;
        } catch (IOException e) {
            channel.close();
            throw e;
        }
    }

    private void register(String mountPoint, String directory, Optional<String> passwordDigest) throws IOException {
        byte[] response = new byte[0];
        if (passwordDigest.isPresent()) {
            channel.send(registration(GET_RANDOM, ByteBuffer.allocate(0)));
            byte[] challenge = reply(REGISTER).bytes(Challenge.BYTES);
            response = Challenge.response(challenge, HexFormat.of().parseHex(passwordDigest.get()));
        }
        byte[] name = (mountPoint + "\0").getBytes(StandardCharsets.US_ASCII);
        byte[] root = (directory + "\0").getBytes(StandardCharsets.UTF_8);
        // Without the explicit session 0, mfsmaster could continue that of a mount at the same address (iptosesid.c).
        ByteBuffer body = ByteBuffer.allocate(16 + name.length + root.length + response.length)
                .putInt(master.toWire())
                .putInt(name.length)
                .put(name)
                .putInt(root.length)
                .put(root)
                .putInt(0)
                .put(response);
        channel.send(registration(NEW_SESSION, body));
        PayloadReader reply = reply(REGISTER);
        if (reply.remaining() == 1) {
            throw new RefusedException(reply.u8());
        }
        reply.skip(4); // version
        id = reply.i32();
        metadataId = reply.i64();
        int flags = reply.u8();
        reply.skip(2); // umask
        privileged = (flags & READ_ONLY) == 0 && reply.u32() == 0; // The user to which root is mapped.
    }

    private static Packet registration(byte code, ByteBuffer body) {
        byte[] magic = ReservationClient.REGISTER_MAGIC.getBytes(StandardCharsets.US_ASCII);
        var payload = ByteBuffer.allocate(magic.length + 1 + body.capacity());
        return new Packet(
                REGISTER, payload.put(magic).put(code).put(body.clear()).array());
    }

    /** Returns the session's number in mfsmaster's lists. */
    public long id() {
        return Integer.toUnsignedLong(id);
    }

    /** Returns the id of the metadata that mfsmaster serves. */
    public long metadataId() {
        return metadataId;
    }

    /** Returns the version of mfsmaster. */
    public MooseVersion master() {
        return master;
    }

    /** Returns whether the export lets this session write with root's rights. */
    public boolean isPrivileged() {
        return privileged;
    }

    /** Executes one request. */
    public InodeReply execute(InodeRequest request) throws IOException {
        return execute(List.of(request)).getFirst();
    }

    /**
     * Executes any number of requests in their order, and returns the replies in the same order. A refusal does not
     * keep the later requests from being executed.
     */
    public List<InodeReply> execute(List<InodeRequest> requests) throws IOException {
        List<InodeReply> replies = new ArrayList<>(requests.size());
        while (replies.size() < requests.size()) {
            List<Packet> batch = new ArrayList<>();
            for (int next = replies.size(), bytes = 0;
                    next < requests.size() && batch.size() < BATCH_REQUESTS && bytes < BATCH_BYTES;
                    next++) {
                batch.add(requests.get(next).toPacket(next + 1));
                bytes += batch.getLast().payload().length;
            }
            channel.sendAll(batch);
            for (Packet request : batch) {
                PayloadReader in = reply(request.type());
                if (in.u32() != replies.size() + 1) {
                    throw new ProtocolException(channel.peer() + " did not reply to the requests in order");
                }
                replies.add(new InodeReply(in.bytes(in.remaining())));
            }
        }
        return replies;
    }

    /** Keeps mfsmaster from closing the connection, which it does after ten seconds of silence. */
    public void keepAlive() throws IOException {
        channel.send(Packet.empty(Packet.NOP));
    }

    PayloadReader reply(int requestType) throws IOException {
        return new PayloadReader("reply from mfsmaster", receive(requestType));
    }

    /** Skips the keep-alives and the notifications that every session gets. */
    Packet receive(int requestType) throws IOException {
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

    /** Asks mfsmaster to end the session, without waiting for the reply. */
    public void abandon() throws IOException {
        channel.send(registration(CLOSE_SESSION, ByteBuffer.allocate(4).putInt(id)));
    }

    /** Ends the session, and closes the connection. */
    @Override
    public void close() throws IOException {
        try (channel) {
            abandon();
            var _ = receive(REGISTER); // mfsmaster may discard what it has not read when the connection ends.
        }
    }
}
