package org.mfsha.moosefs.recovery;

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
import org.mfsha.moosefs.recovery.Messages.Slot;
import org.mfsha.moosefs.takeover.InheritedState;
import org.mfsha.moosefs.takeover.InheritedState.OpenWrite;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.moosefs.wire.Packet;

/**
 * Resolves the chunk locks that the previous master granted and that were still held at the takeover.
 *
 * <p>The changelog does not name a lock's owner; any session that had the file open is a possible owner. The locks stay
 * in force in the new master, so snapshots, replication and the file test loop respect them. A lock ends in one of
 * three ways:
 *
 * <ol>
 *   <li>The owner ends its write. This is the usual case.
 *   <li>A write request takes the lock over with the flag CONTINUEOP. Its sender may be the owner that never received
 *       the grant. If it is not, the owner is fenced: the first write after a registration raises the chunk's version
 *       (chunks.c, needverincrease), so the chunkservers reject the owner's further data and the owner resends it under
 *       a new lock. A chunk that is shared with a snapshot is copied instead, which does not fence the owner, so its
 *       lock is never taken over.
 *   <li>No possible owner remains, and the proxy unlocks the chunk. A session is ruled out when it sends a request for
 *       the chunk, which shows that it is not writing to it (chunkrwlock.c), or when it unmounts. A session that
 *       does not reconnect may still reach the chunkservers, and would write into a later snapshot.
 * </ol>
 *
 * <p>A client that may be the owner is awaited until it has certainly aborted its write. That is shortened if it has
 * been fenced or could not write, or if the end of its write may be missing from the changelog, but never while a
 * chunkserver is absent: if a chunkserver other than the first of a chain stops responding, the first keeps the
 * connection alive (mainserv.c, mainserv_write_middle, 4.59.2), and the write can resume at any time.
 */
final class InheritedLocks {
    /** Time for the owner to reconnect and end its write before another writer may fence it. */
    static final long FENCE_DELAY = Duration.ofSeconds(1).toNanos();

    /** Time for an owner to notice that its first chunkserver was lost with the leader. */
    static final long STALLED_WRITER_TIMEOUT =
            MooseConstants.CHUNKSERVER_TIMEOUT.plusSeconds(1).toNanos();

    /** How long to wait for an owner if the entry that ended its write may have been lost. */
    static final long UNCERTAIN_WRITER_TIMEOUT = MooseConstants.LOADED_WRITE_TIME.toNanos();

    /** Time for a client to end its write after the last absent chunkserver has reconnected. */
    static final long RESUME_TIMEOUT = Duration.ofSeconds(2).toNanos();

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
        private Set<Long> possibleOwners;
        private final long expiresAt;
        private final long writeAbortedAt;
        private long writerGoneAt;
        private boolean shared;
        private boolean blocksReader;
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

    private final long startedAt;
    private final Map<Long, Lock> byChunk = new HashMap<>();
    private final Map<Slot, Lock> bySlot = new HashMap<>();
    private final Set<Request> takeoversInFlight = new HashSet<>();

    /** The locks whose owners are no longer awaited, although they have not certainly aborted their writes. */
    private final Set<Lock> timedOut = new HashSet<>();

    private long stallPossibleUntil;

