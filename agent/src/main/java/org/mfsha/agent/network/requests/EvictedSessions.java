package org.mfsha.agent.network.requests;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.wire.SessionList.Session;

/**
 * The latest sessions that a leader has removed after an eviction or a reboot. Two lists can be merged
 * in any order, and the result fences what either has fenced. Immutable.
 *
 * @param sessions newest first, and each ID once
 * @param fencedUpTo the highest fenced ID that has left the full list. All sessions up to it are fenced, even those
 *     that merely expire
 */
public record EvictedSessions(List<Evicted> sessions, Optional<Long> fencedUpTo) {
    /** The list of a cluster that has removed no session. */
    public static final EvictedSessions NONE = new EvictedSessions(List.of(), Optional.empty());

    private static final long SERIALS_PER_EPOCH = 1_000_000;

    /**
     * One of these sessions.
     *
     * @param serial higher for a later eviction; clocks would not be reliable
     * @param address the dotted IPv4 address with which mfsmaster has listed the session
     * @param lifted whether the ID has been in use since. The entry remains, so that no merge brings the fence back
     */
    public record Evicted(long serial, long id, String address, String mountPoint, boolean lifted) {}

    /** Sorts the list, and replaces the oldest sessions beyond the limit of the interposer by their highest ID. */
    public EvictedSessions {
        Set<Long> seen = new HashSet<>();
        List<Evicted> all = sessions.stream()
                .sorted(Comparator.comparingLong(Evicted::serial)
                        .thenComparingLong(Evicted::id)
                        .thenComparing(Evicted::lifted)
                        .thenComparing(Evicted::address)
                        .thenComparing(Evicted::mountPoint)
                        .reversed())
                .filter(session -> seen.add(session.id()))
                .toList();
        sessions = all.stream().limit(Interposer.MAX_FENCED_SESSIONS).toList();
        Stream<Long> dropped = all.stream()
                .skip(sessions.size())
                .filter(session -> !session.lifted())
                .map(Evicted::id);
        fencedUpTo = Stream.concat(fencedUpTo.stream(), dropped).max(Long::compare);
    }

    /** Returns the listed sessions whose mounts are refused. */
    public List<Evicted> fenced() {
        return sessions.stream().filter(session -> !session.lifted()).toList();
    }

    /**
     * Returns this list with further sessions, which are its newest.
     *
     * @param epoch that of the leader; it makes them newer than the entries of earlier leaders that this list lacks
     */
    public EvictedSessions plus(List<Session> removed, long epoch) {
        long serial = Math.max(sessions.isEmpty() ? 1 : sessions.getFirst().serial() + 1, epoch * SERIALS_PER_EPOCH);
        return merge(new EvictedSessions(
                removed.stream()
                        .map(session ->
                                new Evicted(serial, session.id(), session.address(), session.mountPoint(), false))
                        .toList(),
                Optional.empty()));
    }

    /** Returns this list with the fences of these session IDs lifted. A later eviction fences them again. */
    public EvictedSessions lift(Set<Long> ids) {
        return new EvictedSessions(
                sessions.stream()
                        .map(old -> ids.contains(old.id())
                                ? new Evicted(old.serial(), old.id(), old.address(), old.mountPoint(), true)
                                : old)
                        .toList(),
                fencedUpTo);
    }

    /** Returns the sessions of both lists. */
    public EvictedSessions merge(EvictedSessions other) {
        return new EvictedSessions(
                Stream.concat(sessions.stream(), other.sessions.stream()).toList(),
                Stream.concat(fencedUpTo.stream(), other.fencedUpTo.stream()).max(Long::compare));
    }

    /** Returns whether this list has every entry of another one, and its limit. */
    public boolean includes(EvictedSessions other) {
        return fencedUpTo.orElse(0L) >= other.fencedUpTo.orElse(0L)
                && Set.copyOf(sessions).containsAll(other.sessions);
    }
}
