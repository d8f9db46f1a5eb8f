package org.mfsha.moosefs.recovery.late;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.clients.Phase;
import org.mfsha.moosefs.recovery.clients.Sessions;
import org.mfsha.moosefs.takeover.clients.InheritedState;

/**
 * Tracks the sessions of the previous master that have not been recovered yet. A session is recovered when it has
 * resent its requests and applied its invalidations on one connection. Until then, the proxy keeps each of its
 * connections, also after the handover of all other clients. Not thread-safe.
 */
public final class LateMounts implements LateMountView {
    /** After this time without a master, a mount has neither requests to resend nor buffered data. */
    private static final long GIVE_UP_TIME = InheritedState.ABANDONED_AFTER.toNanos();

    /** The limit of SESSION_SUSTAIN_TIME (sessions.c, sessions_reload; 3.0.117 and 4.59.2). */
    private static final long MAX_SESSION_SUSTAIN_TIME = Duration.ofDays(7).toNanos();

    private static final class Connection {
        boolean recovering;

        /** Whether it was still recovering at the start of the handover, or was lent after it. */
        boolean isLate;

        long stageStartedAt;
    }

    private final Sessions sessions;
    private final Phase phase;
    private final Map<Long, Duration> disconnectedFor;
    private final Set<Long> unrecovered = new LinkedHashSet<>();
    private final Map<Client, Connection> connections = new HashMap<>();

    /** The sessions that were already absent before this takeover, or were lost with the previous leader's host. */
    private final Set<Long> absentBefore = new HashSet<>();

    /** The sessions that have reconnected after the time in which a reachable mount does so. */
    private final Set<Long> arrivedLate = new HashSet<>();

    /**
     * Creates the table, in which no session is recovered.
     *
     * @param disconnectedFor for each session that was disconnected at the takeover, the time since its disconnection
     */
    public LateMounts(InheritedState inherited, Map<Long, Duration> disconnectedFor, Sessions sessions, Phase phase) {
        this.disconnectedFor = disconnectedFor;
        this.sessions = sessions;
        this.phase = phase;
        unrecovered.addAll(inherited.roster().existing());
        unrecovered.addAll(inherited.readers());
        absentBefore.addAll(inherited.roster().disconnected());
    }

    /** Records that the previous leader had not recovered this session either, or that nothing waits for it. */
    public void inherit(long session) {
        absentBefore.add(session);
    }

    /** Adds a connection that the policy keeps. */
    public void add(Client client, long now) {
        var connection = new Connection();
        connection.isLate = phase.isHandingOver();
        connection.stageStartedAt = now;
        connections.put(client, connection);
    }

    /** Records that a connection continues a session of the previous master, and starts its recovery. */
    public void resumed(Client client, long now) {
        connectionOf(client).recovering = true;
        if (contains(client.session()) && sessions.haveHadTimeToReconnect(now)) {
            arrivedLate.add(client.session());
        }
    }

    /** Returns whether the mount has had time to resend its requests, and has the replies to its resent writes. */
    public boolean hasResentAll(Client client, long now) {
        return (client.isReadOnly() || !sessions.isCatchingUp(client.session(), now)) && !client.hasResentWrite();
    }

    /** Records that no protection waits for this mount any more. */
    public void recovered(Client client, long now) {
        Connection connection = connectionOf(client);
        connection.recovering = false;
        connection.stageStartedAt = now;
        forget(client.session());
    }

    /** Forgets a session that is recovered or has unmounted. */
    public void forget(long session) {
        unrecovered.remove(session);
    }

    /** Forgets a connection that has ended or has been handed over. */
    public void remove(Client client) {
        connections.remove(client);
    }

    /** Forgets the absent sessions when the master has certainly removed them. */
    public void expire(long now) {
        if (phase.sinceTakeover(now) >= MAX_SESSION_SUSTAIN_TIME) {
            unrecovered.clear();
        }
    }

    /** Marks the connections that are still recovering as late. */
    public void handoverStarted() {
        connections.values().forEach(connection -> connection.isLate = connection.recovering);
    }

    /**
     * Returns whether all connections are late. They stay so when they have been recovered, or a client could prolong
     * the handover with one connection after another.
     */
    public boolean areAllConnectionsLate() {
        return connections.values().stream().allMatch(connection -> connection.isLate);
    }

    /** Returns whether all sessions have been recovered or forgotten. */
    public boolean isEmpty() {
        return unrecovered.isEmpty();
    }

    /** Returns the sessions that have not been recovered. This table must not change while the stream is used. */
    public Stream<Long> sessions() {
        return unrecovered.stream();
    }

    /** Returns the sessions about which the next leader needs a report. The changelog shows enough about the others. */
    public Stream<Long> overdue(long now) {
        return unrecovered.stream()
                .filter(session -> wasAbsentBefore(session)
                        || arrivedLate.contains(session)
                        || (!sessions.isConnected(session) && sessions.haveHadTimeToReconnect(now)))
                .filter(session -> !hasGivenUp(session, now));
    }

    @Override
    public boolean contains(long session) {
        return unrecovered.contains(session);
    }

    @Override
    public boolean wasAbsentBefore(long session) {
        return absentBefore.contains(session);
    }

    /** Ignores the outage, of which only an upper bound is known. */
    @Override
    public boolean hasGivenUp(long session, long now) {
        Duration before = disconnectedFor.getOrDefault(session, Duration.ZERO);
        return phase.sinceTakeover(now) + before.toNanos() >= GIVE_UP_TIME;
    }

    @Override
    public boolean isRecovering(Client client) {
        Connection connection = connections.get(client);
        return connection != null && connection.recovering;
    }

    @Override
    public long timeInStage(Client client, long now) {
        return now - connectionOf(client).stageStartedAt;
    }

    private Connection connectionOf(Client client) {
        return requireNonNull(connections.get(client));
    }
}
