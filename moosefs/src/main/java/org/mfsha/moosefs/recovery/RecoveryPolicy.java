package org.mfsha.moosefs.recovery;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.Messages.Slot;
import org.mfsha.moosefs.recovery.PreviousMaster.Evidence;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ProtocolException;

/**
 * Decides what happens to each request and reply while a promoted master recovers.
 *
 * <p>{@link RequestScheduler} lists the requests that are delayed, {@link #onReply} the replies that are retried or
 * corrected, and {@link Resends}, {@link OvertakenWrites} and {@link UndoneWrites} the requests that the proxy
 * answers itself. Everything else passes unchanged. A delayed request never delays another one. Each request gets
 * exactly one reply, and is repeated only after the master has refused it, or if it changes nothing.
 *
 * <p>Clients are not trusted. A read-only session never delays a write, and no session can prolong the recovery beyond
 * {@link #TIMEOUT} and {@link #HANDOVER_TIMEOUT}.
 *
 * <p>If a call for one connection throws an unexpected exception, or {@link Client.Endpoint#fail} is called, the caller
 * {@linkplain #close closes} that connection and continues. A request is registered with its connection before it can
 * exclude any other, so that this releases all that it holds. Everything else that it has left expires by itself.
 *
 * <p>The caller reports every message, and calls {@link #tick} after each {@link #tickInterval}. When
 * {@link #isRecovered} becomes true, it calls {@link #startHandover}. From then on, the policy keeps only the
 * connections of {@link LateMounts}, until each has been recovered. The work for a message or a connection does not
 * grow with the number of sessions. That of a tick and of the reports does. Not thread-safe.
 */
public final class RecoveryPolicy {
    /**
     * The longest time for which the proxy waits for clients after registration. It is longer than the repair of a
     * chunk followed by the timeout of a chunk lock.
     */
    static final long TIMEOUT = ChunkCommands.REPAIR_TIMEOUT + 2 * ChunkLocks.LOCK_TIMEOUT;

    /** The time between two ticks at a small site. */
    public static final Duration TICK = Duration.ofMillis(5);

    /** Must be well below {@link BufferedWrites#FOLLOW_UP_WINDOW}, which each tick may have to renew. */
    private static final Duration MAX_TICK = Duration.ofMillis(200);

    /** The number of connections, sessions, locks and requests that ticks visit in the time of one {@link #TICK}. */
    private static final int VISITS_PER_TICK = 250;

    /**
     * The longest wait for the replies that the proxy must see before a handover. The master answers a request that
     * waits for a chunk within 30 s (matoclserv.c, CHUNK_WAIT_TIMEOUT), and the chunk's lock lasts 120 s.
     */
    static final long HANDOVER_TIMEOUT =
            ChunkLocks.LOCK_TIMEOUT + Duration.ofSeconds(35).toNanos();

    /** A read-only mount may not prolong the handover. At worst, it reconnects and resends harmless requests. */
    private static final long READER_HANDOVER_TIMEOUT = Duration.ofSeconds(10).toNanos();

    private final InheritedState inherited;
    private final Phase phase;
    private final Sessions sessions;
    private final Caches caches;
    private final RequestScheduler scheduler;
    private final ChunkCommands commands;
    private final RestoredReservations restored;
    private final Resends resent;
    private final ChunkLocks locks;
    private final BufferedWrites bufferedWrites;
    private final LateMounts late;
    private final Set<Client> clients = new LinkedHashSet<>();
    private final Map<Long, Integer> connectionsBySession = new HashMap<>();

    /**
     * Whether each session is read-only, according to the master's reply to its registration. Contains only the
     * sessions for which that reply differs from what {@link #isReadOnly} had assumed.
     */
    private final Map<Long, Boolean> readOnlyBySession = new HashMap<>();

    /** The read-only sessions with open files that have not yet reconnected to get their cache invalidations. */
    private final Set<Long> absentReaders;

