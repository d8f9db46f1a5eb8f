package org.mfsha.agent.requests;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.wire.SessionList.Session;

/**
 * The latest sessions that a leader has removed after an eviction or a reboot. Two lists can be merged
 * in any order, and with the same result. Immutable.
 *
 * @param sessions newest first, and each ID once
 */
public record EvictedSessions(List<Evicted> sessions) {
    /** The list of a cluster that has removed no session. */
    public static final EvictedSessions NONE = new EvictedSessions(List.of());

    /**
     * One of these sessions.
     *
     * @param serial higher for a later eviction; clocks would not be reliable
     * @param address the dotted IPv4 address with which mfsmaster has listed the session
     */
    public record Evicted(long serial, long id, String address, String mountPoint) {}

    /** Sorts the list, and drops the oldest sessions beyond the limit of the interposer. */
    public EvictedSessions {
        Set<Long> seen = new HashSet<>();
        sessions = sessions.stream()
                .sorted(Comparator.comparingLong(Evicted::serial)
                        .thenComparingLong(Evicted::id)
                        .thenComparing(Evicted::address)
                        .thenComparing(Evicted::mountPoint)
                        .reversed())
                .filter(session -> seen.add(session.id()))
                .limit(Interposer.MAX_FENCED_SESSIONS)
                .toList();
    }

    /** Returns this list with further sessions, which are its newest. */
    public EvictedSessions plus(List<Session> removed) {
        long serial = sessions.isEmpty() ? 1 : sessions.getFirst().serial() + 1;
        return merge(new EvictedSessions(removed.stream()
                .map(session -> new Evicted(serial, session.id(), session.address(), session.mountPoint()))
                .toList()));
    }

    /** Returns the sessions of both lists. */
    public EvictedSessions merge(EvictedSessions other) {
        return new EvictedSessions(
                Stream.concat(sessions.stream(), other.sessions.stream()).toList());
    }
}
