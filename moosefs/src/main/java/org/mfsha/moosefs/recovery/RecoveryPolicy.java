package org.mfsha.moosefs.recovery;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.PreviousMaster.Evidence;
import org.mfsha.moosefs.recovery.appends.AppendRisks;
import org.mfsha.moosefs.recovery.appends.Appends;
import org.mfsha.moosefs.recovery.caches.Caches;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.clients.Clients;
import org.mfsha.moosefs.recovery.clients.Phase;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.clients.Sessions;
import org.mfsha.moosefs.recovery.clients.Suspension;
import org.mfsha.moosefs.recovery.clients.Wait;
import org.mfsha.moosefs.recovery.commands.ChunkCommands;
import org.mfsha.moosefs.recovery.handover.Handover;
import org.mfsha.moosefs.recovery.late.LateMounts;
import org.mfsha.moosefs.recovery.locks.ChunkLocks;
import org.mfsha.moosefs.recovery.protocol.ClientSession;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;
import org.mfsha.moosefs.recovery.registration.Registration;
import org.mfsha.moosefs.recovery.registration.RegistrationPacer;
import org.mfsha.moosefs.recovery.registration.UnregisteredChunks;
import org.mfsha.moosefs.recovery.resends.ResendReport;
import org.mfsha.moosefs.recovery.resends.Resends;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.ProtocolException;

