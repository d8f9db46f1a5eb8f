package org.mfsha.moosefs.recovery;

import static java.util.Objects.requireNonNull;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.mfsha.moosefs.recovery.Messages.Slot;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.wire.Packet;

/**
 * Replaces the cache invalidations that a client missed while it was disconnected.
 *
 * <p>When a write ends, the master notifies the other sessions that have the file open, but only those that are
 * connected (matoclserv.c, matoclserv_fuse_chunk_has_changed). A mount keeps its page cache across a reconnection, so
 * it would go on reading old data, even under a file lock. Each reconnecting session therefore gets an invalidation for
 * every chunk of its open files that was written around the takeover.
 */
final class MissedInvalidations {
    private static final int CAPACITY = 16_384;

    private final InheritedState inherited;

    /** The oldest comes first. The chunk ids serve only {@link #forwardEnd}, and never reach a mount. */
    private final LinkedHashMap<Slot, Long> chunks = new LinkedHashMap<>();

    private final Map<Long, Set<Slot>> slotsByInode = new HashMap<>();
    private boolean overflowed;

    MissedInvalidations(InheritedState inherited) {
        this.inherited = inherited;
        inherited.recentWrites().forEach(write -> add(new Slot(write.inode(), write.index()), write.chunkId()));
    }

    /** Records a write that was granted through the proxy. */
    void written(long session, Slot slot, long chunkId) {
        if (chunks.containsKey(slot) || hasOtherOpener(session, slot)) {
            add(slot, chunkId);
            if (chunks.size() > CAPACITY) {
                overflowed = true;
                Slot oldest = chunks.pollFirstEntry().getKey();
                requireNonNull(slotsByInode.get(oldest.inode())).remove(oldest);
                slotsByInode.remove(oldest.inode(), Set.of());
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
                    Messages.inode(request.packet), Messages.newLength(request.packet));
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
                .flatMap(inode -> requireNonNull(slotsByInode.get(inode)).stream())
                .toList();
    }

    private boolean hasOtherOpener(long session, Slot slot) {
        return inherited.readersOf(slot.inode()).anyMatch(opener -> opener != session);
    }
}
