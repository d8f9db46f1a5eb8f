package org.mfsha.moosefs.recovery.caches;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongPredicate;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.clients.Wait;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;

/**
 * Derives from the waiting requests of one mount which pages its kernel may keep locked. Not thread-safe.
 *
 * <p>The kernel locks a page while mfsmount reads or writes it (Linux, fs/fuse/file.c), and an invalidation waits for
 * each page that it covers (mm/truncate.c, invalidate_inode_pages2_range). A request that concerns a file's data makes
 * further reads and writes of that file wait inside mfsmount (mfs_fuse.c, inoleng_read_start and inoleng_write_start).
 * They can use up its threads or its write cache, and pages of any file then stay locked. The proxy sees none of this.
 */
final class BlockedPages {
    /** The threads with which mfsmount serves the kernel (libfuse 3.12 and later, fuse_loop_mt.c). */
    private static final int THREADS = 10;

    /** Takes the place of the index for an append, whose position only the kernel knows. */
    private static final long ANY_INDEX = -1;

    private final Map<Request, Wait> waits = new HashMap<>();

    /** The number of waiting requests for each position. */
    private final Map<Slot, Integer> positions = new HashMap<>();

    /** The number of delayed appends and truncations for each inode. */
    private final Map<Long, Integer> resized = new HashMap<>();

    private int addedDataWaits;

    /** Records why a request waits now, which replaces its earlier reason. */
    void record(Request request, Wait wait) {
        if (wait == Wait.NONE) {
            // The master may refuse a request for a chunk again, so it counts until the mount has the reply.
            if (request.slot().isPresent() && waits.containsKey(request)) {
                record(request, Wait.FOR_CHUNK);
            } else {
                remove(request);
            }
            return;
        }
        remove(request);
        if (wait != Wait.ORDINARY) {
            waits.put(request, wait);
            count(request, wait, 1);
        }
    }

    /** Forgets a request that has been answered or abandoned. */
    void remove(Request request) {
        Optional.ofNullable(waits.remove(request)).ifPresent(wait -> count(request, wait, -1));
    }

    private void count(Request request, Wait wait, int change) {
        Optional<Slot> position = request.reservesAppend()
                ? Optional.of(new Slot(Messages.inode(request.packet()), ANY_INDEX))
                : request.slot();
        position.ifPresent(slot -> add(positions, slot, change));
        if ((wait == Wait.ADDED || wait == Wait.FOR_READERS) && request.concernsData()) {
            addedDataWaits += change;
        }
        if (wait == Wait.ADDED && request.type() == Messages.TRUNCATE) {
            add(resized, Messages.inode(request.packet()), change);
        }
    }

    private static <K> void add(Map<K, Integer> counts, K key, int change) {
        counts.merge(key, change, (old, _) -> old + change == 0 ? null : old + change);
    }

    /** Returns whether an invalidation of this position would probably wait for a page. */
    boolean covers(Slot slot) {
        return positions.containsKey(slot) || positions.containsKey(new Slot(slot.inode(), ANY_INDEX));
    }

    /**
     * Returns whether the mount's thread for invalidations may be waiting for a page.
     *
     * <p>For a wait that mfsha has added, this assumes the worst. The previous master's last notification may be
     * waiting for the page, and nothing shows that. A wait for a chunk has that risk with plain MooseFS too, and can
     * last for minutes. It therefore counts only if the mount has got an invalidation of that file through the proxy.
     *
     * @param isInvalidated tests whether the mount may not have applied an invalidation of this inode
     */
    boolean mayBlockInvalidations(LongPredicate isInvalidated) {
        return addedDataWaits > 0
                || waits.size() >= THREADS
                || positions.keySet().stream().anyMatch(slot -> isInvalidated.test(slot.inode()));
    }

    /** Returns whether a delayed append or truncation may hold a page of a file that passes the test. */
    boolean holdsPageOf(LongPredicate isInvalidated) {
        return resized.size() >= THREADS || resized.keySet().stream().anyMatch(isInvalidated::test);
    }

    int entries() {
        return waits.size() + positions.size() + resized.size();
    }
}
