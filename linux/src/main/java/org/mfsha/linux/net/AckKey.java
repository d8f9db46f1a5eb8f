package org.mfsha.linux.net;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.security.SecureRandom;

/** The 128-bit key with which a standby authenticates its acknowledgements. Only the standby and its leader know it. */
public record AckKey(long first, long second) {
    private static final SecureRandom RANDOM = new SecureRandom();

    /** Generates a new random key. */
    public static AckKey random() {
        return new AckKey(RANDOM.nextLong(), RANDOM.nextLong());
    }

    MemorySegment toNative(Arena arena) {
        return arena.allocateFrom(ValueLayout.JAVA_LONG, first, second);
    }

    /** Omits the key, which is secret. */
    @Override
    public String toString() {
        return "AckKey";
    }
}
