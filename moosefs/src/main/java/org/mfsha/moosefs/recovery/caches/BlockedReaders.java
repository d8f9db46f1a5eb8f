package org.mfsha.moosefs.recovery.caches;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.clients.BlockedFiles;
import org.mfsha.moosefs.recovery.clients.Phase;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.clients.Sessions;
import org.mfsha.moosefs.recovery.locks.LockView;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.InheritedState;

/**
 * Delays the end of a write, and a truncation, while another mount that has the file open could not apply the
 * invalidation because of a delay in the proxy. That mount's old data is then still the latest confirmed data, even for
 * a program that keeps the file open and takes no lock. Not thread-safe.
 *
 * <p>Only a delayed append or truncation counts as the cause, and never a wait that this class adds. The caller exempts
 * the files for which appends wait. The waits therefore form no cycle.
 */
final class BlockedReaders {
    /**
     * A mount with more unanswered requests is not delayed. Each waiting end occupies one of its 250 write workers
     * (writedata.c, MAX_WORKERS), and the buffered appends for which others wait need the rest.
     */
    static final int MAX_REQUESTS = 100;

    /** Bounds the memory. A file that is opened later is not protected. */
    private static final int MAX_OPENED = 4_096;

    /** Mounts reconnect at almost the same time. A later one is probably dead, and must not prolong the pause. */
    private static final long RECONNECTION_TIME = Sessions.RESEND_WINDOW;

    private enum Reader {
        BLOCKED
    }

    private final InheritedState inherited;
    private final Set<Long> carriedOver;
    private final Sessions sessions;
    private final LockView locks;
    private final Phase phase;
    private final BlockedFiles<Reader> blocked = new BlockedFiles<>();

    /** The latest connection of each session that may write. No other can send an append. */
    private final Map<Long, MountCache> mounts = new HashMap<>();

    /** The sessions that have opened each inode since the takeover. */
    private final Map<Long, Set<Long>> opened = new HashMap<>();

    private int openedCount;

    /** @param carriedOver the sessions whose reservations the master has, so that their appends need not wait */
    BlockedReaders(InheritedState inherited, Set<Long> carriedOver, Sessions sessions, LockView locks, Phase phase) {
        this.inherited = inherited;
        this.carriedOver = Set.copyOf(carriedOver);
        this.sessions = sessions;
        this.locks = locks;
        this.phase = phase;
    }

    void add(long session, MountCache cache) {
        mounts.put(session, cache);
    }

    void remove(long session, MountCache cache) {
        mounts.remove(session, cache);
    }

    /** Records that the master has opened a file for a session, which it therefore notifies. */
    void opened(long session, long inode) {
        if (openedCount < MAX_OPENED
                && !inherited.isOpen(session, inode)
                && opened.computeIfAbsent(inode, _ -> new HashSet<>()).add(session)) {
            openedCount++;
        }
    }

    boolean delays(Request request, long now) {
        if (phase.isHandingOver()
                || !(request.truncates() || endsWriteUnderLock(request))
                || request.client().requestCount() > MAX_REQUESTS) {
            return false;
        }
        long inode = Messages.inode(request.packet());
        // The result holds for all writers until the next tick, even for one that is itself the blocked reader.
        return blocked.isBlocked(
                inode,
                Reader.BLOCKED,
                Stream.concat(inherited.readersOf(inode), opened.getOrDefault(inode, Set.of()).stream()),
                reader -> reader != request.session() && isBlocked(reader, now));
    }

    /** The proxy forgets a lock 39 s before the master lets it expire, so the end cannot release another writer's. */
    private boolean endsWriteUnderLock(Request request) {
        return request.type() == Messages.WRITE_CHUNK_END && (request.catchingUp() || !locks.usesOldLock(request));
    }

    private boolean isBlocked(long session, long now) {
        MountCache cache = mounts.get(session);
        boolean mayResendAppend = !carriedOver.contains(session);
        if (cache != null) {
            return cache.awaitsDelayedPage() || (mayResendAppend && cache.mayAwaitInterruptedCall(now));
        }
        return mayResendAppend
                && phase.sinceTakeover(now) < RECONNECTION_TIME
                && inherited.sessions().contains(session)
                && sessions.isPending(session, now)
                && !sessions.hasDeparted(session);
    }

    /** Call this in each tick. */
    void expire() {
        blocked.clear();
    }
}