    private long deadline;
    private long registeredTotal;
    private OptionalLong lastRequestAt = OptionalLong.empty();
    private long fullSpeedUntil;
    private long suspendedUntil;

    /** Creates the policy. Call this when the master starts listening. */
    public RecoveryPolicy(PreviousMaster previous, long now) {
        boolean changelogComplete = previous.evidence().contains(Evidence.CHANGELOG_COMPLETE);
        this.inherited = previous.inherited();
        this.phase = new Phase(now);
        this.fullSpeedUntil = now;
        this.suspendedUntil = now;
        this.deadline = now + TIMEOUT;
        this.absentReaders = new HashSet<>(inherited.readers());
        absentReaders.retainAll(inherited.readOnlySessions());
        this.sessions = new Sessions(previous.outage(), now);
        this.resent = new Resends(
                inherited.changes(), previous.evidence().contains(Evidence.REPLIES_DELIVERED), sessions, phase);
        this.locks = new ChunkLocks(inherited, changelogComplete, sessions, phase, now);
        this.bufferedWrites = new BufferedWrites(inherited, now);
        this.late = new LateMounts(previous, sessions, bufferedWrites, now);
        this.caches = new Caches(inherited, sessions, late, phase);
        this.commands = new ChunkCommands(inherited, previous.chunks(), changelogComplete, locks, phase, now);
        this.restored = new RestoredReservations(previous.restored());
        this.scheduler = new RequestScheduler(
                inherited,
                sessions,
                locks,
                bufferedWrites,
                caches,
                resent,
                commands,
                now);
        scheduler.reservationsCarriedOver(previous.withKnownReservations());
        bufferedWrites.reservationsKnown(scheduler::hasAllReservations);
        previous.departed().forEach((session, time) -> sessions.departed(session, now - time.toNanos()));
        previous.absent().mounts().forEach(mount -> inherit(mount, previous, now));
    }

    private void inherit(AbsentMounts.Mount mount, PreviousMaster previous, long now) {
        long session = mount.session();
        sessions.absentSince(
                session, now - mount.absentFor().plus(previous.outage()).toNanos());
        if (!previous.carriedOver().contains(session) || mount.hasUnknownReservations()) {
            mount.overtakenFiles().forEach(inode -> scheduler.overtaken.overtake(session, inode));
        }
        resent.inherit(session, mount.recorded(), previous.isStillAbsent(session));
    }

    /**
     * Returns what the next leader must know about the mounts that are still absent. The list ends before the mount
     * whose overtaken files would exceed {@link AbsentMounts#MAX_BYTES}.
     */
    public AbsentMounts absentMounts(long now) {
        List<AbsentMounts.Mount> mounts = new ArrayList<>();
        int room = AbsentMounts.MAX_BYTES / Long.BYTES;
        for (long session : late.overdue(now).toList()) {
            Set<Long> files = Stream.concat(scheduler.overtaken.filesOf(session).stream(), commands.undoneFilesOf(session))
                    .collect(Collectors.toSet());
            room -= files.size();
            if (room < 0) {
                break;
            }
            mounts.add(new AbsentMounts.Mount(
                    session,
                    Duration.ofNanos(sessions.backoff(session, now)),
                    resent.recordedOf(session),
                    late.hasUnknownReservations(session, now),
                    files));
        }
        return new AbsentMounts(mounts);
    }

    /** Returns whether the proxy needs to see new connections. */
    public boolean needsLoans() {
        return !phase.isHandingOver() || !late.isEmpty();
    }

    /** Returns whether the proxy needs to see a new connection of this session. */
    public boolean needsLoan(long session) {
        return !phase.isHandingOver() || late.contains(session);
    }

    /**
     * Returns the sessions that may have buffered appends whose offsets this master does not know. Valid once
     * {@link #isRecovered}. While there are any, the caller must report all appends to {@link #appended}.
     */
    public Set<Long> sessionsWithUnknownReservations(long now) {
        return late.withUnknownReservations(now).collect(Collectors.toUnmodifiableSet());
    }

