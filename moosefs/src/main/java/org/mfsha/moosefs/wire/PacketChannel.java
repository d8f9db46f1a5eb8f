package org.mfsha.moosefs.wire;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Sends and receives packets over one connection, using blocking I/O with a timeout on every read.
 *
 * <p>If a read times out in the middle of a packet, the partial packet is retained and the next call continues it.
 * {@link #send} may be called from any thread, and {@link #receive} from one thread at a time. {@link #close} may be
 * called from any thread and aborts both. Outgoing packets are only a few dozen bytes, so a send blocks only if the
 * peer has not been reading for a long time.
 */
public final class PacketChannel implements AutoCloseable {
    private static final int HEADER_BYTES = 8;
    private static final int BUFFER_BYTES = 64 * 1024;

    private final Connection connection;
    private final int maxPayloadBytes;
    private final ReentrantLock sendLock = new ReentrantLock();
    private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES).flip();

    private int type;
    private byte[] payload = new byte[0];
    private int payloadFilled = -1; // -1 while waiting for the header
    private long lastReceivedNanos = System.nanoTime();

    /** A bidirectional byte stream to a peer. Only one thread may read; the other methods are thread-safe. */
    public interface Connection extends AutoCloseable {
        /**
         * Reads the available bytes, waiting if there are none.
         *
         * @param timeoutMillis the maximum time to wait; 0 to return immediately
         * @return the number of bytes read; 0 at the end of the stream; empty on timeout
         */
        OptionalInt read(byte[] into, int offset, int length, int timeoutMillis) throws IOException;

        /** Writes a small number of bytes. */
        void write(byte[] bytes) throws IOException;

        /** Returns whether unread data has arrived; false if the connection is closed. */
        boolean hasInput();

        @Override
        void close() throws IOException;

        /** Returns a description of the peer. */
        @Override
        String toString();
    }

    /**
     * Creates a channel on an existing connection.
     *
     * @param maxPayloadBytes longer packets are rejected as malicious
     */
    PacketChannel(Connection connection, int maxPayloadBytes) {
        this.connection = connection;
        this.maxPayloadBytes = maxPayloadBytes;
    }

    /**
     * Connects to a peer within {@code timeout}.
     *
     * @param maxPayloadBytes longer packets are rejected as malicious
     * @throws IOException if the connection times out or is refused
     */
    public static PacketChannel connect(InetSocketAddress address, Duration timeout, int maxPayloadBytes)
            throws IOException {
        return connect(Route.to(address), timeout, maxPayloadBytes);
    }

    static PacketChannel connect(Route route, Duration timeout, int maxPayloadBytes) throws IOException {
        return new PacketChannel(TcpConnection.open(route, timeoutMillis(timeout)), maxPayloadBytes);
    }

    /** Returns a description of the peer for use in messages. */
    public String peer() {
        return connection.toString();
    }

    /** Sends one packet. */
    public void send(Packet packet) throws IOException {
        sendAll(List.of(packet));
    }

    /** Sends the packets with one write. */
    void sendAll(List<Packet> packets) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(packets.stream()
                .mapToInt(packet -> HEADER_BYTES + packet.payload().length)
                .sum());
        for (Packet packet : packets) {
            bytes.putInt(packet.type()).putInt(packet.payload().length).put(packet.payload());
        }
        sendLock.lock();
        try {
            connection.write(bytes.array());
        } finally {
            sendLock.unlock();
        }
    }

    /** Returns the time since any data was last received from the peer, in nanoseconds. */
    public long idleNanos() {
        return System.nanoTime() - lastReceivedNanos;
    }

    /**
     * Receives the next packet, which may be a NOP.
     *
     * @return empty if no complete packet arrived within {@code timeout}
     * @throws EOFException if the peer closed the connection
     * @throws ProtocolException if the packet exceeds the size limit
     */
    public Optional<Packet> receive(Duration timeout) throws IOException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (true) {
            Optional<Packet> packet = pollBuffered();
            if (packet.isPresent()) {
                return packet;
            }
            long remaining = deadline - System.nanoTime();
            if (!fill(Math.max(remaining, 0))) {
                return Optional.empty();
            }
        }
    }

    /**
     * Receives the next packet other than a NOP, and checks that it has the expected type.
     *
     * @throws SocketTimeoutException if no such packet arrived within {@code timeout}
     */
    public Packet expect(int expectedType, Duration timeout) throws IOException {
        return expect(expectedType, Packet.NOP, timeout);
    }

    /** Like {@link #expect(int, Duration)}, but also skips the packets of a further type. */
    public Packet expect(int expectedType, int skippedType, Duration timeout) throws IOException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (true) {
            Duration remaining = Duration.ofNanos(Math.max(0, deadline - System.nanoTime()));
            Packet packet = receive(remaining)
                    .orElseThrow(() -> new SocketTimeoutException("did not receive a packet of type " + expectedType
                            + " from " + peer() + " within " + timeout.toMillis() + " ms"));
            if (packet.type() == expectedType) {
                return packet;
            }
            if (packet.type() != Packet.NOP && packet.type() != skippedType) {
                throw new ProtocolException(
                        "expected packet type " + expectedType + " from " + peer() + " but got " + packet);
            }
        }
    }

    /** Discards all packets until the peer closes the connection, and returns false if it does not do so in time. */
    boolean awaitEnd(Duration timeout) throws IOException {
        long deadline = System.nanoTime() + timeout.toNanos();
        try {
            while (System.nanoTime() - deadline < 0) {
                var _ = receive(Duration.ofNanos(deadline - System.nanoTime()));
            }
            return false;
        } catch (EOFException _) {
            return true;
        }
    }

    /** Returns whether unread data has arrived; false if the connection is closed. Thread-safe. */
    public boolean hasInput() {
        return connection.hasInput();
    }

    /** Closes the connection. A read in progress in another thread fails. */
    @Override
    public void close() throws IOException {
        connection.close();
    }

    /** Returns the next packet if it is already completely buffered. Performs no I/O. */
    Optional<Packet> pollBuffered() throws ProtocolException {
        if (payloadFilled < 0) {
            if (buffer.remaining() < HEADER_BYTES) {
                return Optional.empty();
            }
            type = buffer.getInt();
            int length = buffer.getInt();
            if (length < 0 || length > maxPayloadBytes) {
                throw new ProtocolException("packet type " + Integer.toUnsignedString(type) + " from " + peer()
                        + " has a length of " + Integer.toUnsignedString(length) + " bytes; at most " + maxPayloadBytes
                        + " are allowed");
            }
            payload = new byte[length];
            payloadFilled = 0;
        }
        int count = Math.min(buffer.remaining(), payload.length - payloadFilled);
        buffer.get(payload, payloadFilled, count);
        payloadFilled += count;
        if (payloadFilled < payload.length) {
            return Optional.empty();
        }
        payloadFilled = -1;
        return Optional.of(new Packet(type, payload));
    }

    private boolean fill(long timeoutNanos) throws IOException {
        buffer.compact();
        try {
            int wait = timeoutNanos == 0 ? 0 : timeoutMillis(Duration.ofNanos(timeoutNanos));
            OptionalInt read = connection.read(buffer.array(), buffer.position(), buffer.remaining(), wait);
            if (read.isEmpty()) {
                return false; // The partial packet remains buffered.
            }
            if (read.getAsInt() == 0) {
                throw new EOFException(peer() + " closed the connection");
            }
            buffer.position(buffer.position() + read.getAsInt());
            lastReceivedNanos = System.nanoTime();
            return true;
        } finally {
            buffer.flip();
        }
    }

    /** Converts a timeout to milliseconds. Rounds up, because a wait that ends too early would make the caller spin. */
    private static int timeoutMillis(Duration timeout) {
        long millis = TimeUnit.NANOSECONDS.toMillis(timeout.toNanos() + 999_999);
        return Math.clamp(millis, 1, Integer.MAX_VALUE);
    }
}
