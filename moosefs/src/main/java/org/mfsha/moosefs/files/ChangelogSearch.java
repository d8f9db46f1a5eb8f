package org.mfsha.moosefs.files;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;

/** Locates a given version, or the last version, in a changelog file without reading the whole file. Thread-safe. */
public final class ChangelogSearch {
    private static final int TAIL_BYTES =
            ChangelogEntry.MAX_TEXT_CHARS * 2 + 100; // a complete line followed by a partial one
    private static final int SEARCH_PRECISION_BYTES = 64 * 1024;

    private ChangelogSearch() {}

    /** Returns the version of the last intact entry, if any. Reads the whole file only if its end is damaged. */
    public static OptionalLong lastVersion(Path file) throws IOException {
        OptionalLong last = versionOfLastLine(file);
        try (ChangelogReader reader = ChangelogReader.openWithGaps(file)) {
            Optional<ChangelogEntry> entry = reader.next();
            // The last line may be stale data from another file.
            if (entry.isPresent() && last.orElse(0) >= entry.get().version()) {
                return last;
            }
            for (last = OptionalLong.empty(); entry.isPresent(); entry = reader.next()) {
                last = OptionalLong.of(entry.get().version());
            }
            return last;
        }
    }

    /** Returns whether a file has intact entries, and all of them precede a version. */
    public static boolean endsBefore(Path file, long version) throws IOException {
        return lastVersion(file).orElse(version) < version;
    }

    private static OptionalLong versionOfLastLine(Path file) throws IOException {
        try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
            long size = in.length();
            int bytes = (int) Math.min(TAIL_BYTES, size);
            byte[] tail = new byte[bytes];
            in.seek(size - bytes);
            in.readFully(tail);
            String text = new String(tail, StandardCharsets.ISO_8859_1);
            int end = text.lastIndexOf('\n');
            if (end < 0) {
                return OptionalLong.empty();
            }
            int start = text.lastIndexOf('\n', end - 1) + 1;
            if (text.indexOf(0, start, end) >= 0) {
                return OptionalLong.empty();
            }
            try {
                return OptionalLong.of(
                        ChangelogEntry.splitLast(text.substring(start, end), 0).version());
            } catch (MetadataException _) {
                return OptionalLong.empty(); // The caller then reads the file sequentially.
            }
        }
    }

    /** Returns the offset of a line at or shortly before a version, or 0 if there is none. Uses binary search. */
    static long offsetBefore(Path file, long version) throws IOException {
        try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
            long start = 0;
            long end = in.length();
            while (end - start > SEARCH_PRECISION_BYTES) {
                long middle = (start + end) / 2;
                in.seek(middle);
                in.readLine(); // Skip the rest of the current line.
                long lineOffset = in.getFilePointer();
                if (isAtMost(in.readLine(), version)) {
                    start = lineOffset;
                } else {
                    end = middle;
                }
            }
            return start;
        }
    }

    /** Treats a malformed line as a later version, because starting too early is harmless. */
    private static boolean isAtMost(String line, long version) {
        try {
            return line != null && ChangelogEntry.split(line).version() <= version;
        } catch (MetadataException _) {
            return false;
        }
    }
}
