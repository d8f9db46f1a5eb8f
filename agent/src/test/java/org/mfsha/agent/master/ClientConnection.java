package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.agent.master.ClientRequest.encode;
import static org.mfsha.agent.master.ClientRequest.text;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.PacketChannel;

/** A registered connection to mfsmaster with one request at a time. A reply starts with the message id. */
final class ClientConnection {
    static final int THREAD = 3;
    static final int STATUS_REPLY_BYTES = 5;

    private static final int REGISTER = 400;

    /** MFSCommunication.h, FUSE_REGISTER_BLOB_ACL. */
    private static final byte[] BLOB =
            "DjI1GAQDULI5d2YjA26ypc3ovkhjvhciTQVx3CS4nYgtBoUcsljiVpsErJENHaw0".getBytes(StandardCharsets.US_ASCII);

    private final PacketChannel channel;
    private final int session;

    private ClientConnection(PacketChannel channel, int session) {
        this.channel = channel;
        this.session = session;
    }

    /** Creates a session that mounts a directory. */
    static ClientConnection mount(InterposedMaster master, String path) throws IOException {
        PacketChannel channel = master.connect();
        ByteBuffer reply = register(channel, (byte) 2, master.version().toWire(), text("test\0"), text(path + "\0"));
        return new ClientConnection(channel, reply.getInt(4));
    }

    /** Creates a session that mounts the trash. */
    static ClientConnection mountTrash(InterposedMaster master) throws IOException {
        PacketChannel channel = master.connect();
        ByteBuffer reply = register(channel, (byte) 5, master.version().toWire(), text("test\0"));
        return new ClientConnection(channel, reply.getInt(4));
    }

    /** Returns a further connection of this session, whose replies do not wait behind those of this one. */
    ClientConnection twin(InterposedMaster master) throws IOException {
        PacketChannel other = master.connect();
        assertThat(register(other, (byte) 3, session, master.version().toWire()).array())
                .endsWith(0);
        return new ClientConnection(other, session);
    }

    private static ByteBuffer register(PacketChannel channel, Object... fields) throws IOException {
        channel.send(new Packet(REGISTER, encode(BLOB, List.of(fields))));
        return ByteBuffer.wrap(
                channel.expect(REGISTER + 1, InterposedMaster.TIMEOUT).payload());
    }

    static boolean isError(ByteBuffer reply) {
        return reply.capacity() == STATUS_REPLY_BYTES && reply.get(4) != 0;
    }

    int session() {
        return session;
    }

    /** Sends a request. If it has no reply, a second request provides one. */
    void send(ClientRequest request) throws IOException {
        if (request.type().hasReply()) {
            channel.send(new Packet(request.type().code, encode(THREAD, request.fields())));
        } else {
            channel.send(new Packet(request.type().code, encode(request.fields())));
            send(ClientRequest.RequestType.TIME_SYNC.of());
        }
    }

    /** Returns the reply if it has arrived. */
    Optional<ByteBuffer> poll() throws IOException {
        return receive(Duration.ZERO);
    }

    ByteBuffer await() throws IOException {
        return receive(InterposedMaster.TIMEOUT).orElseThrow(() -> new IOException("mfsmaster did not reply in time"));
    }

    /** Returns the reply to a request that must succeed. */
    ByteBuffer call(ClientRequest request) throws IOException {
        send(request);
        ByteBuffer reply = await();
        if (isError(reply)) {
            throw new IOException(request + " failed with status " + reply.get(4));
        }
        return reply;
    }

    /** Skips keep-alives and notifications. */
    private Optional<ByteBuffer> receive(Duration timeout) throws IOException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (true) {
            Optional<ByteBuffer> message = channel.receive(Duration.ofNanos(deadline - System.nanoTime()))
                    .map(packet -> ByteBuffer.wrap(packet.payload()));
            if (message.isEmpty() || message.get().getInt(0) == THREAD) {
                return message;
            }
        }
    }
}