    /**
     * Records that the master has reserved an offset for an append after {@link #startHandover}. The caller must report
     * it before any reply that the master has sent later.
     */
    public void appended(long appender, long inode, long now) {
        inherited
                .openers(inode)
                .filter(session -> session != appender && late.hasUnknownReservations(session, now))
                .forEach(session -> scheduler.overtaken.overtake(session, inode));
    }

    /** Records that a connection of the session does not pass through the proxy. Its state is then out of date. */
    public void bypassed(long session) {
        late.remove(session);
        resent.forget(session);
    }

    /** Like {@link #bypassed}, for all sessions that have no connection through the proxy. */
    public void bypassedByUnknown() {
        late.sessions().stream()
                .filter(session -> !connectionsBySession.containsKey(session))
                .forEach(this::bypassed);
    }

    /**
     * Returns the requests that {@link Resends} has failed so far, and the sessions that it could not check
     * because they did not reconnect.
     */
    public ResendReport resendReport(long now) {
        return resent.report(now);
    }

    /** Returns the appends that timeouts have put at risk so far. */
    public AppendRisks appendRisks(long now) {
        return scheduler.appendRisks(now);
    }

    /**
     * Adds a connection whose client has just received the reply to its registration. The result identifies it in the
     * other calls. If the policy does not need the connection, it hands it over within this call.
     */
    public Client open(Client.Endpoint endpoint, ClientSession accepted, long now) {
        long session = accepted.id();
        boolean readOnly = accepted.isReconnection() ? isReadOnly(session) : accepted.hasReadOnlyFlag();
        var client = new Client(endpoint, accepted, readOnly, now);
        if (!needsLoan(session)) {
            endpoint.handOver();
            return client;
        }
        client.isLate = phase.isHandingOver();
        clients.add(client);
        registeredTotal++;
        connectionsBySession.merge(session, 1, Integer::sum);
        absentReaders.remove(session);
        if (readOnly != isReadOnly(session) && readOnlyBySession.size() < Sessions.MAX_SESSIONS) {
            readOnlyBySession.put(session, readOnly);
        }
        // A mount whose address or exports have changed registers anew and keeps its session (mastercomm.c).
        if (accepted.isReconnection() || isAwaited(session) || late.contains(session)) {
            client.isolate(() -> resume(client, now));
        }
        return client;
    }

    private void resume(Client client, long now) {
        long session = client.session();
        client.resume();
        client.recovering = true;
        late.arrived(session, now);
        scheduler.overtaken.arrived(session);
        if (late.hasGivenUp(session, now)) {
            scheduler.overtaken.forget(session);
            resent.forget(session);
        }
        sessions.reconnected(session, now);
        resent.resumed(client, now);
        caches.resumed(client, now);
    }

    /**
     * Removes a connection that has ended before its handover, with its requests. Its session keeps its chunk locks, as
     * it does in the master.
     */
    public void close(Client client, long now) {
        long session = client.session();
        if (connectionsBySession.getOrDefault(session, 0) == 1
                && sessions.isConnected(session)
                && (sessions.isCatchingUp(session, now) || bufferedWrites.hasWritesOf(session))) {
            sessions.disconnected(session, client.hasResentWrite(), now);
        }
        remove(client, now);
    }

    private void remove(Client client, long now) {
        clients.remove(client);
        resent.remove(client);
        connectionsBySession.computeIfPresent(client.session(), (_, count) -> count > 1 ? count - 1 : null);
        client.requests().forEach(request -> client.isolate(() -> forget(request, now)));
        locks.remove(client);
        caches.remove(client);
    }

