package org.mfsha.moosefs.recovery.appends;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.clients.Phase;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.clients.Sessions;
import org.mfsha.moosefs.recovery.clients.Suspension;
import org.mfsha.moosefs.recovery.late.LateMountView;
import org.mfsha.moosefs.recovery.locks.LockView;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.wire.AppendReservations.Reserved;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.moosefs.wire.Packet;

/**
 * Keeps appends from overwriting each other, although the previous master held their offsets only in memory. Not
 * thread-safe.
 *
 * <p>{@link AppendDelay} decides which reservations wait. This class passes the events to the tables on which that
 * decision depends, fails the {@link OvertakenWrites}, and lists the {@link AppendRisks}.
 */
public final class Appends {
    private final InheritedState inherited;
    private final Set<Long> carriedOver;
    private final Sessions sessions;
    private final LockView locks;
    private final LateMountView late;
    private final Phase phase;
    private final BufferedWrites bufferedWrites;
    private final OvertakenWrites overtaken;
    private final RestoredReservations restored;
    private final AppendDelay delay;
    private final Map<Long, AppendRisks.File> filesAtRisk = new LinkedHashMap<>();

    /**
     * Creates the protection.
     *
     * @param carriedOver the sessions whose reservations the new master has
     * @param restored the reservations that the agent has tried to make in the new master
     */
    public Appends(
            InheritedState inherited,
            Set<Long> carriedOver,
            List<Reserved> restored,
            Sessions sessions,
            LockView locks,
            LateMountView late,
            Phase phase,
            long now) {
        this.inherited = inherited;
        this.carriedOver = Set.copyOf(carriedOver);
        this.sessions = sessions;
        this.locks = locks;
        this.late = late;
        this.phase = phase;
        this.restored = new RestoredReservations(restored);
        this.bufferedWrites = new BufferedWrites(inherited, now);
        this.overtaken = new OvertakenWrites(inherited, sessions, locks, now);
        this.delay = new AppendDelay(inherited, this.carriedOver, sessions, locks, bufferedWrites, overtaken);
        overtaken.reservationsCarriedOver(carriedOver);
        bufferedWrites.reservationsKnown(inode -> delay.hasAllReservations(inode, now));
    }

    /** Adds the files in which an absent mount's older writes must fail, as the previous leader has reported them. */
    public void inherit(long session, Set<Long> overtakenFiles) {
        if (!carriedOver.contains(session)) {
            overtakenFiles.forEach(inode -> overtaken.overtake(session, inode));
        }
    }

    /** Records that a session of the previous master has reconnected. */
    public void resumed(long session) {
        overtaken.arrived(session);
    }

    /** Records that a mount has given up its buffered data, so that none of its writes has to fail. */
    public void forget(long session) {
        overtaken.forget(session);
    }

    /** Returns whether a well-formed request starts a write whose data may be from before the takeover. */
    public boolean mayHaveOlderData(long session, Packet request, long now) {
        return request.type() == Messages.WRITE_CHUNK
                && (sessions.isCatchingUp(session, now) || bufferedWrites.awaitsRetry(Messages.inode(request)));
    }

    /** Handles a new request. Returns its error if it belongs to a write that could overwrite newer appends. */
    public Optional<Packet> refusal(Request request, long now) {
        return overtaken.refuses(request, now) ? Optional.of(fail(request)) : Optional.empty();
    }

    private Packet fail(Request write) {
        recordRisk(Messages.inode(write.packet()), write.session());
        return Messages.error(write.type(), write.id(), Messages.EIO);
    }

    /** Records a request that the proxy has accepted. */
    public void requested(Request request) {
        restored.requested(request);
        if (request.reservesAppend()) {
            delay.arrived(request);
        } else if (request.type() == Messages.WRITE_CHUNK) {
            trackWrite(request, request.slot().orElseThrow());
        } else if (request.catchingUp()) {
            trackWrite(request, Messages.endedSlot(request.packet()));
        }
    }

    /** If the master knows a file's reservations, its appenders keep writing, and would only prolong the recovery. */
    private void trackWrite(Request request, Slot slot) {
        if (!request.catchingUp() || !delay.hasAllReservations(slot.inode(), request.arrivedAt())) {
            bufferedWrites.requested(request.session(), slot, request.catchingUp(), request.arrivedAt());
        }
    }

