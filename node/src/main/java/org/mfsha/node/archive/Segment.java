package org.mfsha.node.archive;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.Serial;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.mfsha.linux.zstd.ZstdInput;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogReader;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.node.workers.Failures;

/**
 * A file that metadata can be restored from: either a checkpoint (a complete metadata file) or a contiguous range of
 * changelog entries. For an archived segment, the path encodes all components. Any other segment is an ordinary MooseFS
 * file, which may still grow. Immutable.
 *
 * @param metadataId the MooseFS metadata id
 * @param epoch the epoch that the segment belongs to; see {@link Branch}
 * @param first the version of the first entry; for a checkpoint, its version, which is that of the first entry it does
 *     not include
 * @param next the version after the last entry; for a checkpoint, equal to {@code first}
 * @param earliest a lower bound for the entries' timestamps, in seconds since 1970; for a checkpoint, the time it was
 *     saved
 * @param latest an upper bound for the entries' timestamps; for a checkpoint, equal to {@code earliest}
 * @param replicaName the name of the replica that the data came from
 * @param file the path of the file
 */
public record Segment(
        long metadataId, long epoch, long first, long next, long earliest, long latest, String replicaName, Path file) {
    private static final String ARCHIVE_SUFFIX = ".zst";
    private static final Pattern NAME =
            Pattern.compile("(?:checkpoint-N|changelog-N-N-N)-N-(.+)\\".replace("N", "([0-9]{1,18})") + ARCHIVE_SUFFIX);

    private static final int HEADER_BYTES = 24;

    /** Receives changelog entries one at a time. */
    public interface EntryConsumer {
        /** Processes an entry and returns whether to continue reading. */
        boolean accept(ChangelogEntry entry) throws IOException;
    }

    /** Parses the name of an archived file. Returns empty if the name is not that of a segment. */
    static Optional<Segment> fromFileName(long metadataId, long epoch, Path file) {
        Matcher name = NAME.matcher(file.getFileName().toString());
        if (!name.matches()) {
            return Optional.empty();
        }
        boolean checkpoint = name.group(1) != null;
        long first = Long.parseLong(name.group(checkpoint ? 1 : 2));
        long latest = Long.parseLong(name.group(5));
        long next = checkpoint ? first : Long.parseLong(name.group(3));
        long earliest = checkpoint ? latest : Long.parseLong(name.group(4));
        return Optional.of(new Segment(metadataId, epoch, first, next, earliest, latest, name.group(6), file));
    }

    /** Returns the file name of this segment in an archive. */
    String fileName() {
        return isCheckpoint()
                ? String.format(Locale.ROOT, "checkpoint-%012d-%d-%s%s", first, latest, replicaName, ARCHIVE_SUFFIX)
                : String.format(
                        Locale.ROOT,
                        "changelog-%012d-%012d-%d-%d-%s%s",
                        first,
                        next,
                        earliest,
                        latest,
                        replicaName,
                        ARCHIVE_SUFFIX);
    }

    /** Returns a copy of this segment that is restricted to a range of entries. */
    Segment withRange(long from, long until, long newEarliest, long newLatest) {
        return new Segment(metadataId, epoch, from, until, newEarliest, newLatest, replicaName, file);
    }

    /** Returns whether this segment is a checkpoint. */
    public boolean isCheckpoint() {
        return first == next;
    }

    /** Returns whether this segment is stored in an archive. */
    public boolean isArchived() {
        return file.toString().endsWith(ARCHIVE_SUFFIX);
    }

    /**
     * Reads a range of entries. An archived file is always read to the end, because its checksum is stored there.
     *
     * @param from the first version to read
     * @param until the exclusive end version
     * @throws CorruptSegmentException if an entry is missing or the file is corrupt
     */
    public void read(long from, long until, EntryConsumer consumer) throws IOException {
        try (ChangelogReader reader =
                isArchived() ? ChangelogReader.of(file, open()) : ChangelogReader.open(file, from)) {
            long expected = from;
            while (expected < until) {
                long version = expected;
                ChangelogEntry entry = reader.next()
                        .filter(found -> found.version() <= version)
                        .orElseThrow(
                                () -> new CorruptSegmentException(this, "changelog entry " + version + " is missing"));
                if (entry.version() == expected) {
                    expected = consumer.accept(entry) ? expected + 1 : until;
                }
            }
            while (isArchived() && reader.next().isPresent()) {
                // Discard the remaining entries; the checksum is verified at the end of the file.
            }
        } catch (NoSuchFileException _) {
            throw new CorruptSegmentException(this, "file no longer exists");
        } catch (MetadataException e) {
            throw new CorruptSegmentException(this, Failures.message(e));
        }
    }

    /**
     * Copies the contents of a checkpoint to a stream.
     *
     * @throws CorruptSegmentException if the checkpoint has an unexpected version or metadata id, or is corrupt
     */
    public void copy(OutputStream out) throws IOException {
        try (InputStream in = open()) {
            ByteBuffer header = ByteBuffer.wrap(in.readNBytes(HEADER_BYTES));
            if (header.limit() < HEADER_BYTES || header.getLong(8) != first || header.getLong(16) != metadataId) {
                throw new CorruptSegmentException(
                        this, "the checkpoint header does not match the expected version and metadata id");
            }
            out.write(header.array());
            in.transferTo(out);
        } catch (NoSuchFileException _) {
            throw new CorruptSegmentException(this, "file no longer exists");
        }
    }

    /** Checks the integrity of the segment by reading it completely. */
    public void check() throws IOException {
        if (isCheckpoint()) {
            copy(OutputStream.nullOutputStream());
        } else {
            read(first, next, _ -> true);
        }
    }

    private InputStream open() throws IOException {
        InputStream bytes = Files.newInputStream(file);
        return new SegmentInputStream(isArchived() ? new ZstdInput(bytes) : bytes);
    }

    /**
     * Indicates that a segment is missing, corrupt or inconsistent with its name. The caller may use another segment
     * instead.
     */
    public static final class CorruptSegmentException extends IOException {
        @Serial
        private static final long serialVersionUID = 1L;

        private final transient Segment segment;

        private CorruptSegmentException(Segment segment, String reason) {
            super(segment.file() + ": " + reason);
            this.segment = segment;
        }

        Segment segment() {
            return segment;
        }
    }

    /**
     * Reports read errors as {@link CorruptSegmentException}, so that callers can distinguish them from errors in
     * writing the output.
     */
    private final class SegmentInputStream extends FilterInputStream {
        private SegmentInputStream(InputStream in) {
            super(in);
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            try {
                return super.read(bytes, offset, length);
            } catch (IOException e) {
                throw new CorruptSegmentException(Segment.this, Failures.message(e));
            }
        }
    }
}
