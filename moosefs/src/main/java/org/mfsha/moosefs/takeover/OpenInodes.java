package org.mfsha.moosefs.takeover;

import java.util.HashSet;
import java.util.Set;

/**
 * A compact set of (session, inode) pairs that records which files are open. It mirrors the master's table
 * (openfiles.c), which may hold millions of pairs, and uses 16 to 32 bytes per pair.
 */
final class OpenInodes {
    private static final int MIN_SLOTS = 1 << 10;

    /** A larger table would need 128 MB, and an agent that runs out of memory cannot vote. */
    private static final int MAX_PAIRS = 4_000_000;

    private final Set<Long> sessions = new HashSet<>();
    /**
     * A hash table with linear probing. Each element holds an inode and a session id, 32 bits each. 0 marks a free
     * slot, because there is no inode 0.
     */
    private long[] pairs = new long[MIN_SLOTS];

    private int size;

    /**
     * Records that a session has opened an inode.
     *
     * @return false if the capacity was exceeded, in which case all pairs recorded so far have been discarded
     */
    boolean open(long session, long inode) {
        sessions.add(session);
        add(pair(session, inode));
        if (size > pairs.length / 2) {
            rebuild();
        }
        boolean fits = size <= MAX_PAIRS;
        if (!fits) {
            clear();
        }
        return fits;
    }

    void close(long session, long inode) {
        int hole = slot(pair(session, inode));
        if (pairs[hole] == 0) {
            return;
        }
        size--;
        // Backward-shift deletion: move up the pairs that collisions had displaced beyond the removed one.
        for (int next = nextSlot(hole); pairs[next] != 0; next = nextSlot(next)) {
            int home = homeSlot(pairs[next]);
            if (distance(home, next) >= distance(hole, next)) {
                pairs[hole] = pairs[next];
                hole = next;
            }
        }
        pairs[hole] = 0;
    }

    /**
     * Removes a session. Its id is never reused (sessions.c, nextsessionid), so its pairs can remain until the table is
     * rebuilt.
     */
    void removeSession(long session) {
        sessions.remove(session);
    }

    void clear() {
        sessions.clear();
        pairs = new long[MIN_SLOTS];
        size = 0;
    }

    int sessionsHolding(long inode) {
        return (int) sessions.stream().filter(session -> isOpen(session, inode)).count();
    }

    /** Returns whether the session, which must be one of {@link #sessions}, has the inode open. */
    boolean isOpen(long session, long inode) {
        return pairs[slot(pair(session, inode))] != 0;
    }

    /** Returns the existing sessions that have opened a file at some time. */
    Set<Long> sessions() {
        return Set.copyOf(sessions);
    }

    private void rebuild() {
        long[] oldPairs = pairs;
        long liveCount = 0;
        for (long pair : oldPairs) {
            liveCount += isHeld(pair) ? 1 : 0;
        }
        pairs = new long[Math.max(MIN_SLOTS, Math.toIntExact(Long.highestOneBit(liveCount) * 4))];
        size = 0;
        for (long pair : oldPairs) {
            if (isHeld(pair)) {
                add(pair);
            }
        }
    }

    private boolean isHeld(long pair) {
        return pair != 0 && sessions.contains(pair & 0xFFFF_FFFFL);
    }

    private void add(long pair) {
        int slot = slot(pair);
        size += pairs[slot] == 0 ? 1 : 0;
        pairs[slot] = pair;
    }

    /** Returns the slot that contains a pair, or the free slot in which it would be inserted. */
    private int slot(long pair) {
        int slot = homeSlot(pair);
        while (pairs[slot] != 0 && pairs[slot] != pair) {
            slot = nextSlot(slot);
        }
        return slot;
    }

    private int homeSlot(long pair) {
        long mixed = pair * 0x9E37_79B9_7F4A_7C15L; // Fibonacci hashing: 2^64 / golden ratio
        return (int) (mixed >>> 32) & (pairs.length - 1);
    }

    private int nextSlot(int slot) {
        return (slot + 1) & (pairs.length - 1);
    }

    private int distance(int from, int to) {
        return (to - from) & (pairs.length - 1);
    }

    private static long pair(long session, long inode) {
        return inode << 32 | session;
    }
}
