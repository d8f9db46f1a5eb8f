package org.mfsha.moosefs.recovery.locks;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.clients.SessionSet;
import org.mfsha.moosefs.recovery.clients.Sessions;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;
import org.mfsha.moosefs.recovery.registration.Registration;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.OpenWrite;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.moosefs.wire.Packet;

/**
 * Resolves the chunk locks that the previous master granted and that were still held at the takeover.
 *
 * <p>The possible owners of a lock are the sessions that the interposer has recorded, or else all that had the file
 * open. The locks stay in force in the new master, so snapshots, replication and the file test loop respect them. A
 * lock ends in one of three ways:
 *
 * <ol>
 *   <li>The owner ends its write. This is the usual case.
 *   <li>A write request takes the lock over with the flag CONTINUEOP. Its sender may be the owner that never received
 *       the grant. If it is not, the owner is fenced: the first write after a registration raises the chunk's version
 *       (chunks.c, needverincrease), so the chunkservers reject the owner's further data and the owner resends it under
 *       a new lock. A chunk that is shared with a snapshot is copied instead, which does not fence the owner, so its
 *       lock is never taken over.
 *   <li>No possible owner remains, and the proxy unlocks the chunk. A session is ruled out when it sends a request for
 *       the chunk, which shows that it is not writing to it (chunkrwlock.c), or when it unmounts. A session that does
 *       not reconnect may still reach the chunkservers, and would write into a later snapshot.
 * </ol>
 *
 * <p>The proxy waits for a possible owner until that client has certainly aborted its write. It waits for a shorter
 * time in three cases: the owner has been fenced, the owner could not write, or the end of its write may be missing
 * from the changelog.
 *
 * <p>The wait is never shortened while a chunkserver is absent. If a chunkserver other than the first of a chain stops
 * responding, the first keeps the connection alive (mainserv.c, mainserv_write_middle, 4.59.2), and the write can
 * resume at any time.
 */
final class InheritedLocks {
    /** Time for the owner to reconnect and end its write before another writer may fence it. */
    static final long FENCE_DELAY = Duration.ofSeconds(1).toNanos();

    /**
     * The time within which the owner of a lock notices that the first chunkserver of its write chain has failed
     * together with the leader's host.
     */
    static final long STALLED_WRITER_TIMEOUT =
            MooseConstants.CHUNKSERVER_TIMEOUT.plusSeconds(1).toNanos();

    /** How long to wait for an owner if the entry that ended its write may have been lost. */
    static final long UNCERTAIN_WRITER_TIMEOUT = MooseConstants.LOADED_WRITE_TIME.toNanos();

    /** Time for a client to end its write after the last absent chunkserver has reconnected. */
    static final long RESUME_TIMEOUT = Duration.ofSeconds(2).toNanos();

    /**
     * How long snapshots wait for the writes that take locks over. It covers the reconnection of the chunkservers, and
     * is extended while they register, because those writes cannot succeed earlier.
     */
    static final long SNAPSHOT_TIMEOUT = Duration.ofSeconds(15).toNanos();

    private enum State {
        HELD,
        /** A request that takes the lock over is in flight. */
        TAKING_OVER,
        /** The lock has been taken over or unlocked. The former owner, if there is one, has not noticed yet. */
        RELEASED
    }

    /** One inherited lock. */
    static final class Lock {
        final OpenWrite write;
        private final Set<Long> possibleOwners;
        private final long expiresAt;
        private final long writeAbortedAt;
        private long writerGoneAt;
        private boolean shared;
        private boolean blocksReader;
        private boolean blocksWriter;
        private boolean ending;
        private State state = State.HELD;

        private Lock(OpenWrite write, Set<Long> possibleOwners, long writerGoneAt, long now) {
            this.write = write;
            this.possibleOwners = possibleOwners;
            this.writerGoneAt = writerGoneAt;
            this.expiresAt = now + write.lockTimeout().toNanos();
            this.writeAbortedAt = now + write.writerTimeout().toNanos();
            this.shared = write.shared();
        }

        Slot slot() {
            return new Slot(write.inode(), write.index());
        }
    }

    private final InheritedState inherited;
    private final long startedAt;
    private final Map<Long, Lock> byChunk = new HashMap<>();
    private final Map<Slot, Lock> bySlot = new HashMap<>();
    private final Set<Request> takeoversInFlight = new HashSet<>();

    /** All locks, including those that have ended. The ones that are not located have the inode 0. */
    private final Map<Long, List<Lock>> byInode = new HashMap<>();

    /** The chunks for which the proxy has stopped waiting, although their owners may still be writing. */
    private final Set<Long> timedOut = new HashSet<>();

