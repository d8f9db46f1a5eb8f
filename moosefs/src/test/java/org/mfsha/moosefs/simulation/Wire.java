package org.mfsha.moosefs.simulation;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.mfsha.moosefs.wire.Packet;

/** Builds a message of the client protocol, and names its numbers (MFSCommunication.h, 4.59.2). */
final class Wire {
    static final int GET_VERSION = 10;
    static final int REGISTER = 400;
    static final int LOOKUP = 406;
    static final int GETATTR = 408;
    static final int MKDIR = 418;
    static final int UNLINK = 420;
    static final int RENAME = 424;
    static final int OPEN = 430;
    static final int READ_CHUNK = 432;
    static final int WRITE_CHUNK = 434;
    static final int WRITE_CHUNK_END = 436;
    static final int CHECK = 440;
    static final int TRUNCATE = 464;
    static final int REPAIR = 466;
    static final int SNAPSHOT = 468;
    static final int CREATE = 482;
    static final int FLOCK = 492;
    static final int CHUNK_HAS_CHANGED = 702;
    static final int FLENG_HAS_CHANGED = 703;

    static final int OK = 0;
    static final int ENOENT = 3;
    static final int EEXIST = 5;
    static final int CHUNKLOST = 8;
    static final int LOCKED = 11;
    static final int NOCHUNK = 13;
    static final int CHUNKBUSY = 14;
    static final int NOTDONE = 16;
    static final int NOSPACE = 21;
    static final int EIO = 22;
    static final int CSNOTPRESENT = 43;
    static final int EAGAIN = 45;

    static final int RECONNECT = 3;
    static final int LOCK_SHARED = 2;
    static final int CONTINUEOP = 2;
    static final int CANUSERESERVESPACE = 4;
    static final int TRUNCATE_RESERVE = 8;
    static final long CHUNK_BYTES = 1L << 26;

    private final ByteBuffer payload = ByteBuffer.allocate(96);

    Wire u8(int value) {
        payload.put((byte) value);
        return this;
    }

    Wire u32(long value) {
        payload.putInt((int) value);
        return this;
    }

    Wire u64(long value) {
        payload.putLong(value);
        return this;
    }

    Wire zeros(int bytes) {
        payload.position(payload.position() + bytes);
        return this;
    }

    /** Appends uid 0 and the single gid 0. */
    Wire root() {
        return u32(0).u32(1).u32(0);
    }

    Packet packet(int type) {
        return new Packet(type, Arrays.copyOf(payload.array(), payload.position()));
    }

    /** Returns the message with its id, which precedes the fields. */
    Packet packet(int type, int id) {
        int length = payload.position();
        return new Packet(
                type,
                ByteBuffer.allocate(Integer.BYTES + length)
                        .putInt(id)
                        .put(payload.array(), 0, length)
                        .array());
    }

    static int id(Packet message) {
        return ByteBuffer.wrap(message.payload()).getInt();
    }

    /** Returns the fields after the id. */
    static ByteBuffer fields(Packet message) {
        return ByteBuffer.wrap(message.payload()).position(Integer.BYTES);
    }

    static int status(Packet reply) {
        return reply.payload().length == 5 ? reply.payload()[4] : OK;
    }

    /** Returns the version that a mount or mfsmaster of release 3.0.117 or 4.59.2 announces. */
    static int version(int major) {
        return major == 3 ? 0x0300ea : 0x043b04;
    }
}
