package org.mfsha.moosefs.takeover;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.OptionalLong;
import java.util.SequencedSet;
import java.util.function.LongPredicate;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogOperation.OnFiles;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Tracks the chunks that were created empty, and whose first write has not ended. Not thread-safe.
 *
 * <p>A {@code WRITE} with a new chunk id either creates an empty chunk, or duplicates one that another file shares
 * (chunks.c, chunk_univ_multi_modify, 3.0.117 to 4.59.2). It is known to do the former if the file has been shorter
 * than the chunk's offset at some time since the last snapshot. Whatever this class forgets counts as not empty.
 */
final class EmptyChunkTracker implements Tracker {
    private static final int CAPACITY = 4_096;

    private final LongPredicate isNewId;

    /** By inode, least recently written first: the length in bytes beyond which the file shares no data. */
    private final LinkedHashMap<Long, Long> sharedUpTo = new LinkedHashMap<>();

    private final SequencedSet<Long> empty = new LinkedHashSet<>();

    /** A write that a snapshot interrupted can add shared data beyond the length until its lock expires. */
    private OptionalLong lengthsValidAfterSeconds = OptionalLong.empty();

    /** @param isNewId tests whether no earlier entry has assigned a chunk id */
    EmptyChunkTracker(LongPredicate isNewId) {
        this.isNewId = isNewId;
    }

    @Override
    public void accept(ParsedEntry entry) throws MetadataException {
        if (lengthsValidAfterSeconds.isEmpty()) {
            lengthsValidAfterSeconds = OptionalLong.of(entry.timestampSeconds() + ChunkLockTracker.LOCK_SECONDS);
        }
        if (entry.operation().onFiles() == OnFiles.CREATE) {
            remember(entry.numericResult(), 0);
        }
        switch (entry.operation().onChunks()) {
            case SET_LENGTH -> {
                if (entry.timestampSeconds() > lengthsValidAfterSeconds.getAsLong()) {
                    remember(entry.number(0), entry.number(1));
                }
            }
            case WRITE -> written(entry.number(0), entry.number(1), entry.numericResult());
            case UNLOCK -> empty.remove(entry.number(0));
            case SKIP_IDS -> empty.clear(); // A takeover has lost entries, which may have ended a write.
            case SHARE, DETACH -> forgetLengths();
            case NONE, TRUNCATE, ROLL_BACK, ADD, DELETE, REPAIR -> {
                // Neither shares a chunk nor ends a write.
            }
        }
    }

    private void remember(long inode, long length) {
        sharedUpTo.putLast(inode, Math.min(length, sharedUpTo.getOrDefault(inode, length)));
        if (sharedUpTo.size() > CAPACITY) {
            sharedUpTo.pollFirstEntry();
        }
    }

    private void written(long inode, long index, long chunkId) {
        empty.remove(chunkId);
        Long length = sharedUpTo.get(inode);
        if (length != null) {
            remember(inode, length);
            if (index * MooseConstants.CHUNK_BYTES >= length && isNewId.test(chunkId)) {
                empty.add(chunkId);
            }
        }
        if (empty.size() > CAPACITY) {
            empty.removeFirst();
        }
    }

    private void forgetLengths() {
        sharedUpTo.clear();
        lengthsValidAfterSeconds = OptionalLong.empty();
    }

    @Override
    public void acceptUnknown(ChangelogEntry entry) {
        forgetLengths();
        empty.clear();
    }

    boolean isEmpty(long chunkId) {
        return empty.contains(chunkId);
    }
}