    /**
     * Handles a message from the client.
     *
     * @throws ProtocolException if the client has too many unanswered requests; the caller must close the connection
     */
    public void onRequest(Client client, Packet packet, long now) throws ProtocolException {
        if (!Messages.expectsReply(packet.type(), Messages.id(packet))) {
            if (Client.closesSession(packet)) {
                sessions.closed(client.session(), now);
                locks.unmounted(client.session());
                late.remove(client.session());
            }
            client.endpoint().toMaster(packet);
            return;
        }
        Optional<Packet> answer = resent.answer(client, packet, now).or(() -> commands.refusal(client.session(), packet));
        if (answer.isPresent()) {
            client.toClient(answer.get());
            return;
        }
        Request request = interpret(client, packet, now);
        if (scheduler.overtaken.refuses(request, now)) {
            client.toClient(failOvertaken(request));
            return;
        }
        track(request, now);
        noteArrival(request);
        scheduler.submit(request, now);
    }

    /** Reports a write that could overwrite another mount's appends, and returns its error. */
    private Packet failOvertaken(Request write) {
        scheduler.recordRisk(Messages.inode(write.packet()), write.session());
        return Messages.error(write.type(), write.id(), Messages.EIO);
    }

    /**
     * Handles the start of a client message that is too long to buffer. The caller forwards it, because such messages
     * never need to be delayed.
     *
     * @throws ProtocolException as for {@link #onRequest}
     */
    public void onLongRequest(Client client, int type, int id, long now) throws ProtocolException {
        if (Messages.expectsReply(type, id)) {
            Request request = Request.opaque(client, Client.headOf(type, id), now);
            track(request, now);
            request.forwarded(now);
        }
    }

    /** Handles a message from the master. */
    public void onReply(Client client, Packet reply, long now) {
        client.received(reply);
        if (!restored.isAnnouncedBy(reply) && !caches.consumes(client, reply, now)) {
            locks.translate(client, reply).ifPresent(message -> dispatch(client, message, now));
        }
    }

    private void dispatch(Client client, Packet reply, long now) {
        int id = Messages.id(reply);
        Optional<Request> request = client.request(id).filter(Request::isInFlight);
        if (id == Client.UNLOCK_ID) {
            locks.onUnlockReply(client, reply, slot -> scheduler.forwardDelayed(slot, now));
        } else if (request.isPresent()) {
            onReply(request.get(), reply, now);
        } else {
            client.toClient(reply);
        }
    }

    /** Records that a message from the master that was too long to buffer has been forwarded completely. */
    public void onLongReply(Client client, int id, long now) {
        client.request(id).filter(Request::isInFlight).ifPresent(request -> forget(request, now));
    }

    /**
     * Applies timeouts and the latest registration progress, and forwards the requests that need not wait any longer.
     */
    public void tick(Registration.Progress progress, long now) {
        scheduler.updateRegistration(progress, now);
        if (!progress.settled()) {
            deadline = now + TIMEOUT;
        }
        if (scheduler.awaitsRegistration()) {
            fullSpeedUntil = now + Attempts.MAX_INTERVAL; // Also while its next attempt is in flight.
        }
        if (!progress.writable() && scheduler.delayedRequests() > 0) {
            // These wait for the remaining chunkservers, of which mfsmaster accepts one in each iteration of its loop.
            lastRequestAt = OptionalLong.of(now);
        }
        locks.expire(now);
        caches.expire();
        bufferedWrites.expire(now);
        scheduler.overtaken.expire(now);
        clients.forEach(client -> client.isolate(() -> advanceRecovery(client, now)));
        scheduler.forwardDelayed(now);
        locks.resolve(progress, clients, now);
        if (phase.isHandingOver()) {
            late.expire(now);
            List.copyOf(clients)
                    .forEach(client -> client.isolate(() -> {
                        if (mayLeave(client, now)) {
                            handOver(client, now);
                        }
                    }));
        }
    }

    private boolean hasResentAll(Client client, long now) {
        return client.isReadOnly() || !sessions.isCatchingUp(client.session(), now);
    }

