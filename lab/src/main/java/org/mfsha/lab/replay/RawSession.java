package org.mfsha.lab.replay;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.PacketChannel;

/**
 * A client session that sends arbitrary packets to mfsmaster, as any user of a host with an export can. The
 * registration is that of matoclserv.c, matoclserv_fuse_register, 3.0.117 and 4.59.2. Not thread-safe.
 */
final class RawSession implements AutoCloseable {
    private static final int REGISTER = 400;
    private static final int NEW_SESSION = 2;
    private static final int RECONNECT = 3;
    private static final int NEW_META_SESSION = 5;
    private static final int CLOSE_SESSION = 6;

    /** MFSCommunication.h, FUSE_REGISTER_BLOB_ACL. */
    private static final byte[] BLOB =
            "DjI1GAQDULI5d2YjA26ypc3ovkhjvhciTQVx3CS4nYgtBoUcsljiVpsErJENHaw0".getBytes(StandardCharsets.US_ASCII);

    private static final int BARRIER_ID = 0x7fff_fff0;
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    /** Opens connections to the master's client port. */
    interface Connector {
        /** Returns a new connection. */
        PacketChannel connect() throws IOException, InterruptedException;
    }

    private final Connector connector;
    private final Optional<String> directory;
    private final int version;
    private Optional<PacketChannel> channel = Optional.empty();
    private int id;

    /**
     * @param directory the exported directory to mount; empty for the trash
     * @param version the client's version, in the format of the protocol; at least 3.0.11
     */
    RawSession(Connector connector, Optional<String> directory, int version) {
        this.connector = connector;
        this.directory = directory;
        this.version = version;
    }

    /** Returns the session's id, or 0 if it has none. */
    int id() {
        return id;
    }

    boolean isConnected() {
        return channel.isPresent();
    }

    /** Connects unless it is connected. Resumes the session if the master still has it, and otherwise creates one. */
    void connect() throws IOException, InterruptedException {
        if (channel.isEmpty() && id != 0) {
            byte[] reply = register(request(RECONNECT).putInt(id).putInt(version));
            if (reply[reply.length - 1] != 0) {
                close();
                id = 0;
            }
        }
        if (channel.isEmpty()) {
            registerAs(new byte[] {'f', 0});
        }
    }

    /** Registers on a new connection with the given mount point. This changes the session if there is one. */
    void registerAs(byte[] mountPoint) throws IOException, InterruptedException {
        close();
        ByteBuffer request = request(directory.isPresent() ? NEW_SESSION : NEW_META_SESSION)
                .putInt(version)
                .putInt(mountPoint.length)
                .put(mountPoint);
        directory.ifPresent(path -> request.putInt(path.length() + 1)
                .put(path.getBytes(StandardCharsets.US_ASCII))
                .put((byte) 0));
        byte[] reply = register(request.putInt(id));
        if (reply.length == 1) {
            close();
            throw new IOException("mfsmaster refused a session with status " + reply[0]);
        }
        id = ByteBuffer.wrap(reply).getInt(Integer.BYTES);
    }

    /** Returns a second client of the same session, which is not connected yet. */
    RawSession twin() {
        var twin = new RawSession(connector, directory, version);
        twin.id = id;
        return twin;
    }

    private static ByteBuffer request(int code) {
        return ByteBuffer.allocate(4_096).put(BLOB).put((byte) code);
    }

    private byte[] register(ByteBuffer request) throws IOException, InterruptedException {
        channel = Optional.of(connector.connect());
        try {
            send(packet(REGISTER, request));
            return channel.orElseThrow().expect(REGISTER + 1, TIMEOUT).payload();
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /** Returns a packet with the bytes before the buffer's position. */
    static Packet packet(int type, ByteBuffer payload) {
        byte[] bytes = new byte[payload.flip().remaining()];
        payload.get(bytes);
        return new Packet(type, bytes);
    }

    /** Sends a packet without reading any reply. */
    void send(Packet packet) throws IOException {
        channel.orElseThrow(() -> new IOException("not connected")).send(packet);
    }

    /** Returns the messages that arrive until the master has processed all requests. Some replies come later. */
    List<Packet> replies() throws IOException {
        send(packet(Packet.GET_VERSION, ByteBuffer.allocate(Integer.BYTES).putInt(BARRIER_ID)));
        List<Packet> replies = new ArrayList<>();
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (true) {
            Packet reply = channel.orElseThrow()
                    .receive(Duration.ofNanos(deadline - System.nanoTime()))
                    .orElseThrow(() -> new SocketTimeoutException("mfsmaster did not reply in time"));
            if (reply.type() == Packet.VERSION) {
                return replies;
            }
            replies.add(reply);
        }
    }

    /**
     * Closes the session, as an unmount does.
     *
     * @param forget false makes the next connection resume the session, which mfsmaster permits for a few seconds
     */
    void unmount(boolean forget) throws IOException {
        try {
            send(packet(REGISTER, request(CLOSE_SESSION).putInt(id)));
            long deadline = System.nanoTime() + TIMEOUT.toNanos();
            while (channel.orElseThrow()
                    .receive(Duration.ofNanos(deadline - System.nanoTime()))
                    .filter(reply -> reply.type() != REGISTER + 1)
                    .isPresent()) {
                // A late reply to an earlier request.
            }
            id = forget ? 0 : id;
        } finally {
            close();
        }
    }

    /** Closes the connection, and keeps the session. */
    @Override
    public void close() throws IOException {
        Optional<PacketChannel> open = channel;
        channel = Optional.empty();
        if (open.isPresent()) {
            open.get().close();
        }
    }
}
