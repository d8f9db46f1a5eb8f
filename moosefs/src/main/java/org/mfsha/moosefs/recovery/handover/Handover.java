package org.mfsha.moosefs.recovery.handover;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.clients.Clients;
import org.mfsha.moosefs.recovery.clients.Phase;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.clients.Sessions;
import org.mfsha.moosefs.recovery.clients.Suspension;
import org.mfsha.moosefs.recovery.late.LateMountView;
import org.mfsha.moosefs.recovery.registration.Registration;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Decides for which mounts the handover waits, and when each connection goes back to the master. Clients are not
 * trusted, so each of these waits has a limit. Not thread-safe.
 */
public final class Handover {
    /**
     * The longest wait for the replies that the proxy must see before a connection leaves. The master answers a request
     * that waits for a chunk within 30 s (matoclserv.c, CHUNK_WAIT_TIMEOUT), and the chunk's lock lasts 120 s.
     */
    private static final long REPLY_TIMEOUT =
            MooseConstants.CHUNK_LOCK_TIMEOUT.plusSeconds(35).toNanos();

    /** A read-only mount may not prolong the handover. At worst, it reconnects and resends harmless requests. */
    private static final long READER_REPLY_TIMEOUT = Duration.ofSeconds(10).toNanos();

    private final InheritedState inherited;
    private final Set<Long> senders;
    private final long timeout;
    private final Clients clients;
    private final Sessions sessions;
    private final LateMountView late;
    private final Phase phase;

    /** The read-only sessions with open files that have not yet reconnected to get their cache invalidations. */
    private final Set<Long> absentReaders;

    private long deadline;

    /**
     * Starts to wait for the sessions of the previous master.
     *
     * @param senders a view of the sessions that may resend a recorded change
     * @param timeout the longest wait for clients after registration, and for the recovery of a late mount
     */
    public Handover(
            InheritedState inherited,
            Set<Long> senders,
            long timeout,
            Clients clients,
            Sessions sessions,
            LateMountView late,
            Phase phase,
            long now) {
        this.inherited = inherited;
        this.senders = senders;
        this.timeout = timeout;
        this.clients = clients;
        this.sessions = sessions;
        this.late = late;
        this.phase = phase;
        this.deadline = now + timeout;
        this.absentReaders = new HashSet<>(inherited.readers());
        absentReaders.retainAll(inherited.readOnlySessions());
    }

    /** Records that a session has connected through the proxy. */
    public void connected(long session) {
        absentReaders.remove(session);
    }

    /** Restarts the timeout for as long as the registration lasts. */
    public void update(Registration.Progress registration, long now) {
        if (!registration.settled()) {
            deadline = now + timeout;
        }
    }

    /** Extends the timeout. */
    public void suspended(Suspension suspension) {
        deadline = suspension.extend(deadline, timeout);
    }

    /** Returns whether the handover must start, whatever the clients do. */
    public boolean isOverdue(long now) {
        return now - deadline >= 0;
    }

    /** Returns whether the session had files open, or may resend a recorded change. */
    public boolean isAwaited(long session) {
        return inherited.readers().contains(session) || senders.contains(session);
    }

    /**
     * Returns whether a session has yet to reconnect and resend its requests, or to get the reply to a resent write.
     * Without that reply, the proxy could not compute the {@link #unresolvedOutage}.
     */
    public boolean awaitsMounts(long now) {
        return clients.all().stream().anyMatch(Client::hasResentWrite) || awaitsResends(now);
    }

    private boolean awaitsResends(long now) {
        return pendingSessions(now).findAny().isPresent();
    }

    private Stream<Long> pendingSessions(long now) {
        // The proxy does not wait for a mount without open files to reconnect. If it has reconnected, the proxy does
        // wait for its resent requests, because one of them may have to fail.
        Stream<Long> resumed = clients.all().stream().filter(Client::isResumed).map(Client::session);
        Stream<Long> writers = Stream.of(inherited.sessions().stream(), senders.stream(), resumed)
                .flatMap(ids -> ids)
                .filter(session -> !clients.isReadOnly(session));
        return Stream.concat(writers, absentReaders.stream()).filter(session -> sessions.isPending(session, now));
    }

    private Stream<Long> sessionsWithResentWrite() {
        return clients.all().stream().filter(Client::hasResentWrite).map(Client::session);
    }

    /** Returns the outage from which the awaited mounts have not recovered yet, and by which their sleep has grown. */
    public Duration unresolvedOutage(long now) {
        return Duration.ofNanos(Stream.concat(pendingSessions(now), sessionsWithResentWrite())
                .mapToLong(session -> sessions.backoff(session, now))
                .max()
                .orElse(0));
    }

    /** Describes the causes of {@link #awaitsMounts}, or during the handover the replies that may delay it. */
    public Stream<String> pendingWork(long now) {
        if (phase.isHandingOver()) {
            return clients.all().stream()
                    .filter(client -> !late.isRecovering(client) && !client.needsOnlyInvalidations())
                    .flatMap(client -> client.describeInFlight(now));
        }
        return Stream.concat(
                pendingSessions(now)
                        .distinct()
                        .map(session -> "session " + session + " to reconnect and resend its requests"),
                sessionsWithResentWrite().map(session -> "the reply to a resent write of session " + session));
    }

    /**
     * Returns whether a connection may go back to the master now. The handover must have started.
     *
     * @param isCurrent whether the mount has had time to apply its invalidations, so that it may get any lock
     * @param needsProxy tests whether a request is delayed, or a protection must see its reply
     */
    public boolean mayLeave(Client client, boolean isCurrent, Predicate<Request> needsProxy, long now) {
        long waited = Math.min(phase.sinceHandover(now), late.timeInStage(client, now));
        if (late.isRecovering(client)) {
            return waited >= timeout;
        }
        return waited >= (client.isReadOnly() ? READER_REPLY_TIMEOUT : REPLY_TIMEOUT)
                || (isCurrent
                        && !client.awaitsOwnReply()
                        && client.requests().stream().noneMatch(needsProxy));
    }
}
