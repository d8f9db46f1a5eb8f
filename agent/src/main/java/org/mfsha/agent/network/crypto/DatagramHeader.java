package org.mfsha.agent.network.crypto;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;

/**
 * The unencrypted but authenticated header of a datagram. The layout, in big-endian order: magic {@code mfsD}, version
 * (8 bits), name length (8 bits), sender name, incarnation (64 bits), salt (16 bytes), echo (16 bytes), counter (64
 * bits).
 *
 * @param sender the name of the sending node
 * @param incarnation the sender's incarnation number, which increases each time its agent starts
 * @param salt the random salt of the sender's incarnation
 * @param echo the salt of the receiver's incarnation as last seen by the sender; all zeros if unknown
 * @param counter the sequence number of the datagram for this incarnation and receiver, starting at 1
 */
record DatagramHeader(String sender, long incarnation, IncarnationSalt salt, IncarnationSalt echo, long counter) {
    static final int MAX_NAME_BYTES = 32;
    static final int MAX_BYTES = 4 + 1 + 1 + MAX_NAME_BYTES + 8 + IncarnationSalt.BYTES + IncarnationSalt.BYTES + 8;

    private static final int MAGIC = 0x6d667344;
    private static final byte VERSION = 1;
    private static final int FIXED_BYTES = MAX_BYTES - MAX_NAME_BYTES;

    byte[] encode() {
        byte[] name = sender.getBytes(StandardCharsets.US_ASCII);
        ByteBuffer out = ByteBuffer.allocate(FIXED_BYTES + name.length);
        out.putInt(MAGIC).put(VERSION).put((byte) name.length).put(name).putLong(incarnation);
        salt.writeTo(out);
        echo.writeTo(out);
        return out.putLong(counter).array();
    }

    /**
     * Parses the header at the start of a datagram; empty if it is malformed. Parsing is cheap even for hostile input.
     */
    static Optional<Parsed> parse(byte[] datagram, int length) {
        if (length < FIXED_BYTES) {
            return Optional.empty();
        }
        ByteBuffer in = ByteBuffer.wrap(datagram, 0, length);
        if (in.getInt() != MAGIC || in.get() != VERSION) {
            return Optional.empty();
        }
        int nameLength = in.get();
        if (nameLength < 1 || nameLength > MAX_NAME_BYTES || length < FIXED_BYTES + nameLength) {
            return Optional.empty();
        }
        byte[] name = new byte[nameLength];
        in.get(name);
        long incarnation = in.getLong();
        IncarnationSalt salt = IncarnationSalt.readFrom(in);
        IncarnationSalt echo = IncarnationSalt.readFrom(in);
        DatagramHeader header =
                new DatagramHeader(new String(name, StandardCharsets.US_ASCII), incarnation, salt, echo, in.getLong());
        return Optional.of(new Parsed(header, Arrays.copyOf(datagram, in.position())));
    }

    /** A parsed header and its encoded bytes. */
    @SuppressWarnings("ArrayRecordComponent")
    record Parsed(DatagramHeader header, byte[] bytes) {}
}
