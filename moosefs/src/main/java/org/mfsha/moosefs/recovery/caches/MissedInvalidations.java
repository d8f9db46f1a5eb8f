package org.mfsha.moosefs.recovery.caches;

import static java.util.Objects.requireNonNull;

import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.wire.Packet;

/**
 * Replaces the cache invalidations that a client missed while it was disconnected.
 *
 * <p>When a write ends, the master notifies the other sessions that have the file open, but only those that are
 * connected (matoclserv.c, matoclserv_fuse_chunk_has_changed). A mount keeps its page cache across a reconnection, so
 * it would go on reading old data, even under a file lock. Each reconnecting session therefore gets an invalidation for
 * every chunk of its open files that was written around the takeover.
 *
 * <p>The exception is a file that no other session can have written, because a mount opens a file in the master before
 * it writes (mfs_fuse.c, mfs_write; 3.0.117 and 4.59.2). A needless invalidation would delay the mount's other ones,
 * and can make a read of a hole wait ({@link Messages#withLocationOfHole}).
 */
final class MissedInvalidations {
    private static final int CAPACITY = 16_384;

    private final InheritedState inherited;

    /** The oldest comes first. The chunk ids serve only {@link #forwardEnd}, and never reach a mount. */
    private final LinkedHashMap<Slot, Long> chunks = new LinkedHashMap<>();

    private final Map<Long, Set<Slot>> slotsByInode = new HashMap<>();

    /** The files in the list that a session may have changed which did not have them open at the takeover. */
    private final Set<Long> changedByOthers = new HashSet<>();

    private boolean overflowed;

    MissedInvalidations(InheritedState inherited) {
        this.inherited = inherited;
        for (InheritedState.RecentWrite write : inherited.recentWrites()) {
            add(new Slot(write.inode(), write.index()), write.chunkId());
            if (!write.writerHasFileOpen()) {
                changedByOthers.add(write.inode());
            }
        }
    }

    /** Records a write that was granted through the proxy. */
    void written(long session, Slot slot, long chunkId) {
        if (chunks.containsKey(slot) || hasOtherOpener(session, slot.inode())) {
            add(slot, chunkId);
            if (!inherited.isOpen(session, slot.inode())) {
                changedByOthers.add(slot.inode());
            }
            if (chunks.size() > CAPACITY) {
                overflowed = true;
                Slot oldest = chunks.pollFirstEntry().getKey();
                requireNonNull(slotsByInode.get(oldest.inode())).remove(oldest);
                if (slotsByInode.remove(oldest.inode(), Set.of())) {
                    changedByOthers.remove(oldest.inode());
                }
            }
        }
    }

    private void add(Slot slot, long chunkId) {
        chunks.putLast(slot, chunkId);
        slotsByInode.computeIfAbsent(slot.inode(), _ -> new LinkedHashSet<>()).add(slot);
    }

    /** Records the master's reply to a truncation. */
    void truncated(Request request, Packet reply) {
        if (Messages.status(reply) == Messages.OK) {
            var end = InheritedState.RecentWrite.ofTruncation(
                    Messages.inode(request.packet()), Messages.newLength(request.packet()));
            written(request.session(), new Slot(end.inode(), end.index()), end.chunkId());
        }
    }

    /**
     * Returns the WRITE_CHUNK_END to forward to the master. The request may be a resent one whose chunk a later write
     * has replaced by a duplicate, so that only a snapshot has the old chunk. In that case, the chunk index is changed.
     * The master would otherwise direct the other mounts to the snapshot's chunk (matoclserv.c,
     * matoclserv_fuse_write_chunk_end).
     *
     * @param mayBeOld whether the write may be older than this list. Its chunk may then have been replaced unnoticed.
     *     The other mounts have invalidated that chunk when they reconnected, so they need no notification
     */
    Packet forwardEnd(Packet end, boolean mayBeOld) {
        Slot slot = Messages.endedSlot(end);
        Long current = chunks.get(slot);
        boolean replaced = current == null ? mayBeOld && slot.index() >= 0 : current > Messages.endedChunk(end);
        return replaced ? Messages.withoutNotification(end) : end;
    }

    /** Returns whether older writes may have been dropped from the list, before or after the takeover. */
    boolean mayBeIncomplete() {
        return overflowed || inherited.recentWrites().size() >= InheritedState.MAX_RECENT_WRITES;
    }

    /** Returns the chunks to invalidate for a session that has just reconnected. */
    List<Slot> of(long session) {
        return inherited
                .cachedBy(session, slotsByInode.keySet())
                .filter(inode -> changedByOthers.contains(inode) || hasOtherOpener(session, inode))
                .flatMap(inode -> requireNonNull(slotsByInode.get(inode)).stream())
                .toList();
    }

    private boolean hasOtherOpener(long session, long inode) {
        return inherited.readersOf(inode).anyMatch(opener -> opener != session);
    }
}
