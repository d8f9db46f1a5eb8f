package org.mfsha.moosefs.recovery.locks;

import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Mirrors the chunk locks that the master grants, so that requests wait for them in the proxy and never in the master.
 *
 * <p>While chunkservers register, MooseFS 4 queues every written chunk for repair, and MooseFS 3 each that lacks a
 * copy. Neither wakes the waiters of a queued chunk when it is unlocked (chunks.c, chunk_unlock). They would wait for
 * 30 s (matoclserv.c, CHUNK_WAIT_TIMEOUT).
 */
final class GrantedLocks {
    static final long LOCK_TIMEOUT = MooseConstants.CHUNK_LOCK_TIMEOUT.toNanos();

    /** Bounds memory use: further writes wait until a lock is released or expires. */
    static final int MAX_LOCKS = 16_384;

    private record Owner(long session, long chunkId) {}

    private record Lock(Owner owner, long expiresAt) {}

    private final Map<Slot, Lock> locks = new HashMap<>();
    private final NavigableMap<Owner, Slot> slots =
            new TreeMap<>(Comparator.comparingLong(Owner::chunkId).thenComparingLong(Owner::session));

    /**
     * The master may process requests of different connections in any order, so a request in flight excludes others
     * too. Each set therefore has either only reads, or one other request.
     */
    private final Map<Slot, Set<Request>> inFlight = new HashMap<>();

    private final Set<Long> ended = new HashSet<>();

    /** Returns whether the master would process this request without queueing it. */
    boolean admits(Request request, Slot slot) {
        Lock lock = locks.get(slot);
        if (lock != null && !(request.continuesWrite() && lock.owner.session == request.session())) {
            return false;
        }
        return inFlight.getOrDefault(slot, Set.of()).stream()
                .limit(1)
                .allMatch(other -> other.type() == Messages.READ_CHUNK && request.type() == Messages.READ_CHUNK);
    }

    /** Returns whether the lock that this request may get can be tracked. */
    boolean hasRoomFor(Request request, Slot slot) {
        return locks.size() < MAX_LOCKS || locks.containsKey(slot) || request.type() != Messages.WRITE_CHUNK;
    }

    /** Returns whether a request ends or continues a write whose lock was not granted through the proxy. */
    boolean usesOldLock(Request request) {
        return request.type() == Messages.WRITE_CHUNK_END
                ? !isHeld(request.session(), Messages.endedChunk(request.packet()))
                : request.continuesWrite()
                        && !isHeld(request.session(), request.slot().orElseThrow());
    }

    void forwarded(Request request, Slot slot) {
        inFlight.computeIfAbsent(slot, _ -> new LinkedHashSet<>()).add(request);
    }

    void answered(Request request, Slot slot) {
        Set<Request> requests = inFlight.get(slot);
        if (requests != null && requests.remove(request) && requests.isEmpty()) {
            inFlight.remove(slot);
        }
    }

    void granted(Slot slot, long session, long chunkId, long now) {
        var owner = new Owner(session, chunkId);
        Lock replaced = locks.put(slot, new Lock(owner, now + LOCK_TIMEOUT));
        if (replaced != null) {
            slots.remove(replaced.owner);
        }
        slots.put(owner, slot);
    }

    boolean isUnlocked(Slot slot) {
        return !locks.containsKey(slot);
    }

    boolean isHeld(long session, long chunkId) {
        return slots.containsKey(new Owner(session, chunkId));
    }

    boolean isHeld(long session, Slot slot) {
        Lock lock = locks.get(slot);
        return lock != null && lock.owner.session == session;
    }

    /** Returns the position of a chunk if any session holds its lock. */
    Optional<Slot> slotOf(long chunkId) {
        return Optional.ofNullable(slots.ceilingEntry(new Owner(0, chunkId)))
                .filter(entry -> entry.getKey().chunkId == chunkId)
                .map(Map.Entry::getValue);
    }

    /** Releases the session's lock and returns its position; empty if the lock was not granted through the proxy. */
    Optional<Slot> release(long session, long chunkId) {
        Optional<Slot> slot = Optional.ofNullable(slots.remove(new Owner(session, chunkId)));
        slot.ifPresent(locks::remove);
        return slot;
    }

    /** Makes the next {@link #expire} forget the locks of a mount that has ended. The leader releases them itself. */
    void mountEnded(long session) {
        ended.add(session);
    }

    void expire(long now) {
        if (locks.values().removeIf(lock -> now - lock.expiresAt >= 0 || ended.contains(lock.owner.session))) {
            slots.values().removeIf(slot -> !locks.containsKey(slot));
        }
        ended.clear();
    }
}
