package org.mfsha.agent.network.crypto;

import java.nio.ByteBuffer;
import java.security.SecureRandom;

/**
 * Sixteen random bytes that identify one incarnation, that is, one run of a node's agent. Immutable.
 *
 * @param high the first eight bytes, big-endian
 * @param low the last eight bytes
 */
record IncarnationSalt(long high, long low) {
    static final int BYTES = 16;
    /** Represents an unknown salt. No incarnation ever has this value. */
    static final IncarnationSalt NONE = new IncarnationSalt(0, 0);

    static IncarnationSalt random(SecureRandom random) {
        IncarnationSalt salt = new IncarnationSalt(random.nextLong(), random.nextLong());
        return salt.equals(NONE) ? random(random) : salt;
    }

    void writeTo(ByteBuffer out) {
        out.putLong(high).putLong(low);
    }

    static IncarnationSalt readFrom(ByteBuffer in) {
        return new IncarnationSalt(in.getLong(), in.getLong());
    }
}
