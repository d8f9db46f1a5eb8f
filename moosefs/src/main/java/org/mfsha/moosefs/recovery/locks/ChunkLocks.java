package org.mfsha.moosefs.recovery.locks;

import java.util.Collection;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.clients.Phase;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.clients.Sessions;
import org.mfsha.moosefs.recovery.clients.Wait;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;
import org.mfsha.moosefs.recovery.registration.Registration;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.wire.Packet;

/**
 * Lets requests wait for chunk locks in the proxy, and resolves the locks of the previous master. Not thread-safe.
 *
 * <p>During the handover, the proxy no longer sees all locks, so requests wait for them in the master again.
 */
public final class ChunkLocks implements LockView {
    /** The time after which the master lets a lock expire. */
    public static final long LOCK_TIMEOUT = GrantedLocks.LOCK_TIMEOUT;

    /** The result of {@link #continueLateEnd}. */
    public enum LateEnd {
        /** The next message is in flight. */
        CONTINUED,
        /** The master has refused the lock for now. The caller retries the request later. */
        REFUSED,
        /** The caller fails the request with EIO. */
        FAILED
    }

    private final InheritedState inherited;
    private final Sessions sessions;
    private final Phase phase;
    private final GrantedLocks grantedLocks = new GrantedLocks();
    private final InheritedLocks inheritedLocks;
    private final Unlocks unlocks;
    private final SnapshotReads snapshotReads;

    /** Whether a snapshot has had to wait since the last tick. The search for the cause visits all inherited locks. */
    private boolean snapshotsWait;

    /**
     * Creates the protection.
     *
     * @param changelogComplete whether the changelog contains every entry that the previous master acknowledged
     */
    public ChunkLocks(InheritedState inherited, boolean changelogComplete, Sessions sessions, Phase phase, long now) {
        this.inherited = inherited;
        this.sessions = sessions;
        this.phase = phase;
        this.inheritedLocks = new InheritedLocks(inherited, changelogComplete, now);
        this.unlocks = new Unlocks(inheritedLocks);
        this.snapshotReads = new SnapshotReads(phase);
        if (inherited.writes().stream().anyMatch(InheritedState.OpenWrite::shared)) {
            snapshotReads.enable();
        }
    }

    /**
     * Returns the {@link Request#slot} of a well-formed request.
     *
     * <p>The master does not check which session ends a write, so an end without a lock from the proxy would release
     * any lock on the chunk. It must therefore wait while another session holds the lock. It must also wait while
     * another request for the chunk is in flight, because the master may already have locked the chunk for that one.
     */
    public Optional<Slot> slotOf(long session, Packet request) {
        if (!endsOldWrite(session, request)) {
            return Messages.slot(request);
        }
        long chunkId = Messages.endedChunk(request);
        Optional<Slot> slot = inheritedLocks.slotOf(chunkId).or(() -> grantedLocks.slotOf(chunkId));
        return slot.isEmpty() && inheritedLocks.areAllLocated()
                ? Optional.of(Messages.endedSlot(request)).filter(grantedLocks::isUnlocked)
                : slot;
    }

    /**
     * Records the arrival of a well-formed request, which may rule its session out as the owner of a lock. Returns
     * whether it may continue or end a write under a lock of the previous master.
     *
     * @param recovering whether the mount may still resend requests
     */
    public boolean arrived(long session, Packet request, boolean recovering, long now) {
        if (endsOldWrite(session, request)) {
            return (phase.sinceTakeover(now) < LOCK_TIMEOUT || recovering)
                    && inherited.isOpen(session, Messages.inode(request));
        }
        Optional<Slot> slot = Messages.slot(request);
        boolean wasLocked = slot.isPresent() && inheritedLocks.requested(session, request, slot.get());
        return wasLocked && request.type() == Messages.WRITE_CHUNK;
    }

