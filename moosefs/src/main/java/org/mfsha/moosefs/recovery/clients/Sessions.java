package org.mfsha.moosefs.recovery.clients;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Tracks which sessions of the previous master have reconnected and resent their unanswered requests.
 *
 * <p>The protocol has no message for "everything is resent". The bound follows from the client's schedule; see
 * {@link MooseConstants#RETRY_STEP}.
 */
public final class Sessions {
    /** In nanoseconds. Covers the third attempt, which occurs when takeovers follow each other. */
    public static final long RESEND_WINDOW =
            MooseConstants.RETRY_STEP.multipliedBy(2).plusMillis(100).toNanos();

    private static final long RECONNECT_TIMEOUT = MooseConstants.RECONNECT_TIMEOUT.toNanos();

    /** During an outage that is shorter than this, no attempt of a client to reconnect fails. */
    private static final long RECONNECT_INTERVAL = MooseConstants.RECONNECT_INTERVAL.toNanos();

    /** A client that was between two connections at the takeover reconnects after at most one reconnect interval. */
    private static final long STRAGGLER_TIMEOUT =
            MooseConstants.RECONNECT_INTERVAL.plusSeconds(1).toNanos();

    /** For this long, a flood of connections can extend the wait for absent sessions. */
    private static final long MAX_OVERLOAD = Duration.ofMinutes(1).toNanos();

    /** Bounds memory use while a client keeps creating sessions. A session that is dropped counts as not seen yet. */
    public static final int MAX_SESSIONS = 32_768;

    /** A session that loses its connection this often, for longer than a chunk lock lasts, is presumed dead. */
    private static final int MAX_DISCONNECTIONS = 10;

    private static final long MAX_SLEEP = MooseConstants.MAX_RETRY_SLEEP.toNanos();

    private static final class Session {
        boolean connected;
        boolean endedAWrite;
        boolean unmounted;
        boolean abandoned;
        int disconnections;
        long firstDisconnectedAt;
        /**
         * The time since which the client's requests may have been failing. It is kept across a short connection,
         * because that does not reset the growing sleep between the client's retries.
         */
        long disconnectedAt;

        long backoff;
        long goneAt;
        long resendsUntil;
        long stalledUntil;

        boolean isCatchingUp(long now) {
            return connected && (now - resendsUntil < 0 || now - stalledUntil < 0);
        }
    }

    /** The least recently used session comes first. */
    private final LinkedHashMap<Long, Session> sessions = new LinkedHashMap<>(16, 0.75f, true);

    /** The state of every session that has not been seen yet. */
    private final Session absent = new Session();

    /** The time of disconnection of each session that disconnected before the outage and has not reconnected. */
    private final Map<Long, Long> departedAt = new HashMap<>();

    /** For each session that has missed an earlier takeover too, the time since which its requests have failed. */
    private final Map<Long, Long> absentSince = new HashMap<>();

    /** The sessions that have not been seen yet, and whose host does not respond. */
    private final Set<Long> unreachable = new HashSet<>();

    private final long overloadIgnoredAt;
    private long stragglersGoneAt;
    private Optional<Suspension> lastSuspension = Optional.empty();

    /** Creates the table, for clients that may have been without a master for {@code outage} at {@code now}. */
    public Sessions(Duration outage, long now) {
        absent.disconnectedAt = now - outage.toNanos();
        absent.goneAt = now + RECONNECT_TIMEOUT;
        stragglersGoneAt = now + STRAGGLER_TIMEOUT;
        overloadIgnoredAt = now + MAX_OVERLOAD;
    }

    /** Gives the absent sessions time for another attempt, because the master may have turned one of them away. */
    public void turnedAway(long now) {
        if (now - overloadIgnoredAt < 0 && now - absent.goneAt < 0) {
            stragglersGoneAt = now + STRAGGLER_TIMEOUT + RECONNECT_INTERVAL;
            absent.goneAt = Math.max(absent.goneAt, stragglersGoneAt);
        }
    }

    /**
     * Shortens the wait for the sessions that are still absent. They were not connected to the previous master either,
     * and most are dead mounts.
     */
    public void allConnectionsRestored() {
        absent.goneAt = Math.min(absent.goneAt, stragglersGoneAt);
    }

    /** Returns whether a client that can reach the master, and has noticed the takeover, has reconnected by now. */
    public boolean haveHadTimeToReconnect(long now) {
        return now - stragglersGoneAt >= 0;
    }

    /** Records that the session left at the given time, while the previous master was serving. */
    public void departed(long id, long at) {
        departedAt.put(id, at);
    }

    /** Records that the session has had no master since the given time, before an earlier takeover. */
    public void absentSince(long id, long at) {
        absentSince.put(id, at);
    }

    /** Returns whether the session left while the previous master was serving, and has not reconnected. */
    public boolean hasDeparted(long id) {
        return departedAt.containsKey(id);
    }

    /** Returns whether the session {@link #hasDeparted}, and did so before the given time. */
    public boolean hasDepartedBefore(long id, long time) {
        return departedAt.getOrDefault(id, time) - time < 0;
    }

    /** Records that the session's host does not respond, unless the session has been seen since the takeover. */
    public void hostIsSilent(long id) {
        if (!sessions.containsKey(id)) {
            unreachable.add(id);
        }
    }

    /** Returns whether the session's {@link #hostIsSilent}, and the session has not been seen since. */
    public boolean isUnreachable(long id) {
        return unreachable.contains(id);
    }

    /** Records that the client has unmounted. */
    public void closed(long id, long now) {
        disconnected(id, false, now);
        get(id).goneAt = now;
        get(id).unmounted = true;
    }

    /** Records that the session has connected, and starts the time in which it resends its requests. */
    public void reconnected(long id, long now) {
        Session before = get(id);
        if (before.abandoned) {
            return;
        }
        long since =
                hasDeparted(id) || absentSince.containsKey(id) ? now - backoff(id, now) : failingSince(before, now);
        departedAt.remove(id);
        absentSince.remove(id);
        var session = new Session();
        session.connected = true;
        session.disconnectedAt = since;
        session.disconnections = before.disconnections;
        session.firstDisconnectedAt = before.firstDisconnectedAt;
        session.resendsUntil = now + resendTime(now - since);
        session.backoff = session.resendsUntil - session.disconnectedAt;
        session.stalledUntil = now;
        put(id, session);
    }

    /** Returns how long a mount may still resend requests after it has had no connection for the given time. */
    public static long resendTime(long disconnected) {
        // The client sleeps one RETRY_STEP longer after each failed attempt. After n attempts, about n^2 / 2 steps have
        // therefore passed, and the next sleep lasts n steps.
        long sleep = Math.min(MAX_SLEEP, (long) Math.sqrt(2.0 * MooseConstants.RETRY_STEP.toNanos() * disconnected));
        return disconnected < RECONNECT_INTERVAL ? RESEND_WINDOW : sleep + RESEND_WINDOW / 2;
    }

    /**
     * Records that the session has lost its connection while it may still have had data from before the takeover.
     *
     * @param hadResentWrite whether a resent write was still unanswered, which has then failed once more
     */
    public void disconnected(long id, boolean hadResentWrite, long now) {
        var session = new Session();
        Session before = get(id);
        session.disconnections = before.disconnections + 1;
        session.firstDisconnectedAt = before.disconnections == 0 ? now : before.firstDisconnectedAt;
        session.abandoned = session.disconnections >= MAX_DISCONNECTIONS
                && now - session.firstDisconnectedAt >= MooseConstants.CHUNK_LOCK_TIMEOUT.toNanos();
        session.disconnectedAt = hadResentWrite ? now - backoff(id, now) : failingSince(before, now);
        session.goneAt = session.abandoned ? now : now + RECONNECT_TIMEOUT;
        put(id, session);
    }

    /**
     * Extends the timeouts for clients by a period in which they could not reach the master. Timeouts that had already
     * expired stay expired.
     */
    public void suspended(Suspension suspension) {
        absent.goneAt = suspension.extend(absent.goneAt, RECONNECT_TIMEOUT);
        stragglersGoneAt = suspension.extend(stragglersGoneAt, STRAGGLER_TIMEOUT);
        for (Session session : sessions.values()) {
            if (session.connected) {
                session.resendsUntil = suspension.extend(session.resendsUntil, RESEND_WINDOW + MAX_SLEEP);
                session.stalledUntil = suspension.extend(session.stalledUntil, RESEND_WINDOW + MAX_SLEEP);
            } else {
                session.goneAt = suspension.extend(session.goneAt, RECONNECT_TIMEOUT);
            }
        }
        lastSuspension = Optional.of(suspension);
    }

    /**
     * Returns the time since which the session's requests may have been failing. If the client loses its connection
     * during or just after a {@link Suspension}, that is the start of the suspension.
     */
    private long failingSince(Session session, long now) {
        if (!session.connected || session.isCatchingUp(now)) {
            return session.disconnectedAt;
        }
        return lastSuspension
                .filter(last -> now - last.now() < RECONNECT_INTERVAL)
                .map(Suspension::startedAt)
                .orElse(now);
    }

    /**
     * Records that writes of this session are waiting for chunkservers. They may occupy the mount's write cache or all
     * its workers (writedata.c, write_cb_acquire and MAX_WORKERS), so that the mount cannot even send requests for
     * other data. The end of any write frees cache space, but does not help if the workers are exhausted.
     */
    public void stalled(long id, boolean workersExhausted, long until) {
        Session session = get(id);
        if (session.connected && (workersExhausted || !session.endedAWrite)) {
            session.stalledUntil = Math.max(session.stalledUntil, until);
        }
    }

    /**
     * Returns how far the sleep between the session's retries has grown, expressed as the length of an outage that
     * would have the same effect, in nanoseconds. The time that a request waits in the proxy does not reset the
     * client's count of attempts.
     */
    public long backoff(long id, long now) {
        Long since = absentSince.get(id);
        if (since != null) {
            return now - since;
        }
        Long leftAt = departedAt.get(id);
        if (leftAt != null) {
            // The previous master may have noticed the departure only after the client had been silent for a while.
            return now - leftAt + MooseConstants.SILENCE_TIMEOUT.toNanos();
        }
        Session session = get(id);
        return session.connected ? session.backoff : now - session.disconnectedAt;
    }

    /** Records that the master has accepted the end of a write of this session. */
    public void endedAWrite(long id) {
        Session session = get(id);
        session.endedAWrite = session.connected;
    }

    /** Returns whether the session has connected, and is not known to have disconnected since. */
    public boolean isConnected(long id) {
        return get(id).connected;
    }

    /** Returns whether a request that arrives now may already have been sent to the previous master. */
    public boolean isResending(long id, long now) {
        return isConnected(id) && now - get(id).resendsUntil < 0;
    }

    /**
     * Returns whether a write request that arrives now may be the first for data that was buffered before the takeover.
     */
    public boolean isCatchingUp(long id, long now) {
        return get(id).isCatchingUp(now);
    }

    /** Returns whether the session is presumed dead only because it has not reconnected in time. */
    public boolean hasTimedOut(long id, long now) {
        return isGone(id, now) && !get(id).unmounted && !hasDeparted(id);
    }

    /** Returns whether the session is presumed dead. */
    public boolean isGone(long id, long now) {
        Session session = get(id);
        // A mount that gave up just before the reply to its registration may be turned away like any other.
        boolean mayBeTurnedAway = !session.unmounted && !haveHadTimeToReconnect(now);
        return !session.connected && now - session.goneAt >= 0 && !mayBeTurnedAway;
    }

    /**
     * Returns whether this session of the previous master may have buffered data for which no request has arrived yet.
     */
    public boolean isPending(long id, long now) {
        return isConnected(id) ? isCatchingUp(id, now) : !isGone(id, now);
    }

    private void put(long id, Session session) {
        unreachable.remove(id);
        sessions.put(id, session);
        if (sessions.size() > MAX_SESSIONS) {
            sessions.pollFirstEntry();
        }
    }

    private Session get(long id) {
        return sessions.getOrDefault(id, absent);
    }
}
