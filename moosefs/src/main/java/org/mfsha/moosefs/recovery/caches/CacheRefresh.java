package org.mfsha.moosefs.recovery.caches;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PrimitiveIterator;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.clients.TableSlots;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.moosefs.wire.Packet;

/**
 * Sends cache invalidations to one reconnected mount. Not thread-safe.
 *
 * <p>The mount applies them in their order on a separate thread, and does not confirm them (extrapackets.c, 3.0.117 and
 * 4.59.2). That thread also waits for each page that the kernel is reading, so it can be late by any time. The
 * invalidations therefore state nothing about a file, neither a chunk nor a length ({@link Messages#invalidation}).
 *
 * <p>If the proxy does not know what has changed, it invalidates all open files. It asks the master for the length of
 * each, only to learn how many invalidations the file needs.
 *
 * <p>A request for a file lock waits for the estimated time in which the mount applies the invalidations of that file.
 * If the estimate is too short, the holder of the lock can read what another mount has since overwritten. Plain MooseFS
 * has the same race with its own invalidations. No other request depends on the estimate.
 */
final class CacheRefresh {
    /** The time for the mount's thread to be scheduled on a busy host. */
    static final long START_TIME = Duration.ofMillis(100).toNanos();

    static final long TIME_PER_INVALIDATION = Duration.ofMillis(1).toNanos() / 2;

    /** After this time, an invalidation counts as applied in any case. */
    static final long MAX_TIME = Duration.ofSeconds(2).toNanos();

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

    private static final int BYTES_PER_TABLE_ENTRY = 100;

    /** The chunks of a file that have yet to be invalidated, up to but excluding {@code endIndex}. */
    private record Remainder(long nextIndex, long endIndex) {}

    private record Sent(long at, long dueAt) {}

    private final Consumer<Packet> toMaster;
    private final Consumer<Packet> toClient;
    private final boolean acceptsRanges;

    /** The single chunks that have yet to be invalidated. */
    private Deque<Slot> chunks = new ArrayDeque<>(0);

    /** The open files whose turn has not come yet. */
    private PrimitiveIterator.OfLong files = LongStream.empty().iterator();

    /** The files that a request for a lock has moved ahead of their turn. */
    private final Set<Long> preferred = new HashSet<>();

    /** Those of the {@link #preferred} files whose query has not been sent. */
    private final LinkedHashSet<Long> urgent = new LinkedHashSet<>();

    /** The inode of each unanswered query, by message id. */
    private final Map<Integer, Long> queries = new HashMap<>();

    /** By inode. The most urgent file comes first. */
    private final LinkedHashMap<Long, Remainder> remainders = new LinkedHashMap<>();

    /** The last invalidation of each file, until it counts as applied. The oldest comes first. */
    private final LinkedHashMap<Long, Sent> unapplied = new LinkedHashMap<>();

    private boolean coversAllFiles;
    private boolean hasInvalidations;
    private int sentSinceTick;

    /** Covers {@link #chunks} and the tables. */
    private final TableSlots slots = new TableSlots();

    private long queueEndsAt;
    private long readsEndAt;

    /** @param acceptsRanges whether the mount understands {@link Messages#rangeInvalidation} */
    CacheRefresh(Consumer<Packet> toMaster, Consumer<Packet> toClient, boolean acceptsRanges, long now) {
        this.toMaster = toMaster;
        this.toClient = toClient;
        this.acceptsRanges = acceptsRanges;
        this.queueEndsAt = now;
        this.readsEndAt = now;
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

    /** Returns whether a request for a lock must wait for the invalidations of its file, which then come next. */
    boolean delays(Request request) {
        if (isFinished() || !request.acquiresLock()) {
            return false;
        }
        long inode = Messages.inode(request.packet());
        // The file may have had its turn already. Invalidating it again is cheaper than a list of all finished files.
        if (files.hasNext() && preferred.add(inode) && !isInProgress(inode)) {
            urgent.add(inode);
            sendQueries();
        }
        Optional.ofNullable(remainders.get(inode)).ifPresent(remainder -> remainders.putFirst(inode, remainder));
        return !chunks.isEmpty() || isInProgress(inode) || unapplied.containsKey(inode);
    }

    private boolean isInProgress(long inode) {
        return urgent.contains(inode) || queries.containsValue(inode) || remainders.containsKey(inode);
    }

    private void sendQueries() {
        for (int id = FIRST_ID; queries.size() < MAX_QUERIES; id--) {
            if (!queries.containsKey(id)) {
                OptionalLong inode = nextFile();
                if (inode.isEmpty()) {
                    return;
                }
                queries.put(id, inode.getAsLong());
                toMaster.accept(Messages.attributesQuery(id, inode.getAsLong()));
            }
        }
    }

    private OptionalLong nextFile() {
        if (!urgent.isEmpty()) {
            return OptionalLong.of(urgent.removeFirst());
        }
        while (remainders.size() < MAX_QUERIES && files.hasNext()) {
            long inode = files.nextLong();
            if (!preferred.contains(inode)) {
                return OptionalLong.of(inode);
            }
        }
        return OptionalLong.empty();
    }

    /** Handles a message from the master, and returns whether it answers one of these queries. */
    boolean onReply(Packet reply, long now) {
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
            Packet invalidation = chunks.isEmpty() ? nextOfWholeFile() : Messages.invalidation(chunks.remove());
            sentSinceTick++;
            queueEndsAt = now + Math.max(0, queueEndsAt - now) + TIME_PER_INVALIDATION;
            unapplied.putLast(Messages.inode(invalidation), new Sent(now, queueEndsAt + START_TIME));
            toClient.accept(invalidation);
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

    /**
     * Sends further invalidations, and forgets those that the mount has had time to apply.
     *
     * @param requests the mount's unanswered requests
     */
    void tick(List<Request> requests, long now) {
        sentSinceTick = 0;
        sendInvalidations(now);
        sendQueries();
        if (requests.stream().anyMatch(this::readsInvalidatedFile)) {
            readsEndAt = now + START_TIME;
        }
        while (!unapplied.isEmpty() && isApplied(unapplied.firstEntry().getValue(), now)) {
            unapplied.pollFirstEntry();
        }
    }

    private boolean readsInvalidatedFile(Request request) {
        return request.type() == Messages.READ_CHUNK && unapplied.containsKey(Messages.inode(request.packet()));
    }

    private boolean isApplied(Sent sent, long now) {
        return now - sent.at >= MAX_TIME || (now - sent.dueAt >= 0 && now - readsEndAt >= 0);
    }

    /**
     * Returns the reply to deliver for a request that names a chunk. If the mount gets any invalidation, it may apply
     * it after this reply; see {@link Messages#withLocationOfHole}.
     */
    Packet adapt(Packet reply) {
        return hasInvalidations ? Messages.withLocationOfHole(reply) : reply;
    }

    /** Returns whether the mount has missed writes of which the proxy has no list. */
    boolean coversAllFiles() {
        return coversAllFiles;
    }

    boolean isFinished() {
        return chunks.isEmpty()
                && !files.hasNext()
                && urgent.isEmpty()
                && queries.isEmpty()
                && remainders.isEmpty()
                && unapplied.isEmpty();
    }

    int retainedBytes() {
        int entries = preferred.size() + urgent.size() + queries.size() + remainders.size() + unapplied.size();
        slots.holds(entries);
        return slots.bytes() + entries * BYTES_PER_TABLE_ENTRY;
    }
}