    private boolean endsOldWrite(long session, Packet request) {
        return request.type() == Messages.WRITE_CHUNK_END
                && !grantedLocks.isHeld(session, Messages.endedChunk(request));
    }

    /** Records a request that the proxy has accepted. {@link #remove(Request, long)} or a reply must follow. */
    public void requested(Request request) {
        if (request.type() == Messages.WRITE_CHUNK_END && request.catchingUp()) {
            inheritedLocks.ending(Messages.endedChunk(request.packet()), true);
        }
    }

    /** Rules a session out as the owner of any lock. */
    public void unmounted(long session) {
        inheritedLocks.unmounted(session);
        grantedLocks.mountEnded(session);
    }

    /** Returns how a request must wait for the lock of its chunk, or a snapshot for locks that are taken over. */
    public Wait waitOf(Request request, long now) {
        if (sharesChunks(request)) {
            // The tools' requests have threads of their own, and hold nothing in the kernel (masterproxy.c).
            return admitsSnapshot(now) ? Wait.NONE : Wait.ORDINARY;
        }
        return request.slot().map(slot -> waitOnChunk(request, slot, now)).orElse(Wait.NONE);
    }

    private static boolean sharesChunks(Request request) {
        return (request.type() == Messages.SNAPSHOT && !Messages.removesSnapshot(request.packet()))
                || request.type() == Messages.APPEND_SLICE;
    }

    private boolean admitsSnapshot(long now) {
        snapshotsWait = snapshotsWait || !inheritedLocks.admitsSnapshot(sessions, now);
        return !snapshotsWait;
    }

    private Wait waitOnChunk(Request request, Slot slot, long now) {
        if (!grantedLocks.hasRoomFor(request, slot)) {
            return Wait.ADDED;
        }
        if (phase.isHandingOver()) {
            return Wait.NONE;
        }
        if (!inheritedLocks.admits(request, slot, now)) {
            return Wait.FOR_CHUNK;
        }
        return grantedLocks.admits(request, slot) ? Wait.NONE : Wait.ORDINARY;
    }

    /** Returns whether a request must get a new lock, because it relies on one that the recovery has released. */
    public boolean needsNewLock(Request request) {
        return phase.isHandingOver()
                && grantedLocks.usesOldLock(request)
                && (request.type() == Messages.WRITE_CHUNK
                        || Messages.endedSlot(request.packet()).index() >= 0);
    }

    /** Like {@link #forward}, for a request that {@link #needsNewLock}. */
    public Packet forwardForNewLock(Request request) {
        excludeOthers(request);
        return LateWrites.firstMessage(request);
    }

    /** Records that a request goes to the master now, and returns the message to send. */
    public Packet forward(Request request, long now) {
        excludeOthers(request);
        if (request.type() == Messages.WRITE_CHUNK
                && inheritedLocks.takesOver(request, request.slot().orElseThrow())) {
            return Messages.withWriteFlags(request.packet(), Messages.CONTINUE_OPERATION);
        }
        if (sharesChunks(request)) {
            inheritedLocks.snapshotForwarded();
            snapshotReads.enable();
        }
        return request.type() == Messages.READ_CHUNK ? snapshotReads.forward(request, now) : request.packet();
    }

    /** Even a read in flight excludes writes. A read-only session must not be able to delay writers, however. */
    private void excludeOthers(Request request) {
        if (!request.client().isReadOnly()) {
            request.slot().ifPresent(slot -> grantedLocks.forwarded(request, slot));
        }
    }

    /** Returns a message from the master with the client's id; empty if it answers a needless repetition of a read. */
    public Optional<Packet> translate(Client client, Packet reply) {
        return snapshotReads.translate(client, reply);
    }

    /**
     * Handles a reply with {@link Client#UNLOCK_ID}.
     *
     * @param onUnlocked receives the position of the chunk, if it is unlocked now
     */
    public void onUnlockReply(Client client, Packet reply, Consumer<Slot> onUnlocked) {
        unlocks.onReply(client, reply, onUnlocked);
    }

