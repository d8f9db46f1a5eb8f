package org.mfsha.moosefs.recovery.appends;

import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.clients.Sessions;
import org.mfsha.moosefs.recovery.clients.Suspension;
import org.mfsha.moosefs.recovery.locks.LockView;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Fails the older writes of a mount that reconnects after another mount has appended to the file. Both may have the
 * same offsets, so these writes would silently overwrite the newer appends. Not thread-safe.
 *
 * <p>The proxy replies to the mount's chunk request with EIO. The mount then discards all buffered data of the file,
 * and reports the error at the next write, fsync or close (writedata.c, write_job_end).
 *
 * <p>Data that the mount sends to the chunkservers under a lock of the previous master does no harm. The new appender
 * either waits for that lock, or takes it over, after which the chunkservers reject the former owner's data.
 */
final class OvertakenWrites {
    /**
     * The maximum number of files for which overtaking appends are tracked, which bounds memory use. Appends to further
     * files wait for absent mounts until the timeouts expire. If such a mount returns later, its older writes to those
     * files are not failed.
     */
    private static final int MAX_FILES = 16_384;

    /** Bounds the pairs of a session and a file in {@link #overtakenFiles}. Writes to further files are not failed. */
    private static final int MAX_PAIRS = 65_536;

    private static final long RETRY_WINDOW = MooseConstants.MAX_RETRY_SLEEP.toNanos() + BufferedWrites.FOLLOW_UP_WINDOW;

    /**
     * Records the first append to a file that was admitted while a session that had the file open was absent.
     *
     * @param sessionsPresent how many sessions had reconnected at that time. Those that reconnect later were overtaken
     * @param early whether the append also skipped the wait for the owners of the file's chunk locks
     */
    private record Overtaking(int sessionsPresent, boolean early) {}

    private record Writer(long session, long inode) {}

    private final InheritedState inherited;
    private final Sessions sessions;
    private final LockView locks;
    private final Map<Long, Overtaking> files = new HashMap<>();

    /** For each session of the previous master that has reconnected, the number of sessions that did so before it. */
    private final Map<Long, Integer> arrivals = new HashMap<>();

    /**
     * For each mount and file whose WRITE_CHUNK_END was failed, the time until which the mount may still retry the
     * write. That retry must fail too.
     */
    private final NavigableMap<Writer, Long> retries =
            new TreeMap<>(Comparator.comparingLong(Writer::session).thenComparingLong(Writer::inode));

    /** By session, the files whose appends the proxy has not relayed: after its handover, or before its takeover. */
    private final Map<Long, Set<Long>> overtakenFiles = new HashMap<>();

    private int pairs;
    private long ownersGoneAt;

    OvertakenWrites(InheritedState inherited, Sessions sessions, LockView locks, long now) {
        this.inherited = inherited;
        this.sessions = sessions;
        this.locks = locks;
        this.ownersGoneAt = now;
    }

    /** Records that the session has reconnected. */
    void arrived(long session) {
        if (inherited.sessions().contains(session)) {
            arrivals.putIfAbsent(session, arrivals.size());
        }
    }

    /**
     * Records that a switchover has copied the append reservations of these sessions to the new master. They count as
     * present, because no new append can get their offsets.
     */
    void reservationsCarriedOver(Set<Long> ofSessions) {
        ofSessions.forEach(this::arrived);
    }

    /**
     * Returns whether the append offsets that the previous master reserved for the session are unknown, and it has
     * never connected to this master.
     */
    boolean isAbsent(long session) {
        return !arrivals.containsKey(session);
    }

    /** Returns whether the file is already tracked, or can be without exceeding {@link #MAX_FILES}. */
    boolean hasRoomFor(long inode) {
        return files.size() < MAX_FILES || files.containsKey(inode);
    }

    /** Records that the proxy forwards a request for an append offset in the file. */
    void appended(long inode) {
        if (!files.containsKey(inode)
                && hasRoomFor(inode)
                && inherited.openers(inode).anyMatch(this::isAbsent)) {
            files.put(inode, new Overtaking(arrivals.size(), false));
        }
    }

