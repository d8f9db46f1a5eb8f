package org.mfsha.moosefs.recovery.caches;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.PrimitiveIterator;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.clients.TableSlots;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.moosefs.wire.Packet;

/**
 * Replaces the notifications that one reconnected mount has missed. Not thread-safe.
 *
 * <p>The mount can apply an invalidation at any later time ({@link InvalidationQueue}). The invalidations therefore
 * state nothing about a file, neither a chunk nor a length ({@link Messages#invalidation}).
 *
 * <p>If the proxy does not know what has changed, it invalidates all open files. It asks the master for the length of
 * each, only to learn how many invalidations the file needs.
 */
final class CacheRefresh {
    /** Half of the requests that the interposer follows for one client (MAX_THREADS). */
    static final int MAX_QUERIES = 32;

    /** Bounds the work for one connection, because its client has chosen the number and the lengths of the files. */
    static final int MAX_INVALIDATIONS_PER_TICK = 256;

    /** Covers 4 TiB, or 128 TiB if the mount accepts {@link Messages#rangeInvalidation}. */
    static final long MAX_INVALIDATIONS_PER_FILE = 65_536;

    /**
     * The number of chunks beyond the end of a file that are invalidated too. The mount may have cached them before a
     * truncation, and the proxy does not know the former length.
     */
    static final long CHUNKS_BEYOND_THE_END = 4;

    /** The queries use this message id and the ones below it. */
    private static final int FIRST_ID = Client.UNLOCK_ID - 1;

    /**
     * How long the invalidations of the listed files wait for a first request from the kernel. A new mount can get the
     * session of a returning one on its host (iptosesid.c), and crashes if it applies one before its tables exist
     * (mfsmount.c starts the threads before read_data_init; 3.0.117 and 4.59.2).
     */
    private static final long START_TIME = Duration.ofSeconds(2).toNanos();

    private static final int BYTES_PER_TABLE_ENTRY = 100;

    /** The chunks of a file that have yet to be invalidated, up to but excluding {@code endIndex}. */
    private record Remainder(long nextIndex, long endIndex) {}

    private final Consumer<Packet> toMaster;
    private final MountCache cache;
    private final boolean acceptsRanges;

    /** The single chunks that have yet to be invalidated. */
    private Deque<Slot> chunks = new ArrayDeque<>(0);

    /** The open files whose query has not been sent. */
    private PrimitiveIterator.OfLong files = LongStream.empty().iterator();

    /** The inode of each unanswered query, by message id. */
    private final Map<Integer, Long> queries = new HashMap<>();

    /** By inode. The file that is being invalidated comes first. */
    private final LinkedHashMap<Long, Remainder> remainders = new LinkedHashMap<>();

    /** The size of the master's list, while {@link #files} refers to it. */
    private int listBytes;

    /** Present while the mount may still be starting; see {@link #START_TIME}. */
    private OptionalLong startingSince = OptionalLong.empty();

    private boolean awaitsList;
    private boolean coversAllFiles;
    private boolean hasInvalidations;
    private int sentSinceTick;

    /** Covers {@link #chunks} and the tables. */
    private final TableSlots slots = new TableSlots();

    /** @param acceptsRanges whether the mount understands {@link Messages#rangeInvalidation} */
    CacheRefresh(Consumer<Packet> toMaster, MountCache cache, boolean acceptsRanges) {
        this.toMaster = toMaster;
        this.cache = cache;
        this.acceptsRanges = acceptsRanges;
    }

    /** Starts to invalidate these chunks. Call this at most once. */
    void invalidate(List<Slot> changed, long now) {
        chunks = new ArrayDeque<>(changed);
        slots.holds(changed.size());
        hasInvalidations |= !changed.isEmpty();
        sendInvalidations(now);
    }

    /** Starts to invalidate these files completely. Call this at most once. */
    void invalidateAll(PrimitiveIterator.OfLong inodes) {
        files = inodes;
        coversAllFiles = inodes.hasNext();
        hasInvalidations |= coversAllFiles;
        sendQueries();
    }