    /** Returns whether a request is a reservation that must wait. */
    public boolean delays(Request request, long now) {
        return request.reservesAppend() && delay.delays(request, now);
    }

    /** Returns whether a request concerns the data of a file with a waiting append, which may be waiting for it. */
    public boolean mayAwait(Request request) {
        return request.concernsData() && delay.hasWaitingAppend(Messages.inode(request.packet()));
    }

    /** Records that a request goes to the master now. */
    public void forwarded(Request request, long now) {
        if (!request.reservesAppend()) {
            return;
        }
        long inode = Messages.inode(request.packet());
        delay.left(request);
        if (delay.isSettled(request, now)) {
            overtaken.appended(inode);
        } else {
            overtaken.appendedEarly(inode, locks.writesAbortedAt(inode, now));
        }
        recordIfTimedOut(inode, request.session(), now);
    }

    /** Records a reservation that the master has made during or after the handover, possibly without the proxy. */
    public void appended(long appender, long inode, long now) {
        inherited
                .openers(inode)
                .filter(session -> session != appender && hasUnknownReservations(session, now))
                .forEach(session -> overtaken.overtake(session, inode));
    }

    /** Returns whether a message from the master only announces a restored reservation, and must be dropped. */
    public boolean consumes(Packet message) {
        return restored.isAnnouncedBy(message);
    }

    /** Returns the reply, unless it grants a lock to an overtaken write. That lock is released again. */
    public Packet revokeIfOvertaken(Request request, Packet reply) {
        long granted = request.grantedChunk(reply);
        if (granted == 0 || !isOvertakenMeanwhile(request, request.slot().orElseThrow())) {
            return reply;
        }
        request.client().toMaster(Messages.unlock(Client.UNLOCK_ID, granted));
        return fail(request);
    }

    /**
     * Returns whether another mount has appended while a write with older data was in progress. The proxy cannot delay
     * the appends of a mount that it has handed over.
     */
    private boolean isOvertakenMeanwhile(Request write, Slot slot) {
        return phase.isHandingOver()
                && overtaken.isOvertaken(write.session(), slot.inode())
                && bufferedWrites.hasWrite(write.session(), slot);
    }

    /** Records the last reply to a request that has a {@link Request#slot}. */
    public void answered(Request request, Packet reply, long now) {
        if (request.type() != Messages.WRITE_CHUNK) {
            return;
        }
        Slot slot = request.slot().orElseThrow();
        if (request.grantedChunk(reply) != 0) {
            bufferedWrites.granted(request.session(), slot, now);
        } else if (Messages.isRetriedByClient(reply)) {
            bufferedWrites.refused(request.session(), slot, now);
        } else {
            bufferedWrites.ended(request.session(), slot, now);
        }
    }

    /**
     * Records the reply to the end of a write, and returns the one to deliver.
     *
     * @param held the position of the write, if its session still held a lock that the proxy had seen
     */
    public Packet ended(Request end, Optional<Slot> held, Packet reply, long now) {
        Slot named = Messages.endedSlot(end.packet());
        boolean fails = isOvertakenMeanwhile(end, named);
        // The master grants the lock to a waiting request before it sends this reply, so another session may hold it.
        if (held.isPresent() || phase.isHandingOver()) {
            bufferedWrites.ended(end, held.orElse(named), now);
        }
        if (Messages.status(reply) == Messages.OK) {
            sessions.endedAWrite(end.session());
        }
        return fails ? fail(end) : reply;
    }

    /** Forgets a request. */
    public void remove(Request request, long now) {
        if (request.reservesAppend() && !request.wasForwarded()) {
            delay.left(request);
        } else if (request.type() == Messages.WRITE_CHUNK) {
            bufferedWrites.ended(request.session(), request.slot().orElseThrow(), now);
        } else if (request.type() == Messages.WRITE_CHUNK_END && request.catchingUp()) {
            bufferedWrites.ended(request, Messages.endedSlot(request.packet()), now);
        }
    }