    /** Records that another mount has appended to the file while this session may have had buffered data for it. */
    void overtake(long session, long inode) {
        if (pairs < MAX_PAIRS
                && overtakenFiles.computeIfAbsent(session, _ -> new HashSet<>()).add(inode)) {
            pairs++;
        }
    }

    /** Returns whether {@link #overtake} has recorded this pair. */
    boolean isOvertaken(long session, long inode) {
        return overtakenFiles.getOrDefault(session, Set.of()).contains(inode);
    }

    /** Returns the files in which the session's older writes must fail. */
    Set<Long> filesOf(long session) {
        Set<Long> inodes = new HashSet<>(overtakenFiles.getOrDefault(session, Set.of()));
        if (inherited.sessions().contains(session)) { // A read-only session has no writes.
            inherited
                    .cachedBy(session, files.keySet())
                    .filter(inode -> isLate(session, inode))
                    .forEach(inodes::add);
        }
        return inodes;
    }

    /** Records that the session has no buffered data from before the takeover, so that none of its writes fails. */
    void forget(long session) {
        overtakenFiles.remove(session);
        arrivals.replace(session, -1);
    }

    /**
     * Records that an append to the file is admitted before the writes of absent mounts have ended or timed out. Those
     * writes must fail from now on.
     *
     * @param writesAbortedAt when the owners of the file's inherited locks have certainly stopped writing
     */
    void appendedEarly(long inode, long writesAbortedAt) {
        Overtaking first = files.get(inode);
        files.put(inode, new Overtaking(first == null ? arrivals.size() : first.sessionsPresent, true));
        ownersGoneAt = writesAbortedAt - ownersGoneAt > 0 ? writesAbortedAt : ownersGoneAt;
    }

    /**
     * Returns whether an append to the file was admitted before the writes of absent mounts had ended or timed out; see
     * {@link #appendedEarly}.
     */
    boolean wasAppendedEarly(long inode) {
        Overtaking overtaking = files.get(inode);
        return overtaking != null && overtaking.early;
    }

    /** Returns whether the session's write requests for the file fail now. Its new appends must wait meanwhile. */
    boolean isFenced(long session, long inode, long now) {
        return retries.containsKey(new Writer(session, inode))
                || (isLate(session, inode) && sessions.isCatchingUp(session, now));
    }

    private boolean isLate(long session, long inode) {
        Overtaking overtaking = files.get(inode);
        return isOvertaken(session, inode)
                || (overtaking != null
                        && inherited.isOpen(session, inode)
                        && arrivals.getOrDefault(session, Integer.MAX_VALUE) >= overtaking.sessionsPresent);
    }

    /**
     * Handles a new request, and returns whether it must fail with EIO because it belongs to an older write that could
     * overwrite another mount's appends.
     */
    boolean refuses(Request request, long now) {
        if (request.type() != Messages.WRITE_CHUNK && request.type() != Messages.WRITE_CHUNK_END) {
            return false;
        }
        var writer = new Writer(request.session(), Messages.inode(request.packet()));
        boolean refused = locks.usesOldLock(request)
                ? isLate(writer.session, writer.inode)
                : request.type() == Messages.WRITE_CHUNK && isFenced(writer.session, writer.inode, now);
        if (refused && request.type() == Messages.WRITE_CHUNK) {
            retries.remove(writer);
        } else if (refused && Messages.mayIgnoreReply(request.packet()) && retries.size() < MAX_FILES) {
            retries.put(writer, now + RETRY_WINDOW);
        }
        return refused;
    }

    /** Returns whether the session may still retry a write that has to fail. */
    boolean awaitsRetryOf(long session) {
        return !retries.subMap(new Writer(session, 0), new Writer(session + 1, 0))
                .isEmpty();
    }

    void suspended(Suspension suspension) {
        retries.replaceAll((_, until) -> suspension.extend(until, RETRY_WINDOW));
    }

    void expire(long now) {
        retries.values().removeIf(until -> now - until >= 0);
    }

    /**
     * Returns whether the proxy must keep running, because an overtaken mount may still end or retry a write that has
     * to fail.
     */
    boolean awaitsWrites(long now) {
        return now - ownersGoneAt < 0 || !retries.isEmpty();
    }

    Stream<String> describe(long now) {
        return awaitsWrites(now) ? Stream.of("the writes of an absent mount to time out") : Stream.empty();
    }
}
