package org.mfsha.moosefs.recovery.caches;

import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.clients.Sessions;
import org.mfsha.moosefs.recovery.clients.TableSlots;
import org.mfsha.moosefs.recovery.clients.Wait;
import org.mfsha.moosefs.recovery.locks.LockView;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;
import org.mfsha.moosefs.wire.Packet;

/**
 * Passes invalidations to one mount, and knows of which files it may still have old data. Not thread-safe.
 *
 * <p>One invalidation that waits for a page stops all later ones. An invalidation is therefore <em>withheld</em> while
 * it would probably wait, and the others pass. What the mount gets later is always {@link Messages#invalidation}, which
 * is harmless at any delay. Withholding only shortens the time for which old data is cached. {@link #mayHaveOldData}
 * does not rely on it.
 */
final class MountCache {
    /** Bounds the memory and the work of a tick. Further invalidations are sent at once. */
    static final int MAX_WITHHELD = 256;

    private static final int BYTES_PER_TABLE_ENTRY = 100;

    private final Client client;
    private final Sessions sessions;
    private final LockView locks;
    private final BlockedPages pages = new BlockedPages();
    private final InvalidationQueue queue;
    private final Set<Slot> withheld = new LinkedHashSet<>();
    private final Set<Long> withheldFiles = new HashSet<>();
    private final TableSlots slots = new TableSlots();
    private boolean getsInvalidations;
    private long resendsUntil;

    MountCache(Client client, Sessions sessions, LockView locks, long now) {
        this.client = client;
        this.sessions = sessions;
        this.locks = locks;
        this.queue = new InvalidationQueue(now);
        this.resendsUntil = now;
    }

    /** Records that the mount may resend requests until this time, although {@link Sessions} knows of no outage. */
    void mayResendUntil(long time) {
        resendsUntil = time;
    }

    /** Invalidates one chunk, now or when the mount can apply that. */
    void invalidate(Slot slot, long now) {
        if (!withholds(slot, now)) {
            send(Messages.invalidation(slot), now);
        }
    }

    /** Sends an invalidation that the proxy has made. */
    void send(Packet invalidation, long now) {
        getsInvalidations = true;
        queue.invalidated(Messages.inode(invalidation), now);
        client.toClient(invalidation);
    }

    /**
     * Handles a {@linkplain Messages#isNotification notification}, and returns whether an invalidation will replace it.
     * One that announces a length always passes, because no harmless message could replace it.
     */
    boolean replaces(Packet notification, long now) {
        Optional<Slot> changed = Messages.changedSlot(notification);
        if (changed.isPresent() && withholds(changed.get(), now)) {
            return true;
        }
        queue.notified(Messages.inode(notification), now);
        return false;
    }

    private boolean withholds(Slot slot, long now) {
        if (wouldWait(slot, now) && withheld.size() < MAX_WITHHELD) {
            getsInvalidations = true;
            withheld.add(slot);
            withheldFiles.add(slot.inode());
            return true;
        }
        return false;
    }

    /** A read that the mount has yet to resend would wait for the owner of an old lock, which can take 81 s. */
    private boolean wouldWait(Slot slot, long now) {
        return pages.covers(slot) || (isResending(now) && locks.hasOldLock(slot));
    }

    /** A call that the outage has interrupted holds its page, but the proxy has not seen its request yet. */
    private boolean isResending(long now) {
        return now - resendsUntil < 0 || sessions.isResending(client.session(), now);
    }

    /** Records why a request waits now. */
    void waits(Request request, Wait wait, long now) {
        checkForBlock(now);
        pages.record(request, wait);
    }

    /** Forgets a request that has been answered or abandoned. */
    void remove(Request request, long now) {
        checkForBlock(now);
        pages.remove(request);
    }

    private void checkForBlock(long now) {
        if (isResending(now) || pages.mayBlockInvalidations(queue::contains)) {
            queue.blocked(now);
        }
    }

    /** Forgets the invalidations that the mount has had time to apply. Call this in each tick. */
    void expire(long now) {
        checkForBlock(now);
        queue.expire(now);
    }

    /** Sends the withheld invalidations that would no longer wait, and takes the mount's reads into account. */
    void advance(long now) {
        release(withheld.stream().filter(slot -> !wouldWait(slot, now)).toList(), now);
        client.requests().stream()
                .filter(request -> request.type() == Messages.READ_CHUNK)
                .forEach(read -> queue.reading(Messages.inode(read.packet()), now));
    }

    /** Sends all withheld invalidations, because the connection leaves the proxy. */
    void releaseAll(long now) {
        release(withheld.stream().toList(), now);
    }

    private void release(Iterable<Slot> released, long now) {
        for (Slot slot : released) {
            withheld.remove(slot);
            send(Messages.invalidation(slot), now);
        }
        withheldFiles.clear();
        withheld.forEach(slot -> withheldFiles.add(slot.inode()));
    }

    /**
     * Returns whether the holder of a lock on this file could read old data, of any file.
     *
     * <p>An invalidation that is withheld only because its chunk is locked or lost counts just for its own file. It can
     * stay for minutes, and a writer that has not ended its write cannot have released a lock that protects it.
     */
    boolean mayHaveOldData(long lockedInode, long now) {
        checkForBlock(now);
        return queue.isOverdue(now)
                || (queue.isBehind(now) ? !withheld.isEmpty() : withheldFiles.contains(lockedInode));
    }

    /**
     * Returns whether an invalidation may be waiting for the page of a delayed append or truncation. A withheld one
     * counts too, because the previous master may have sent its own for that file.
     */
    boolean awaitsDelayedPage() {
        return pages.holdsPageOf(inode -> queue.contains(inode) || withheldFiles.contains(inode));
    }

    /** Returns whether an invalidation may be waiting for the page of a call that the mount has yet to resend. */
    boolean mayAwaitInterruptedCall(long now) {
        return isResending(now) && !isCurrent(now);
    }

    /** Returns whether the mount has got all its invalidations, and has had time to apply them. */
    boolean isCurrent(long now) {
        checkForBlock(now);
        return withheld.isEmpty() && !queue.isOverdue(now);
    }

    /** Returns whether the mount has got or will get an invalidation that the proxy has made. */
    boolean getsInvalidations() {
        return getsInvalidations;
    }

    int retainedBytes() {
        int entries = pages.entries() + queue.entries() + withheld.size() + withheldFiles.size();
        slots.holds(entries);
        return slots.bytes() + entries * BYTES_PER_TABLE_ENTRY;
    }
}