    /** Returns whether a reply belongs to the new lock for the end of a write; see {@link #continueLateEnd}. */
    public boolean isForLateEnd(Request request, Packet reply) {
        return LateWrites.isStep(request, reply);
    }

    /** Handles a reply that {@link #isForLateEnd}. */
    public LateEnd continueLateEnd(Request end, Packet reply) {
        return LateWrites.onStep(end, reply);
    }

    /**
     * Records the reply to a request that has a {@link Request#slot}, other than the end of a write.
     *
     * @param granted the chunk that the reply locks; 0 for none
     */
    public void answered(Request request, long granted, long now) {
        Slot slot = request.slot().orElseThrow();
        grantedLocks.answered(request, slot);
        inheritedLocks.answered(request, slot, granted != 0, now);
        if (granted != 0) {
            grantedLocks.granted(slot, request.session(), granted, now);
        }
    }

    /** Records the reply to the end of a write. Returns the position of its lock, if the proxy has seen the grant. */
    public Optional<Slot> ended(Request end, Packet reply) {
        Optional<Slot> held = grantedLocks.release(end.session(), Messages.endedChunk(end.packet()));
        if (held.isEmpty() && Messages.status(reply) == Messages.OK) {
            inheritedLocks.ended(end);
        }
        return held;
    }

    /** Forgets a request, so that it no longer excludes others. */
    public void remove(Request request, long now) {
        snapshotReads.remove(request);
        request.slot().ifPresent(_ -> answered(request, 0, now));
        if (request.type() == Messages.WRITE_CHUNK_END && request.catchingUp()) {
            inheritedLocks.ending(Messages.endedChunk(request.packet()), false);
        }
    }

    /** Forgets a connection. Its session keeps its locks, as it does in the master. */
    public void remove(Client client) {
        unlocks.remove(client);
    }

    /** Drops the expired locks. Call this in each tick, before the delayed requests are reconsidered. */
    public void expire(long now) {
        grantedLocks.expire(now);
        snapshotsWait = false;
    }

    /**
     * Repeats the reads that may be waiting in the master, and unlocks the chunks that no session can own. Call this in
     * each tick, after the delayed requests have had their chance to take a lock over.
     */
    public void resolve(Registration.Progress registration, Collection<Client> clients, long now) {
        snapshotReads.repeat(now);
        unlocks.start(inheritedLocks.expire(sessions, registration, now), clients);
    }

    /**
     * Returns whether the handover must wait. It must while a lock of the previous master is left. It also must while
     * the end of a write is delayed, because the proxy would no longer see the other session release its lock.
     */
    public boolean delaysHandover(Collection<Request> delayed) {
        return !inheritedLocks.isEmpty()
                || delayed.stream().anyMatch(request -> request.type() == Messages.WRITE_CHUNK_END);
    }

    /** Describes the writes under locks of the previous master that have yet to end. */
    public Stream<String> pendingWork(long now) {
        return inheritedLocks.describe(now);
    }

    @Override
    public boolean usesOldLock(Request request) {
        return grantedLocks.usesOldLock(request);
    }

    @Override
    public boolean hasOldLock(Slot slot) {
        return inheritedLocks.isLocked(slot);
    }

    @Override
    public boolean mayHaveOwner(long inode) {
        return inheritedLocks.affects(inode);
    }

    @Override
    public boolean hasLikelyOwner(long inode) {
        return inheritedLocks.hasLikelyOwner(inode, sessions);
    }

    @Override
    public boolean awaitsOnly(Predicate<Long> isAbsent, long inode) {
        return inheritedLocks.awaitsOnly(isAbsent, inode, sessions);
    }

    @Override
    public long writesAbortedAt(long inode, long now) {
        return inheritedLocks.writesAbortedAt(inode, sessions, now);
    }

    @Override
    public boolean hasTimedOut(long inode, long now) {
        return inheritedLocks.hasTimedOut(inode, now);
    }
}