    private void advanceRecovery(Client client, long now) {
        long session = client.session();
        caches.offerInvalidations(client, now);
        if (client.recovering
                && caches.isRefreshed(client)
                && hasResentAll(client, now)
                && !client.hasResentWrite()
                && !bufferedWrites.hasWritesOf(session)
                && !scheduler.overtaken.awaitsRetryOf(session)) {
            client.recovering = false;
            client.stageStartedAt = now;
            late.remove(session);
        }
    }

    /** Returns the time until the next tick. It grows with a tick's work, so that ticks take a fixed share of time. */
    public Duration tickInterval() {
        int inheritedVisits = phase.isHandingOver()
                ? 0
                : inherited.readers().size() + inherited.writes().size();
        int visits = clients.size() + inheritedVisits + delayedRequests();
        return TICK.multipliedBy(Math.min(1 + visits / VISITS_PER_TICK, MAX_TICK.dividedBy(TICK)));
    }

    /** Records that the master cannot accept all new connections, so that an absent mount may be trying to connect. */
    public void turnedAway(long now) {
        sessions.turnedAway(now);
    }

    /**
     * Records that all clients that were connected to the previous master have reconnected, which shortens the wait for
     * other sessions.
     */
    public void allConnectionsRestored() {
        sessions.allConnectionsRestored();
    }

    /**
     * Records that clients have been unable to reach the master, or to receive its replies, for the given time. While
     * that lasts, the caller calls this instead of {@link #tick}.
     */
    public void suspended(Duration suspension, long now) {
        long since = now - suspension.toNanos();
        var step = new Suspension(since, suspendedUntil - since > 0 ? suspendedUntil : since, now);
        suspendedUntil = now;
        deadline = step.extend(deadline, TIMEOUT);
        sessions.suspended(step);
        bufferedWrites.suspended(step);
        scheduler.overtaken.suspended(step);
    }

    /**
     * Returns whether the handover may start. That is the case when the master would reply correctly to every
     * connected client, or when {@link #TIMEOUT} has passed since the end of registration.
     */
    public boolean isRecovered(long now) {
        return scheduler.registration().settled()
                && (now - deadline >= 0 || (!commands.delaysHandover(now) && !awaitsClients(now)));
    }

    /**
     * Returns whether a session of the previous master has yet to reconnect, or to end a write that it started before
     * the takeover.
     */
    private boolean awaitsClients(long now) {
        return locks.delaysHandover(scheduler.delayed())
                || !bufferedWrites.isEmpty()
                || scheduler.overtaken.awaitsWrites(now)
                // The proxy must see the result of a resent write. Otherwise it could not report to the next leader how
                // long the client sleeps before another retry (see unresolvedOutage).
                || clients.stream().anyMatch(Client::hasResentWrite)
                || awaitsResends(now);
    }

    private boolean awaitsResends(long now) {
        return awaitedSessions().anyMatch(session -> sessions.isPending(session, now));
    }

    private boolean isAwaited(long session) {
        return inherited.readers().contains(session) || resent.senders().contains(session);
    }

    private Stream<Long> awaitedSessions() {
        // The proxy does not wait for a mount without open files to reconnect. If it has reconnected, the proxy does
        // wait for its resent requests, because one of them may have to fail.
        Stream<Long> resumed = clients.stream().filter(client -> client.isResumed()).map(Client::session);
        Stream<Long> writers = Stream.of(inherited.sessions().stream(), resent.senders().stream(), resumed)
                .flatMap(ids -> ids)
                .filter(session -> !isReadOnly(session));
        return Stream.concat(writers, absentReaders.stream());
    }

