package org.mfsha.lab.load;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Tracks the expected content of a sparse file of less than 256 MiB, and describes how other data differs from it.
 *
 * <p>Each word of eight bytes contains the number of its file, the version that wrote it, and its own offset, so wrong
 * data shows where it comes from. All offsets and lengths are in bytes, and are multiples of {@link #WORD}. Not
 * thread-safe.
 */
final class FileModel {
    static final int WORD = Long.BYTES;

    private static final int OFFSET_BITS = 25;
    private static final int VERSION_BITS = 19;
    private static final int FILE_BITS = Long.SIZE - OFFSET_BITS - VERSION_BITS;
    private static final int HOLE = 0;
    private static final int UNKNOWN = -1;

    private final long file;

    /** Maps the start of each range to its version. The last range has no end. */
    private final TreeMap<Long, Integer> versions = new TreeMap<>();

    private int lastVersion;
    private long length;
    private boolean isLengthKnown = true;

    /**
     * Describes the wrong part of a read.
     *
     * @param offset the start of the first wrong word
     */
    record Mismatch(long offset, String description) {}

    /** Creates the model of an empty file. */
    FileModel(long inode) {
        file = lowBits(inode, FILE_BITS);
        versions.put(0L, HOLE);
    }

    /** Returns the model of a snapshot. */
    FileModel copy() {
        FileModel copy = new FileModel(file);
        copy.versions.putAll(versions);
        copy.lastVersion = lastVersion;
        copy.length = length;
        copy.isLengthKnown = isLengthKnown;
        return copy;
    }

    long length() {
        return length;
    }

    int lastVersion() {
        return lastVersion;
    }

    /** Records a write of the next version, and returns its data. */
    byte[] write(long offset, int bytes) {
        lastVersion = lastVersion % ((1 << VERSION_BITS) - 1) + 1;
        assign(offset, offset + bytes, lastVersion);
        length = Math.max(length, offset + bytes);
        ByteBuffer data = ByteBuffer.allocate(bytes);
        while (data.hasRemaining()) {
            data.putLong(word(lastVersion, offset + data.position()));
        }
        return data.array();
    }

    /** Records a truncation, which may also extend the file. */
    void truncate(long newLength) {
        versions.tailMap(newLength).clear();
        versions.put(newLength, HOLE);
        length = newLength;
    }

    /** Accepts any content in a range, and any length, because a change may or may not have taken effect. */
    void forget(long start, long end) {
        assign(start, end, UNKNOWN);
        isLengthKnown = false;
    }

    private void assign(long start, long end, int version) {
        versions.put(end, versionAt(end));
        versions.subMap(start, end).clear();
        versions.put(start, version);
    }

    private int versionAt(long offset) {
        return versions.floorEntry(offset).getValue();
    }

    /** Compares the size of the file with the model. */
    Optional<Mismatch> compareLength(long actual) {
        return !isLengthKnown || actual == length
                ? Optional.empty()
                : Optional.of(
                        new Mismatch(Math.min(actual, length), "the size is " + actual + " instead of " + length));
    }

    /**
     * Compares the result of a read with the model.
     *
     * @param requested the number of bytes that the read asked for
     */
    Optional<Mismatch> compare(long offset, int requested, byte[] data) {
        long expectedBytes = Math.clamp(length - offset, 0, requested);
        if (isLengthKnown && data.length != expectedBytes) {
            return Optional.of(new Mismatch(
                    offset + Math.min(data.length, expectedBytes),
                    "a read at " + offset + " returned " + data.length + " bytes instead of " + expectedBytes));
        }
        ByteBuffer words = ByteBuffer.allocate(requested).put(0, data); // A lost end of the file counts as zeros.
        int first = -1;
        int wrongBytes = 0;
        for (int i = 0; i < requested; ) {
            int version = versionAt(offset + i);
            Long next = versions.higherKey(offset + i);
            for (long end = next == null ? requested : Math.min(requested, next - offset); i < end; i += WORD) {
                if (version != UNKNOWN && words.getLong(i) != word(version, offset + i)) {
                    first = first < 0 ? i : first;
                    wrongBytes += WORD;
                }
            }
        }
        if (first < 0) {
            return Optional.empty();
        }
        long at = offset + first;
        return Optional.of(new Mismatch(
                at,
                wrongBytes + " of " + requested + " bytes are wrong; offset " + at + " has "
                        + describe(words.getLong(first), at) + " instead of "
                        + describe(word(versionAt(at), at), at)));
    }

    private long word(int version, long offset) {
        return version == HOLE ? 0 : (((file << VERSION_BITS) | version) << OFFSET_BITS) | (offset / WORD);
    }

    private String describe(long word, long offset) {
        long owner = word >>> (VERSION_BITS + OFFSET_BITS);
        long origin = lowBits(word, OFFSET_BITS) * WORD;
        if (word == 0) {
            return "zeros";
        } else if (owner != file) {
            return "the data of another file (0x" + Long.toHexString(word) + ", perhaps inode " + owner + ")";
        }
        return "version " + lowBits(word >>> OFFSET_BITS, VERSION_BITS)
                + (origin == offset ? "" : " of offset " + origin);
    }

    private static long lowBits(long value, int bits) {
        return value & ((1L << bits) - 1);
    }
}
