package org.mfsha.moosefs.recovery;

import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import org.mfsha.moosefs.recovery.Messages.Slot;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.moosefs.wire.Packet;

/**
 * Forwards each request to the master or delays it, on behalf of {@link RecoveryPolicy}. {@link #admits} lists the
 * requests that are delayed. A delayed request never delays another one.
 */
final class RequestScheduler {
    /** A CHECK changes nothing, and an operator needs it to investigate a slow registration. */
    private static final long CHECK_TIMEOUT = Duration.ofMinutes(1).toNanos();

    /**
     * The maximum number of appends of one mount that wait for an absent mount. Each occupies one of the mount's ten
     * threads (libfuse 3.12 and later, fuse_loop_mt.c), and its other operations need the rest.
     */
    static final int MAX_WAITING_APPENDS = 7;

    /** Bounds the work for one reply. Further requests that wait for its chunk are left to the next tick. */
    private static final int MAX_WOKEN = 32;

    /** The conditions of a session for which requests for its open files may have to wait. */
    private enum Opener {
        NOT_CARRIED_OVER,
        PENDING,
        PENDING_AND_PRESENT,
        PENDING_AND_AWAITED
    }

    final OvertakenWrites overtaken;

    private final InheritedState inherited;
    private final long startedAt;
    private final Sessions sessions;
    private final ChunkLocks locks;
    private final BufferedWrites bufferedWrites;
    private final Caches caches;
    private final Resends resent;
    private final ChunkCommands commands;
    private final Set<Request> delayed = new LinkedHashSet<>();

    /** The delayed requests by chunk. */
    private final Map<Slot, Set<Request>> contended = new HashMap<>();

    private final BlockedFiles<Opener> blocked = new BlockedFiles<>();
    private final Map<Long, AppendRisks.File> filesAtRisk = new LinkedHashMap<>();
    private Registration.Progress registration = Registration.Progress.NONE;
    private long delayedTotal;

    private OptionalLong pacingTurn = OptionalLong.empty();
    private Set<Long> carriedOver = Set.of();

    RequestScheduler(
            InheritedState inherited,
            Sessions sessions,
            ChunkLocks locks,
            BufferedWrites bufferedWrites,
            Caches caches,
            Resends resent,
            ChunkCommands commands,
            long now) {
        this.inherited = inherited;
        this.startedAt = now;
        this.sessions = sessions;
        this.locks = locks;
        this.bufferedWrites = bufferedWrites;
        this.caches = caches;
        this.resent = resent;
        this.commands = commands;
        this.overtaken = new OvertakenWrites(inherited, sessions, locks, now);
    }

    /** Forwards a new request, or delays it if it has to wait. */
    void submit(Request request, long now) {
        if (admits(request, now)) {
            forward(request, now);
        } else {
            delay(request);
        }
    }

    /** Schedules the retry of a request whose reply is wrong only because chunks are not registered yet. */
    void retryLater(Request request, Packet reply, long now) {
        request.attempts.refused(Messages.status(reply), registration, pacingTurn, now);
        delay(request);
    }

    void updatePacing(OptionalLong turn) {
        pacingTurn = turn;
    }

    /** Queues a request whose reply the proxy has discarded. It does not count towards {@link #delayedTotal}. */
    void requeue(Request request) {
        delayed.add(request);
        request.slot().ifPresent(slot ->
                contended.computeIfAbsent(slot, _ -> new LinkedHashSet<>()).add(request));
    }

    void remove(Request request) {
        dequeue(request);
    }

    private void dequeue(Request request) {
        if (delayed.remove(request) && request.slot().isPresent()) {
            contended.computeIfPresent(
                    request.slot().get(), (_, waiting) -> waiting.remove(request) && waiting.isEmpty() ? null : waiting);
        }
    }

    /** Applies the latest registration progress. A newly connected chunkserver resets the backoff of all requests. */
    void updateRegistration(Registration.Progress progress, long now) {
        if (progress.chunkserversConnected() > registration.chunkserversConnected()) {
            delayed.forEach(request -> request.attempts.resetBackoff());
        }
        registration = progress;
        noteStalledSessions(now);
    }

    Registration.Progress registration() {
        return registration;
    }

    Collection<Request> delayed() {
        return Collections.unmodifiableSet(delayed);
    }

    int delayedRequests() {
        return delayed.size();
    }

