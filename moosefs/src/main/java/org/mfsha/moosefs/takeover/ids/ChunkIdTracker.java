package org.mfsha.moosefs.takeover.ids;

import static org.mfsha.moosefs.files.ChangelogOperation.CHUNKADD;
import static org.mfsha.moosefs.files.ChangelogOperation.NEXTCHUNKID;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.takeover.replay.ReplayFilter;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;
import org.mfsha.moosefs.takeover.tracking.Tracker;

/**
 * Tracks the id of the next new chunk, and reserves the ids that a failed master may already have assigned. Not
 * thread-safe.
 *
 * <p>If a master fails and its last changelog entries are lost, it may have created chunks that are unknown to its
 * successor. Clients keep writing to these chunks and report the end of the write to the successor, which logs
 * {@code UNLOCK} before it checks that the chunk exists (filesystem.c, fs_writeend). Replaying an entry for an unknown
 * chunk is fatal, so no standby could follow and the successor could not restart. Worse, the successor would assign the
 * same ids to other files.
 *
 * <p>The takeover entries therefore {@linkplain #afterGap skip} these ids. For the first ones, they also create chunks
 * that belong to no file and have no copies, as mfsmaster does when a chunkserver reports an unknown chunk (chunks.c,
 * chunk_server_has_chunk). This keeps the changelog replayable without mfsha; the {@link ReplayFilter} masks an
 * {@code UNLOCK} of the others.
 *
 * <p>Unrecognized entries: creating a chunk that already exists aborts the replay. An entry that creates a chunk always
 * includes its id, because the replay compares it with its own result (chunks.c, chunk_mr_multi_modify). Every number
 * in an unrecognized entry that could be the id of a new chunk is therefore treated as one. Skipping ids is harmless.
 */
public final class ChunkIdTracker implements Tracker {
    public static final long MIN_SKIPPED_IDS = 1L << 24;

    private static final int RESERVED_IDS = 1000;

    /** An arbitrary time in the past, which keeps the ids far below MooseFS 4's limit of 56 bits. */
    private static final long ORIGIN_SECONDS = 1_700_000_000;

    /** How long mfsmaster keeps an unused chunk (chunks.c, UNUSED_DELETE_TIMEOUT). */
    private static final long RETENTION_SECONDS = 7L * 86_400;

    /** Far below the 10^9 ids that CHUNKADD may skip (chunks.c, chunk_mr_chunkadd). */
    private static final long MAX_GUESS_DISTANCE = 100_000_000;

    private static final Pattern NUMBER = Pattern.compile("\\b\\d{1,18}\\b");

    private OptionalLong nextId;
    private long guessedNextId;

    private ChunkIdTracker(OptionalLong nextId) {
        this.nextId = nextId;
    }

    /** Creates a tracker from a checkpoint. Reads the header of the section CHNK. */
    public static ChunkIdTracker from(MetadataFile checkpoint, TolerantReader reader) throws IOException {
        long[] next = {1};
        boolean readable = reader.read(checkpoint, "CHNK", (record, _) -> {
            next[0] = record.value("next chunk");
            return false;
        });
        return new ChunkIdTracker(readable ? OptionalLong.of(next[0]) : OptionalLong.empty());
    }

    @Override
    public void accept(ParsedEntry entry) throws MetadataException {
        advanceTo(nextIdAfter(entry));
    }

    /** Returns the lower bound for the next id that an entry implies, which is 0 if it creates no chunk. */
    static long nextIdAfter(ParsedEntry entry) throws MetadataException {
        return switch (entry.operation().onChunks()) {
            case WRITE, TRUNCATE -> entry.numericResult() + 1;
            case ADD -> entry.number(0) + 1;
            case SKIP_IDS -> entry.number(0);
            case NONE, UNLOCK, ROLL_BACK, DELETE, SHARE, DETACH, SET_LENGTH, REPAIR, SET_VERSION, CHUNKSERVER -> 0;
        };
    }

    /**
     * Returns the id at which to continue after entries were discarded. It grows with the wall clock, much faster than
     * a master creates chunks, so it also exceeds the ids of epochs that this node has never seen. The low bits
     * continue their sequence, because chunkservers hash them (hddspacemgr.c, HASHPOS).
     */
    public static long afterGap(long nextId, long seconds) {
        return nextId + MIN_SKIPPED_IDS * Math.max(1, seconds - ORIGIN_SECONDS - nextId / MIN_SKIPPED_IDS);
    }

    private void advanceTo(long next) {
        if (nextId.isPresent()) {
            nextId = OptionalLong.of(Math.max(nextId.getAsLong(), next));
        }
    }

    @Override
    public void acceptUnknown(ChangelogEntry entry) {
        long minId = nextId.orElse(Long.MAX_VALUE);
        NUMBER.matcher(entry.text())
                .results()
                .mapToLong(number -> Long.parseLong(number.group()))
                .filter(number -> number >= minId && number - minId < MAX_GUESS_DISTANCE)
                .forEach(number -> guessedNextId = Math.max(guessedNextId, number + 1));
    }

    /** Returns whether it is certain that the changelog so far has not assigned this id to a chunk. */
    public boolean isUnassigned(long chunkId) {
        return nextId.isPresent() && chunkId >= Math.max(nextId.getAsLong(), guessedNextId);
    }

    /** Returns whether the next chunk id is known, which is required to reserve ids. */
    public boolean isKnown() {
        return nextId.isPresent();
    }

    /** Returns the entries that reserve chunk ids, or an empty list if the next id is unknown. */
    public List<String> reservationEntries(long seconds) {
        List<String> entries = new ArrayList<>(RESERVED_IDS);
        nextId.ifPresent(minId -> {
            long next = Math.max(minId, guessedNextId);
            for (long id = next; id < next + RESERVED_IDS; id++) {
                entries.add(seconds + "|" + CHUNKADD.format(id, 1, seconds + RETENTION_SECONDS));
            }
            entries.add(seconds + "|" + NEXTCHUNKID.format(afterGap(next + RESERVED_IDS, seconds)));
        });
        return entries;
    }
}
