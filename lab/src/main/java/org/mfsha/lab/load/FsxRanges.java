package org.mfsha.lab.load;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * Chooses the ranges of an {@link FsxFile}. They lie in a few small windows of three chunks, so that they often
 * overlap, and the file needs little space. Not thread-safe.
 */
final class FsxRanges {
    private static final long CHUNK_BYTES = 64L << 20;
    private static final int CHUNKS = 3;

    /** Three of MooseFS's blocks. */
    private static final int WINDOW_BYTES = 192 << 10;

    private static final int MAX_BYTES = 80 << 10;

    private final SplittableRandom random;
    private final List<Range> windows = new ArrayList<>();

    /** A range of a file, in bytes. The end is exclusive. */
    record Range(long start, long end) {
        int bytes() {
            return Math.toIntExact(end - start);
        }

        boolean contains(long offset) {
            return start <= offset && offset < end;
        }
    }

    /** Only one file in four has a window across the end of a chunk, because each copy of that chunk takes 64 MiB. */
    FsxRanges(SplittableRandom random) {
        this.random = random;
        for (int chunk = 0; chunk < CHUNKS; chunk++) {
            long start = chunk * CHUNK_BYTES - (chunk == 1 && random.nextInt(4) == 0 ? WINDOW_BYTES / 3 : 0);
            windows.add(new Range(start, start + WINDOW_BYTES));
        }
    }

    /** Returns the rest of the file from an offset. */
    static Range from(long offset) {
        return new Range(offset, CHUNKS * CHUNK_BYTES);
    }

    /** Returns the windows, which contain all data of the file. */
    List<Range> all() {
        return windows;
    }

    Range random() {
        Range window = windows.get(random.nextInt(windows.size()));
        return randomAt(window.start() + randomWords(window.bytes())).orElseThrow();
    }

    /** Returns a range with this start, unless that is outside the windows. */
    Optional<Range> randomAt(long start) {
        int bytes = FileModel.WORD + randomWords(random.nextBoolean() ? MAX_BYTES : MAX_BYTES / 16);
        return windows.stream()
                .filter(window -> window.contains(start))
                .findFirst()
                .map(window -> new Range(start, Math.min(window.end(), start + bytes)));
    }

    private int randomWords(int belowBytes) {
        return random.nextInt(belowBytes / FileModel.WORD) * FileModel.WORD;
    }
}
