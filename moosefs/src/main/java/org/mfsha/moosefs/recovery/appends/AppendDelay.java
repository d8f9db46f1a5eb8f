package org.mfsha.moosefs.recovery.appends;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.mfsha.moosefs.recovery.clients.BlockedFiles;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.clients.Sessions;
import org.mfsha.moosefs.recovery.locks.LockView;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.InheritedState;

/**
 * Decides whether the reservation for an append must wait.
 *
 * <p>After a crash, the master does not know the offsets that the previous one has reserved, and would give them to
 * another append. A reservation therefore waits until its file {@link #hasFinalLength}, which covers these offsets. It
 * need not wait if the master {@link #hasAllReservations}, and it stops waiting if it {@link #mustOvertake}.
 *
 * <p>The section "Timeouts" of docs/internals/recovery.md lists the bounds of these waits. Most are in
 * {@link Sessions}.
 */
final class AppendDelay {
    /**
     * The maximum number of appends of one mount that wait for an absent mount. Each occupies one of the mount's ten
     * threads (libfuse 3.12 and later, fuse_loop_mt.c), and its other operations need the rest.
     */
    private static final int MAX_WAITING_APPENDS = 7;

    /** The conditions of a session for which appends to its open files may have to wait. */
    private enum Opener {
        NOT_CARRIED_OVER,
        PENDING_AND_REACHABLE,
        PENDING_AND_PRESENT,
        PENDING_AND_AWAITED
    }

    private final InheritedState inherited;
    private final Set<Long> carriedOver;
    private final Sessions sessions;
    private final LockView locks;
    private final BufferedWrites bufferedWrites;
    private final OvertakenWrites overtaken;
    private final BlockedFiles<Opener> blocked = new BlockedFiles<>();

    /** The number of each connection's reservations that have not been forwarded yet. */
    private final Map<Client, Integer> waiting = new HashMap<>();

    /** The number of these reservations for each inode. */
    private final Map<Long, Integer> waitingByFile = new HashMap<>();

    /** @param carriedOver the sessions whose reservations the master has */
    AppendDelay(
            InheritedState inherited,
            Set<Long> carriedOver,
            Sessions sessions,
            LockView locks,
            BufferedWrites bufferedWrites,
            OvertakenWrites overtaken) {
        this.inherited = inherited;
        this.carriedOver = carriedOver;
        this.sessions = sessions;
        this.locks = locks;
        this.bufferedWrites = bufferedWrites;
        this.overtaken = overtaken;
    }

    /** Returns whether a reservation must wait. It also must while the mount's own writes to that file would fail. */
    boolean delays(Request append, long now) {
        long inode = Messages.inode(append.packet());
        return overtaken.isFenced(append.session(), inode, now)
                || !(isSettled(append, now) || mustOvertake(append, now));
    }

    /** Returns whether this append need not wait for any write to its file from before the takeover. */
    boolean isSettled(Request append, long now) {
        long inode = Messages.inode(append.packet());
        return hasAllReservations(inode, now) || overtaken.wasAppendedEarly(inode) || hasFinalLength(append, now);
    }

    /** Returns whether the master knows every offset in the file that the previous master reserved. */
    boolean hasAllReservations(long inode, long now) {
        return !carriedOver.isEmpty() && !hasOpener(inode, Opener.NOT_CARRIED_OVER, now);
    }

    /**
     * Returns whether the file's length covers every offset that the previous master reserved. That is assumed when:
     *
     * <ol>
     *   <li>The appending mount has had time to resend its requests.
     *   <li>Every write that may have older data has ended, and no further one has followed it.
     *   <li>No mount is likely to be writing under a chunk lock of the previous master.
     *   <li>Every session that had the file open has reconnected and caught up, or is presumed dead.
     * </ol>
     */
    private boolean hasFinalLength(Request append, long now) {
        long inode = Messages.inode(append.packet());
        return !sessions.isResending(append.session(), now)
                && !bufferedWrites.affects(inode)
                && !locks.hasLikelyOwner(inode)
                && !hasOpener(inode, Opener.PENDING_AND_AWAITED, now);
    }

    /**
     * Returns whether an append stops waiting for absent mounts, because their hosts are silent, because their time to
     * reconnect has passed, or because its own mount is running out of threads. If one of them returns with buffered
     * data, that write fails instead ({@link OvertakenWrites}).
     */
    private boolean mustOvertake(Request append, long now) {
        long inode = Messages.inode(append.packet());
        boolean hadTime = sessions.haveHadTimeToReconnect(now);
        return overtaken.hasRoomFor(inode)
                && !sessions.isResending(append.session(), now)
                && !bufferedWrites.affects(inode)
                && locks.awaitsOnly(
                        owner -> overtaken.isAbsent(owner) && (hadTime || sessions.isUnreachable(owner)), inode)
                && !hasOpener(inode, Opener.PENDING_AND_PRESENT, now)
                && ((hadTime && waiting.getOrDefault(append.client(), 0) > MAX_WAITING_APPENDS)
                        || !hasOpener(inode, Opener.PENDING_AND_REACHABLE, now));
    }

    private boolean hasOpener(long inode, Opener condition, long now) {
        return blocked.isBlocked(inode, condition, inherited.openers(inode), session -> switch (condition) {
            case NOT_CARRIED_OVER -> !carriedOver.contains(session);
            case PENDING_AND_REACHABLE ->
                sessions.isPending(session, now) && !sessions.isUnreachable(session) && !sessions.hasDeparted(session);
            case PENDING_AND_PRESENT -> sessions.isPending(session, now) && !overtaken.isAbsent(session);
            case PENDING_AND_AWAITED ->
                sessions.isPending(session, now) && (!sessions.hasDeparted(session) || !overtaken.hasRoomFor(inode));
        });
    }

    void arrived(Request append) {
        waiting.merge(append.client(), 1, Integer::sum);
        waitingByFile.merge(Messages.inode(append.packet()), 1, Integer::sum);
    }

    /** Records that a reservation has been forwarded or abandoned. It never returns to the proxy. */
    void left(Request append) {
        waiting.computeIfPresent(append.client(), (_, count) -> count > 1 ? count - 1 : null);
        waitingByFile.computeIfPresent(Messages.inode(append.packet()), (_, count) -> count > 1 ? count - 1 : null);
    }

    boolean hasWaitingAppend(long inode) {
        return waitingByFile.containsKey(inode);
    }

    void remove(Client client) {
        waiting.remove(client);
    }

    void expire() {
        blocked.clear();
    }
}
