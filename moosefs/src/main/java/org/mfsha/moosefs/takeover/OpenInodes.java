package org.mfsha.moosefs.takeover;

import java.util.HashSet;
import java.util.Set;

/**
 * Which session holds which inode open: as many pairs as the same table in the master has (openfiles.c), which may be
 * millions, in 16 to 32 bytes each.
 */
final class OpenInodes {
    private static final int LEAST_SLOTS = 1 << 10;

    /** More would need 128 MB, and an agent without memory has no vote. */
    private static final int MOST_PAIRS = 4_000_000;

    private final Set<Long> sessions = new HashSet<>();
    /** A hash table with linear probing. A pair is an inode and a session, 32 bits each; 0, which is no inode, is a free slot. */
    private long[] pairs = new long[LEAST_SLOTS];

    private int used;

    /**
     * A session opens an inode.
     *
     * @return false when that is too much: nothing is known from then on of who had what open before
     */
    boolean open(long session, long inode) {
        sessions.add(session);
        add(pair(session, inode));
        if (used > pairs.length / 2) {
            rebuild();
        }
        boolean fits = used <= MOST_PAIRS;
        if (!fits) {
            forgetAll();
        }
        return fits;
    }

    void close(long session, long inode) {
        int hole = slot(pair(session, inode));
        if (pairs[hole] == 0) {
            return;
        }
        used--;
        // Whatever was put behind the one that goes, because its own place was taken, moves up.
        for (int next = after(hole); pairs[next] != 0; next = after(next)) {
            int wanted = place(pairs[next]);
            if (distance(wanted, next) >= distance(hole, next)) {
                pairs[hole] = pairs[next];
                hole = next;
            }
        }
        pairs[hole] = 0;
    }

    /** Its number is never given out again (sessions.c, nextsessionid): what it held goes when the table is rebuilt. */
    void sessionGone(long session) {
        sessions.remove(session);
    }

    void forgetAll() {
        sessions.clear();
        pairs = new long[LEAST_SLOTS];
        used = 0;
    }

    int sessionsHolding(long inode) {
        return (int) sessions.stream().filter(session -> isOpen(session, inode)).count();
    }

    /** Whether the session, which must be one of {@link #sessions}, has the inode open. */
    boolean isOpen(long session, long inode) {
        return pairs[slot(pair(session, inode))] != 0;
    }

    /** The existing sessions that have opened a file at some time. */
    Set<Long> sessions() {
        return Set.copyOf(sessions);
    }

    private void rebuild() {
        long[] before = pairs;
        long kept = 0;
        for (long pair : before) {
            kept += isHeld(pair) ? 1 : 0;
        }
        pairs = new long[Math.max(LEAST_SLOTS, Math.toIntExact(Long.highestOneBit(kept) * 4))];
        used = 0;
        for (long pair : before) {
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
        used += pairs[slot] == 0 ? 1 : 0;
        pairs[slot] = pair;
    }

    /** Where a pair is, or else would be. */
    private int slot(long pair) {
        int slot = place(pair);
        while (pairs[slot] != 0 && pairs[slot] != pair) {
            slot = after(slot);
        }
        return slot;
    }

    private int place(long pair) {
        long mixed = pair * 0x9E37_79B9_7F4A_7C15L; // Fibonacci hashing: 2^64 by the golden ratio
        return (int) (mixed >>> 32) & (pairs.length - 1);
    }

    private int after(int slot) {
        return (slot + 1) & (pairs.length - 1);
    }

    private int distance(int from, int to) {
        return (to - from) & (pairs.length - 1);
    }

    private static long pair(long session, long inode) {
        return inode << 32 | session;
    }
}
