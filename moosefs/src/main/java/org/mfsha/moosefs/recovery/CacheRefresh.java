package org.mfsha.moosefs.recovery;

import java.time.Duration;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.mfsha.moosefs.recovery.Messages.Slot;
import org.mfsha.moosefs.wire.MooseConstants;
import org.mfsha.moosefs.wire.Packet;

/**
 * Sends cache invalidations to one reconnected mount, and estimates when the mount has applied them. Not thread-safe.
 *
 * <p>If the proxy does not know what has changed, it invalidates every chunk of every open file. It must first ask the
 * master for each chunk's id, because the mount copies the id of an invalidation into its cache of chunk locations.
 * These queries use the mount's own connection, so their replies are in order with the master's notifications.
 *
 * <p>Only a notification of the file's length drops the pages that a truncation has removed. It would also hide the
 * mount's own buffered data beyond that length. It is therefore sent only for files that the mount does not write:
 * when the mount has had time to resend its writes, or earlier if it requests a lock.
 *
 * <p>The mount applies invalidations in their order on a separate thread, and does not confirm them (extrapackets.c,
 * 3.0.117 and 4.59.2). That thread also waits for each page that the kernel is reading.
 */
final class CacheRefresh {
    /** The time for the mount's thread to be scheduled on a busy host. */
    static final long START_TIME = Duration.ofMillis(100).toNanos();

    static final long TIME_PER_INVALIDATION = Duration.ofMillis(1).toNanos() / 2;

    /** After this time, an invalidation counts as applied in any case. */
    static final long MAX_TIME = Duration.ofSeconds(2).toNanos();

    /** Half of the requests that the interposer follows for one client (MAX_THREADS). */
    static final int MAX_QUERIES = 32;

    /** A longer file, of more than 1 TiB, gets one {@link Messages#invalidationOfFile} instead. */
    static final long MAX_CHUNKS = 16_384;

    /** The queries use this message id and the ones below it. */
    private static final int FIRST_ID = Client.UNLOCK_ID - 1;

    /** The index in a query for the file's length. */
    private static final long LENGTH = -1;

    private static final int BYTES_PER_SENT_FILE = 100;

    /** A file whose chunks are being invalidated, or whose length is about to be sent. */
    private static final class Scan {
        final long inode;
        final Step step;
        long length;
        long nextIndex = LENGTH;
        long endIndex;
        int queries;

        Scan(Key key) {
            this.inode = key.inode;
            this.step = key.step;
        }

        boolean isHuge() {
            return length > MAX_CHUNKS * MooseConstants.CHUNK_BYTES;
        }
    }

    private enum Step {
        CHUNKS,
        END
    }

    private record Key(long inode, Step step) {}

    private record Query(Scan scan, long index) {}

    private record Sent(long at, long dueAt) {}

    private final Consumer<Packet> toMaster;
    private final Consumer<Packet> toClient;
    private final Map<Integer, Query> queries = new HashMap<>();

    /** The most urgent one comes first. */
    private final LinkedHashMap<Key, Scan> scans = new LinkedHashMap<>();

    /** The last invalidation of each file, until it counts as applied. The oldest comes first. */
    private final LinkedHashMap<Long, Sent> unapplied = new LinkedHashMap<>();

    /** The positions in {@link #files} for which each step has not started. */
    private final Map<Step, BitSet> unstarted = Map.of(Step.CHUNKS, new BitSet(0), Step.END, new BitSet(0));

    /** The positions of the files that the mount has written to on this connection. */
    private final BitSet written = new BitSet(0);

    private boolean writesResent;
    private int[] files = {};
    private long queueEndsAt;
    private long readsEndAt;

    CacheRefresh(Consumer<Packet> toMaster, Consumer<Packet> toClient, long now) {
        this.toMaster = toMaster;
        this.toClient = toClient;
        this.queueEndsAt = now;
        this.readsEndAt = now;
    }

    /** Sends one invalidation. */
    void send(Packet invalidation, long now) {
        queueEndsAt = now + Math.max(0, queueEndsAt - now) + TIME_PER_INVALIDATION;
        unapplied.putLast(Messages.inode(invalidation), new Sent(now, queueEndsAt + START_TIME));
        toClient.accept(invalidation);
    }

    /** Starts to invalidate these files completely. Takes ownership of the array, which has 32-bit inode numbers. */
    void invalidateAll(int[] inodes) {
        files = inodes;
        Arrays.sort(files);
        unstarted.values().forEach(positions -> positions.set(0, files.length));
        sendQueries();
    }

    /** Records that the mount has sent a request for each file for which it has buffered data. */
    void writesResent() {
        writesResent = true;
        sendQueries();
    }

    private BitSet unstarted(Step step) {
        return Objects.requireNonNull(unstarted.get(step));
    }

