package org.mfsha.moosefs.files;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Reads the entries of a changelog file sequentially. Not thread-safe.
 *
 * <p>Versions must be consecutive. A partial line at the end of the file, left by a writer that has died or is still
 * writing, is not returned; {@link #hasPartialLine} reports it. A partially written entry in the middle of the file
 * counts as missing, like any other entry that mfsmaster failed to write.
 *
 * <p>A power failure can replace any unsynced block with zeros, at the end of the file or before later blocks. A reader
 * from {@link #openWithGaps} continues after such damage.
 */
public final class ChangelogReader implements AutoCloseable {
    private static final int BUFFER_BYTES = 128 * 1024;
    private static final int MAX_LINE_BYTES = ChangelogEntry.MAX_TEXT_CHARS + 40;

    /**
     * The maximum number of digits of a version that is read without parsing the whole line. More digits could overflow
     * a long.
     */
    private static final int MAX_VERSION_DIGITS = 18;

    /**
     * The reader gives up after this many bytes of damaged data, because reading a huge sparse file would take hours. A
     * power failure damages less, because the kernel writes the file back before mfsmaster has appended this much.
     */
    private static final long MAX_SKIPPED_BYTES = 256L << 20;

    private final Path file;
    private final InputStream input;
    private final boolean rejectGaps;
    private final ByteArrayOutputStream lineBytes = new ByteArrayOutputStream(256);
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private int position;
    private int limit;
    private long nextOffset;
    private long lastVersion;
    private long skippedBytes;
    private boolean hasPartialLine;
    private boolean followsDamage;
    private Optional<MetadataException> malformedLine = Optional.empty();

    private ChangelogReader(Path file, InputStream input, boolean rejectGaps) {
        this.file = file;
        this.input = input;
        this.rejectGaps = rejectGaps;
    }

    /** Opens a file at its first entry. */
    public static ChangelogReader open(Path file) throws IOException {
        return new ChangelogReader(file, Files.newInputStream(Fifos.requireNotFifo(file)), true);
    }

    /**
     * Opens a file at or shortly before an entry, without reading the earlier part of the file. Tolerates gaps.
     *
     * @param version the version of that entry
     */
    public static ChangelogReader open(Path file, long version) throws IOException {
        long start = ChangelogSearch.offsetBefore(Fifos.requireNotFifo(file), version);
        InputStream input = Files.newInputStream(file);
        input.skipNBytes(start);
        var reader = new ChangelogReader(file, input, false);
        reader.nextOffset = start;
        return reader;
    }

    /**
     * Opens a file at its first entry, tolerates gaps and skips damaged lines. Intended for callers that do not need
     * every entry, or that get the missing ones from another source.
     */
    public static ChangelogReader openWithGaps(Path file) throws IOException {
        return new ChangelogReader(file, Files.newInputStream(Fifos.requireNotFifo(file)), false);
    }

    /**
     * Creates a reader for a changelog that is supplied as a stream.
     *
     * @param name the name to use in error messages
     * @param input the changelog text; closed when this reader is closed
     */
    public static ChangelogReader of(Path name, InputStream input) {
        return new ChangelogReader(name, input, true);
    }

    /**
     * Returns the next complete entry, or empty at the end of the file.
     *
     * @throws MetadataException if a complete line is malformed and gaps are not tolerated
     * @throws GapException if versions are missing and gaps are not tolerated
     */
    public Optional<ChangelogEntry> next() throws IOException {
        for (long length = readLine(); length > 0; length = readLine()) {
            String text = lineBytes.toString(StandardCharsets.ISO_8859_1);
            try {
                return Optional.of(parseAndValidate(text));
            } catch (MetadataException e) {
                if (rejectGaps) {
                    throw e;
                }
                followsDamage = true;
                skippedBytes += length;
                if (text.indexOf(0) >= 0) {
                    hasPartialLine = true;
                } else if (malformedLine.isEmpty()) {
                    malformedLine = Optional.of(e);
                }
            } finally {
                nextOffset += length;
            }
        }
        return Optional.empty();
    }

    /**
     * Skips the next entry if it is certain that {@link #next} would return it, with the following version. This is
     * several times faster, because it creates no objects.
     *
     * @return false if nothing was skipped; the caller must then call {@link #next}
     */
    boolean skip() {
        int length = plainLineLength();
        if (length > 0) {
            consume(length);
        }
        return length > 0;
    }

    /**
     * Skips the next entry in all readers, like {@link #skip}. The readers must be at the same version. If their next
     * lines differ, nothing is skipped and the result is false.
     */
    static boolean skipInAll(List<ChangelogReader> readers) {
        ChangelogReader first = readers.getFirst();
        int length = first.plainLineLength();
        boolean equal = length > 0;
        for (int i = 1; equal && i < readers.size(); i++) {
            ChangelogReader other = readers.get(i);
            equal = other.position + length <= other.limit
                    && Arrays.equals(
                            first.buffer,
                            first.position,
                            first.position + length,
                            other.buffer,
                            other.position,
                            other.position + length);
        }
        for (int i = 0; equal && i < readers.size(); i++) {
            readers.get(i).consume(length);
        }
        return equal;
    }

    private void consume(int length) {
        position += length;
        nextOffset += length;
        lastVersion++;
    }

    /**
     * Returns the length of the next line, including its terminator, if the line can be skipped without parsing. That
     * requires a line that is completely in the buffer, and has the form {@code VERSION: SECONDS|TEXT} with the next
     * version. Otherwise returns 0. It also does so if the text contains another {@code |}, which could belong to a
     * second entry on the same line.
     */
    private int plainLineLength() {
        byte[] bytes = buffer;
        int end = Math.min(limit, position + ChangelogEntry.MAX_TEXT_CHARS);
        int at = position;
        long version = 0;
        for (; at < end && at - position < MAX_VERSION_DIGITS && isDigit(bytes[at]); at++) {
            version = version * 10 + (bytes[at] - '0');
        }
        if (lastVersion == 0
                || version != lastVersion + 1
                || at + 1 >= end
                || bytes[at] != ':'
                || bytes[at + 1] != ' ') {
            return 0;
        }
        at += 2;
        while (at < end && isDigit(bytes[at])) {
            at++;
        }
        if (at == end || bytes[at] != '|') {
            return 0;
        }
        for (at++; at < end; at++) {
            byte next = bytes[at];
            if (next == '|' || (next & 0xff) <= '\r') {
                return next == '\n' ? at + 1 - position : 0;
            }
        }
        return 0;
    }

    private static boolean isDigit(byte character) {
        return character >= '0' && character <= '9';
    }

    /**
     * Reads a line into {@link #lineBytes}, which keeps only the start of a line that is too long for an entry.
     *
     * @return the length of the line with its terminator, or 0 at the end of the readable part of the file
     */
    private long readLine() throws IOException {
        lineBytes.reset();
        long length = 0;
        while (true) {
            int end = position;
            while (end < limit && buffer[end] != '\n') {
                end++;
            }
            if (length <= MAX_LINE_BYTES) {
                lineBytes.write(buffer, position, end - position);
            }
            length += end - position;
            if (end < limit || (rejectGaps && length > MAX_LINE_BYTES)) {
                position = Math.min(end + 1, limit);
                return length + 1;
            }
            position = 0;
            limit = skippedBytes + length > MAX_SKIPPED_BYTES ? 0 : Math.max(0, input.read(buffer));
            if (limit == 0) {
                hasPartialLine |= length > 0;
                return 0;
            }
        }
    }

    /** Returns the file being read. */
    public Path file() {
        return file;
    }

    /** Returns the byte offset of the next line. */
    public long nextOffset() {
        return nextOffset;
    }

    /**
     * Returns whether the file ends with a partial line, or a line with zero bytes was skipped. Valid once the end has
     * been reached.
     */
    public boolean hasPartialLine() {
        return hasPartialLine;
    }

    /**
     * Returns the parse error of the first malformed line that was skipped, or empty if there is none. Lines that an
     * interrupted write may have left do not count.
     */
    Optional<MetadataException> malformedLine() {
        return malformedLine;
    }

    @Override
    public void close() throws IOException {
        input.close();
    }

    private ChangelogEntry parseAndValidate(String text) throws MetadataException {
        if (text.length() > MAX_LINE_BYTES) {
            throw new MetadataException(
                    file + ": line at offset " + nextOffset + " is longer than " + MAX_LINE_BYTES + " bytes");
        }
        // The line is rejected as a whole. The text after the zeros may start in the middle of a version number, and
        // would look like a valid entry.
        if (text.indexOf(0) >= 0) {
            throw new MetadataException(file + ": malformed line at offset " + nextOffset + ": it contains zero bytes");
        }
        ChangelogEntry entry;
        try {
            entry = ChangelogEntry.splitLast(text, followsDamage ? 0 : lastVersion);
        } catch (MetadataException e) {
            throw new MetadataException(file + ": malformed line at offset " + nextOffset + ": " + e.getMessage());
        }
        if (lastVersion > 0 && entry.version() <= lastVersion) {
            throw new MetadataException(file + ": version " + entry.version() + " at offset " + nextOffset
                    + " is not greater than the preceding version " + lastVersion);
        }
        if (rejectGaps && lastVersion > 0 && entry.version() > lastVersion + 1) {
            throw new GapException(lastVersion + 1, entry.version(), file + " offset " + nextOffset);
        }
        lastVersion = entry.version();
        followsDamage = false;
        return entry;
    }
}