    /** The sessions of the previous master that have unmounted. A client can repeat that request at no cost. */
    private final Set<Long> unmounted = new HashSet<>();

    private long stallPossibleUntil;
    private long snapshotsWaitUntil;
    private boolean allShared;

    /** @param changelogComplete whether the changelog contains every entry that the previous master acknowledged */
    InheritedLocks(InheritedState inherited, boolean changelogComplete, long now) {
        this.inherited = inherited;
        this.startedAt = now;
        this.stallPossibleUntil = now;
        this.snapshotsWaitUntil = now + SNAPSHOT_TIMEOUT;
        long[] sessions =
                inherited.sessions().stream().mapToLong(id -> id).sorted().toArray();
        // Thousands of mounts may write to one file, so the owners of similar locks are computed only once.
        Map<List<Object>, SessionSet> owners = new HashMap<>();
        for (OpenWrite write : inherited.writes()) {
            long writerNanos = Math.min(
                    write.writerTimeout().toNanos(), changelogComplete ? Long.MAX_VALUE : UNCERTAIN_WRITER_TIMEOUT);
            SessionSet possibleOwners = owners.compute(
                    List.of(write.inode(), write.grantedSeconds(), write.owners()),
                    (_, known) ->
                            known != null ? known.copy() : new SessionSet(sessions, inherited.possibleOwners(write)));
            var lock = new Lock(write, possibleOwners, now + writerNanos, now);
            byChunk.put(write.chunkId(), lock);
            byInode.computeIfAbsent(write.inode(), _ -> new ArrayList<>()).add(lock);
            if (write.isLocated()) {
                // If two locks have the same position, the later one is for the file's current chunk.
                bySlot.put(lock.slot(), lock);
            }
        }
    }

    /** Records the arrival of a request for a chunk, and returns whether it may continue an inherited write. */
    boolean requested(long session, Packet request, Slot slot) {
        Lock lock = bySlot.get(slot);
        if (lock == null || Messages.continuesWrite(request)) {
            return lock != null;
        }
        lock.blocksReader |= request.type() != Messages.WRITE_CHUNK;
        lock.blocksWriter |= request.type() == Messages.WRITE_CHUNK;
        return lock.possibleOwners.remove(session) || lock.state != State.RELEASED;
    }

    Optional<Slot> slotOf(long chunkId) {
        return Optional.ofNullable(byChunk.get(chunkId))
                .filter(lock -> lock.write.isLocated())
                .map(Lock::slot);
    }

    /**
     * Returns whether the file and chunk index of every inherited lock are known. If not, requests for a locked chunk
     * whose position is unknown wait in the master. The proxy must then not make a WRITE_CHUNK_END wait for requests in
     * flight, because they may be waiting for it.
     */
    boolean areAllLocated() {
        return locksIn(0).noneMatch(this::isCurrent);
    }

    boolean isLocked(Slot slot) {
        Lock lock = bySlot.get(slot);
        return lock != null && lock.state != State.RELEASED;
    }

    boolean admits(Request request, Slot slot, long now) {
        Lock lock = bySlot.get(slot);
        if (lock == null || lock.state == State.RELEASED || request.type() == Messages.WRITE_CHUNK_END) {
            return true;
        }
        if (lock.state == State.TAKING_OVER || lock.ending || request.type() != Messages.WRITE_CHUNK) {
            return false;
        }
        return request.continuesWrite()
                || (canBeFenced(lock) && (lock.possibleOwners.isEmpty() || now - startedAt >= FENCE_DELAY));
    }

    /** Records that an admitted request is being forwarded, and returns whether it takes over an inherited lock. */
    boolean takesOver(Request request, Slot slot) {
        Lock lock = bySlot.get(slot);
        if (lock == null || lock.state != State.HELD) {
            return false;
        }
        lock.state = State.TAKING_OVER;
        takeoversInFlight.add(request);
        return true;
    }

    void answered(Request request, Slot slot, boolean granted, long now) {
        Lock lock = bySlot.get(slot);
        if (!takeoversInFlight.remove(request) || lock == null) {
            return;
        }
        if (!granted) {
            lock.state = State.HELD;
            if (request.isFinal()) {
                // The master refuses the write even after registration, so a copy is missing or outdated. It repairs
                // only unlocked chunks, so the wait for the owner is shortened.
                lock.writerGoneAt = Math.min(lock.writerGoneAt, startedAt + STALLED_WRITER_TIMEOUT);
            }
        } else if (request.continuesWrite()) {
            remove(lock);
        } else {
            lock.state = State.RELEASED;
            lock.writerGoneAt =
                    Math.min(lock.writerGoneAt, Math.max(startedAt + STALLED_WRITER_TIMEOUT, now + FENCE_DELAY));
        }
    }

