package org.mfsha.moosefs.recovery.clients;

import java.util.AbstractSet;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Iterator;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A subset of the previous master's sessions that can only shrink. It uses one bit per session, because each of
 * thousands of locks can have thousands of possible owners. Not thread-safe.
 */
public final class SessionSet extends AbstractSet<Long> {
    private static final int MAX_LISTED = 8;

    private final long[] all;
    private final BitSet members = new BitSet();

    /** @param all the ids of all sessions in ascending order; not copied */
    public SessionSet(long[] all, Stream<Long> members) {
        this.all = all;
        members.forEach(session -> this.members.set(Arrays.binarySearch(all, session)));
    }

    /** Returns an independent set with the same members. */
    public SessionSet copy() {
        var copy = new SessionSet(all, Stream.empty());
        copy.members.or(members);
        return copy;
    }

    /** Describes an unknown one of the sessions, in a text of bounded length. */
    public static String describe(Set<Long> sessions) {
        return sessions.size() > MAX_LISTED ? "one of " + sessions.size() + " sessions" : "one of sessions " + sessions;
    }

    @Override
    public void clear() {
        members.clear();
    }

    @Override
    public boolean isEmpty() {
        return members.isEmpty();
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
        return members.stream().mapToObj(index -> all[index]).iterator();
    }
}
