package org.mfsha.moosefs.takeover.replay;

import java.util.BitSet;
import java.util.TreeMap;
import org.mfsha.moosefs.takeover.ids.ChunkIdTracker;

/**
 * Tracks the chunk ids that takeovers have skipped and that no chunkserver has reported since. An UNLOCK of such an id
 * cannot be replayed; see {@link ChunkIdTracker}. Not thread-safe.
 */
final class SkippedChunks {
    private static final int MAX_GAPS = 4;

    /** The reported ids of the latest gaps, relative to the first id of each. */
    private final TreeMap<Long, BitSet> gaps = new TreeMap<>();

    private long lastAdded;
    private long lastAddedVersion = -1;

    /** Processes CHUNKADD. */
    void onAdded(long version, long id) {
        lastAdded = id;
        lastAddedVersion = version;
        var gap = gaps.floorEntry(id);
        if (gap != null && id - gap.getKey() < ChunkIdTracker.MIN_SKIPPED_IDS) {
            gap.getValue().set((int) (id - gap.getKey()));
        }
    }

    /** Processes NEXTCHUNKID, which a takeover writes directly after the CHUNKADD of the highest existing chunk. */
    void onSkipped(long version, long nextId) {
        if (version == lastAddedVersion + 1 && nextId - lastAdded > ChunkIdTracker.MIN_SKIPPED_IDS) {
            gaps.put(lastAdded + 1, new BitSet());
            if (gaps.size() > MAX_GAPS) {
                gaps.pollFirstEntry();
            }
        }
    }

    /** Returns whether no gap is known. */
    boolean isEmpty() {
        return gaps.isEmpty();
    }

    /** Returns whether the chunk is certain not to exist. */
    boolean isAbsent(long id) {
        var gap = gaps.floorEntry(id);
        return gap != null
                && id - gap.getKey() < ChunkIdTracker.MIN_SKIPPED_IDS
                && !gap.getValue().get((int) (id - gap.getKey()));
    }
}