    /**
     * A snapshot must not share a chunk between the decision to take its lock over and the master's version increase.
     * It also lets the resent writes take their locks over first. Afterwards they could not, and would wait for 81 s.
     */
    boolean admitsSnapshot(Sessions sessions, long now) {
        boolean writesWait = !allShared
                && now - snapshotsWaitUntil < 0
                && bySlot.values().stream()
                        .filter(lock -> lock.state == State.HELD && canBeFenced(lock))
                        .anyMatch(lock -> lock.blocksWriter || mayBeRequestedAgain(lock, sessions, now));
        return takeoversInFlight.isEmpty() && !writesWait;
    }

    /** An absent owner counts even if its host is silent, so that the appends which overtake it get the lock first. */
    private static boolean mayBeRequestedAgain(Lock lock, Sessions sessions, long now) {
        return !sessions.haveHadTimeToReconnect(now)
                && lock.possibleOwners.stream()
                        .anyMatch(owner -> !sessions.isConnected(owner) || sessions.isCatchingUp(owner, now));
    }

    /** Marks every locked chunk as possibly shared, because it is unknown which files the snapshot contains. */
    void snapshotForwarded() {
        if (!allShared) {
            allShared = true;
            byChunk.values().forEach(lock -> lock.shared = true);
        }
    }

    /** Records that a request to unlock the chunk has arrived, or that it has failed. */
    void ending(long chunkId, boolean pending) {
        Lock lock = byChunk.get(chunkId);
        if (lock != null) {
            lock.ending = pending;
        }
    }

    /**
     * Records that the master has accepted a WRITE_CHUNK_END for a lock that was not granted through the proxy. Usually
     * the owner of an inherited lock has ended its write.
     *
     * <p>The request may also be a resent one that the previous master had already executed. It has then released the
     * lock of the next writer, and the proxy continues to wait for that writer to end its write.
     */
    void ended(Request end) {
        long chunkId = Messages.endedChunk(end.packet());
        Lock lock = byChunk.get(chunkId);
        if (lock != null && isRepeated(end.packet(), lock)) {
            lock.possibleOwners.remove(end.session());
            unlocked(chunkId);
        } else {
            Optional.ofNullable(lock).ifPresent(this::remove);
            timedOut.remove(chunkId);
        }
    }

    /**
     * Returns whether the request ends an earlier append, and not the write that holds this lock. An append by the
     * lock's owner would end beyond the file length that the preceding write has logged.
     */
    private static boolean isRepeated(Packet end, Lock lock) {
        return Messages.writeResult(end) == Messages.WriteResult.APPENDED
                && Messages.endedLength(end) <= lock.write.previousLength();
    }

    /** Rules out a session that has unmounted. */
    void unmounted(long session) {
        if (!inherited.sessions().contains(session) || !unmounted.add(session)) {
            return;
        }
        inherited
                .cachedBy(session, byInode.keySet())
                .flatMap(inode -> byInode.getOrDefault(inode, List.of()).stream())
                .forEach(lock -> lock.possibleOwners.remove(session));
        locksIn(0).forEach(lock -> lock.possibleOwners.remove(session));
    }

    /** Records that someone other than its owner has unlocked the chunk. */
    void unlocked(long chunkId) {
        Lock lock = byChunk.get(chunkId);
        if (lock != null) {
            lock.state = State.RELEASED;
            if (lock.possibleOwners.isEmpty()) {
                remove(lock);
            }
        }
    }

    /**
     * Drops the possible owners and the locks that have timed out.
     *
     * @param registration the progress of chunk registration. Until it has finished, a lock is kept unless it blocks a
     *     request. The reason is that the master deletes a new chunk that is unlocked and unregistered (chunks.c,
     *     chunk_fileloop_task), although its owner may request it again
     * @return the locks that should be unlocked now
     */
    List<Lock> expire(Sessions sessions, Registration.Progress registration, long now) {
        if (registration.chunkserverAbsent()) {
            stallPossibleUntil = now + RESUME_TIMEOUT;
        }
        if (!registration.finished() && now + RESUME_TIMEOUT - snapshotsWaitUntil > 0) {
            snapshotsWaitUntil = now + RESUME_TIMEOUT;
        }
        List<Lock> due = new ArrayList<>();
        for (Lock lock : List.copyOf(byChunk.values())) {
            if (!lock.possibleOwners.isEmpty() && (now - lock.writeAbortedAt >= 0 || hasOwnerTimedOut(lock, now))) {
                if (hasLikelyOwner(lock, sessions)) {
                    timedOut.add(lock.write.chunkId());
                }
                lock.possibleOwners.clear();
            }
            boolean needsUnlock = lock.state != State.RELEASED && lock.write.isLocated();
            if (now - lock.expiresAt >= 0 || (lock.possibleOwners.isEmpty() && !needsUnlock)) {
                remove(lock);
            } else if (mayUnlock(lock) && (registration.finished() || lock.shared || lock.blocksReader)) {
                due.add(lock);
            }
        }
        return due;
    }

