package org.mfsha.moosefs.takeover.commands;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.LongPredicate;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.layout.Fields;
import org.mfsha.moosefs.takeover.tracking.Tracker;

/**
 * Tracks the {@link ChunkOperation}s whose result the changelog does not show. Not thread-safe.
 *
 * <p>mfsmaster logs nothing when a command succeeds. Only the end of the write or truncation, or the next write to the
 * chunk, shows that a copy exists. An operation is also forgotten when its chunk lock expires. It must have succeeded
 * by then, because mfsmaster logs a ROLLBACK within seconds if a chunkserver does not reply (chunks.c,
 * chunk_remove_disconnected_chunks).
 *
 * <p>The versions can be wrong, because a {@code REPAIR} entry does not name its chunk, and MooseFS 3 corrects versions
 * without an entry. {@link ChunkOperationCheck} therefore sets only a version that it has seen on every copy.
 *
 * <p>Unrecognized entries may have ended any operation or deleted its chunk, so all earlier operations are forgotten.
 */
public final class ChunkOperationTracker implements Tracker, AutoCloseable {
    /**
     * Extracts a chunk's version from a stored value, whose higher bits are flags (chunks.c, chunk_mr_set_version,
     * 4.59.2).
     */
    private static final long VERSION_MASK = 0x3fff_ffff;

    private final LongPredicate isNewId;
    private final ChunkVersions versions;
    private final LinkedHashMap<Long, ChunkOperation> operations = new LinkedHashMap<>(); // by chunk, oldest first
    private long lastGapVersion;

    /**
     * Creates a tracker that has no unfinished operations yet.
     *
     * @param isNewId tests whether no earlier entry has assigned a chunk id
     * @param versions an empty table, which is closed with this tracker
     */
    public ChunkOperationTracker(LongPredicate isNewId, ChunkVersions versions) {
        this.versions = versions;
        this.isNewId = isNewId;
    }

    /**
     * Processes a record of the checkpoint's section CHNK.
     *
     * @param locked whether a write or truncation held the chunk's lock
     */
    void load(Fields record, boolean locked) {
        long chunk = record.value("chunk");
        long version = record.value("version") & VERSION_MASK;
        versions.put(chunk, version);
        if (locked) {
            long seconds = record.value("locked until") - ChunkLockTracker.LOCK_SECONDS;
            add(new ChunkOperation(chunk, Math.max(0, version - 1), 0, 0, 0, seconds));
        }
    }

    @Override
    public void accept(ParsedEntry entry) throws MetadataException {
        if (versions.isClosed()) {
            return;
        }
        switch (entry.operation().onChunks()) {
            case WRITE -> onModified(entry, entry.number(2) != 0);
            case TRUNCATE -> onModified(entry, true);
            case SET_VERSION -> onVersionSet(entry);
            case ADD -> versions.put(entry.number(0), entry.number(1) & VERSION_MASK);
            case UNLOCK, DELETE -> operations.remove(entry.number(0));
            case ROLL_BACK -> {
                // A ROLLBACK restores the file's previous chunk, but not a chunk's previous version.
                if (entry.number(2) != entry.number(3)) {
                    operations.remove(entry.number(3));
                }
            }
            case SKIP_IDS -> lastGapVersion = entry.version();
            case NONE, SHARE, DETACH, SET_LENGTH, REPAIR, CHUNKSERVER -> {}
        }
        while (!operations.isEmpty()
                && operations.firstEntry().getValue().seconds() + ChunkLockTracker.LOCK_SECONDS
                        < entry.timestampSeconds()) {
            operations.pollFirstEntry();
        }
    }

    private void onModified(ParsedEntry entry, boolean sendsCommand) throws MetadataException {
        long chunk = entry.numericResult();
        operations.remove(chunk);
        if (sendsCommand) {
            long previous = isNewId.test(chunk) ? 0 : versions.get(chunk);
            versions.put(chunk, previous + 1);
            add(new ChunkOperation(
                    chunk, previous, entry.number(0), entry.number(1), entry.version(), entry.timestampSeconds()));
        }
    }

    /**
     * Processes SETVERSION. If one chunkserver fails during a command, mfsmaster sends a further version increase to
     * the others (chunk_emergency_increase_version). That command then becomes the unfinished operation.
     */
    private void onVersionSet(ParsedEntry entry) throws MetadataException {
        long chunk = entry.number(0);
        long previous = versions.get(chunk);
        long version = entry.number(1) & VERSION_MASK;
        versions.put(chunk, version);
        ChunkOperation interrupted = operations.remove(chunk);
        if (interrupted != null && version == previous + 1) {
            add(new ChunkOperation(
                    chunk,
                    previous,
                    interrupted.inode(),
                    interrupted.index(),
                    entry.version(),
                    entry.timestampSeconds()));
        }
    }

    private void add(ChunkOperation operation) {
        operations.put(operation.chunk(), operation);
        if (operations.size() > ChunkLockTracker.MAX_LOCKS) {
            operations.pollFirstEntry();
        }
    }

    @Override
    public void acceptUnknown(ChangelogEntry entry) {
        forgetOperations();
    }

    void forgetOperations() {
        operations.clear();
    }

    /** Returns the chunk operations whose result the changelog does not show, oldest first. */
    public List<ChunkOperation> operations() {
        return List.copyOf(operations.values());
    }

    /**
     * Returns the version of the last entry with which an earlier takeover skipped chunk ids, or 0 if there is none.
     * Entries of the previous master may be missing before that point.
     */
    public long lastGapVersion() {
        return lastGapVersion;
    }

    /** Releases the memory outside the heap, and stops tracking. */
    @Override
    public void close() {
        versions.close();
        operations.clear();
    }
}