    /**
     * Returns the time that the next leader must add to the length of the outage if this master fails now. A client
     * sleeps longer after each failed attempt. A request that is still unanswered from the previous outage will
     * therefore be resent later than the next outage alone would suggest.
     */
    public Duration unresolvedOutage(long now) {
        Stream<Long> resending = Stream.concat(
                awaitedSessions().filter(session -> sessions.isPending(session, now)),
                clients.stream().filter(Client::hasResentWrite).map(Client::session));
        return Duration.ofNanos(resending
                .mapToLong(session -> sessions.backoff(session, now))
                .max()
                .orElse(0));
    }

    /** Describes the events other than chunk registration for which the proxy is still waiting. */
    public Stream<String> pendingWork(long now) {
        if (phase.isHandingOver()) {
            return clients.stream()
                    .filter(client -> !client.recovering)
                    .flatMap(client -> client.describeInFlight(now));
        }
        Stream<String> absent = awaitedSessions()
                .filter(session -> sessions.isPending(session, now))
                .distinct()
                .map(session -> "session " + session + " to reconnect and resend its requests");
        Stream<String> resentWrites = clients.stream()
                .filter(Client::hasResentWrite)
                .map(client -> "the reply to a resent write of session " + client.session());
        return Stream.of(
                        absent,
                        resentWrites,
                        locks.pendingWork(now),
                        scheduler.overtaken.describe(now),
                        bufferedWrites.describe(),
                        commands.pendingWork(now))
                .flatMap(events -> events);
    }

    /** Makes the following ticks hand each client over as soon as no rule needs to see its messages. */
    public void startHandover(long now) {
        phase.startHandover(now);
        clients.forEach(client -> client.isLate = client.recovering);
        restored.clear();
    }

    /** Returns whether {@link #startHandover} has been called. */
    public boolean isHandingOver() {
        return phase.isHandingOver();
    }

    /**
     * Returns whether the handover has started, and only mounts that had not been recovered by then are left. They do
     * not count later either, or a client could prolong the handover with one connection after another.
     */
    public boolean isHandedOver() {
        return phase.isHandingOver() && clients.stream().allMatch(client -> client.isLate);
    }

    private boolean mayLeave(Client client, long now) {
        long waited = Math.min(phase.sinceHandover(now), now - client.stageStartedAt);
        if (client.recovering) {
            return waited >= TIMEOUT;
        }
        return waited >= (client.isReadOnly() ? READER_HANDOVER_TIMEOUT : HANDOVER_TIMEOUT)
                || (!client.awaitsOwnReply() && client.requests().stream().noneMatch(this::needsProxy));
    }

    /** Returns false if the request is in the master, and any reply to it may go to the client unchanged. */
    private boolean needsProxy(Request request) {
        return !request.isInFlight()
                || commands.isQuerying(request)
                || locks.needsNewLock(request)
                || (request.slot().isPresent() && !request.isFinal());
    }

    private void handOver(Client client, long now) {
        // Only a timeout leaves delayed requests. The client would wait for them for ever.
        client.requests().stream()
                .filter(request -> !request.isInFlight())
                .forEach(request -> request.send(request.packet()));
        late.remove(client.session());
        remove(client, now);
        client.endpoint().handOver();
    }

    /** Sets the current {@link RegistrationPacer#turn}; empty while registration is not paced. */
    public void updatePacing(OptionalLong turn) {
        scheduler.updatePacing(turn);
    }

    /** Returns the input of {@link RegistrationPacer}. */
    public RegistrationPacer.Demand demand(long now) {
        return new RegistrationPacer.Demand(lastRequestAt, now - fullSpeedUntil < 0);
    }

    /** Returns the approximate memory that the policy holds for a connection, in bytes. */
    public int retainedBytes(Client client) {
        return client.requestBytes() + caches.retainedBytes(client);
    }

    /** Returns the number of requests that are currently delayed in the proxy. */
    public int delayedRequests() {
        return scheduler.delayedRequests();
    }

    /** Returns the total number of requests that have been delayed or retried. */
    public long delayedTotal() {
        return scheduler.delayedTotal();
    }

