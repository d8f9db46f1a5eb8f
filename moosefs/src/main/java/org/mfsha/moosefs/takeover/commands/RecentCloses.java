package org.mfsha.moosefs.takeover.commands;

import java.util.LinkedHashMap;

/**
 * Records when a session has last closed each file, for a limited number of files. Times are the changelog's timestamps
 * in seconds. Not thread-safe.
 */
final class RecentCloses {
    static final int CAPACITY = 4_096;

    /** By inode. The oldest comes first. */
    private final LinkedHashMap<Long, Long> closedAt = new LinkedHashMap<>();

    /** The last time at which a file was closed that {@link #closedAt} does not have. */
    private long unknownAt = Long.MIN_VALUE;

    void closed(long inode, long seconds) {
        closedAt.putLast(inode, seconds);
        if (closedAt.size() > CAPACITY) {
            closedUnknownFiles(closedAt.pollFirstEntry().getValue());
        }
    }

    void closedUnknownFiles(long seconds) {
        unknownAt = Math.max(unknownAt, seconds);
    }

    /** Returns whether a session may have closed the file at or after the given time. */
    boolean mayInclude(long inode, long sinceSeconds) {
        return Math.max(unknownAt, closedAt.getOrDefault(inode, Long.MIN_VALUE)) >= sinceSeconds;
    }
}
