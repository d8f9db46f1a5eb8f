package org.mfsha.moosefs.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Tails an mfsmaster's changelog from a given version, across rotations.
 *
 * <p>A rotation renames {@code changelog.0.mfs} to {@code changelog.1.mfs} and so on, and the next entry starts a new
 * file (changelog.c, changelog_rotate). Entries that mfsmaster failed to write, or wrote only partially, are missing
 * from the result.
 *
 * <p>Not thread-safe.
 */
public final class ChangelogFollower implements AutoCloseable {
    /** Large enough that a read at any offset contains a complete line. */
    private static final int READ_BYTES = 512 * 1024;

    private final Path directory;
    private final long firstVersion;
    private final ByteBuffer buffer = ByteBuffer.allocate(READ_BYTES);
    private Optional<Source> source;
    private long lastVersion;

    /** An open changelog file and its read offset. The file key identifies it across renames. */
    private static final class Source {
        private final FileChannel file;
        private final Object key;
        private long offset;

        private Source(FileChannel file, Object key) {
            this.file = file;
            this.key = key;
        }
    }

    private ChangelogFollower(Path directory, long firstVersion) {
        this.directory = directory;
        this.firstVersion = firstVersion;
        this.source = Optional.empty();
    }

    /**
     * Creates a follower positioned at a version, which need not have been written yet. Searches backwards from the end
     * of the changelog, so most older entries are not read.
     *
     * @param directory mfsmaster's data directory
     * @param version the first version to return; if it is no longer available, reading starts at the oldest available
     *     entry
     */
    public static ChangelogFollower from(Path directory, long version) throws IOException {
        var follower = new ChangelogFollower(directory, version);
        try {
            follower.seekToFirstVersion();
            return follower;
        } catch (IOException | RuntimeException e) {
            follower.close();
            throw e;
        }
    }

    /**
     * Returns the next batch of entries in order, or an empty list if no new entries are available yet.
     *
     * @throws MetadataException if the file contains a malformed line
     */
    public List<ChangelogEntry> next() throws IOException {
        List<ChangelogEntry> entries = read();
        if (entries.isEmpty() && isRotated()) {
            entries = read(); // Entries written between the previous read and the rotation.
            if (entries.isEmpty() && advanceToNextFile()) {
                entries = read();
            }
        }
        return entries;
    }

    /**
     * Selects the newest file that starts at or before the first version, or the oldest file if there is no such file.
     */
    private void seekToFirstVersion() throws IOException {
        for (int number = 0; number == 0 || Files.exists(changelog(number)); number++) {
            Optional<Source> older = open(number);
            if (older.isPresent()) {
                close();
                source = older;
                if (seekIn(older.get())) {
                    return;
                }
            }
        }
    }

    /**
     * Searches backwards from the end of the file for an entry at or before the first version. Returns false if there
     * is none.
     */
    private boolean seekIn(Source file) throws IOException {
        long from = file.file.size();
        while (from > 0) {
            from = Math.max(0, from - READ_BYTES / 2);
            file.offset = from;
            fill(file);
            int start = from == 0 ? 0 : lineEnd(0) + 1; // A read in the middle of the file starts with a partial line.
            int end = lineEnd(start);
            if (end < buffer.position() && parseEntry(start, end).version() <= firstVersion) {
                file.offset = from + start;
                return true;
            }
        }
        return false;
    }

    private boolean isRotated() throws IOException {
        return source.isEmpty() || !keyOf(changelog(0)).equals(Optional.of(source.get().key));
    }

    /**
     * Switches to the next file, if there is one. A partial line at the end of the current file will never be completed
     * and is dropped.
     */
    private boolean advanceToNextFile() throws IOException {
        Optional<Source> nextFile = nextFile();
        if (nextFile.isPresent()) {
            close();
            source = nextFile;
        }
        return nextFile.isPresent();
    }

    /** Opens the successor of the current file, or the oldest existing file if the current one has been deleted. */
    private Optional<Source> nextFile() throws IOException {
        int number = 0;
        Optional<Object> key = keyOf(changelog(0));
        // Immediately after a rotation, changelog.0.mfs does not exist.
        while (key.isPresent() ? !isCurrent(key.get()) : number == 0) {
            number++;
            key = keyOf(changelog(number));
        }
        return number == 0 ? Optional.empty() : open(number - 1);
    }

    private boolean isCurrent(Object key) {
        return source.isPresent() && source.get().key.equals(key);
    }

    private Path changelog(int number) {
        return directory.resolve("changelog." + number + ".mfs");
    }

    private Optional<Source> open(int number) throws IOException {
        Path path = changelog(number);
        Optional<Object> key = keyOf(path);
        while (key.isPresent()) {
            FileChannel file = FileChannel.open(Fifos.requireNotFifo(path));
            Optional<Object> after = keyOf(path);
            if (after.equals(key)) {
                return Optional.of(new Source(file, key.get()));
            }
            file.close(); // Rotated concurrently, so it is unknown which file was opened.
            key = after;
        }
        return Optional.empty();
    }

    private static Optional<Object> keyOf(Path path) throws IOException {
        try {
            return Optional.of(
                    Files.readAttributes(path, BasicFileAttributes.class).fileKey());
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    /** Reads the next entries from the current file, skipping those before the first version. */
    private List<ChangelogEntry> read() throws IOException {
        List<ChangelogEntry> entries = new ArrayList<>();
        while (entries.isEmpty() && source.isPresent()) {
            Source file = source.get();
            fill(file);
            int start = 0;
            for (int end = lineEnd(0); end < buffer.position(); end = lineEnd(start)) {
                ChangelogEntry entry = parseEntry(start, end);
                lastVersion = entry.version();
                if (entry.version() >= firstVersion) {
                    entries.add(entry);
                }
                start = end + 1;
            }
            if (start == 0) {
                break;
            }
            file.offset += start;
        }
        return entries;
    }

    private void fill(Source file) throws IOException {
        buffer.clear();
        int read = 0;
        while (buffer.hasRemaining() && read >= 0) {
            read = file.file.read(buffer, file.offset + buffer.position());
        }
    }

    /**
     * Returns the index of the newline that ends the line at {@code start}, or the end of the buffered data if there is
     * none.
     */
    private int lineEnd(int start) {
        int at = start;
        while (at < buffer.position() && buffer.get(at) != '\n') {
            at++;
        }
        return at;
    }

    private ChangelogEntry parseEntry(int start, int end) throws MetadataException {
        return ChangelogEntry.splitLast(
                new String(buffer.array(), start, end - start, StandardCharsets.ISO_8859_1), lastVersion);
    }

    /** Closes the current file. */
    @Override
    public void close() throws IOException {
        if (source.isPresent()) {
            source.get().file.close();
        }
    }
}
