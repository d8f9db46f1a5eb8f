package org.mfsha.agent.cluster.crypto;

import java.nio.ByteBuffer;
import java.security.SecureRandom;

/**
 * Sixteen random bytes that identify one session, that is, one run of a node's agent. Immutable.
 *
 * @param high the first eight bytes, big-endian
 * @param low the last eight bytes
 */
record SessionSalt(long high, long low) {
    static final int BYTES = 16;
    /** Represents an unknown salt. No session ever has this value. */
    static final SessionSalt NONE = new SessionSalt(0, 0);

    static SessionSalt random(SecureRandom random) {
        SessionSalt salt = new SessionSalt(random.nextLong(), random.nextLong());
        return salt.equals(NONE) ? random(random) : salt;
    }

    void writeTo(ByteBuffer out) {
        out.putLong(high).putLong(low);
    }

    static SessionSalt readFrom(ByteBuffer in) {
        return new SessionSalt(in.getLong(), in.getLong());
    }
}
