package org.mfsha.moosefs.wire;

import java.nio.ByteBuffer;

/**
 * Reads a packet's payload field by field. Throws {@link ProtocolException} if the payload is too short or too long.
 */
final class PayloadReader {
    private final String context;
    private final ByteBuffer payload;

    PayloadReader(String context, Packet packet) {
        this.context = context;
        this.payload = ByteBuffer.wrap(packet.payload());
    }

    int remaining() {
        return payload.remaining();
    }

    int u8() throws ProtocolException {
        return require(1).get() & 0xff;
    }

    int u16() throws ProtocolException {
        return require(2).getShort() & 0xffff;
    }

    int i32() throws ProtocolException {
        return require(4).getInt();
    }

    long u32() throws ProtocolException {
        return require(4).getInt() & 0xffff_ffffL;
    }

    /** Reads a 32-bit length prefix and checks that at least that many bytes remain. */
    int length() throws ProtocolException {
        int bytes = i32();
        require(bytes < 0 ? Integer.MAX_VALUE : bytes);
        return bytes;
    }

    long i64() throws ProtocolException {
        return require(8).getLong();
    }

    /** Reads an unsigned 64-bit number that must fit into a {@code long}, as MooseFS's sizes and versions do. */
    long nonNegative64(String name) throws ProtocolException {
        long value = i64();
        if (value < 0) {
            throw new ProtocolException(
                    context + ": " + name + " " + Long.toUnsignedString(value) + " is out of range");
        }
        return value;
    }

    void skip(int bytes) throws ProtocolException {
        require(bytes).position(payload.position() + bytes);
    }

    byte[] bytes(int count) throws ProtocolException {
        require(count);
        byte[] bytes = new byte[count];
        payload.get(bytes);
        return bytes;
    }

    void expectEnd() throws ProtocolException {
        if (payload.hasRemaining()) {
            throw new ProtocolException(context + ": " + payload.remaining()
                    + " unexpected trailing bytes in a packet of " + payload.limit() + " bytes");
        }
    }

    private ByteBuffer require(int bytes) throws ProtocolException {
        if (payload.remaining() < bytes) {
            throw new ProtocolException(context + ": packet of " + payload.limit() + " bytes is too short: at offset "
                    + payload.position() + ", expected " + bytes + " more bytes");
        }
        return payload;
    }
}