/**
 * Passes each event of a recovery to the protections, and combines their decisions. It has no rule of its own, apart
 * from the order in which it calls them. Each protection has a package, and a section in docs/internals/recovery.md.
 *
 * <p>{@link #onRequest} lists the protections that answer a request themselves, {@link #waitOf} those that delay it,
 * {@link #forward} those that change it, and {@link #onReply} those that retry or correct its reply. Everything else
 * passes unchanged. A delayed request delays no other, unless {@link Caches} must keep its mount from reading old data.
 * Each request gets exactly one reply, and is repeated only after the master has refused it, or if it changes nothing.
 *
 * <p>Clients are not trusted. A read-only session never delays a write, and no session can prolong the recovery beyond
 * the timeouts of the {@link Handover}.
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

    /** Must be well below the 0.5 s for which {@link Appends} waits for a further write. Each tick may renew that. */
    private static final Duration MAX_TICK = Duration.ofMillis(200);

    /** The number of connections, sessions, locks and requests that ticks visit in the time of one {@link #TICK}. */
    private static final int VISITS_PER_TICK = 250;

    private final InheritedState inherited;
    private final Phase phase;
    private final Clients clients;
    private final Sessions sessions;
    private final RequestScheduler scheduler = new RequestScheduler(this::decide, this::forward);

    // The protections, in the order of their sections in docs/internals/recovery.md.
    private final UnregisteredChunks registration;
    private final Caches caches;
    private final Appends appends;
    private final ChunkLocks locks;
    private final Resends resends;
    private final ChunkCommands commands;
    private final Handover handover;
    private final LateMounts late;

    /** Creates the policy. Call this when the master starts listening. */
    public RecoveryPolicy(PreviousMaster previous, long now) {
        boolean complete = previous.evidence().contains(Evidence.CHANGELOG_COMPLETE);
        boolean delivered = previous.evidence().contains(Evidence.REPLIES_DELIVERED);
        inherited = previous.inherited();
        phase = new Phase(now);
        clients = new Clients(inherited);
        sessions = new Sessions(previous.outage(), now);
        late = new LateMounts(inherited, previous.mounts().disconnectedFor(), sessions, phase);
        locks = new ChunkLocks(inherited, complete, sessions, phase, now);
        registration = new UnregisteredChunks(phase, now);
        caches = new Caches(inherited, previous.withKnownReservations(), sessions, locks, late, phase);
        appends = new Appends(
                inherited, previous.withKnownReservations(), previous.restored(), sessions, locks, late, phase, now);
        resends = new Resends(inherited.changes(), previous.absent().unrecorded(), delivered, sessions, phase);
        commands = new ChunkCommands(inherited, previous.chunks(), complete, locks, phase, now);
        handover = new Handover(inherited, resends.senders(), TIMEOUT, clients, sessions, late, phase, now);
        previous.departed().forEach((session, time) -> sessions.departed(session, now - time.toNanos()));
        previous.absent().mounts().forEach(mount -> inherit(mount, previous, now));
        previous.mounts().unmounted().forEach(session -> mountEnded(session, now));
    }

    private void inherit(AbsentMounts.Mount mount, PreviousMaster previous, long now) {
        long session = mount.session();
        sessions.absentSince(
                session, now - mount.absentFor().plus(previous.outage()).toNanos());
        appends.inherit(session, mount.overtakenFiles());
        resends.inherit(session, mount.recorded(), previous.isStillAbsent(session));
        late.inherit(session);
    }

    /**
     * Adds a connection whose client has just received the reply to its registration. The result identifies it in the
     * other calls. If the policy does not need the connection, it hands it over within this call.
     */
    public Client open(Client.Endpoint endpoint, ClientSession accepted, long now) {
        long session = accepted.id();
        Client client = clients.create(endpoint, accepted);
        boolean followsReload = caches.mayFollowReload(accepted);
        if (!needsLoan(session) && !followsReload) {
            endpoint.handOver();
            return client;
        }
        clients.add(client);
        handover.connected(session);
        late.add(client, now);
        caches.add(client, now);
        if (!needsLoan(session)) {
            client.limitToInvalidations();
            appends.forget(session);
            resends.forget(session);
        } else if (accepted.isReconnection() || handover.isAwaited(session) || late.contains(session)) {
            // A mount whose address or exports have changed registers anew and keeps its session (mastercomm.c).
            client.isolate(() -> resume(client, now));
        }
        if (followsReload) {
            client.isolate(() -> caches.resumedAfterReload(client, now));
        }
        return client;
    }

    /**
     * Records that the master reloads its settings at about the given time. If the exports have changed, it disconnects
     * all mounts (matoclserv.c, matoclserv_reload_sessions; 3.0.117 and 4.59.2). Those that return first then change
     * files of which the others get no notification.
     */
    public void reloading(long time) {
        caches.reloading(time);
    }

    private void resume(Client client, long now) {
        long session = client.session();
        client.resume();
        late.resumed(client, now);
        appends.resumed(session);
        if (late.hasGivenUp(session, now)) {
            appends.forget(session);
            resends.forget(session);
        }
        sessions.reconnected(session, now);
        resends.resumed(client, now);
        caches.resumed(client, now);
    }

    /**
     * Removes a connection that has ended before its handover, with its requests. Its session keeps its chunk locks, as
     * it does in the master.
     */
    public void close(Client client, long now) {
        long session = client.session();
        if (clients.countOf(session) == 1
                && sessions.isConnected(session)
                && (sessions.isCatchingUp(session, now) || appends.hasWritesOf(session))) {
            sessions.disconnected(session, client.hasResentWrite(), now);
        }
        remove(client, now);
    }

    private void remove(Client client, long now) {
        clients.remove(client);
        client.requests().forEach(request -> client.isolate(() -> forget(request, now)));
        caches.remove(client);
        appends.remove(client);
        locks.remove(client);
        resends.remove(client);
        late.remove(client);
    }

    /**
     * Ends all waits for a mount that can send nothing more, to the master or to a chunkserver. It has unmounted, or
     * its host has rebooted or is known to be off. The removal of a session does not prove that, because a mount that
     * was only cut off continues with a new session (mastercomm.c, fs_reconnect; 3.0.117 and 4.59.2).
     */
    public void mountEnded(long session, long now) {
        sessions.closed(session, now);
        locks.unmounted(session);
        late.forget(session);
    }

    /**
     * Ends the waits of appends and truncations for a mount whose host does not respond, unless it has reconnected. The
     * host may only be cut off, so the mount keeps its locks, and gets the protections of a late mount when it returns.
     */
    public void hostIsSilent(long session) {
        sessions.hostIsSilent(session);
        if (sessions.isUnreachable(session)) {
            late.inherit(session);
        }
    }

    /**
     * Handles a message from the client.
     *
     * @throws ProtocolException if the client has too many unanswered requests; the caller must close the connection
     */
    public void onRequest(Client client, Packet packet, long now) throws ProtocolException {
        long session = client.session();
        if (!Messages.expectsReply(packet.type(), Messages.id(packet))) {
            if (Client.closesSession(packet)) {
                mountEnded(session, now);
            }
            client.endpoint().toMaster(packet);
            return;
        }
        Optional<Packet> answer = client.needsOnlyInvalidations()
                ? Optional.empty()
                : resends.answer(client, packet, now).or(() -> commands.refusal(session, packet));
        if (answer.isPresent()) {
            client.toClient(answer.get());
            return;
        }
        Request request = interpret(client, packet, now);
        Optional<Packet> refusal = appends.refusal(request, now);
        if (refusal.isPresent()) {
            client.toClient(refusal.get());
            return;
        }
        track(request, now);
        commands.requested(request);
        locks.requested(request);
        appends.requested(request);
        scheduler.submit(request, now);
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
            request.forwarded(registration.areRepliesFinal(), now);
        }
    }

    /**
     * Classifies a request. Three kinds are forwarded without interpretation. A malformed request may be valid for a
     * later version of the master. A modifying request of a read-only session will be refused by the master, and must
     * not delay other sessions. For the third, see {@link Client#needsOnlyInvalidations}.
     */
    private Request interpret(Client client, Packet packet, long now) {
        boolean passesChanges = client.isReadOnly() || client.needsOnlyInvalidations();
        if (!Messages.isWellFormed(packet) || (passesChanges && Messages.needsWriteAccess(packet.type()))) {
            return Request.opaque(client, packet, now);
        }
        long session = client.session();
        boolean catchingUp = locks.arrived(session, packet, late.isRecovering(client), now)
                || appends.mayHaveOlderData(session, packet, now);
        return new Request(client, packet, packet.type(), locks.slotOf(session, packet), catchingUp, now);
    }

    private void track(Request request, long now) throws ProtocolException {
        // A mount with the option mfstimeout abandons a request that times out and reuses its id.
        request.client().request(request.id()).ifPresent(previous -> forget(previous, now));
        request.client().add(request);
        registration.requested(now);
    }

    /** Returns the kind of wait in the proxy that the protections need for the request. */
    private Wait decide(Request request, long now) {
        Wait wait = waitOf(request, now);
        caches.waits(request, wait, now);
        return wait;
    }

    private Wait waitOf(Request request, long now) {
        if (registration.delaysRetry(request, now)) {
            return Wait.FOR_CHUNK;
        }
        if (caches.delaysLock(request, now)) {
            return Wait.ORDINARY;
        }
        boolean added = caches.delaysTruncation(request, now)
                || registration.delays(request, now)
                || appends.delays(request, now)
                || resends.delays(request, now)
                || commands.delays(request);
        Wait wait = added ? Wait.ADDED : locks.waitOf(request, now);
        return wait == Wait.NONE && !appends.mayAwait(request) && caches.awaitsReaders(request, now)
                ? Wait.FOR_READERS
                : wait;
    }

    /** Sends a request to the master, with the changes that the protections need, or delivers its held reply. */
    private void forward(Request request, long now) {
        if (request.heldReply().isPresent()) {
            deliver(request, request.heldReply().get(), now);
            return;
        }
        request.forwarded(registration.areRepliesFinal(), now);
        if (locks.needsNewLock(request)) {
            request.send(locks.forwardForNewLock(request));
            return;
        }
        Packet message = locks.forward(request, now);
        message = registration.adaptRequest(request, message);
        message = caches.adaptRequest(request, message);
        appends.forwarded(request, now);
        request.send(message);
    }

    /** Handles a message from the master. */
    public void onReply(Client client, Packet reply, long now) {
        client.received(reply);
        if (!appends.consumes(reply) && !caches.consumes(client, reply, now)) {
            locks.translate(client, reply).ifPresent(message -> dispatch(client, message, now));
        }
    }

    /** Records that a message from the master that was too long to buffer has been forwarded completely. */
    public void onLongReply(Client client, int id, long now) {
        client.request(id).filter(Request::isInFlight).ifPresent(request -> forget(request, now));
    }

    private void dispatch(Client client, Packet reply, long now) {
        int id = Messages.id(reply);
        Optional<Request> request = client.request(id).filter(Request::isInFlight);
        if (id == Client.UNLOCK_ID) {
            locks.onUnlockReply(client, reply, slot -> scheduler.forwardDelayed(slot, now));
        } else if (request.isPresent()) {
            onAnswer(request.get(), reply, now);
        } else {
            client.toClient(reply);
        }
    }

    private void onAnswer(Request request, Packet reply, long now) {
        request.answered();
        caches.answered(request, reply);
        if (commands.isQuerying(request)) {
            commands.onQueryReply(request, reply);
            if (!request.isInFlight()) {
                retryLater(request, reply, now);
            }
        } else if (locks.isForLateEnd(request, reply)) {
            switch (locks.continueLateEnd(request, reply)) {
                case CONTINUED -> {}
                case REFUSED -> retryLater(request, reply, now);
                case FAILED -> finish(request, Messages.error(request.type(), request.id(), Messages.EIO), now);
            }
        } else if (request.type() == Request.OPAQUE || reply.type() != request.type() + 1) {
            finish(request, reply, now);
        } else if (request.type() == Messages.WRITE_CHUNK_END) {
            onWriteEnded(request, reply, now);
        } else if (request.slot().isPresent()) {
            onChunkReply(request, appends.revokeIfOvertaken(request, reply), now);
        } else if (resends.discardsReply(request, reply, now)) {
            scheduler.requeue(request);
        } else if (Messages.status(reply) == Messages.OK && caches.delaysLock(request, now)) {
            request.hold(reply);
            scheduler.delay(request);
        } else {
            deliver(request, caches.adaptReply(request, registration.adaptReply(request, reply), now), now);
        }
    }

    private void onChunkReply(Request request, Packet reply, long now) {
        long granted = request.grantedChunk(reply);
        locks.answered(request, granted, now);
        boolean premature = Messages.isPremature(reply);
        boolean querying = premature && commands.startsQuery(request, reply, now);
        if (premature && registration.mayRetry(request)) {
            // MooseFS 4 has now asked the chunkservers to register this chunk first (MATOCS_REGISTER_FIRST).
            retryLater(request, reply, now);
        } else if (!querying) {
            commands.answered(request, reply);
            appends.answered(request, reply, now);
            deliver(request, caches.adaptChunkReply(request, reply), now);
        }
        if (granted == 0) {
            scheduler.forwardDelayed(request.slot().orElseThrow(), now);
        }
    }

    private void onWriteEnded(Request end, Packet reply, long now) {
        Optional<Slot> held = locks.ended(end, reply);
        finish(end, appends.ended(end, held, reply, now), now);
        held.or(end::slot).ifPresent(slot -> scheduler.forwardDelayed(slot, now));
    }

    private void retryLater(Request request, Packet reply, long now) {
        registration.refused(request, reply, now);
        caches.waits(request, Wait.FOR_CHUNK, now);
        scheduler.delay(request);
    }

    /** Sends a reply that the protections have seen. What it has granted, such as a lock, stays in their tables. */
    private void deliver(Request request, Packet reply, long now) {
        request.client().remove(request);
        registration.remove(request);
        caches.remove(request, now);
        request.client().toClient(reply);
    }

    /** Sends a reply after which the request holds nothing. */
    private void finish(Request request, Packet reply, long now) {
        forget(request, now);
        request.client().toClient(reply);
    }

    /** Removes a request and unblocks the requests that it was excluding. */
    private void forget(Request request, long now) {
        request.client().remove(request);
        scheduler.remove(request);
        registration.remove(request);
        caches.remove(request, now);
        commands.remove(request);
        locks.remove(request, now);
        appends.remove(request, now);
    }

    /**
     * Applies timeouts and the latest registration progress, and forwards the requests that need not wait any longer.
     */
    public void tick(Registration.Progress progress, long now) {
        registration.update(progress, scheduler.delayed(), now);
        appends.stalled(scheduler.delayed().stream().filter(registration::awaitsChunkserver), now);
        handover.update(progress, now);
        caches.expire();
        appends.expire(now);
        locks.expire(now);
        clients.all().forEach(client -> client.isolate(() -> advanceRecovery(client, now)));
        scheduler.forwardDelayed(now);
        locks.resolve(progress, clients.all(), now);
        if (phase.isHandingOver()) {
            late.expire(now);
            List.copyOf(clients.all()).forEach(client -> client.isolate(() -> handOverIfDone(client, now)));
        }
    }

    private void advanceRecovery(Client client, long now) {
        caches.offerInvalidations(client, now);
        if (late.isRecovering(client)
                && caches.isCurrent(client, now)
                && late.hasResentAll(client, now)
                && !appends.awaitsWritesOf(client.session())) {
            late.recovered(client, now);
        }
    }

    /** Returns the time until the next tick. It grows with a tick's work, so that ticks take a fixed share of time. */
    public Duration tickInterval() {
        int inheritedVisits = phase.isHandingOver()
                ? 0
                : inherited.readers().size() + inherited.writes().size();
        int visits = clients.all().size() + inheritedVisits + delayedRequests();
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
        Suspension step = phase.suspended(suspension, now);
        sessions.suspended(step);
        appends.suspended(step);
        handover.suspended(step);
    }

    /**
     * Returns whether the handover may start. That is the case when the master would reply correctly to every
     * connected client, or when {@link #TIMEOUT} has passed since the end of registration.
     */
    public boolean isRecovered(long now) {
        return registration.isSettled() && (handover.isOverdue(now) || !awaitsClients(now));
    }

    private boolean awaitsClients(long now) {
        return appends.delaysHandover(now)
                || locks.delaysHandover(scheduler.delayed())
                || commands.delaysHandover(now)
                || handover.awaitsMounts(now);
    }

    /** Describes the events other than chunk registration for which the proxy is still waiting. */
    public Stream<String> pendingWork(long now) {
        if (phase.isHandingOver()) {
            return handover.pendingWork(now);
        }
        return Stream.of(
                        handover.pendingWork(now),
                        locks.pendingWork(now),
                        appends.pendingWork(now),
                        commands.pendingWork(now))
                .flatMap(events -> events);
    }

    /** Makes the following ticks hand each client over as soon as no rule needs to see its messages. */
    public void startHandover(long now) {
        phase.startHandover(now);
        appends.handoverStarted();
        late.handoverStarted();
    }

    /** Returns whether {@link #startHandover} has been called. */
    public boolean isHandingOver() {
        return phase.isHandingOver();
    }

    /** Returns whether the handover has started, and only mounts that had not been recovered by then are left. */
    public boolean isHandedOver() {
        return phase.isHandingOver() && late.areAllConnectionsLate();
    }

    private void handOverIfDone(Client client, long now) {
        if (!handover.mayLeave(client, caches.isCurrent(client, now), this::needsProxy, now)) {
            return;
        }
        caches.leaving(client, now);
        // Only a timeout leaves delayed requests. The client would wait for them for ever.
        client.requests().stream()
                .filter(request -> !request.isInFlight())
                .forEach(request ->
                        request.heldReply().ifPresentOrElse(client::toClient, () -> request.send(request.packet())));
        late.forget(client.session());
        remove(client, now);
        client.endpoint().handOver();
    }

    /** Returns false if the request is in the master, and any reply to it may go to the client unchanged. */
    private boolean needsProxy(Request request) {
        return !request.isInFlight()
                || registration.mayRetry(request)
                || locks.needsNewLock(request)
                || commands.isQuerying(request);
    }

    /** Returns whether the proxy needs to see new connections. */
    public boolean needsLoans() {
        return !phase.isHandingOver() || !late.isEmpty() || caches.hasReloaded();
    }

    /** Returns whether a new connection of this session needs the protections against a takeover. */
    public boolean needsLoan(long session) {
        return !phase.isHandingOver() || late.contains(session);
    }

    /**
     * Returns the sessions that may have buffered appends whose offsets this master does not know. Valid once
     * {@link #isRecovered}. While there are any, the caller must report all appends to {@link #appended}.
     */
    public Set<Long> sessionsWithUnknownReservations(long now) {
        return late.sessions()
                .filter(session -> appends.hasUnknownReservations(session, now))
                .collect(Collectors.toUnmodifiableSet());
    }

    /**
     * Records that the master has reserved an offset for an append after {@link #startHandover}. The caller must report
     * it before any reply that the master has sent later.
     */
    public void appended(long appender, long inode, long now) {
        appends.appended(appender, inode, now);
    }

    /**
     * Returns what the next leader must know about the mounts that are absent, or behind with their invalidations. The
     * list ends before the mount whose overtaken files would exceed {@link AbsentMounts#MAX_FILES}.
     */
    public AbsentMounts absentMounts(long now) {
        List<AbsentMounts.Mount> mounts = new ArrayList<>();
        int room = AbsentMounts.MAX_FILES;
        for (long session : Stream.concat(late.overdue(now), sessionsWithOldData(now))
                .distinct()
                .toList()) {
            Set<Long> files = Stream.concat(appends.overtakenFilesOf(session), commands.undoneFilesOf(session))
                    .collect(Collectors.toSet());
            room -= files.size();
            if (room < 0) {
                break;
            }
            mounts.add(new AbsentMounts.Mount(
                    session,
                    Duration.ofNanos(sessions.backoff(session, now)),
                    resends.recordedOf(session),
                    appends.hasUnknownReservations(session, now),
                    files));
        }
        return mounts.isEmpty() ? AbsentMounts.NONE : new AbsentMounts(mounts, resends.unrecorded());
    }

    /** The next leader's list of recent writes may not reach back to what these mounts have yet to apply. */
    private Stream<Long> sessionsWithOldData(long now) {
        return sessions.haveHadTimeToReconnect(now)
                ? clients.all().stream()
                        .filter(client -> !caches.isCurrent(client, now))
                        .map(Client::session)
                : Stream.empty();
    }

    /**
     * Returns the time that the next leader must add to the length of the outage if this master fails now. A client
     * sleeps longer after each failed attempt. A request that is still unanswered from the previous outage will
     * therefore be resent later than the next outage alone would suggest.
     */
    public Duration unresolvedOutage(long now) {
        return handover.unresolvedOutage(now);
    }

    /** Returns the possibly resent requests that have failed so far, and the absent sessions that may send more. */
    public ResendReport resendReport(long now) {
        return resends.report(now);
    }

    /** Returns the appends that timeouts have put at risk so far. */
    public AppendRisks appendRisks(long now) {
        return appends.risks(now);
    }

    /** Sets the current {@link RegistrationPacer#turn}; empty while registration is not paced. */
    public void updatePacing(OptionalLong turn) {
        registration.updatePacing(turn);
    }

    /** Returns the input of {@link RegistrationPacer}. */
    public RegistrationPacer.Demand demand(long now) {
        return registration.demand(now);
    }

    /** Returns the approximate memory that the policy holds for a connection, in bytes. */
    public int retainedBytes(Client client) {
        return client.requestBytes() + caches.retainedBytes(client);
    }

    /** Returns the number of requests that are currently delayed in the proxy. */
    public int delayedRequests() {
        return scheduler.delayed().size();
    }

    /** Returns the total number of requests that have been delayed or retried. */
    public long delayedTotal() {
        return scheduler.delayedTotal();
    }

    /**
     * Returns the longest time for which a request has been delayed or retried, rounded down to a tick. An
     * {@linkplain Wait#ORDINARY ordinary} wait does not count: a buffered write can wait a minute for another mount's.
     */
    public Duration longestDelay() {
        return Duration.ofNanos(scheduler.longestDelayNanos());
    }

    /** Returns the total number of connections that the policy has kept for some time. */
    public long registeredTotal() {
        return clients.addedTotal();
    }

    /** Returns the number of resent CREATE requests that got their recorded reply. */
    public int resolvedCreates() {
        return resends.replayedCreates();
    }

    /** Returns the number of resent requests of any type that got the reply which the previous master had recorded. */
    public int replayedReplies() {
        return resends.replayed();
    }
}
