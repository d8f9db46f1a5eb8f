package org.mfsha.moosefs.takeover.ids;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import org.jspecify.annotations.Nullable;

/**
 * A set of inode numbers with one bit for each, outside the Java heap. mfsmaster keeps the same bitmap, and several
 * hundred bytes for each inode besides. Not thread-safe.
 */
final class InodeBitmap implements AutoCloseable {
    /** The exclusive upper bound of the numbers, which have 32 bits. */
    static final long END = 1L << 32;

    private static final int PAGE_BITS = 1 << 20;

    private final Arena arena = Arena.ofShared();
    private final @Nullable MemorySegment[] pages = new MemorySegment[(int) (END / PAGE_BITS)];

    /** Returns the 64 bits that include the given number's. */
    private long word(long inode) {
        MemorySegment page = inode < END ? pages[(int) (inode / PAGE_BITS)] : null;
        return page == null ? 0 : page.getAtIndex(ValueLayout.JAVA_LONG, inode % PAGE_BITS / Long.SIZE);
    }

    private void setWord(long inode, long word) {
        int index = (int) (inode / PAGE_BITS);
        MemorySegment page = pages[index];
        if (page == null) {
            page = arena.allocate(PAGE_BITS / Byte.SIZE, Long.BYTES);
            pages[index] = page;
        }
        page.setAtIndex(ValueLayout.JAVA_LONG, inode % PAGE_BITS / Long.SIZE, word);
    }

    boolean contains(long inode) {
        return (word(inode) & (1L << inode)) != 0;
    }

    void add(long inode) {
        setWord(inode, word(inode) | (1L << inode));
    }

    void remove(long inode) {
        setWord(inode, word(inode) & ~(1L << inode));
    }

    /** Adds the numbers from {@code from} up to, but excluding, {@code until}. */
    void addAll(long from, long until) {
        for (long at = from; at < until; at = nextWord(at)) {
            long below = until < nextWord(at) ? (1L << until) - 1 : -1L;
            setWord(at, word(at) | ((-1L << at) & below));
        }
    }

    private static long nextWord(long inode) {
        return (inode | (Long.SIZE - 1)) + 1;
    }

    /** Returns a cursor over the absent numbers, starting at the given one. It continues beyond {@link #END}. */
    Cursor absentFrom(long first) {
        return new Cursor(first);
    }

    /** Iterates over absent numbers in ascending order. */
    final class Cursor {
        private long position;

        private Cursor(long position) {
            this.position = position;
        }

        /** Consumes the given count of numbers and returns their XOR, which for a single number is that number. */
        long take(long count) {
            long checksum = 0;
            for (long left = count; left > 0; ) {
                long end = nextWord(position);
                long absent = ~word(position) & (-1L << position);
                if (absent == -1L && left >= Long.SIZE) {
                    left -= Long.SIZE; // The XOR of an aligned run of 64 numbers is 0.
                    position = end;
                    continue;
                }
                for (; absent != 0 && left > 0; absent &= absent - 1, left--) {
                    position = end - Long.SIZE + Long.numberOfTrailingZeros(absent);
                    checksum ^= position++;
                }
                if (left > 0) {
                    position = end;
                }
            }
            return checksum;
        }

        /** Returns the number after the last consumed one. */
        long position() {
            return position;
        }
    }

    /** Releases the memory. May be called repeatedly. */
    @Override
    public void close() {
        if (arena.scope().isAlive()) {
            arena.close();
        }
    }
}