    /** @param changelogComplete whether the changelog contains every entry that the previous master acknowledged */
    InheritedLocks(InheritedState inherited, boolean changelogComplete, long now) {
        this.startedAt = now;
        this.stallPossibleUntil = now;
        long[] sessions =
                inherited.sessions().stream().mapToLong(id -> id).sorted().toArray();
        for (OpenWrite write : inherited.writes()) {
            long writerNanos = Math.min(
                    write.writerTimeout().toNanos(), changelogComplete ? Long.MAX_VALUE : UNCERTAIN_WRITER_TIMEOUT);
            Set<Long> possibleOwners =
                    new SessionSet(sessions, session -> !write.isLocated() || inherited.isOpen(session, write.inode()));
            var lock = new Lock(write, possibleOwners, now + writerNanos, now);
            byChunk.put(write.chunkId(), lock);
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
        return lock.possibleOwners.remove(session) || lock.state != State.RELEASED;
    }

    Optional<Slot> slotOf(long chunkId) {
        return Optional.ofNullable(byChunk.get(chunkId))
                .filter(lock -> lock.write.isLocated())
                .map(Lock::slot);
    }

    /** Requests for a lock of unknown position wait in the master, so its end must not wait for them. */
    boolean areAllLocated() {
        return byChunk.values().stream().allMatch(lock -> lock.write.isLocated());
    }

    boolean admits(Request request, Slot slot, long now) {
        Lock lock = bySlot.get(slot);
        if (lock == null || lock.state == State.RELEASED || request.type == Messages.WRITE_CHUNK_END) {
            return true;
        }
        if (lock.state == State.TAKING_OVER || lock.ending || request.type != Messages.WRITE_CHUNK) {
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
            if (request.attempts.isFinal()) {
                // A copy is missing or outdated, which the master repairs only in an unlocked chunk.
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
     */
    boolean admitsSnapshot() {
        return takeoversInFlight.isEmpty();
    }

    /** Marks every locked chunk as possibly shared, because it is unknown which files the snapshot contains. */
    void snapshotForwarded() {
        byChunk.values().forEach(lock -> lock.shared = true);
    }

    /** Records that a request to unlock the chunk has arrived, or that it has failed. */
    void ending(long chunkId, boolean pending) {
        Lock lock = byChunk.get(chunkId);
        if (lock != null) {
            lock.ending = pending;
        }
    }

    /**
     * Records that the master has ended a write that was not granted through the proxy. If the previous master had
     * ended it already, it has released the lock of the next writer instead, which is still awaited.
     */
    void ended(Request end) {
        long chunkId = Messages.endedChunk(end.packet);
        Lock lock = byChunk.get(chunkId);
        if (lock != null && isRepeated(end.packet, lock)) {
            lock.possibleOwners.remove(end.session());
            unlocked(chunkId);
        } else {
            Optional.ofNullable(lock).ifPresent(this::remove);
            timedOut.removeIf(other -> other.write.chunkId() == chunkId);
        }
    }

    /** An append by the lock's owner would end beyond the length that the preceding write had logged. */
    private static boolean isRepeated(Packet end, Lock lock) {
        return Messages.writeResult(end) == Messages.WriteResult.APPENDED
                && Messages.endedLength(end) <= lock.write.previousLength();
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
     *     request: the master deletes a new chunk that is unlocked and unregistered (chunks.c, chunk_fileloop_task),
     *     although its owner may request it again
     * @return the locks that should be unlocked now
     */
    List<Lock> expire(Sessions sessions, Registration.Progress registration, long now) {
        if (registration.chunkserverAbsent()) {
            stallPossibleUntil = now + RESUME_TIMEOUT;
        }
        List<Lock> due = new ArrayList<>();
        for (Lock lock : List.copyOf(byChunk.values())) {
            lock.possibleOwners.removeIf(sessions::hasUnmounted);
            if (!lock.possibleOwners.isEmpty() && (now - lock.writeAbortedAt >= 0 || hasOwnerTimedOut(lock, now))) {
                if (hasLikelyOwner(lock, sessions)) {
                    timedOut.add(lock);
                }
                lock.possibleOwners = SessionSet.empty();
            }
            boolean needsUnlock = lock.state != State.RELEASED && lock.write.isLocated();
            if (now - lock.expiresAt >= 0 || (lock.possibleOwners.isEmpty() && !needsUnlock)) {
                remove(lock);
            } else if (lock.state == State.HELD
                    && !lock.ending
                    && mayUnlock(lock)
                    && (registration.finished() || lock.shared || lock.blocksReader)) {
                due.add(lock);
            }
        }
        return due;
    }

    /** Nothing would fence the owner of a shared chunk: it would change the snapshot, and lose its own data. */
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

    /** The master may replicate an unlocked chunk at once, and that copy would lack the owner's later data. */
    private static boolean mayUnlock(Lock lock) {
        return lock.possibleOwners.isEmpty();
    }

    /** Returns whether a client may still be writing to the file under an inherited lock. */
    boolean affects(long inode) {
        return byChunk.values().stream()
                .anyMatch(lock -> !lock.possibleOwners.isEmpty() && lock.write.mayAffect(inode));
    }

    /** Like {@link #affects}, but ignores the sessions that had left before a lock was granted. */
    boolean delaysAppends(long inode, Sessions sessions) {
        return awaitedLocks(inode, sessions).findAny().isPresent();
    }

    private Stream<Lock> awaitedLocks(long inode, Sessions sessions) {
        return byChunk.values().stream().filter(lock -> lock.write.mayAffect(inode) && hasLikelyOwner(lock, sessions));
    }

    /**
     * A session that had left before the grant does not own the lock. It stays a possible owner nevertheless, because
     * MooseFS 3 does not log its reconnection.
     */
    private static boolean hasLikelyOwner(Lock lock, Sessions sessions) {
        long grantedAt = lock.expiresAt - ChunkLocks.LOCK_TIMEOUT;
        return lock.possibleOwners.stream()
                .anyMatch(session -> !lock.write.isLocated() || !sessions.hasDepartedBefore(session, grantedAt));
    }

    /**
     * Returns whether each awaited lock of the file certainly belongs to an absent session. A connected owner can stay
     * silent for a minute, while it sends its buffered data to the chunkservers.
     */
    boolean awaitsOnly(Predicate<Long> isAbsent, long inode, Sessions sessions) {
        return awaitedLocks(inode, sessions)
                .allMatch(lock -> lock.possibleOwners.stream().allMatch(isAbsent));
    }

    /** Returns when the awaited writes to the file have certainly been aborted; {@code now} if there are none. */
    long writesAbortedAt(long inode, Sessions sessions, long now) {
        return now
                + awaitedLocks(inode, sessions)
                        .mapToLong(lock -> lock.writeAbortedAt - now)
                        .max()
                        .orElse(0);
    }

    /** Returns whether a write to the file may still be in progress although it is no longer awaited. */
    boolean hasTimedOut(long inode, long now) {
        return timedOut.stream().anyMatch(lock -> lock.write.mayAffect(inode) && now - lock.writeAbortedAt < 0);
    }

    Stream<String> describe(long now) {
        return byChunk.values().stream()
                .map(lock -> "one of sessions " + lock.possibleOwners + " to end its write to chunk "
                        + lock.write.chunkId() + " of inode " + lock.write.inode()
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
