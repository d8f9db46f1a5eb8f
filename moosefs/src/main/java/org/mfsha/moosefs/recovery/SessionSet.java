package org.mfsha.moosefs.recovery;

import java.util.AbstractSet;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.function.LongPredicate;

/**
 * A subset of the previous master's sessions that can only shrink. It uses one bit per session, because each of
 * thousands of locks can have thousands of possible owners. Not thread-safe.
 */
final class SessionSet extends AbstractSet<Long> {
    private final long[] all;
    private final BitSet members;

    /** @param all the ids of all sessions in ascending order; not copied */
    SessionSet(long[] all, LongPredicate isMember) {
        this.all = all;
        this.members = new BitSet(all.length);
        for (int i = 0; i < all.length; i++) {
            members.set(i, isMember.test(all[i]));
        }
    }

    static SessionSet empty() {
        return new SessionSet(new long[0], _ -> false);
    }

    @Override
    public boolean remove(Object session) {
        int index = session instanceof Long id ? Arrays.binarySearch(all, id) : -1;
        boolean present = index >= 0 && members.get(index);
        if (present) {
            members.clear(index);
        }
        return present;
    }

    @Override
    public int size() {
        return members.cardinality();
    }

    @Override
    public Iterator<Long> iterator() {
        return new Iterator<>() {
            private int current = -1;

            @Override
            public boolean hasNext() {
                return members.length() > current + 1;
            }

            @Override
            public Long next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                current = members.nextSetBit(current + 1);
                return all[current];
            }

            @Override
            public void remove() {
                members.clear(current);
            }
        };
    }
}
