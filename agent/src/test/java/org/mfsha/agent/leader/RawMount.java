package org.mfsha.agent.leader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.agent.master.ClientRequest.encode;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Inet4Address;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.mfsha.agent.master.InterposedMaster;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ReservationClient;

/**
 * A session on one connection, which may pipeline its requests or send a part of one. It never reconnects. The layouts
 * are those of MFSCommunication.h, 3.0.117 to 4.59.2.
 */
public final class RawMount {
    /** Differs from the addresses that any other connection on the host has. */
    public static final Inet4Address ADDRESS = Inet4Address.ofLiteral("127.0.0.77");

    public static final int ROOT = 1;

    /** The user ID and the list of groups. */
    public static final List<Integer> SUPERUSER = List.of(0, 1, 0);

    private static final int REGISTER = 400;
    private static final int TRUNCATE = 464;
    private static final int CREATE = 482;
    private static final int TIME_SYNC = 704;
    private static final int ATTRIBUTE_BYTES = 36;
    private static final byte[] MAGIC = ReservationClient.REGISTER_MAGIC.getBytes(StandardCharsets.US_ASCII);

    private final Socket socket;
    private final DataInputStream in;
    private final long session;

    /** Creates a new session. */
    public RawMount(InterposedMaster master) throws IOException {
        this(master, ADDRESS);
    }

    /** Creates a new session on another host. */
    public RawMount(InterposedMaster master, Inet4Address address) throws IOException {
        this(master.connectFrom(address), master.version());
    }

    /** Creates a new session on a connection to any mfsmaster. */
    public RawMount(Socket connection, MooseVersion version) throws IOException {
        this(connection, version, new byte[0]);
    }

    private RawMount(Socket connection, MooseVersion version, byte[] formerSession) throws IOException {
        socket = connection;
        in = new DataInputStream(socket.getInputStream());
        byte[] path = encode(2, (byte) '/', (byte) 0);
        session = call(message(REGISTER, MAGIC, (byte) 2, version.toWire(), path, path, formerSession))
                .getInt(4);
    }

    /** Continues this session on a new connection, as a mount does after a change of the exports. */
    public RawMount registerAgain(InterposedMaster master) throws IOException {
        return new RawMount(master.connectFrom(ADDRESS), master.version(), encode((int) session));
    }

    /** Encodes a message with its header. */
    public static byte[] message(int type, Object... fields) {
        byte[] payload = encode(fields);
        return encode(type, payload.length, payload);
    }

    public long session() {
        return session;
    }

    public void send(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
    }

    /** Returns the next message of any kind. */
    public Packet receive() throws IOException {
        return new Packet(in.readInt(), in.readNBytes(in.readInt()));
    }

    /** Returns the payload of the next reply. Answers keep-alives, so that mfsmaster keeps the connection. */
    public ByteBuffer reply() throws IOException {
        while (true) {
            Packet packet = receive();
            if (isReply(packet)) {
                return ByteBuffer.wrap(packet.payload());
            }
            keepAlive();
        }
    }

    /** Returns the next reply if it has arrived. */
    public Optional<Packet> poll() throws IOException {
        Optional<Packet> reply = Optional.empty();
        while (reply.isEmpty() && in.available() > 0) {
            reply = Optional.of(receive()).filter(RawMount::isReply);
        }
        return reply;
    }

    private static boolean isReply(Packet packet) {
        return ByteBuffer.wrap(packet.payload()).getInt() != 0;
    }

    public void keepAlive() throws IOException {
        send(message(Packet.NOP, 0));
    }

    public ByteBuffer call(byte[] request) throws IOException {
        send(request);
        return reply();
    }

    /** Requires that a request is answered, and that no other reply arrives first. */
    public void assertIsServed() throws IOException {
        assertThat(call(message(TIME_SYNC, 9_999)).getInt()).isEqualTo(9_999);
    }

    /** Creates and opens a file, and returns its inode. */
    public int create(String name) throws IOException {
        ByteBuffer reply = call(message(CREATE, 1, ROOT, name, (short) 0644, (short) 0, SUPERUSER));
        return reply.getInt(reply.capacity() - ATTRIBUTE_BYTES - Integer.BYTES);
    }

    /** Reserves bytes for an append, and returns their offset. */
    public long reserve(int inode, long bytes) throws IOException {
        return call(message(TRUNCATE, 1, inode, (byte) (1 | 2 | 8), SUPERUSER, bytes))
                .getLong(4);
    }

    /** Skips all input until the other side closes the connection. */
    public void awaitEnd() throws IOException {
        try {
            in.transferTo(OutputStream.nullOutputStream());
        } catch (SocketException e) {
            assertThat(e).hasMessageContaining("reset"); // The other side had unread requests.
        }
    }

    public void disconnect() throws IOException {
        socket.close();
    }
}
