package org.mfsha.moosefs.takeover.clients;

import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Finds the sessions that may have a file open, without visiting all sessions. It hashes the inodes into buckets, and
 * lists the sessions of each bucket. That takes about three bytes for each open file. Immutable.
 */
final class OpenerIndex {
    private static final int FILES_PER_BUCKET = 8;

    private final long[] sessions;

    /** For each bucket, the position in {@link #members} at which it starts. It ends where the next one starts. */
    private final int[] starts;

    /** Positions in {@link #sessions}, of which there are at most {@link SessionTracker#MAX_SESSIONS}. */
    private final char[] members;

    /** @param files the number of pairs of a session and an open file */
    OpenerIndex(OpenInodes open, int files) {
        sessions = open.sessions().stream().mapToLong(id -> id).toArray();
        starts = new int[files / FILES_PER_BUCKET + 2];
        members = new char[files];
        open.forEach(inode -> starts[bucketOf(inode)]++);
        for (int bucket = 1; bucket < starts.length; bucket++) {
            starts[bucket] += starts[bucket - 1];
        }
        for (int i = 0; i < sessions.length; i++) {
            char member = (char) i;
            open.forEach(sessions[i], inode -> members[--starts[bucketOf(inode)]] = member);
        }
    }

    /** Returns all sessions that have the file open, and a few others. */
    Stream<Long> candidates(long inode) {
        int bucket = bucketOf(inode);
        return IntStream.range(starts[bucket], starts[bucket + 1])
                .mapToObj(position -> sessions[members[position]])
                .distinct();
    }

    private int bucketOf(long inode) {
        return (int) (OpenInodes.hash((int) inode) % (starts.length - 1));
    }
}
