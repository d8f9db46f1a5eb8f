package org.mfsha.moosefs.files;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;

/**
 * Merges several changelog files into one gap-free sequence of entries. Entries that occur in several files must be
 * identical, and a gap in one file may be filled from another. Damaged lines count as gaps. Holds one entry per file in
 * memory.
 */
final class ChangelogMerger implements AutoCloseable {
    private final PriorityQueue<Cursor> cursors = new PriorityQueue<>(
            Comparator.comparingLong(cursor -> cursor.entry().version()));
    private final List<ChangelogReader> readers = new ArrayList<>();

    /** The readers of the files that contain the entry which was merged last. */
    private final List<ChangelogReader> current = new ArrayList<>();

    private long nextVersion;

    private record Cursor(ChangelogReader reader, ChangelogEntry entry) {}

    private ChangelogMerger(long fromVersion) {
        this.nextVersion = fromVersion;
    }

    static ChangelogMerger open(List<Path> files, long fromVersion) throws IOException {
        ChangelogMerger merger = new ChangelogMerger(fromVersion);
        try {
            for (Path file : files) {
                if (!ChangelogSearch.endsBefore(file, fromVersion)) {
                    ChangelogReader reader = ChangelogReader.openWithGaps(file);
                    merger.readers.add(reader);
                    merger.refill(reader);
                }
            }
            return merger;
        } catch (IOException | RuntimeException e) {
            merger.close();
            throw e;
        }
    }

    /** Returns the entry with the next version, or empty if all files are exhausted. */
    Optional<ChangelogEntry> next() throws IOException {
        return next(false);
    }

    /** Has the effect of calling {@link #next} until all files are exhausted, but is several times faster. */
    void skipToEnd() throws IOException {
        while (next(true).isPresent()) {
            // Only the end is needed.
        }
    }

    /**
     * Returns the next entry of the merged sequence.
     *
     * @param skipsAhead whether also to skip the following entries, for as long as the files that contain this entry
     *     agree on them
     */
    private Optional<ChangelogEntry> next(boolean skipsAhead) throws IOException {
        Cursor first = cursors.poll();
        if (first == null) {
            return Optional.empty();
        }
        ChangelogEntry entry = first.entry();
        if (entry.version() > nextVersion) {
            throw new GapException(
                    nextVersion, entry.version(), first.reader().file().toString());
        }
        current.clear();
        current.add(first.reader());
        while (!cursors.isEmpty() && cursors.peek().entry().version() == entry.version()) {
            Cursor duplicate = cursors.remove();
            if (!duplicate.entry().equals(entry)) {
                throw new DivergedException(
                        entry.version(),
                        "changelog entry " + entry.version() + " differs between "
                                + first.reader().file() + " ("
                                + entry.summary() + ") and "
                                + duplicate.reader().file() + " ("
                                + duplicate.entry().summary() + ")");
            }
            current.add(duplicate.reader());
        }
        nextVersion = entry.version() + 1;
        long startOfOthers =
                cursors.isEmpty() ? Long.MAX_VALUE : cursors.peek().entry().version();
        while (skipsAhead && nextVersion < startOfOthers && ChangelogReader.skipInAll(current)) {
            nextVersion++;
        }
        for (ChangelogReader reader : current) {
            refill(reader);
        }
        return Optional.of(entry);
    }

    /** Returns the version after the last returned entry. */
    long nextVersion() {
        return nextVersion;
    }

    /** Returns the files found so far that have a partial line or zero bytes. */
    List<Path> filesWithPartialLine() {
        return readers.stream()
                .filter(ChangelogReader::hasPartialLine)
                .map(ChangelogReader::file)
                .toList();
    }

    /**
     * Returns the parse error of a malformed line that has been skipped in any of the files, or empty if there is none.
     * Lines that an interrupted write may have left do not count.
     */
    Optional<MetadataException> malformedLine() {
        return readers.stream()
                .flatMap(reader -> reader.malformedLine().stream())
                .findFirst();
    }

    @Override
    public void close() throws IOException {
        for (ChangelogReader reader : readers) {
            reader.close();
        }
    }

    private void refill(ChangelogReader reader) throws IOException {
        Optional<ChangelogEntry> entry = reader.next();
        while (entry.isPresent() && entry.get().version() < nextVersion) {
            entry = reader.next();
        }
        entry.ifPresent(next -> cursors.add(new Cursor(reader, next)));
    }
}
