package org.mfsha.moosefs.takeover.ids;

import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.DurableFile;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.MetadataFile.Section;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.takeover.clients.MountTracker;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;

/**
 * Collects upper bounds for the highest inode number, chunk id and session id that a file system has issued, and
 * reserves all lower ones in restored metadata, because mounts and chunkservers may still hold them. Not thread-safe.
 */
public final class IssuedIds {
    /** The inode numbers that are reserved for entries that the caller could not provide. */
    public static final long SPARE_INODES = 1_000_000;

    /** mfsmaster corrects deletion times in its future without a changelog entry (filesystem.c, fsnodes_free_fixts). */
    private static final long CLOCK_TOLERANCE_SECONDS = 60;

    private final TolerantReader reader = new TolerantReader();
    private long highestInode;
    private long nextChunk;
    private long nextSession;

    /** Adds the identifiers that were issued before a checkpoint. Reads only section headers. */
    public void add(MetadataFile checkpoint) throws IOException {
        highestInode = Math.max(highestInode, header(checkpoint, "NODE", "maximum inode"));
        nextChunk = Math.max(nextChunk, header(checkpoint, "CHNK", "next chunk"));
        nextSession = Math.max(nextSession, header(checkpoint, "SESS", "next session"));
    }

    /** Adds the identifiers of an entry. Entries must follow the checkpoint and each other in their original order. */
    public void add(ChangelogEntry line) {
        try {
            ParsedEntry entry = ParsedEntry.parse(line);
            nextChunk = Math.max(nextChunk, ChunkIdTracker.nextIdAfter(entry));
            switch (entry.operation().onFiles()) {
                case CREATE, SYMLINK -> highestInode = Math.max(highestInode, entry.numericResult());
                case SNAPSHOT -> {
                    List<Long> counts = entry.numericResults();
                    if (counts.size() > FreeInodeTracker.NEW_COUNT_INDEX) {
                        highestInode += counts.get(FreeInodeTracker.NEW_COUNT_INDEX)
                                + counts.get(ParsedEntry.SNAPSHOT_EXISTING_INDEX);
                    }
                }
                case RESTORE -> highestInode++; // The spare numbers cover further directories.
                case NONE, LINK, UNLINK, MOVE, APPEND, PURGE, FREE_INODES -> {}
            }
            switch (entry.operation().onSessions()) {
                case ADD, SKIP_ID -> nextSession = Math.max(nextSession, entry.numericResult() + 1);
                case NONE, CHANGE, CONNECT, DISCONNECT, DELETE -> {}
            }
        } catch (MetadataException _) {
            highestInode++; // An entry of a later MooseFS, which may be a creation.
        }
    }

    private long header(MetadataFile checkpoint, String section, String field) throws IOException {
        long[] value = {0};
        reader.read(checkpoint, section, (record, _) -> {
            value[0] = record.value(field);
            return false;
        });
        return value[0];
    }

    /**
     * Writes and fsyncs a copy of a checkpoint in which the identifiers are reserved. The unused inode numbers count as
     * just deleted; see {@link InodeReservation}. The metadata version and the files do not change.
     *
     * @param target must not exist
     * @param nowSeconds the current time in seconds since 1970
     * @return false, without writing anything, if a checkpoint has a section with an unknown layout
     */
    public boolean reserveIn(MetadataFile source, Path target, long nowSeconds) throws IOException {
        add(source);
        try (var existing = new InodeBitmap()) {
            long[] count = {0};
            reader.read(source, "NODE", record -> {
                existing.add(record.value("inode"));
                count[0]++;
            });
            reader.read(source, "FREE", (_, _) -> false);
            if (!reader.unrecognized().isEmpty()) {
                return false;
            }
            DurableFile.create(
                    target,
                    Files.getPosixFilePermissions(source.path()),
                    out -> write(source, new DataOutputStream(out), existing, count[0], nowSeconds));
            return true;
        }
    }

    /** Each counter is the first field of its section (fs_storenodes, chunk_store and sessions_store). */
    private void write(MetadataFile source, DataOutputStream out, InodeBitmap existing, long inodes, long nowSeconds)
            throws IOException {
        long lastInode = Math.max(
                header(source, "NODE", "maximum inode"),
                Math.min(highestInode + SPARE_INODES, FreeInodeTracker.MAX_INODE));
        long copied = 0;
        for (Section section : source.sections()) {
            long start = section.offset();
            switch (section.name()) {
                case "NODE", "SESS" -> {
                    source.copy(copied, start, out);
                    long session = Math.max(1, (nextSession + MountTracker.RESERVED_IDS) % MountTracker.END_OF_IDS);
                    out.writeInt((int) (section.name().equals("NODE") ? lastInode : session));
                    copied = start + Integer.BYTES;
                }
                case "CHNK" -> {
                    source.copy(copied, start, out);
                    out.writeLong(ChunkIdTracker.afterGap(nextChunk, nowSeconds));
                    copied = start + Long.BYTES;
                }
                case "FREE" -> {
                    source.copy(copied, start - Long.BYTES, out); // The section's length precedes its content.
                    long count = lastInode - inodes;
                    out.writeLong(Integer.BYTES + count * Long.BYTES);
                    out.writeInt((int) count);
                    InodeBitmap.Cursor unused = existing.absentFrom(FreeInodeTracker.ROOT);
                    for (long i = 0; i < count; i++) {
                        out.writeLong((unused.take(1) << Integer.SIZE) | (nowSeconds - CLOCK_TOLERANCE_SECONDS));
                    }
                    copied = start + section.lengthBytes();
                }
                default -> {
                    // Copied unchanged.
                }
            }
        }
        source.copy(copied, source.sizeBytes(), out);
    }
}
