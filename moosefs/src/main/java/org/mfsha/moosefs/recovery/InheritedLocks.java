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
 * <p>The changelog does not name a lock's owner; any session that had the file open is a candidate. The locks stay in force in the
 * new master, so snapshots, replication and the file test loop respect them. A lock ends in one of three ways:
 *
 * <ol>
 *   <li>The owner ends its write. This is the usual case.
 *   <li>A write request takes the lock over with the flag CONTINUEOP. Its sender may be the owner that never received the grant. If
 *       it is not, the owner is fenced: the first write after a registration raises the chunk's version (chunks.c,
 *       needverincrease), so the chunkservers reject the owner's further data and it repeats them under a new lock. A chunk that
 *       a snapshot shares is copied instead, which fences nothing, so its lock is never taken over.
 *   <li>No candidate remains, and the proxy unlocks the chunk. A session that sends a request for the chunk is not writing to it
 *       (chunkrwlock.c), nor is one that is gone.
 * </ol>
 */
final class InheritedLocks {
    /** Time for the owner to reconnect and end its write before another writer may fence it. */
    static final long FENCE_DELAY = Duration.ofSeconds(1).toNanos();

    /** A writer whose chunkserver was lost with the leader notices that after 5 s (writedata.c, CHUNKSERVER_ACTIVITY_TIMEOUT). */
    static final long STALLED_WRITER_TIMEOUT = Duration.ofSeconds(6).toNanos();

    /**
     * The wait for an owner if the end of its write may have been lost with the end of the changelog: 5 s of sending and 15 s of
     * waiting for chunkservers (writedata.c, WORKER_BUSY_*).
     */
    static final long UNCERTAIN_WRITER_TIMEOUT = Duration.ofSeconds(20).toNanos();

    private enum State {
        HELD,
        /** A request that takes the lock over is in flight. */
        TAKING_OVER,
        /** Taken over. The former owner, if there is one, has yet to notice. */
        FENCED
    }

    /** One inherited lock. */
    static final class Lock {
        final OpenWrite write;
        private final Set<Long> candidates;
        private final long expiresAt;
        private long writerGoneAt;
        private boolean shared;
        private boolean blocksReader;
        private boolean ending;
        private State state = State.HELD;

        private Lock(OpenWrite write, Set<Long> candidates, long writerGoneAt, long expiresAt) {
            this.write = write;
            this.candidates = new HashSet<>(candidates);
            this.writerGoneAt = writerGoneAt;
            this.expiresAt = expiresAt;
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

    /** @param complete whether the changelog has every change that the previous master acknowledged */
    InheritedLocks(InheritedState inherited, boolean complete, long now) {
        this.startedAt = now;
        for (OpenWrite write : inherited.writes()) {
            long writerNanos =
                    Math.min(write.writerTimeout().toNanos(), complete ? Long.MAX_VALUE : UNCERTAIN_WRITER_TIMEOUT);
            Set<Long> candidates = write.isLocated() ? inherited.openers(write.inode()) : inherited.sessions();
            var lock = new Lock(
                    write,
                    candidates,
                    now + writerNanos,
                    now + write.lockTimeout().toNanos());
            byChunk.put(write.chunkId(), lock);
            if (write.isLocated()) {
                bySlot.put(lock.slot(), lock); // Of two locks for one position, the later is the file's chunk.
            }
        }
    }

    /** Notes the arrival of a request for a chunk, and returns whether the chunk has an inherited lock. */
    boolean requested(Request request, Slot slot) {
        Lock lock = bySlot.get(slot);
        if (lock != null && !request.continuesWrite()) {
            lock.candidates.remove(request.session());
            lock.blocksReader |= request.type != Messages.WRITE_CHUNK;
        }
        return lock != null;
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
                || (!lock.shared && (lock.candidates.isEmpty() || now - startedAt >= FENCE_DELAY));
    }

    /** Notes that an admitted request is forwarded, and returns whether it takes an inherited lock over. */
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

    /** Which files a snapshot contains is unknown, so every locked chunk may be shared from now on. */
    void snapshotForwarded() {
        byChunk.values().forEach(lock -> lock.shared = true);
    }

    /** Notes that a request to unlock the chunk has arrived, or that it has failed. */
    void ending(long chunkId, boolean onItsWay) {
        Lock lock = byChunk.get(chunkId);
        if (lock != null) {
            lock.ending = onItsWay;
        }
    }

    /** The chunk is unlocked. */
    void ended(long chunkId) {
        Optional.ofNullable(byChunk.get(chunkId)).ifPresent(this::remove);
    }

    /**
     * Drops the candidates and locks that have timed out.
     *
     * @param registered whether registration has finished. Before that a lock is kept unless it blocks a request: the master
     *     deletes a new chunk that is unlocked and unregistered (chunks.c, chunk_fileloop_task), although its owner may ask again
     * @return the locks that have no owner and should be unlocked now
     */
    List<Lock> expire(Sessions sessions, boolean registered, long now) {
        List<Lock> ownerless = new ArrayList<>();
        for (Lock lock : List.copyOf(byChunk.values())) {
            lock.candidates.removeIf(session -> now - lock.writerGoneAt >= 0 || sessions.isGone(session, now));
            boolean needsUnlock = lock.state != State.FENCED && lock.write.isLocated();
            if (now - lock.expiresAt >= 0 || (lock.candidates.isEmpty() && !needsUnlock)) {
                remove(lock);
            } else if (lock.candidates.isEmpty()
                    && lock.state == State.HELD
                    && !lock.ending
                    && (registered || lock.shared || lock.blocksReader)) {
                ownerless.add(lock);
            }
        }
        return ownerless;
    }

    /** Whether a client may still be writing to the file under an inherited lock. */
    boolean affects(long inode) {
        return byChunk.values().stream()
                .anyMatch(
                        lock -> !lock.candidates.isEmpty() && (!lock.write.isLocated() || lock.write.inode() == inode));
    }

    Stream<String> describe() {
        return byChunk.values().stream()
                .map(lock -> "one of sessions " + lock.candidates + " to unlock chunk " + lock.write.chunkId()
                        + " of inode " + lock.write.inode());
    }

    boolean isEmpty() {
        return byChunk.isEmpty();
    }

    private void remove(Lock lock) {
        byChunk.remove(lock.write.chunkId());
        bySlot.remove(lock.slot(), lock);
    }
}
