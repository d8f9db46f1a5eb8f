package org.mfsha.moosefs.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A changelog split into segment files, so that old segments can be deleted. When the active segment reaches the size
 * limit, the next entry starts a new file in the same directory, named after that entry's version. Safe for one
 * appending thread and any number of readers.
 */
public final class SegmentedChangelog implements AutoCloseable {
    private static final String SUFFIX = ".mfs";

    private final Path firstFile;
    private final long segmentBytes;
    private volatile List<ChangelogFile> segments;

    /**
     * Continues an existing changelog file.
     *
     * @param firstSegment the first segment, {@code NAME.mfs}; later segments are named {@code NAME.VERSION.mfs}
     * @param segmentBytes the size at which a segment receives no more entries
     */
    public SegmentedChangelog(ChangelogFile firstSegment, long segmentBytes) {
        this.firstFile = firstSegment.file();
        this.segmentBytes = segmentBytes;
        this.segments = List.of(firstSegment);
    }

    /** Appends an entry if it has the next version, and returns the result. */
    public ChangelogFile.AppendResult append(ChangelogEntry entry) throws IOException {
        for (ChangelogFile segment : segments) {
            if (entry.version() >= segment.firstVersion() && entry.version() < segment.nextVersion()) {
                return segment.append(entry); // Reports a duplicate or a divergence.
            }
        }
        return segmentFor(entry.version()).append(entry);
    }

    /**
     * Appends several entries to one segment with a single write.
     *
     * @throws IllegalArgumentException if their versions are not consecutive, starting at the next version
     */
    public void appendNext(List<ChangelogEntry> entries) throws IOException {
        if (!entries.isEmpty()) {
            segmentFor(entries.getFirst().version()).appendAll(entries);
        }
    }

    private ChangelogFile segmentFor(long version) throws IOException {
        ChangelogFile last = last();
        boolean needsNewSegment = last.sizeBytes() >= segmentBytes || last.hasFsyncFailed();
        return needsNewSegment && version == last.nextVersion() ? startSegment(version) : last;
    }

    /** Starts a new segment at a later version, leaving a gap for entries that are no longer available. */
    public void skipTo(long version) throws IOException {
        startSegment(version);
    }

    /** Returns the active segment, to which entries are appended. */
    public ChangelogFile last() {
        return segments.getLast();
    }

    /** Returns all segments, oldest first. They are contiguous, except for gaps left by {@link #skipTo}. */
    public List<ChangelogFile> segments() {
        return segments;
    }

    /** Returns the version that the next appended entry must have. */
    public long nextVersion() {
        return last().nextVersion();
    }

    /**
     * Deletes the segments whose entries all precede a version, except for the active segment. Call this only if those
     * entries are stored elsewhere.
     */
    public synchronized void dropBefore(long version) throws IOException {
        while (segments.size() > 1 && segments.getFirst().nextVersion() <= version) {
            ChangelogFile oldest = segments.getFirst();
            segments = List.copyOf(segments.subList(1, segments.size()));
            oldest.close();
            Files.deleteIfExists(oldest.file());
        }
    }

    private synchronized ChangelogFile startSegment(long version) throws IOException {
        if (!last().hasFsyncFailed()) {
            last().force(); // Callers fsync only the active segment, so this is the last chance.
        }
        String name = firstFile.getFileName().toString();
        String stem = name.endsWith(SUFFIX) ? name.substring(0, name.length() - SUFFIX.length()) : name;
        Path file = firstFile.resolveSibling(String.format(Locale.ROOT, "%s.%012d%s", stem, version, SUFFIX));
        List<ChangelogFile> extended = new ArrayList<>(segments);
        extended.add(ChangelogFile.open(file, version));
        segments = List.copyOf(extended);
        return last();
    }

    /** Closes the files without deleting them. */
    @Override
    public void close() throws IOException {
        for (ChangelogFile segment : segments) {
            segment.close();
        }
    }
}
