package org.mfsha.moosefs.wire;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Registers with an mfsmaster on this host as a chunkserver that has one byte of space, is full, and has no chunks.
 * mfsmaster counts such a chunkserver when it limits a chunk's goal, but never chooses it for a copy (matocsserv.c,
 * matocsserv_recalculate_server_counters and matocsserv_getservers_wrandom; 4.57.5 and 4.59.2). Not thread-safe.
 *
 * <p>Placeholder N has the address 0.0.0.N, which no host can have (RFC 1122, 3.2.1.3). Only its {@link #PORT}
 * identifies it, because REMAP_BITS can change the address. The messages are those of MFSCommunication.h, 4.59.2.
 */
public final class PlaceholderChunkserver implements AutoCloseable {
    /**
     * No real chunkserver has this port, and MooseFS's tools do not try to connect to it (dataprovider.py, get_hdds).
     * The interposer recognizes it too (chunkserver.c).
     */
    public static final int PORT = 0;

    private static final int CSTOMA_REGISTER = 100;
    private static final int CSTOMA_CHUNK_DAMAGED = 102;
    private static final int CSTOMA_CURRENT_LOAD = 103;
    private static final int MATOCS_MASTER_ACK = 104;
    private static final byte REGISTER_BEGIN = 60;
    private static final byte REGISTER_END = 62;
    private static final int BEGIN_BYTES = 55;
    private static final int ACCEPTED = 0;
    private static final int CHALLENGE = 3;
    private static final int MAX_PAYLOAD_BYTES = 4_096;

    /** The longest timeout that a chunkserver can choose. The placeholder thus outlasts a frozen agent. */
    private static final int TIMEOUT_SECONDS = 65_535;

    /** The placeholders take the highest IDs, which leaves the IDs of new real chunkservers as they would be. */
    private static final int END_OF_IDS = 65_536;

    /**
     * No load, HLSTATUS_OK, and no chunks in transfer. Until mfsmaster gets this, it assumes that the chunkserver scans
     * its disks, and delays writes and repairs. MooseFS 3 lacks the last field.
     */
    private final Packet idle;

    private final TcpConnection connection;
    private final PacketChannel channel;
    private final Duration timeout;

    private PlaceholderChunkserver(TcpConnection connection, MooseVersion version, Duration timeout) {
        this.idle =
                new Packet(CSTOMA_CURRENT_LOAD, Arrays.copyOf(new byte[] {0, 0, 0, 0, 1}, version.major() > 3 ? 6 : 5));
        this.connection = connection;
        this.channel = new PacketChannel(connection, MAX_PAYLOAD_BYTES);
        this.timeout = timeout;
    }

    /**
     * Connects and registers. mfsmaster counts the placeholder when this method returns.
     *
     * @param master mfsmaster's address for chunkservers
     * @param number from 1 to 255; each placeholder needs its own
     * @param version the version to announce. Pass mfsmaster's own, because mfsmaster disables the features that its
     *     oldest chunkserver lacks
     * @param authCode the value of AUTH_CODE in mfsmaster.cfg
     * @param timeout for connecting, and for each reply
     * @throws IOException if mfsmaster refuses the registration, or does not reply
     */
    public static PlaceholderChunkserver register(
            InetSocketAddress master, int number, MooseVersion version, Optional<String> authCode, Duration timeout)
            throws IOException {
        var placeholder = new PlaceholderChunkserver(TcpConnection.openLocally(master, timeout), version, timeout);
        try {
            placeholder.register(number, version, authCode);
            return placeholder;
        } catch (IOException e) {
            placeholder.close();
            throw e;
        }
    }

    private void register(int number, MooseVersion version, Optional<String> authCode) throws IOException {
        channel.send(begin(number, version, new byte[0]));
        byte[] reply = channel.expect(MATOCS_MASTER_ACK, timeout).payload();
        if (reply.length == 1 + Challenge.BYTES && reply[0] == CHALLENGE && authCode.isPresent()) {
            byte[] secret = authCode.get().getBytes(StandardCharsets.ISO_8859_1);
            byte[] response = Challenge.response(Arrays.copyOfRange(reply, 1, reply.length), secret);
            channel.send(begin(number, version, response));
            reply = channel.expect(MATOCS_MASTER_ACK, timeout).payload();
        }
        if (reply.length == 0 || reply[0] != ACCEPTED) {
            throw new ProtocolException(channel.peer() + " did not accept the registration; check AUTH_CODE");
        }
        channel.sendAll(List.of(new Packet(CSTOMA_REGISTER, new byte[] {REGISTER_END}), idle));
    }

    private static Packet begin(int number, MooseVersion version, byte[] response) {
        ByteBuffer payload = ByteBuffer.allocate(BEGIN_BYTES + response.length)
                .put(REGISTER_BEGIN)
                .put(response)
                .putInt(version.toWire())
                .putInt(number) // the address
                .putShort((short) PORT)
                .putShort((short) TIMEOUT_SECONDS)
                .putShort((short) (END_OF_IDS - number))
                .putLong(1) // used space
                .putLong(1); // total space; the chunks and the disks that are marked for removal stay 0
        return new Packet(CSTOMA_REGISTER, payload.array());
    }

    /**
     * Discards mfsmaster's keep-alives, and sends one. Does not wait. Call this every few seconds, because
     * MATOCS_FORCE_TIMEOUT can shorten the placeholder's timeout to 10 s.
     *
     * @throws IOException if the connection has ended
     */
    public void keepAlive() throws IOException {
        while (channel.receive(Duration.ofMillis(1)).isPresent()) {
            // mfsmaster has no commands for a chunkserver without chunks and without space.
        }
        channel.send(idle);
    }

    /**
     * Makes mfsmaster raise the version of these chunks at their next writes. It lists an invalid copy of each on this
     * placeholder, which it never reads or counts, and forgets after {@link #disconnect} (chunks.c, chunk_damaged and
     * needverincrease; 3.0.117 and 4.59.2). Returns when mfsmaster has executed the report.
     */
    public void reportDamaged(Collection<Long> chunks) throws IOException {
        ByteBuffer ids = ByteBuffer.allocate(chunks.size() * Long.BYTES);
        chunks.forEach(ids::putLong);
        channel.sendAll(List.of(new Packet(CSTOMA_CHUNK_DAMAGED, ids.array()), Packet.empty(Packet.GET_VERSION)));
        long deadline = System.nanoTime() + timeout.toNanos();
        Optional<Packet> reply = Optional.empty();
        while (reply.isEmpty()) {
            long remaining = deadline - System.nanoTime();
            if (remaining <= 0) {
                throw new SocketTimeoutException(
                        channel.peer() + " did not reply within " + timeout.toMillis() + " ms");
            }
            // mfsmaster may first order the deletion of such a copy.
            reply = channel.receive(Duration.ofNanos(remaining)).filter(packet -> packet.type() == Packet.VERSION);
        }
    }

    /**
     * Closes the connection, and waits until mfsmaster has noticed that. The placeholder then remains in its list, and
     * {@link MasterProbe#removeChunkserver} can remove it.
     */
    public void disconnect() throws IOException {
        try (channel) {
            connection.shutdownOutput();
            if (!channel.awaitEnd(timeout)) {
                throw new SocketTimeoutException(
                        channel.peer() + " did not close the connection within " + timeout.toMillis() + " ms");
            }
        }
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
