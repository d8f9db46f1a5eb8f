package org.mfsha.moosefs.recovery;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.Messages.Slot;
import org.mfsha.moosefs.takeover.InheritedState;
import org.mfsha.moosefs.takeover.InheritedState.OpenWrite;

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
 *       the chunk, which shows that it is not writing to it (chunkrwlock.c), or when it is presumed dead.
 * </ol>
 *
 * <p>The timeouts for an owner assume that its chunkservers respond. {@link StalledWriters} covers the other case.
 */
final class InheritedLocks {
    /** Time for the owner to reconnect and end its write before another writer may fence it. */
    static final long FENCE_DELAY = Duration.ofSeconds(1).toNanos();

    /** A writer whose chunkserver was lost with the leader notices that after 5 s (writedata.c, CHUNKSERVER_ACTIVITY_TIMEOUT). */
    static final long STALLED_WRITER_TIMEOUT = Duration.ofSeconds(6).toNanos();

    /**
     * How long to wait for an owner if the entry that ended its write may have been lost with the tail of the
     * changelog: 5 s of sending and 15 s of waiting for chunkservers (writedata.c, WORKER_BUSY_*).
     */
    static final long UNCERTAIN_WRITER_TIMEOUT = Duration.ofSeconds(20).toNanos();

    private enum State {
        HELD,
        /** A request that takes the lock over is in flight. */
        TAKING_OVER,
        /** The lock has been taken over. The former owner, if there is one, has not noticed yet. */
        FENCED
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
    private final StalledWriters stalled;

    /** @param changelogComplete whether the changelog contains every entry that the previous master acknowledged */
    InheritedLocks(InheritedState inherited, boolean changelogComplete, long now) {
        this.startedAt = now;
        this.stalled = new StalledWriters(now);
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
    boolean requested(Request request, Slot slot) {
        Lock lock = bySlot.get(slot);
        if (lock != null && !request.continuesWrite()) {
            lock.possibleOwners.remove(request.session());
            lock.blocksReader |= request.type != Messages.WRITE_CHUNK;
        }
        return stalled.requested(request.session(), slot) || lock != null;
    }

    Optional<Slot> slotOf(long chunkId) {
        return Optional.ofNullable(byChunk.get(chunkId))
                .filter(lock -> lock.write.isLocated())
                .map(Lock::slot);
    }

    boolean admits(Request request, Slot slot, long now) {
        Lock lock = bySlot.get(slot);
        if (lock == null || lock.state == State.FENCED || request.type == Messages.WRITE_CHUNK_END) {
            return true;
        }
        if (lock.state == State.TAKING_OVER || lock.ending || request.type != Messages.WRITE_CHUNK) {
            return false;
        }
        return request.continuesWrite()
                || (!lock.shared && (lock.possibleOwners.isEmpty() || now - startedAt >= FENCE_DELAY));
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
            if (request.finalAttempt) {
                // A copy is missing or outdated, which the master repairs only in an unlocked chunk.
                // An owner could not write either.
                lock.writerGoneAt = Math.min(lock.writerGoneAt, startedAt + STALLED_WRITER_TIMEOUT);
            }
        } else if (request.continuesWrite()) {
            remove(lock);
        } else {
            lock.state = State.FENCED;
            lock.writerGoneAt =
                    Math.min(lock.writerGoneAt, Math.max(startedAt + STALLED_WRITER_TIMEOUT, now + FENCE_DELAY));
        }
    }

    /** A snapshot must not share a chunk between the decision to take its lock over and the master's version increase. */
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

    /** Records that the owner has ended its write. */
    void ended(long chunkId) {
        unlocked(chunkId);
        stalled.ended(chunkId);
    }

    /** Records that the chunk has been unlocked. */
    void unlocked(long chunkId) {
        Optional.ofNullable(byChunk.get(chunkId)).ifPresent(this::remove);
    }

    /**
     * Drops the possible owners and the locks that have timed out.
     *
     * @param registration the progress of chunk registration. Until it has finished, a lock is kept unless it blocks a request:
     *     the master deletes a new chunk that is unlocked and unregistered (chunks.c, chunk_fileloop_task), although
     *     its owner may request it again
     * @return the locks that have no owner and should be unlocked now
     */
    List<Lock> expire(Sessions sessions, Registration.Progress registration, long now) {
        List<Lock> ownerless = new ArrayList<>();
        for (Lock lock : List.copyOf(byChunk.values())) {
            lock.possibleOwners.removeIf(session -> sessions.isGone(session, now));
            if (now - lock.writerGoneAt >= 0 && !lock.possibleOwners.isEmpty()) {
                stalled.add(lock.write, lock.possibleOwners, lock.writeAbortedAt);
                lock.possibleOwners = SessionSet.empty();
            }
            boolean needsUnlock = lock.state != State.FENCED && lock.write.isLocated();
            if (now - lock.expiresAt >= 0 || (lock.possibleOwners.isEmpty() && !needsUnlock)) {
                remove(lock);
            } else if (lock.possibleOwners.isEmpty()
                    && lock.state == State.HELD
                    && !lock.ending
                    && (registration.finished() || lock.shared || lock.blocksReader)) {
                ownerless.add(lock);
            }
        }
        stalled.expire(sessions, registration.chunkserverAbsent(), now);
        return ownerless;
    }

    /** Returns whether a client may still be writing to the file under an inherited lock. */
    boolean affects(long inode) {
        return stalled.affects(inode)
                || byChunk.values().stream()
                        .anyMatch(lock -> !lock.possibleOwners.isEmpty() && lock.write.mayAffect(inode));
    }

    /** See {@link StalledWriters#hasTimedOut}. */
    boolean hasTimedOut(long inode, long now) {
        return stalled.hasTimedOut(inode, now);
    }

    Stream<String> describe() {
        return Stream.concat(
                stalled.describe(),
                byChunk.values().stream()
                        .map(lock -> "one of sessions " + lock.possibleOwners + " to unlock chunk "
                                + lock.write.chunkId() + " of inode " + lock.write.inode()));
    }

    boolean isEmpty() {
        return byChunk.isEmpty() && stalled.isEmpty();
    }

    private void remove(Lock lock) {
        byChunk.remove(lock.write.chunkId());
        bySlot.remove(lock.slot(), lock);
    }
}