    /** Returns the total number of connections that the policy has kept for some time. */
    public long registeredTotal() {
        return registeredTotal;
    }

    /** Returns the number of resent CREATE requests that got their recorded reply. */
    public int resolvedCreates() {
        return resent.replayedCreates();
    }

    /** Returns the number of resent requests of any type that got the reply which the previous master had recorded. */
    public int replayedReplies() {
        return resent.replayed();
    }

    /**
     * Returns whether the session is treated as read-only. A session that the new master has created is writable only
     * if the proxy has seen that in the master's reply. A client could otherwise hide that it is read-only, for example
     * by disconnecting before the reply arrives.
     */
    private boolean isReadOnly(long session) {
        return readOnlyBySession.getOrDefault(
                session, inherited.readOnlySessions().contains(session) || inherited.isNewSession(session));
    }

    private void track(Request request, long now) throws ProtocolException {
        // A mount with the option mfstimeout abandons a request that times out and reuses its id.
        request.client().request(request.id()).ifPresent(previous -> forget(previous, now));
        request.client().add(request);
        lastRequestAt = OptionalLong.of(now);
    }

    /**
     * Classifies a request. Two kinds are forwarded without interpretation. A malformed request may be valid for a
     * later version of the master. A modifying request of a read-only session will be refused by the master, and must
     * not delay other sessions.
     */
    private Request interpret(Client client, Packet packet, long now) {
        if (!Messages.isWellFormed(packet) || (client.isReadOnly() && Messages.needsWriteAccess(packet.type()))) {
            return Request.opaque(client, packet, now);
        }
        long session = client.session();
        Optional<Slot> slot = locks.slotOf(session, packet);
        boolean catchingUp = locks.arrived(session, packet, client.recovering, now)
                || (packet.type() == Messages.WRITE_CHUNK
                        && (sessions.isCatchingUp(session, now) || bufferedWrites.awaitsRetry(Messages.inode(packet))));
        return new Request(client, packet, packet.type(), slot, catchingUp, now);
    }

    private void noteArrival(Request request) {
        commands.requested(request);
        locks.requested(request);
        restored.requested(request);
        if (request.type() == Messages.WRITE_CHUNK) {
            trackBufferedWrite(request, request.slot().orElseThrow());
        } else if (request.catchingUp()) {
            trackBufferedWrite(request, Messages.endedSlot(request.packet()));
        }
    }

    /** If the master knows a file's reservations, its appenders keep writing, and would only prolong the recovery. */
    private void trackBufferedWrite(Request request, Slot slot) {
        if (!request.catchingUp() || !scheduler.hasAllReservations(slot.inode())) {
            bufferedWrites.requested(request.session(), slot, request.catchingUp(), request.arrivedAt());
        }
    }

    private void onReply(Request request, Packet reply, long now) {
        request.answered();
        caches.answered(request, reply);
        if (commands.isQuerying(request)) {
            commands.onQueryReply(request, reply);
            if (!request.isInFlight()) {
                scheduler.retryLater(request, reply, now);
            }
        } else if (locks.isForLateEnd(request, reply)) {
            switch (locks.continueLateEnd(request, reply)) {
                case CONTINUED -> {}
                case REFUSED -> scheduler.retryLater(request, reply, now);
                case FAILED -> failEnd(request, now);
            }
        } else if (request.type() == Request.OPAQUE || reply.type() != request.type() + 1) {
            forget(request, now);
            request.client().toClient(reply);
        } else if (request.type() == Messages.WRITE_CHUNK_END) {
            onWriteEnded(request, reply, now);
        } else if (request.slot().isPresent()) {
            onChunkReply(request, request.slot().get(), revokeIfOvertaken(request, reply), now);
        } else if (resent.discardsReply(request, reply, now)) {
            scheduler.requeue(request);
        } else if (request.type() == Messages.LOOKUP) {
            deliver(request, Messages.withoutUnregisteredChunk(reply));
        } else {
            deliver(request, reply);
        }
    }