    /** Returns whether only the end of registration can help a delayed request. */
    boolean awaitsRegistration() {
        return delayed.stream()
                .anyMatch(request -> request.attempts.awaitsRegistration()
                        || request.type() == Messages.REPAIR
                        || request.type() == Messages.CHECK);
    }

    long delayedTotal() {
        return delayedTotal;
    }

    private void noteStalledSessions(long now) {
        delayed.stream()
                .filter(request -> request.type() == Messages.WRITE_CHUNK
                        && request.catchingUp()
                        && (request.attempts.wasRefused() || !registration.writable()))
                .collect(Collectors.groupingBy(Request::session, Collectors.counting()))
                .forEach((session, writes) -> sessions.stalled(
                        session, writes >= MooseConstants.MANY_WRITE_WORKERS, now + BufferedWrites.FOLLOW_UP_WINDOW));
    }

    private boolean admits(Request request, long now) {
        if (!request.attempts.isDue(pacingTurn, now) || caches.delays(request, now)) {
            return false;
        }
        boolean ready = switch (request.type()) {
            // Only the connected chunkservers get a new chunk or a new version, and the reply is a success.
            case Messages.WRITE_CHUNK -> registration.writable();
            case Messages.WRITE_CHUNK_END -> !commands.delays(request);
            case Messages.TRUNCATE ->
                Messages.reservesAppend(request.packet())
                        ? admitsAppend(request, now)
                        : request.slot().isEmpty() || registration.writable();
            case Messages.LOOKUP, Messages.TRASH_LOOKUP -> !resent.delays(request, now);
            // Reports a full file system until the space of all chunkservers has been added up.
            case Messages.STATFS -> registration.spaceKnown() && !resent.delays(request, now);
            // REPAIR erases unregistered chunks or accepts an outdated copy; CHECK reports them as missing.
            case Messages.REPAIR -> registration.finished();
            case Messages.CHECK -> registration.finished() || hasAllCopies() || now - startedAt >= CHECK_TIMEOUT;
            default -> true;
        };
        return ready && !locks.delays(request, now);
    }

    private boolean hasAllCopies() {
        return registration.copiesExpected() > 0 && registration.copiesRegistered() == registration.copiesExpected();
    }

    private boolean hasOpener(long inode, Opener condition, long now) {
        return blocked.isBlocked(
                inode, condition, inherited.openers(inode), session -> blocks(session, inode, condition, now));
    }

    private boolean blocks(long session, long inode, Opener condition, long now) {
        return switch (condition) {
            case NOT_CARRIED_OVER -> !carriedOver.contains(session);
            case PENDING -> sessions.isPending(session, now);
            case PENDING_AND_PRESENT -> sessions.isPending(session, now) && !overtaken.isAbsent(session);
            case PENDING_AND_AWAITED ->
                sessions.isPending(session, now)
                        && (!sessions.hasDeparted(session) || !overtaken.hasRoomFor(inode));
        };
    }

    void reservationsCarriedOver(Set<Long> ofSessions) {
        carriedOver = Set.copyOf(ofSessions);
        overtaken.reservationsCarriedOver(ofSessions);
    }

    /** Returns whether the master knows every offset in the file that the previous master reserved. */
    boolean hasAllReservations(long inode) {
        return !carriedOver.isEmpty() && !hasOpener(inode, Opener.NOT_CARRIED_OVER, startedAt);
    }

    private void recordIfTimedOut(long inode, long appender, long now) {
        if (!filesAtRisk.containsKey(inode)
                && !hasAllReservations(inode)
                && (overtaken.wasAppendedEarly(inode)
                        || locks.hasTimedOut(inode, now)
                        || bufferedWrites.hasTimedOut(inode)
                        || inherited.openers(inode).anyMatch(session -> isAbsent(session, now)))) {
            // Chooses the session to name in the report. A mount that has been absent since the takeover is the most
            // likely to have lost appends, followed by a connected mount other than the appender.
            Comparator<Long> likelihood = Comparator.<Long, Boolean>comparing(sessions::hasDeparted)
                    .thenComparing(sessions::isConnected)
                    .thenComparing(session -> session == appender);
            recordRisk(inode, inherited.openers(inode).min(likelihood).orElse(appender));
        }
    }

