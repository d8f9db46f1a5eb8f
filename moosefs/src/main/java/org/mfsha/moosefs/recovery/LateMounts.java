package org.mfsha.moosefs.recovery;

import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.mfsha.moosefs.takeover.clients.InheritedState;

/**
 * Tracks the sessions of the previous master that have not been recovered yet. A session is recovered when it has
 * resent its requests and applied its invalidations on one connection. Until then, the proxy keeps each of its
 * connections, also after the handover of all other clients. Not thread-safe.
 */
final class LateMounts {
    /** After this time without a master, a mount has neither requests to resend nor buffered data. */
    private static final long GIVE_UP_TIME = InheritedState.ABANDONED_AFTER.toNanos();

    /** The limit of SESSION_SUSTAIN_TIME (sessions.c, sessions_reload; 3.0.117 and 4.59.2). */
    private static final long MAX_SESSION_SUSTAIN_TIME = Duration.ofDays(7).toNanos();

    private final InheritedState inherited;
    private final Sessions sessions;
    private final BufferedWrites bufferedWrites;
    private final long startedAt;
    private final Map<Long, Duration> disconnectedFor;
    private final Set<Long> carriedOver;
    private final Set<Long> unrecovered = new LinkedHashSet<>();

    /** The sessions that were already absent before this takeover. */
    private final Set<Long> absentBefore = new HashSet<>();

    /** The sessions that have reconnected after the time in which a reachable mount does so. */
    private final Set<Long> arrivedLate = new HashSet<>();

    LateMounts(PreviousMaster previous, Sessions sessions, BufferedWrites bufferedWrites, long now) {
        this.startedAt = now;
        this.disconnectedFor = previous.mounts().disconnectedFor();
        this.inherited = previous.inherited();
        this.sessions = sessions;
        this.bufferedWrites = bufferedWrites;
        this.carriedOver = previous.withKnownReservations();
        unrecovered.addAll(inherited.roster().existing());
        unrecovered.addAll(inherited.readers());
        absentBefore.addAll(inherited.roster().disconnected());
        previous.absent().mounts().forEach(mount -> absentBefore.add(mount.session()));
    }

    boolean isEmpty() {
        return unrecovered.isEmpty();
    }

    List<Long> sessions() {
        return List.copyOf(unrecovered);
    }

    /** Forgets the absent sessions when the master has certainly removed them. */
    void expire(long now) {
        if (now - startedAt >= MAX_SESSION_SUSTAIN_TIME) {
            unrecovered.clear();
        }
    }

    boolean contains(long session) {
        return unrecovered.contains(session);
    }

    /** Returns whether the session may have missed invalidations of which the takeover has no list. */
    boolean wasAbsentBefore(long session) {
        return absentBefore.contains(session);
    }

    void arrived(long session, long now) {
        if (contains(session) && sessions.haveHadTimeToReconnect(now)) {
            arrivedLate.add(session);
        }
    }

    /** Records that a session is recovered, has unmounted, or is beyond the proxy's reach. */
    void remove(long session) {
        unrecovered.remove(session);
    }

    /** Returns whether the session may have buffered appends whose offsets this master does not know. */
    boolean hasUnknownReservations(long session, long now) {
        return contains(session)
                && inherited.sessions().contains(session)
                && !carriedOver.contains(session)
                && !hasGivenUp(session, now)
                && (!sessions.isConnected(session)
                        || sessions.isCatchingUp(session, now)
                        || bufferedWrites.hasWritesOf(session));
    }

    Stream<Long> withUnknownReservations(long now) {
        return unrecovered.stream().filter(session -> hasUnknownReservations(session, now));
    }

    /** Ignores the outage, of which only an upper bound is known. */
    boolean hasGivenUp(long session, long now) {
        return now
                        - startedAt
                        + disconnectedFor.getOrDefault(session, Duration.ZERO).toNanos()
                >= GIVE_UP_TIME;
    }

    /** Returns the sessions that belong in {@link AbsentMounts}. The changelog shows enough about the others. */
    Stream<Long> overdue(long now) {
        return unrecovered.stream()
                .filter(session -> wasAbsentBefore(session)
                        || arrivedLate.contains(session)
                        || (!sessions.isConnected(session) && sessions.haveHadTimeToReconnect(now)))
                .filter(session -> !hasGivenUp(session, now));
    }
}
