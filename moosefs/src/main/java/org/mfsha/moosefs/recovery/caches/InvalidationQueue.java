package org.mfsha.moosefs.recovery.caches;

import java.time.Duration;
import java.util.LinkedHashMap;

/**
 * Estimates which invalidations one mount has received, but not applied. Not thread-safe.
 *
 * <p>The mount applies the master's notifications and the proxy's invalidations in their order, on one thread, and
 * confirms none (extrapackets.c, ep_thread; 3.0.117 and 4.59.2). No time passes for this estimate while that thread may
 * be {@linkplain #blocked blocked}, however long that lasts. It covers only the time that a free thread needs. If that
 * is too short, the holder of a lock can read old data, as it can with the notifications of plain MooseFS.
 */
final class InvalidationQueue {
    /** The time for the mount's thread to be scheduled on a busy host. */
    private static final long START_TIME = Duration.ofMillis(100).toNanos();

    private static final long TIME_PER_INVALIDATION = Duration.ofMillis(1).toNanos() / 2;

    /** A free thread has applied an invalidation after this time, even on a mount that keeps reading the file. */
    private static final long MAX_TIME = Duration.ofSeconds(2).toNanos();

    /** Bounds the memory. With more files, each file counts as {@linkplain #notified notified}. */
    static final int MAX_NOTIFIED_FILES = 1_024;

    /** No file has this inode. */
    private static final long ALL_FILES = 0;

    private record Sent(long at, long dueAt) {}

    /** The proxy's last invalidation of each file, until it counts as applied. The oldest comes first. */
    private final LinkedHashMap<Long, Sent> invalidated = new LinkedHashMap<>();

    /** The time of the master's last notification for each file, until it counts as applied. The oldest comes first. */
    private final LinkedHashMap<Long, Long> notified = new LinkedHashMap<>();

    /** The number of messages since the thread was last known to keep up. */
    private long backlog;

    private long caughtUpAt;
    private long queueEndsAt;
    private long readsEndAt;

    InvalidationQueue(long now) {
        caughtUpAt = now;
        queueEndsAt = now;
        readsEndAt = now;
    }

    /** Records an invalidation that the proxy has made. */
    void invalidated(long inode, long now) {
        backlog++;
        queueEndsAt = now + Math.max(0, queueEndsAt - now) + TIME_PER_INVALIDATION;
        invalidated.putLast(inode, new Sent(now, queueEndsAt + START_TIME));
    }

    /** Records a notification of the master. It matters only if the thread is blocked before it has applied it. */
    void notified(long inode, long now) {
        backlog++;
        notified.putLast(notified.size() < MAX_NOTIFIED_FILES ? inode : ALL_FILES, now);
    }

    /** Records that the thread may have been waiting for a page until now. */
    void blocked(long now) {
        caughtUpAt = now + Math.min(MAX_TIME, START_TIME + backlog * TIME_PER_INVALIDATION);
    }

    /** Records that an ordinary read may be holding up an invalidation of this file. */
    void reading(long inode, long now) {
        if (invalidated.containsKey(inode)) {
            readsEndAt = now + START_TIME;
        }
    }

    /** Forgets what the mount has had time to apply. */
    void expire(long now) {
        if (isBehind(now)) {
            return;
        }
        while (!invalidated.isEmpty() && isApplied(invalidated.firstEntry().getValue(), now)) {
            invalidated.pollFirstEntry();
        }
        while (!notified.isEmpty() && now - notified.firstEntry().getValue() >= START_TIME) {
            notified.pollFirstEntry();
        }
        backlog = invalidated.isEmpty() ? notified.size() : backlog;
    }

    private boolean isApplied(Sent sent, long now) {
        return now - sent.at >= MAX_TIME || (now - sent.dueAt >= 0 && now - readsEndAt >= 0);
    }

    /** Returns whether the thread may be blocked, or may not have caught up since. */
    boolean isBehind(long now) {
        return now - caughtUpAt < 0;
    }

    /** Returns whether the mount may not have applied a message for this file. */
    boolean contains(long inode) {
        return invalidated.containsKey(inode) || notified.containsKey(inode) || notified.containsKey(ALL_FILES);
    }

    /** Returns whether the mount may have old data for longer than it would in normal operation. */
    boolean isOverdue(long now) {
        return !invalidated.isEmpty() || (isBehind(now) && !notified.isEmpty());
    }

    int entries() {
        return invalidated.size() + notified.size();
    }
}