    /**
     * Returns whether the proxy may stop waiting for the owner early. It must not while the owner holds the lock of a
     * chunk that a snapshot shares. Nothing would stop that owner from writing, so it would change the snapshot and
     * lose its own data.
     */
    private static boolean mayTimeOut(Lock lock) {
        return canBeFenced(lock) || lock.state == State.RELEASED || !lock.write.isLocated();
    }

    private boolean hasOwnerTimedOut(Lock lock, long now) {
        return mayTimeOut(lock) && now - lock.writerGoneAt >= 0 && !mayBeStalled(now);
    }

    private boolean mayBeStalled(long now) {
        return now - stallPossibleUntil < 0;
    }

    private static boolean canBeFenced(Lock lock) {
        return !lock.shared;
    }

    /**
     * Returns whether the lock is held, although no session can own it. An earlier unlock is unsafe: the master may
     * replicate an unlocked chunk at once, and that copy would lack the data that the owner writes later.
     */
    boolean mayUnlock(Lock lock) {
        return isCurrent(lock) && lock.state == State.HELD && !lock.ending && lock.possibleOwners.isEmpty();
    }

    /** Returns whether a client may still be writing to the file under an inherited lock. */
    boolean affects(long inode) {
        return locksIn(inode).anyMatch(lock -> isCurrent(lock) && !lock.possibleOwners.isEmpty());
    }

    /** Returns the current and former locks that may belong to the file. */
    private Stream<Lock> locksIn(long inode) {
        return Stream.of(inode, 0L).flatMap(key -> byInode.getOrDefault(key, List.of()).stream());
    }

    private boolean isCurrent(Lock lock) {
        return byChunk.containsKey(lock.write.chunkId());
    }

    /** See {@link LockView#hasLikelyOwner}. */
    boolean hasLikelyOwner(long inode, Sessions sessions) {
        return awaitedLocks(inode, sessions).findAny().isPresent();
    }

    private Stream<Lock> awaitedLocks(long inode, Sessions sessions) {
        return locksIn(inode).filter(lock -> isCurrent(lock) && hasLikelyOwner(lock, sessions));
    }

    /**
     * Returns whether one of the possible owners was still connected when the lock was granted. A session that had
     * disconnected earlier is unlikely to own the lock. It cannot be ruled out, because MooseFS 3 does not log
     * reconnections.
     */
    private static boolean hasLikelyOwner(Lock lock, Sessions sessions) {
        long grantedAt = lock.expiresAt - GrantedLocks.LOCK_TIMEOUT;
        return lock.possibleOwners.stream()
                .anyMatch(session -> !lock.write.isLocated() || !sessions.hasDepartedBefore(session, grantedAt));
    }

    /** See {@link LockView#awaitsOnly}. */
    boolean awaitsOnly(Predicate<Long> isAbsent, long inode, Sessions sessions) {
        return awaitedLocks(inode, sessions)
                .allMatch(lock -> lock.possibleOwners.stream().allMatch(isAbsent));
    }

    /** See {@link LockView#writesAbortedAt}. */
    long writesAbortedAt(long inode, Sessions sessions, long now) {
        return now
                + awaitedLocks(inode, sessions)
                        .mapToLong(lock -> lock.writeAbortedAt - now)
                        .max()
                        .orElse(0);
    }

    /** See {@link LockView#hasTimedOut}. */
    boolean hasTimedOut(long inode, long now) {
        return locksIn(inode)
                .anyMatch(lock -> timedOut.contains(lock.write.chunkId()) && now - lock.writeAbortedAt < 0);
    }

    Stream<String> describe(long now) {
        return byChunk.values().stream()
                .map(lock -> SessionSet.describe(lock.possibleOwners) + " to end its write to chunk "
                        + lock.write.chunkId() + " of inode " + lock.write.inode()
                        + (lock.shared ? " (possibly shared with a snapshot)" : "")
                        + (mayBeStalled(now) && now - lock.writerGoneAt >= 0
                                ? ", which may be stalled on an absent chunkserver"
                                : ""));
    }

    boolean isEmpty() {
        return byChunk.isEmpty();
    }

    private void remove(Lock lock) {
        byChunk.remove(lock.write.chunkId());
        bySlot.remove(lock.slot(), lock);
    }
}
