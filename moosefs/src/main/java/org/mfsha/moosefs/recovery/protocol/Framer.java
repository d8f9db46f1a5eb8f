package org.mfsha.moosefs.recovery.protocol;

import java.nio.ByteBuffer;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ProtocolException;

/**
 * Splits one direction of a connection into messages {@code type:32 length:32 payload}, using a bounded amount of
 * memory.
 *
 * <p>A message of up to {@link #MAX_BUFFERED_BYTES} is delivered whole. A longer one, such as the listing of a large
 * directory, is delivered in pieces as it arrives.
 */
public final class Framer {
    /** Covers every message that the proxy inspects: the longest has a name and 4,096 group ids (MFS_GIDS_MAX). */
    public static final int MAX_BUFFERED_BYTES = 20 * 1024;

    /** The longest payload that mfsmaster accepts from a client (MFSCommunication.h, CLTOMA_MAXPACKETSIZE). */
    public static final int MAX_REQUEST_BYTES = 50_000_000;

    private static final int HEADER_BYTES = 8;
    private static final int ID_BYTES = 4;

    private final int maxPayloadBytes;
    private final Sink sink;
    private final ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES + ID_BYTES);
    private ByteBuffer payload = ByteBuffer.allocate(0);
    private int unstreamedBytes;

    /** Receives the messages in order. An exception leaves the framer unusable. */
    public interface Sink {
        /** Receives a complete message. */
        void message(Packet packet) throws ProtocolException;

        /** Signals the start of a long message. Calls of {@link #streamBytes} follow, beginning with the header. */
        void streamStarts(int type, int id) throws ProtocolException;

        /** Receives the next bytes of a long message. The buffer is valid only during the call. */
        void streamBytes(ByteBuffer bytes);

        /** Signals the end of the long message. */
        void streamEnds(int id);
    }

    /** @param maxPayloadBytes longer messages are rejected */
    public Framer(int maxPayloadBytes, Sink sink) {
        this.maxPayloadBytes = maxPayloadBytes;
        this.sink = sink;
        header.limit(HEADER_BYTES);
    }

    /**
     * Consumes all remaining bytes of the buffer.
     *
     * @throws ProtocolException if a message is too long, or the sink rejects one
     */
    public void feed(ByteBuffer input) throws ProtocolException {
        while (input.hasRemaining()) {
            if (header.hasRemaining()) {
                header.put(take(input, header.remaining()));
                if (!header.hasRemaining()) {
                    headerComplete();
                }
            } else if (unstreamedBytes > 0) {
                ByteBuffer piece = take(input, unstreamedBytes);
                unstreamedBytes -= piece.remaining();
                sink.streamBytes(piece);
                if (unstreamedBytes == 0) {
                    sink.streamEnds(header.getInt(HEADER_BYTES));
                    header.clear().limit(HEADER_BYTES);
                }
            } else {
                payload.put(take(input, payload.remaining()));
                deliverIfComplete();
            }
        }
    }

    /** Returns whether all bytes so far have been passed to the sink, and have ended a message. */
    public boolean isBetweenMessages() {
        return header.position() == 0;
    }

    /** Returns the memory held for an incomplete message, in bytes. */
    public int bufferedBytes() {
        return payload.capacity();
    }

    private void headerComplete() throws ProtocolException {
        int type = header.getInt(0);
        int length = header.getInt(4);
        if (length < 0 || length > maxPayloadBytes) {
            throw new ProtocolException("a message of type " + Integer.toUnsignedString(type) + " has "
                    + Integer.toUnsignedString(length) + " bytes; the limit is " + maxPayloadBytes);
        }
        if (length <= MAX_BUFFERED_BYTES) {
            payload = ByteBuffer.allocate(length);
            deliverIfComplete();
        } else if (header.limit() == HEADER_BYTES) {
            header.limit(header.capacity());
        } else {
            unstreamedBytes = length - ID_BYTES;
            sink.streamStarts(type, header.getInt(HEADER_BYTES));
            sink.streamBytes(header.duplicate().flip());
        }
    }

    private void deliverIfComplete() throws ProtocolException {
        if (!payload.hasRemaining()) {
            var packet = new Packet(header.getInt(0), payload.array());
            payload = ByteBuffer.allocate(0);
            header.clear().limit(HEADER_BYTES);
            sink.message(packet);
        }
    }

    private static ByteBuffer take(ByteBuffer input, int maxBytes) {
        ByteBuffer piece = input.slice(input.position(), Math.min(maxBytes, input.remaining()));
        input.position(input.position() + piece.remaining());
        return piece;
    }
}
