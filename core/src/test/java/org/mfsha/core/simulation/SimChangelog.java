package org.mfsha.core.simulation;

import java.util.Arrays;

/**
 * Models a metadata log: a checkpoint followed by entries. Each entry has a version, which reveals gaps, and a unique
 * ID, which reveals diverged histories. In a log without gaps, the entry with version V is at index V - 1.
 */
final class SimChangelog {
    private long[] versions;
    private long[] entryIds;
    private int size;
    private int checkpointSize;
    private int lastGapIndex;

    SimChangelog() {
        this(new long[64], new long[64], 0, 0);
    }

    private SimChangelog(long[] versions, long[] entryIds, int size, int checkpointSize) {
        this.versions = versions;
        this.entryIds = entryIds;
        this.size = size;
        this.checkpointSize = checkpointSize;
        this.lastGapIndex = -1;
    }

    SimChangelog copy() {
        SimChangelog copy = new SimChangelog(versions.clone(), entryIds.clone(), size, checkpointSize);
        copy.lastGapIndex = lastGapIndex;
        return copy;
    }

    /** Returns a copy in which all entries are part of the checkpoint, like a newly downloaded metadata file. */
    SimChangelog copyAsCheckpoint() {
        return new SimChangelog(versions.clone(), entryIds.clone(), size, size);
    }

    void append(long entryId) {
        append(nextVersion(), entryId);
    }

    /** Appends an entry with the given version, even if that creates a gap. */
    void append(long version, long entryId) {
        if (size == entryIds.length) {
            versions = Arrays.copyOf(versions, 2 * size);
            entryIds = Arrays.copyOf(entryIds, 2 * size);
        }
        if (version != size + 1L) {
            lastGapIndex = size;
        }
        versions[size] = version;
        entryIds[size++] = entryId;
    }

    int size() {
        return size;
    }

    /** Returns the version of the next entry. As in MooseFS, it is never 0 for a node that has data. */
    long nextVersion() {
        return size == 0 ? 1 : versions[size - 1] + 1;
    }

    /** Returns the ID of the entry with the given version, which this log must contain. */
    long entryIdAt(long version) {
        return entryIds[(int) version - 1];
    }

    /** Appends the entries that the other log has beyond this one, up to the given size. */
    void extendFrom(SimChangelog other, int upTo) {
        for (int i = size; i < Math.min(upTo, other.size); i++) {
            append(other.versions[i], other.entryIds[i]);
        }
    }

    void truncate(int newSize) {
        size = Math.min(size, newSize);
        checkpointSize = Math.min(checkpointSize, newSize);
    }

    /** Returns whether an entry is missing between the checkpoint and the end of the log. */
    boolean hasGap() {
        return lastGapIndex >= checkpointSize && lastGapIndex < size;
    }

    /**
     * Returns the length of the common prefix of both logs. Diverged histories never converge, so a binary search
     * suffices.
     */
    int commonPrefixLength(SimChangelog other) {
        int low = 0;
        int high = Math.min(size, other.size);
        while (low < high) {
            int middle = (low + high + 1) >>> 1;
            if (entryIds[middle - 1] == other.entryIds[middle - 1]) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        return low;
    }
}
