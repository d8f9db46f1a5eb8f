package org.mfsha.moosefs.wire;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Names the session that has caused a changelog entry, and the reply that mfsmaster gave it. This is mfsha's own
 * message, which the interposer adds to a standby's metalogger connection ({@code native/interposer/records.c}). Its
 * payload is {@code version:64 session:32 checksum:32 type:16 length:16}, and 52 bytes for the reply. Immutable.
 *
 * <p>The record of a {@code WRITE} entry has the {@link #owners} and the time of its chunk lock in place of the reply,
 * and the session 0. Release 0.7.0 stores and forwards it like any other, and never asks for the record of such an
 * entry.
 *
 * @param version the version of the entry
 * @param checksum {@link String#hashCode} of the entry's text. After a takeover, another entry can have that version
 * @param thread the message id, which names a thread of the mount
 * @param reply the reply, which starts with the message id; empty if the session no longer waits for it. The interposer
 *     reports that with a second record for the same version, a <i>receipt</i>, whose checksum and id are 0. The
 *     record of a {@code SESDISCONNECTED} entry has no reply either, and shows that the client has unmounted
 */
public record ReplyRecord(long version, long session, int checksum, int thread, Optional<Packet> reply) {
    /** The type of the message, "mfr1" in ASCII. A standby requests the records with a keep-alive that contains it. */
    static final int TYPE = 0x6d667231;

    private static final int HEADER_BYTES = 8;
    private static final int REPLY_OFFSET = 20;
    private static final int MIN_REPLY_BYTES = 5;
    private static final int MAX_REPLY_BYTES = 52;

    /** The length of the message, including its header. */
    public static final int BYTES = HEADER_BYTES + REPLY_OFFSET + MAX_REPLY_BYTES;

    /** The number of sessions that fit into a record beside their count and the time. */
    public static final int MAX_OWNERS = MAX_REPLY_BYTES / Integer.BYTES - 2;

    /** Marks a list of owners. It is MATOCL_FUSE_WRITE_CHUNK, which is never recorded as a reply. */
    private static final int OWNERS_TYPE = 435;

    /**
     * Describes a chunk lock.
     *
     * @param sessions one of them has got the lock
     * @param grantedAtMillis when mfsmaster wrote the entry, on its host's {@code CLOCK_BOOTTIME}, modulo 2^32
     */
    public record Owners(Set<Long> sessions, int grantedAtMillis) {}

    /** Creates the record that the interposer makes for the entry of a chunk lock. */
    public static ReplyRecord ofOwners(long version, int checksum, Owners lock) {
        Set<Long> owners = lock.sessions();
        ByteBuffer list =
                ByteBuffer.allocate((2 + owners.size()) * Integer.BYTES).putInt(owners.size());
        owners.forEach(owner -> list.putInt(owner.intValue()));
        list.putInt(lock.grantedAtMillis());
        return new ReplyRecord(version, 0, checksum, owners.size(), Optional.of(new Packet(OWNERS_TYPE, list.array())));
    }

    /**
     * Decodes the message that starts with its header at an offset. The array must have {@link #BYTES} from there on.
     *
     * @throws ProtocolException if it is malformed
     */
    public static ReplyRecord decode(byte[] messages, int offset) throws ProtocolException {
        int type = ByteBuffer.wrap(messages).getInt(offset);
        return decode(new Packet(type, Arrays.copyOfRange(messages, offset + HEADER_BYTES, offset + BYTES)));
    }

    static ReplyRecord decode(Packet packet) throws ProtocolException {
        if (packet.type() != TYPE || packet.payload().length != BYTES - HEADER_BYTES) {
            throw new ProtocolException("expected a reply record, but got " + packet);
        }
        ByteBuffer in = ByteBuffer.wrap(packet.payload());
        long version = in.getLong();
        long session = Integer.toUnsignedLong(in.getInt());
        int checksum = in.getInt();
        int type = in.getChar();
        int length = in.getChar();
        int thread = in.getInt();
        if (length == 0) {
            return new ReplyRecord(version, session, checksum, thread, Optional.empty());
        }
        if (length < MIN_REPLY_BYTES || length > MAX_REPLY_BYTES) {
            throw new ProtocolException(
                    "the reply record for entry " + version + " has a reply of " + length + " bytes");
        }
        byte[] reply = Arrays.copyOfRange(packet.payload(), REPLY_OFFSET, REPLY_OFFSET + length);
        return new ReplyRecord(version, session, checksum, thread, Optional.of(new Packet(type, reply)));
    }

    /** Returns whether this record belongs to the entry with its version that has the given text. */
    public boolean belongsTo(String entryText) {
        return checksum == entryText.hashCode();
    }

    /** Returns the description of the entry's chunk lock; empty for any other kind of record. */
    public Optional<Owners> owners() {
        return reply.filter(
                        list -> list.type() == OWNERS_TYPE && list.payload().length == (2L + thread) * Integer.BYTES)
                .map(list -> ByteBuffer.wrap(list.payload()).asIntBuffer())
                .map(fields -> new Owners(
                        IntStream.rangeClosed(1, thread)
                                .mapToObj(index -> Integer.toUnsignedLong(fields.get(index)))
                                .collect(Collectors.toUnmodifiableSet()),
                        fields.get(thread + 1)));
    }

    /** Returns this record as it is after its receipt. */
    public ReplyRecord received() {
        return new ReplyRecord(version, session, checksum, thread, Optional.empty());
    }

    /** Returns the message with its header. */
    public byte[] encode() {
        Packet recorded = reply.orElse(Packet.empty(0));
        return ByteBuffer.allocate(BYTES)
                .putInt(TYPE)
                .putInt(BYTES - HEADER_BYTES)
                .putLong(version)
                .putInt((int) session)
                .putInt(checksum)
                .putChar((char) recorded.type())
                .putChar((char) recorded.payload().length)
                .put(recorded.payload())
                .putInt(HEADER_BYTES + REPLY_OFFSET, thread)
                .array();
    }
}