    /**
     * Returns whether a request must wait for the invalidations of its file, which then comes next. A lock must, or its
     * holder would read old data. A change of data must during a complete invalidation. It can replace a chunk, and
     * the invalidation would then direct the mount to the old one.
     */
    boolean delays(Request request) {
        if (isFinished() || !(request.acquiresLock() || (request.changesData() && coversAllFiles()))) {
            return false;
        }
        long inode = Messages.inode(request.packet);
        int position = Arrays.binarySearch(files, (int) inode);
        if (position >= 0 && request.changesData()) {
            written.set(position);
            unstarted(Step.END).clear(position);
        }
        boolean scanning = false;
        for (Step step : Step.values()) {
            if (position >= 0 && unstarted(step).get(position)) {
                startScan(position, step);
            }
            var key = new Key(inode, step);
            Optional.ofNullable(scans.get(key)).ifPresent(scan -> scans.putFirst(key, scan));
            scanning |= scans.containsKey(key);
        }
        sendQueries();
        return scanning || unapplied.containsKey(inode);
    }

    private Scan startScan(int position, Step step) {
        unstarted(step).clear(position);
        return scans.computeIfAbsent(new Key(Integer.toUnsignedLong(files[position]), step), Scan::new);
    }

    private Optional<Scan> startAnyScan(Step step) {
        BitSet positions = unstarted(step);
        return positions.isEmpty() ? Optional.empty() : Optional.of(startScan(positions.length() - 1, step));
    }

    private void sendQueries() {
        for (int id = FIRST_ID; queries.size() < MAX_QUERIES; id--) {
            if (!queries.containsKey(id)) {
                Optional<Scan> next = nextScan();
                if (next.isEmpty()) {
                    return;
                }
                sendQuery(id, next.get());
            }
        }
    }

    private Optional<Scan> nextScan() {
        return scans.values().stream()
                .filter(scan -> scan.nextIndex < scan.endIndex)
                .findFirst()
                .or(() -> startAnyScan(Step.CHUNKS))
                .or(() -> writesResent ? startAnyScan(Step.END) : Optional.empty());
    }

    private void sendQuery(int id, Scan scan) {
        long index = scan.nextIndex++;
        scan.queries++;
        queries.put(id, new Query(scan, index));
        toMaster.accept(
                index == LENGTH
                        ? Messages.attributesQuery(id, scan.inode)
                        : Messages.chunkQuery(id, new Slot(scan.inode, index)));
    }

    /** Handles a message from the master, and returns whether it answers one of these queries. */
    boolean onReply(Packet reply, long now) {
        Query query = queries.remove(Messages.id(reply));
        if (query == null) {
            return false;
        }
        Scan scan = query.scan;
        if (scan.step == Step.END) {
            if (!written.get(Arrays.binarySearch(files, (int) scan.inode))) {
                Messages.fileLength(reply)
                        .ifPresent(length -> send(Messages.lengthNotification(scan.inode, length), now));
            }
        } else if (query.index == LENGTH) {
            Messages.fileLength(reply).ifPresent(length -> {
                scan.length = length;
                scan.endIndex = scan.isHuge() ? 1 : Math.max(1, Math.ceilDiv(length, MooseConstants.CHUNK_BYTES));
            });
        } else {
            Messages.queriedChunk(reply).ifPresent(chunkId -> send(invalidation(query, chunkId), now));
        }
        if (--scan.queries == 0 && scan.nextIndex == scan.endIndex) {
            scans.remove(new Key(scan.inode, scan.step));
        }
        sendQueries();
        return true;
    }

    private static Packet invalidation(Query query, long chunkId) {
        return query.scan.isHuge()
                ? Messages.invalidationOfFile(query.scan.inode, chunkId, query.scan.length)
                : Messages.invalidation(new Slot(query.scan.inode, query.index), chunkId);
    }

    /** Forgets the invalidations that the mount has had time to apply, given its unanswered requests. */
    void expire(List<Request> requests, long now) {
        if (requests.stream().anyMatch(this::readsInvalidatedFile)) {
            readsEndAt = now + START_TIME;
        }
        while (!unapplied.isEmpty() && isApplied(unapplied.firstEntry().getValue(), now)) {
            unapplied.pollFirstEntry();
        }
    }

    private boolean readsInvalidatedFile(Request request) {
        return request.type == Messages.READ_CHUNK && unapplied.containsKey(Messages.inode(request.packet));
    }

    private boolean isApplied(Sent sent, long now) {
        return now - sent.at >= MAX_TIME || (now - sent.dueAt >= 0 && now - readsEndAt >= 0);
    }

    /** Returns whether the mount has missed writes of which the proxy has no list. */
    boolean coversAllFiles() {
        return files.length > 0;
    }

    boolean isFinished() {
        return scans.isEmpty() && unapplied.isEmpty() && unstarted(Step.END).isEmpty();
    }

    int retainedBytes() {
        return files.length * Integer.BYTES + unapplied.size() * BYTES_PER_SENT_FILE;
    }
}