    /** Like {@link #invalidateAll}, for the files that the master now lists for the session. They replace those. */
    void invalidateListed(long session, long now) {
        startingSince = OptionalLong.of(now);
        awaitsList = true;
        coversAllFiles = true;
        hasInvalidations = true;
        toMaster.accept(Messages.openFilesQuery(FIRST_ID, session));
    }

    /** Records a request, which may show that the mount serves the kernel. */
    void requested(int type) {
        if (Messages.namesFile(type)) {
            startingSince = OptionalLong.empty();
        }
    }

    private void sendQueries() {
        for (int id = FIRST_ID; hasRoomForQuery() && files.hasNext(); id--) {
            if (!queries.containsKey(id)) {
                long inode = files.nextLong();
                queries.put(id, inode);
                toMaster.accept(Messages.attributesQuery(id, inode));
            }
        }
    }

    private boolean hasRoomForQuery() {
        return startingSince.isEmpty() && queries.size() < MAX_QUERIES && remainders.size() < MAX_QUERIES;
    }

    /** Handles a message from the master, and returns whether it answers one of these queries. */
    boolean onReply(Packet reply, long now) {
        if (awaitsList && reply.type() == Packet.LIST_OPEN_FILES + 1 && Messages.id(reply) == FIRST_ID) {
            awaitsList = false;
            listBytes = reply.payload().length;
            files = Messages.openFiles(reply).iterator();
            sendQueries();
            return true;
        }
        Long inode = queries.remove(Messages.id(reply));
        if (inode == null) {
            return false;
        }
        Messages.fileLength(reply).ifPresent(length -> {
            long wanted = Math.ceilDiv(length, MooseConstants.CHUNK_BYTES) + CHUNKS_BEYOND_THE_END;
            long endIndex = Math.min(wanted, MAX_INVALIDATIONS_PER_FILE * chunksPerInvalidation());
            remainders.putLast(inode, new Remainder(0, endIndex));
        });
        sendInvalidations(now);
        sendQueries();
        return true;
    }

    private int chunksPerInvalidation() {
        return acceptsRanges ? Messages.CHUNKS_PER_RANGE : 1;
    }

    private void sendInvalidations(long now) {
        while (sentSinceTick < MAX_INVALIDATIONS_PER_TICK && !(chunks.isEmpty() && remainders.isEmpty())) {
            sentSinceTick++;
            if (chunks.isEmpty()) {
                cache.send(nextOfWholeFile(), now);
            } else {
                cache.invalidate(chunks.remove(), now);
            }
        }
    }

    private Packet nextOfWholeFile() {
        Map.Entry<Long, Remainder> file = remainders.pollFirstEntry();
        var first = new Slot(file.getKey(), file.getValue().nextIndex);
        var rest = new Remainder(first.index() + chunksPerInvalidation(), file.getValue().endIndex);
        if (rest.nextIndex < rest.endIndex) {
            remainders.putFirst(first.inode(), rest);
        }
        return acceptsRanges ? Messages.rangeInvalidation(first) : Messages.invalidation(first);
    }

    /** Sends further invalidations. */
    void tick(long now) {
        sentSinceTick = 0;
        if (now - startingSince.orElse(now) >= START_TIME) {
            startingSince = OptionalLong.empty();
        }
        sendInvalidations(now);
        sendQueries();
    }

    /** Returns whether the mount has missed anything. */
    boolean hasInvalidations() {
        return hasInvalidations;
    }

    /** Returns whether the mount has missed writes of which the proxy has no list. */
    boolean coversAllFiles() {
        return coversAllFiles;
    }

    boolean isFinished() {
        return !awaitsList && chunks.isEmpty() && !files.hasNext() && queries.isEmpty() && remainders.isEmpty();
    }

    int retainedBytes() {
        int entries = queries.size() + remainders.size();
        slots.holds(entries);
        return listBytes + slots.bytes() + entries * BYTES_PER_TABLE_ENTRY;
    }
}
