package org.mfsha.linux.zstd;

import java.lang.foreign.Arena;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/**
 * A native input or output buffer for libzstd. ZSTD_inBuffer and ZSTD_outBuffer have the same three members: an
 * address, a size and a position.
 */
final class Buffer {
    /** The buffer size that libzstd recommends for both directions (ZSTD_CStreamInSize, ZSTD_DStreamOutSize). */
    static final int BYTES = 128 * 1024;

    private static final long SIZE_OFFSET = 8;
    private static final long POSITION_OFFSET = 16;
    private static final MemoryLayout STRUCT =
            MemoryLayout.structLayout(ValueLayout.ADDRESS, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG);

    private final MemorySegment content;
    private final MemorySegment struct;

    Buffer(Arena arena) {
        content = arena.allocate(BYTES);
        struct = arena.allocate(STRUCT);
        struct.set(ValueLayout.ADDRESS, 0, content);
    }

    /** Returns the struct to pass to libzstd. */
    MemorySegment struct() {
        return struct;
    }

    /** Returns the number of bytes in an input buffer, or the capacity of an output buffer. */
    int size() {
        return (int) struct.get(ValueLayout.JAVA_LONG, SIZE_OFFSET);
    }

    /** Returns the number of bytes that libzstd has consumed or produced. */
    int position() {
        return (int) struct.get(ValueLayout.JAVA_LONG, POSITION_OFFSET);
    }

    boolean isExhausted() {
        return position() == size();
    }

    /** Replaces the content with as many of the given input bytes as fit, and returns their number. */
    int fill(byte[] bytes, int offset, int length) {
        int count = Math.min(length, BYTES);
        MemorySegment.copy(bytes, offset, content, ValueLayout.JAVA_BYTE, 0, count);
        set(count, 0);
        return count;
    }

    /** Resets the buffer to receive new output. */
    void clear() {
        set(BYTES, 0);
    }

    /** Copies bytes from the buffer into an array. */
    void copy(int from, byte[] target, int offset, int length) {
        MemorySegment.copy(content, ValueLayout.JAVA_BYTE, from, target, offset, length);
    }

    private void set(long size, long position) {
        struct.set(ValueLayout.JAVA_LONG, SIZE_OFFSET, size);
        struct.set(ValueLayout.JAVA_LONG, POSITION_OFFSET, position);
    }
}