    private void failEnd(Request end, long now) {
        forget(end, now);
        end.client().toClient(Messages.error(end.type(), end.id(), Messages.EIO));
    }

    /**
     * Returns whether another mount has appended while a write with older data was in progress. The proxy cannot delay
     * the appends of a mount that it has handed over.
     */
    private boolean isOvertakenMeanwhile(Request write, Slot slot) {
        return phase.isHandingOver()
                && scheduler.overtaken.isOvertaken(write.session(), slot.inode())
                && bufferedWrites.hasWrite(write.session(), slot);
    }

    /** Returns the reply, unless it grants a lock to an overtaken write. That lock is released again. */
    private Packet revokeIfOvertaken(Request request, Packet reply) {
        Slot slot = request.slot().orElseThrow();
        long granted = request.type() == Messages.WRITE_CHUNK ? Messages.grantedChunk(reply) : 0;
        if (granted == 0 || !isOvertakenMeanwhile(request, slot)) {
            return reply;
        }
        request.client().toMaster(Messages.unlock(Client.UNLOCK_ID, granted));
        return failOvertaken(request);
    }

    private void onChunkReply(Request request, Slot slot, Packet reply, long now) {
        long granted = request.type() == Messages.WRITE_CHUNK ? Messages.grantedChunk(reply) : 0;
        locks.answered(request, granted, now);
        boolean premature = Messages.isPremature(reply);
        boolean querying = premature && commands.startsQuery(request, reply, now);
        if (premature && !request.isFinal()) {
            // MooseFS 4 has now asked the chunkservers to register this chunk first (MATOCS_REGISTER_FIRST).
            scheduler.retryLater(request, reply, now);
        } else if (!querying) {
            commands.answered(request, reply);
            if (granted != 0) {
                bufferedWrites.granted(request.session(), slot, now);
            } else if (request.type() == Messages.WRITE_CHUNK && Messages.isRetriedByClient(reply)) {
                bufferedWrites.refused(request.session(), slot, now);
            } else if (request.type() == Messages.WRITE_CHUNK) {
                bufferedWrites.ended(request.session(), slot, now);
            }
            deliver(request, caches.adaptChunkReply(request, reply));
        }
        if (granted == 0) {
            scheduler.forwardDelayed(slot, now);
        }
    }

    private void onWriteEnded(Request end, Packet reply, long now) {
        boolean overtaken = isOvertakenMeanwhile(end, Messages.endedSlot(end.packet()));
        Optional<Slot> held = locks.ended(end, reply);
        // The master grants the lock to a waiting request before it sends this reply, so another session may hold it.
        if (held.isPresent() || phase.isHandingOver()) {
            bufferedWrites.ended(end, held.orElse(Messages.endedSlot(end.packet())), now);
        }
        if (Messages.status(reply) == Messages.OK) {
            sessions.endedAWrite(end.session());
        }
        forget(end, now);
        end.client().toClient(overtaken ? failOvertaken(end) : reply);
        held.or(() -> end.slot()).ifPresent(slot -> scheduler.forwardDelayed(slot, now));
    }

    private static void deliver(Request request, Packet reply) {
        request.client().remove(request);
        request.client().toClient(reply);
    }

    /** Removes a request and unblocks the requests that it was excluding. */
    private void forget(Request request, long now) {
        request.client().remove(request);
        scheduler.remove(request);
        commands.remove(request);
        locks.remove(request, now);
        if (request.type() == Messages.WRITE_CHUNK) {
            bufferedWrites.ended(request.session(), request.slot().orElseThrow(), now);
        } else if (request.type() == Messages.WRITE_CHUNK_END && request.catchingUp()) {
            bufferedWrites.ended(request, Messages.endedSlot(request.packet()), now);
        }
    }

}
