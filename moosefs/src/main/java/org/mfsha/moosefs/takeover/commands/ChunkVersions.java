package org.mfsha.moosefs.takeover.commands;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.security.SecureRandom;

/**
 * Stores the versions of chunks in a hash table outside the Java heap. Most chunks keep version 1, which takes no
 * memory; each other chunk takes 16 to 32 bytes. Beyond twelve million such chunks, further ones appear to have version
 * 1. Not thread-safe.
 */
public final class ChunkVersions implements AutoCloseable {
    private static final int MIN_BITS = 10;
    private static final int MAX_BITS = 24;

    /** A slot is {@code chunk:64 version:32}. No chunk has the id 0, which marks a free slot. */
    private static final int SLOT_BYTES = Long.BYTES + Integer.BYTES;

    /**
     * The multiplier of the hash function. It is random, because clients choose which chunks they change, and must not
     * be able to predict collisions.
     */
    private final long multiplier = new SecureRandom().nextLong() | 1;

    private Arena arena = Arena.ofShared();
    private int bits = MIN_BITS;
    private MemorySegment slots = arena.allocate((long) SLOT_BYTES << bits);
    private int size;

    long get(long chunk) {
        long offset = find(chunk);
        return chunkAt(slots, offset) == 0 ? 1 : versionAt(slots, offset);
    }

    /**
     * Stores the version of a chunk. Does nothing if the chunk is not in the table and the table has reached its
     * maximum size.
     *
     * @param version from 0 to 2^31 - 1
     */
    void put(long chunk, long version) {
        long offset = find(chunk);
        if (chunkAt(slots, offset) == 0) {
            if (chunk == 0 || version == 1 || (isFull() && bits == MAX_BITS)) {
                return;
            }
            if (isFull()) {
                grow();
                offset = find(chunk);
            }
            size++;
        }
        store(offset, chunk, (int) version);
    }

    private boolean isFull() {
        return size >= 3 << (bits - 2);
    }

    /** Returns the offset of the chunk's slot, or else of the free slot in which it belongs. */
    private long find(long chunk) {
        long mixed = chunk * multiplier;
        long hash = (mixed ^ (mixed >>> Integer.SIZE)) * multiplier;
        long offset = (hash >>> (Long.SIZE - bits)) * SLOT_BYTES;
        while (chunkAt(slots, offset) != 0 && chunkAt(slots, offset) != chunk) {
            offset = (offset + SLOT_BYTES) % slots.byteSize();
        }
        return offset;
    }

    @SuppressWarnings("MustBeClosedChecker") // The next call, or close(), closes the new arena.
    private void grow() {
        MemorySegment old = slots;
        try (Arena _ = arena) {
            arena = Arena.ofShared();
            slots = arena.allocate((long) SLOT_BYTES << ++bits);
            for (long offset = 0; offset < old.byteSize(); offset += SLOT_BYTES) {
                long chunk = chunkAt(old, offset);
                if (chunk != 0) {
                    store(find(chunk), chunk, versionAt(old, offset));
                }
            }
        }
    }

    private void store(long offset, long chunk, int version) {
        slots.set(ValueLayout.JAVA_LONG_UNALIGNED, offset, chunk);
        slots.set(ValueLayout.JAVA_INT_UNALIGNED, offset + Long.BYTES, version);
    }

    private static long chunkAt(MemorySegment table, long offset) {
        return table.get(ValueLayout.JAVA_LONG_UNALIGNED, offset);
    }

    private static int versionAt(MemorySegment table, long offset) {
        return table.get(ValueLayout.JAVA_INT_UNALIGNED, offset + Long.BYTES);
    }

    /** Releases the memory and forgets all versions. May be called repeatedly. */
    @Override
    public void close() {
        if (arena.scope().isAlive()) {
            arena.close();
        }
    }

    boolean isClosed() {
        return !arena.scope().isAlive();
    }
}