    /** Forgets a connection that has ended or has been handed over. */
    public void remove(Client client) {
        delay.remove(client);
    }

    /**
     * Records the requests that wait for chunkservers. A mount whose older writes are among them may be unable to send
     * the requests for its other buffered data, so it has not caught up yet.
     */
    public void stalled(Stream<Request> requests, long now) {
        requests.filter(request -> request.type() == Messages.WRITE_CHUNK && request.catchingUp())
                .collect(Collectors.groupingBy(Request::session, Collectors.counting()))
                .forEach((session, writes) -> sessions.stalled(
                        session, writes >= MooseConstants.MANY_WRITE_WORKERS, now + BufferedWrites.FOLLOW_UP_WINDOW));
    }

    /** Applies the timeouts. Call this in each tick, before the delayed requests are reconsidered. */
    public void expire(long now) {
        bufferedWrites.expire(now);
        overtaken.expire(now);
        delay.expire();
    }

    /** Extends the timeouts. */
    public void suspended(Suspension suspension) {
        bufferedWrites.suspended(suspension);
        overtaken.suspended(suspension);
    }

    /** Drops the table that is valid only while the proxy sees all clients. */
    public void handoverStarted() {
        restored.clear();
    }

    /** Returns whether the session has a write that may carry data from before the takeover. */
    public boolean hasWritesOf(long session) {
        return bufferedWrites.hasWritesOf(session);
    }

    /** Like {@link #hasWritesOf}, but also true while the session may retry a write that has to fail. */
    public boolean awaitsWritesOf(long session) {
        return bufferedWrites.hasWritesOf(session) || overtaken.awaitsRetryOf(session);
    }

    /** Returns whether any mount may still end or retry a write with data from before the takeover. */
    public boolean delaysHandover(long now) {
        return !bufferedWrites.isEmpty() || overtaken.awaitsWrites(now);
    }

    /** Describes the causes of {@link #delaysHandover}. */
    public Stream<String> pendingWork(long now) {
        return Stream.concat(overtaken.describe(now), bufferedWrites.describe());
    }

    /** Returns whether the session may have buffered appends whose offsets this master does not know. */
    public boolean hasUnknownReservations(long session, long now) {
        return late.contains(session)
                && inherited.sessions().contains(session)
                && !carriedOver.contains(session)
                && !late.hasGivenUp(session, now)
                && (!sessions.isConnected(session)
                        || sessions.isCatchingUp(session, now)
                        || bufferedWrites.hasWritesOf(session));
    }

    /** Returns the inodes of the files in which the session's older writes must fail. */
    public Stream<Long> overtakenFilesOf(long session) {
        return overtaken.filesOf(session).stream();
    }

    /** Returns the appends that timeouts have put at risk so far. */
    public AppendRisks risks(long now) {
        return new AppendRisks(
                List.copyOf(filesAtRisk.values()),
                inherited.sessions().stream()
                        .filter(session -> hasTimedOut(session, now))
                        .sorted()
                        .toList());
    }

    private boolean hasTimedOut(long session, long now) {
        return !carriedOver.contains(session) && sessions.hasTimedOut(session, now);
    }

    private void recordIfTimedOut(long inode, long appender, long now) {
        if (!filesAtRisk.containsKey(inode)
                && !delay.hasAllReservations(inode, now)
                && (overtaken.wasAppendedEarly(inode)
                        || locks.hasTimedOut(inode, now)
                        || bufferedWrites.hasTimedOut(inode)
                        || inherited.openers(inode).anyMatch(session -> hasTimedOut(session, now)))) {
            // Chooses the session to name in the report. A mount that has been absent since the takeover is the most
            // likely to have lost appends, followed by a connected mount other than the appender.
            Comparator<Long> likelihood = Comparator.<Long, Boolean>comparing(sessions::hasDeparted)
                    .thenComparing(sessions::isConnected)
                    .thenComparing(session -> session == appender);
            recordRisk(inode, inherited.openers(inode).min(likelihood).orElse(appender));
        }
    }

    private void recordRisk(long inode, long session) {
        if (filesAtRisk.size() < AppendRisks.MAX_INODES) {
            filesAtRisk.put(inode, new AppendRisks.File(inode, session));
        }
    }
}