    /** Adds a file to {@link #appendRisks}, with the session whose appends may be missing. */
    void recordRisk(long inode, long session) {
        if (filesAtRisk.size() < AppendRisks.MAX_INODES) {
            filesAtRisk.put(inode, new AppendRisks.File(inode, session));
        }
    }

    private boolean isAbsent(long session, long now) {
        return !carriedOver.contains(session) && sessions.hasTimedOut(session, now);
    }

    AppendRisks appendRisks(long now) {
        return new AppendRisks(
                List.copyOf(filesAtRisk.values()),
                inherited.sessions().stream()
                        .filter(session -> isAbsent(session, now))
                        .sorted()
                        .toList());
    }

    private boolean admitsAppend(Request request, long now) {
        long inode = Messages.inode(request.packet());
        return !overtaken.isFenced(request.session(), inode, now)
                && (isSettled(request, now) || mustOvertake(request, now));
    }

    /** Returns whether this append need not wait for any write to its file from before the takeover. */
    private boolean isSettled(Request request, long now) {
        long inode = Messages.inode(request.packet());
        return hasAllReservations(inode) || overtaken.wasAppendedEarly(inode) || hasFinalLength(request, now);
    }

    /**
     * Returns whether an append stops waiting for absent mounts, because their time to reconnect has passed, or because
     * its own mount is running out of threads. If one of them returns with buffered data, that write fails instead
     * ({@link OvertakenWrites}).
     */
    private boolean mustOvertake(Request request, long now) {
        long inode = Messages.inode(request.packet());
        return sessions.haveHadTimeToReconnect(now)
                && overtaken.hasRoomFor(inode)
                && !sessions.isResending(request.session(), now)
                && !bufferedWrites.affects(inode)
                && locks.awaitsOnly(overtaken::isAbsent, inode)
                && !hasOpener(inode, Opener.PENDING_AND_PRESENT, now)
                && (request.client().delayedAppends() > MAX_WAITING_APPENDS || !hasOpener(inode, Opener.PENDING, now));
    }

    /** Returns whether the file's length covers every offset that the previous master reserved. */
    private boolean hasFinalLength(Request request, long now) {
        long inode = Messages.inode(request.packet());
        return !sessions.isResending(request.session(), now)
                && !bufferedWrites.affects(inode)
                && !locks.hasLikelyOwner(inode)
                && !hasOpener(inode, Opener.PENDING_AND_AWAITED, now);
    }

    private void delay(Request request) {
        if (request.attempts.delay()) {
            delayedTotal++;
        }
        requeue(request);
    }

    /** Forwards the delayed requests that need not wait any longer. */
    void forwardDelayed(long now) {
        blocked.clear();
        List.copyOf(delayed).forEach(request -> reconsider(request, now));
    }

    /** Forwards the delayed requests for one chunk that need not wait any longer. */
    void forwardDelayed(Slot slot, long now) {
        contended.getOrDefault(slot, Set.of()).stream()
                .limit(MAX_WOKEN)
                .toList()
                .forEach(request -> reconsider(request, now));
    }

    private void reconsider(Request request, long now) {
        request.client().isolate(() -> {
            if (admits(request, now)) {
                dequeue(request);
                forward(request, now);
            }
        });
    }

    private void forward(Request request, long now) {
        request.forwarded(now);
        request.attempts.forwarded(registration);
        if (locks.needsNewLock(request)) {
            request.send(locks.forwardForNewLock(request));
            return;
        }
        Packet packet = locks.forward(request, now);
        if (request.type() == Messages.WRITE_CHUNK) {
            // The available space is 0 until the whole second after the chunkservers connected (matocsserv.c,
            // matocsserv_calculate_space). The choice of chunkservers for a new chunk still tests their actual space.
            if (request.attempts.wasDeniedSpace() && !registration.spaceKnown()) {
                packet = Messages.withWriteFlags(packet, Messages.USE_RESERVED_SPACE);
            }
        } else if (request.type() == Messages.WRITE_CHUNK_END && request.catchingUp()) {
            packet = caches.adaptRequest(request, packet);
        } else if (request.reservesAppend()) {
            long inode = Messages.inode(packet);
            if (isSettled(request, now)) {
                overtaken.appended(inode);
            } else {
                overtaken.appendedEarly(inode, locks.writesAbortedAt(inode, now));
            }
            recordIfTimedOut(inode, request.session(), now);
        }
        request.send(packet);
    }
}
