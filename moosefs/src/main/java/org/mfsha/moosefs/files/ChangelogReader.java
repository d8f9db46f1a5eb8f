package org.mfsha.moosefs.files;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Reads the entries of a changelog file sequentially. Not thread-safe.
 *
 * <p>Versions must be consecutive. A partial line at the end of the file, left by a writer that has died or is still
 * writing, is not returned; {@link #hasPartialLine} reports it. A partially written entry in the middle of the file counts as
 * missing, like any other entry that mfsmaster failed to write.
 */
public final class ChangelogReader implements AutoCloseable {
    private static final int BUFFER_BYTES = 128 * 1024;
    private static final int MAX_LINE_BYTES = ChangelogEntry.MAX_TEXT_CHARS + 40;

    private final Path file;
    private final InputStream input;
    private final boolean rejectGaps;
    private final ByteArrayOutputStream lineBytes = new ByteArrayOutputStream(256);
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private int position;
    private int limit;
    private long nextOffset;
    private long lastVersion;
    private boolean hasPartialLine;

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
     * Opens a file at or shortly before an entry, without reading the earlier part of the file.
     *
     * @param version the version of that entry
     */
    public static ChangelogReader open(Path file, long version) throws IOException {
        long start = ChangelogSearch.offsetBefore(Fifos.requireNotFifo(file), version);
        InputStream input = Files.newInputStream(file);
        input.skipNBytes(start);
        var reader = new ChangelogReader(file, input, true);
        reader.nextOffset = start;
        return reader;
    }

    /**
     * Opens a file at its first entry and tolerates gaps. Intended for callers that do not need every entry, or that
     * get the missing ones from another source.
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
     * @throws MetadataException if a complete line is malformed
     * @throws GapException if versions are missing and gaps are not tolerated
     */
    public Optional<ChangelogEntry> next() throws IOException {
        lineBytes.reset();
        while (true) {
            int end = position;
            while (end < limit && buffer[end] != '\n') {
                end++;
            }
            lineBytes.write(buffer, position, end - position);
            boolean ended = end < limit;
            position = ended ? end + 1 : end;
            if (lineBytes.size() > MAX_LINE_BYTES) {
                throw new MetadataException(
                        file + ": line at offset " + nextOffset + " is longer than " + MAX_LINE_BYTES + " bytes");
            }
            if (ended) {
                return Optional.of(parseAndValidate(lineBytes.toString(StandardCharsets.ISO_8859_1)));
            }
            position = 0;
            limit = Math.max(0, input.read(buffer));
            if (limit == 0) {
                hasPartialLine = lineBytes.size() > 0;
                return Optional.empty();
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

    /** Returns whether the file ends with a partial line. Valid once the end has been reached. */
    public boolean hasPartialLine() {
        return hasPartialLine;
    }

    @Override
    public void close() throws IOException {
        input.close();
    }

    private ChangelogEntry parseAndValidate(String text) throws MetadataException {
        ChangelogEntry entry;
        try {
            entry = ChangelogEntry.splitLast(text, lastVersion);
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
        nextOffset += text.length() + 1;
        return entry;
    }
}
