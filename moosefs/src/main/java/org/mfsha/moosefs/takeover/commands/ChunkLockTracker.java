package org.mfsha.moosefs.takeover.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogOperation.OnChunks;
import org.mfsha.moosefs.files.ChangelogOperation.OnSessions;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.takeover.clients.InheritedState.RecentWrite;
import org.mfsha.moosefs.takeover.clients.OpenInodes;
import org.mfsha.moosefs.takeover.clients.ReplyRecords;
import org.mfsha.moosefs.takeover.tracking.ReservationDetector;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;
import org.mfsha.moosefs.takeover.tracking.Tracker;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Tracks the chunk locks held by unfinished writes and truncations, and the files that each session has open. Not
 * thread-safe.
 *
 * <p>{@code WRITE} and {@code TRUNC} lock a chunk for 120 s; {@code UNLOCK}, {@code ROLLBACK} and {@code CHUNKDEL}
 * release the lock (chunks.c). {@code CHUNKADD} sets a different kind of lock, which this class never reports. Locks
 * that have expired according to the changelog's timestamps are dropped, so at most two minutes of writes are held in
 * memory. The oldest locks beyond {@link #MAX_LOCKS} are replaced by a single lock of unknown cause, which may belong
 * to any file.
 *
 * <p>A takeover uses this information to release some locks early. That needs certainty: unlocking a deleted chunk
 * aborts the replay, and unlocking a chunk that another client is writing loses data. An entry that the tracker does
 * not recognize may have deleted or shared a chunk, opened its file in another session, or been a write itself. The
 * locks that exist at such an entry are therefore left to expire, which takes at most two minutes. For later locks, the
 * tracker assumes that other sessions may have the file open too.
 */
public final class ChunkLockTracker implements Tracker {
    /** The duration of a lock set by WRITE or TRUNC. */
    public static final long LOCK_SECONDS = MooseConstants.CHUNK_LOCK_TIMEOUT.toSeconds();

    /**
     * A lock that expires at least this far in the future only prevents the deletion of a chunk that belongs to no file
     * (chunks.c, 4.59.2).
     */
    private static final long FAR_FUTURE_SECONDS = 3_600;

    /**
     * How long before the last entry a write counts as recent. A client that reconnects in time cannot have missed the
     * cache invalidation of an older write. One second is added because timestamps have whole seconds.
     */
    private static final long RECENT_SECONDS = MooseConstants.RECONNECT_TIMEOUT.toSeconds() + 1;

    /** Covers the default of MAX_CLOCK_OFFSET_SECONDS. */
    private static final long UNLOCK_RETENTION_SECONDS = 35;

    private static final int MAX_UNLOCKS = 50_000;

    public static final int MAX_LOCKS = 16_384;

    /** No chunk has this id. */
    private static final long UNTRACKED_CHUNKS = 0;

    /**
     * The last end of a write to a chunk.
     *
     * @param length the length to which the write extended its file, or 0
     * @param sleep the longest time for which the client sleeps before its retry, in case the write has failed
     * @param grant the entry that locked the chunk for the write; empty for a truncation
     */
    private record WriteEnd(long seconds, long length, Duration sleep, Optional<ChunkLock.Grant> grant) {}

    private final LinkedHashMap<Long, ChunkLock> locks = new LinkedHashMap<>(); // oldest first
    private final LinkedHashMap<RecentWrite, WriteEnd> ends = new LinkedHashMap<>(); // oldest first
    private final LinkedHashMap<Long, Long> unlockedAtSeconds = new LinkedHashMap<>(); // by chunk, oldest first
    /** The locks with the cause WRITE, by position. An entry must not take longer if many chunks are locked. */
    private final NavigableSet<ChunkLock> unshared = new TreeSet<>(Comparator.comparingLong(ChunkLock::inode)
            .thenComparingLong(ChunkLock::index)
            .thenComparingLong(ChunkLock::chunkId));

    private final OpenInodes openInodes;
    private final LockOwners owners = new LockOwners();
    private final RecentCloses closes = new RecentCloses();
    private final ReservationDetector reservation = new ReservationDetector();

    /**
     * The file length that the last changelog entry set, or 0 if it set none. The end of a write logs LENGTH directly
     * before UNLOCK.
     */
    private long lastLength;

    private long lastLengthInode;

    private boolean sawUnknownEntry;

    /** Represents the locks that were dropped because of {@link #MAX_LOCKS}, until the last of them expires. */
    private volatile Optional<ChunkLock> untracked = Optional.empty();

    private ChunkLockTracker(OpenInodes openInodes) {
        this.openInodes = openInodes;
    }

    /**
     * Creates a tracker with the locks and open files of a checkpoint. Reads the sections CHNK and OPEN once.
     *
     * @param nowSeconds the current time in seconds since 1970. Locks that have expired by then, which includes most
     *     locks in a MooseFS 4 checkpoint, are ignored, as are those set by CHUNKADD
     * @param operations also receives the chunks, so that the large section is read only once
     */
    public static ChunkLockTracker from(
            MetadataFile checkpoint, long nowSeconds, TolerantReader reader, ChunkOperationTracker operations)
            throws IOException {
        var tracker = new ChunkLockTracker(OpenInodes.from(checkpoint, reader));
        boolean chunksRead = reader.read(checkpoint, "CHNK", record -> {
            long lockedUntil = record.value("locked until");
            boolean locked = lockedUntil >= nowSeconds && lockedUntil < nowSeconds + FAR_FUTURE_SECONDS;
            operations.load(record, locked);
            if (locked) {
                long chunkId = record.value("chunk");
                tracker.add(
                        new ChunkLock(chunkId, ChunkLock.Cause.UNKNOWN, 0, 0, lockedUntil, ChunkLock.Grant.UNKNOWN));
            }
        });
        if (!chunksRead) {
            tracker.locks.clear();
            operations.forgetOperations();
        }
        return tracker;
    }

    @Override
    public void accept(ParsedEntry entry) throws MetadataException {
        boolean reservesInodes = reservation.accept(entry);
        switch (entry.operation().onChunks()) {
            case WRITE -> lock(entry, ChunkLock.Cause.WRITE);
            case TRUNCATE -> lock(entry, ChunkLock.Cause.TRUNCATE);
            case UNLOCK -> {
                recordWriteEnd(remove(entry.number(0)), entry.timestampSeconds());
                recordUnlock(entry.number(0), entry.timestampSeconds());
            }
            case DELETE -> remove(entry.number(0));
            case ROLL_BACK -> remove(entry.number(3));
            case SHARE -> {
                // The removal of a snapshot has the source 0 (filesystem.c, fs_univ_snapshot; 3.0.117 and 4.59.2).
                if (!reservesInodes && entry.number(0) != 0) {
                    markShared(unshared);
                }
            }
            case SET_LENGTH -> {
                onLengthChanged(entry.number(0), entry.number(1));
                lastLengthInode = entry.number(0);
                // Only a truncation sets the modification time here (matoclserv.c, matoclserv_fuse_write_chunk_end).
                if (entry.arguments().size() > 2 && entry.number(2) != 0) {
                    recordRecent(
                            RecentWrite.ofTruncation(entry.number(0), entry.number(1)),
                            new WriteEnd(entry.timestampSeconds(), 0, Duration.ZERO, Optional.empty()));
                }
            }
            case REPAIR -> onLengthChanged(entry.number(0), 0);
            case NONE, ADD, SKIP_IDS, DETACH, SET_VERSION, CHUNKSERVER -> {}
        }
        switch (entry.operation().onOpenFiles()) {
            case OPEN -> openInodes.open(entry.number(0), entry.number(1));
            case CLOSE -> {
                openInodes.close(entry.number(0), entry.number(1));
                closes.closed(entry.number(1), entry.timestampSeconds());
            }
            case CLOSE_ALL -> {
                if (openInodes.hasFiles(entry.number(0))) {
                    closes.closedUnknownFiles(entry.timestampSeconds());
                }
                openInodes.removeSession(entry.number(0));
            }
            case NONE, FLOCK, POSIX_LOCK -> {}
        }
        if (entry.operation().onSessions() == OnSessions.SKIP_ID) {
            // A takeover reserves session ids if it may have lost acknowledged entries (TakeoverEntries.plan).
            owners.forgetBefore(entry.unparsed().version());
        }
        lastLength = entry.operation().onChunks() == OnChunks.SET_LENGTH ? entry.number(1) : 0;
        removeExpired(entry.timestampSeconds());
    }

    @Override
    public void acceptUnknown(ChangelogEntry entry) {
        locks.replaceAll((_, lock) -> withCause(ChunkLock.Cause.UNKNOWN, lock));
        owners.forgetBefore(entry.version());
        unshared.clear();
        unlockedAtSeconds.clear();
        sawUnknownEntry = true;
    }

    private @Nullable ChunkLock remove(long chunkId) {
        unlockedAtSeconds.remove(chunkId);
        Optional.ofNullable(locks.get(chunkId)).ifPresent(unshared::remove);
        return locks.remove(chunkId);
    }

    private void recordUnlock(long chunkId, long seconds) {
        unlockedAtSeconds.putLast(chunkId, seconds);
        while (unlockedAtSeconds.size() > MAX_UNLOCKS
                || unlockedAtSeconds.firstEntry().getValue() < seconds - UNLOCK_RETENTION_SECONDS) {
            unlockedAtSeconds.pollFirstEntry();
        }
    }

    /**
     * Returns the chunks that were unlocked at a time that this host's clock has not reached yet. MooseFS 4 treats them
     * as locked until then, because it stores the time of the unlock as the end of the lock (chunks.c,
     * chunk_mr_unlock).
     */
    public List<Long> unlockedAfter(long nowSeconds) {
        return unlockedAtSeconds.entrySet().stream()
                .filter(unlock -> unlock.getValue() > nowSeconds)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns the locks that are still valid at {@code nowSeconds}, oldest first. */
    public List<ChunkLock> locksAt(long nowSeconds) {
        return Stream.concat(untracked.stream(), locks.values().stream())
                .filter(lock -> lock.lockedUntilSeconds() >= nowSeconds)
                .toList();
    }

    /** Takes the owners of the locks from these records. */
    public void useOwnerRecords(ReplyRecords records) {
        owners.use(records);
    }

    /**
     * Returns the sessions that may own a lock according to the interposer; empty if any session may. The result is
     * valid only if the changelog has every acknowledged entry.
     */
    public Optional<Set<Long>> ownersOf(ChunkLock lock) {
        return owners.of(lock.grant());
    }

    /** Returns the chunks whose writes ended shortly before the given time or have not ended, oldest first. */
    public List<RecentWrite> recentWrites(long lastEntrySeconds) {
        Stream<RecentWrite> ended = ends.entrySet().stream()
                .filter(write -> write.getValue().seconds >= lastEntrySeconds - RECENT_SECONDS)
                .map(Map.Entry::getKey);
        Stream<RecentWrite> open =
                locks.values().stream().filter(lock -> lock.inode() != 0).map(ChunkLockTracker::recentWrite);
        return Stream.concat(ended, open)
                .map(write -> new RecentWrite(
                        write.chunkId(),
                        write.inode(),
                        write.index(),
                        hasAllOpenFiles() && !closes.mayInclude(write.inode(), lastEntrySeconds - RECENT_SECONDS)))
                .toList();
    }

    private void recordWriteEnd(@Nullable ChunkLock lock, long seconds) {
        if (lock != null && lock.inode() != 0) {
            long length = lastLengthInode == lock.inode() ? lastLength : 0;
            Duration sleep = possibleSleep(lock, length);
            recordRecent(recentWrite(lock), new WriteEnd(seconds, length, sleep, Optional.of(lock.grant())));
        }
    }

    /**
     * Returns the longest time for which the client may sleep before it retries this write, or zero if the write does
     * not look like a repeated failure.
     *
     * <p>The changelog does not show whether a write has failed. Two consecutive writes that do not extend the file may
     * be failed appends, although successful overwrites look the same. After a failure, the client sleeps one step
     * longer than it did before this attempt. A write that has followed within one step can be the second failure at
     * most, and the proxy always waits for the retry of that (writedata.c, write_worker; 3.0.117 and 4.59.2).
     */
    private Duration possibleSleep(ChunkLock lock, long length) {
        WriteEnd previous = ends.get(recentWrite(lock));
        if (length != 0 || previous == null || previous.length != 0 || lock.cause() == ChunkLock.Cause.TRUNCATE) {
            return Duration.ZERO;
        }
        if (previous.grant.isPresent()
                && owners.followsWithin(MooseConstants.RETRY_STEP, previous.grant.get(), lock.grant())) {
            return Duration.ZERO;
        }
        long pauseSeconds = lock.lockedUntilSeconds() - LOCK_SECONDS - previous.seconds;
        if (pauseSeconds > MooseConstants.MAX_RETRY_SLEEP.toSeconds() + 2) {
            return Duration.ZERO;
        }
        Duration sleep = MooseConstants.RETRY_STEP.plusSeconds(pauseSeconds + 1); // Entries have whole seconds.
        return sleep.compareTo(MooseConstants.MAX_RETRY_SLEEP) < 0 ? sleep : MooseConstants.MAX_RETRY_SLEEP;
    }

    /**
     * Returns, by inode, how long a client may still sleep before it retries a failed append. The times are counted
     * from the last entry, so they are upper bounds at the takeover.
     */
    public Map<Long, Duration> sleepingWrites(long lastEntrySeconds) {
        Map<Long, Duration> sleeps = new HashMap<>();
        ends.forEach((write, end) -> {
            Duration remaining = end.sleep.minusSeconds(Math.max(0, lastEntrySeconds - end.seconds - 1));
            if (remaining.isPositive()) {
                sleeps.merge(write.inode(), remaining, BinaryOperator.maxBy(Comparator.naturalOrder()));
            }
        });
        return sleeps;
    }

    private void recordRecent(RecentWrite write, WriteEnd end) {
        ends.putLast(write, end);
        if (ends.size() > InheritedState.MAX_RECENT_WRITES) {
            ends.pollFirstEntry();
        }
    }

    /**
     * Returns the length in bytes to which the preceding write to the locked chunk extended its file; 0 if it did not,
     * or if that is unknown.
     */
    public long previousLength(ChunkLock lock) {
        WriteEnd end = ends.get(recentWrite(lock));
        return end == null ? 0 : end.length;
    }

    private static RecentWrite recentWrite(ChunkLock lock) {
        return new RecentWrite(lock.chunkId(), lock.inode(), lock.index());
    }

    /** Returns the open files. The result is complete only if {@link #hasAllOpenFiles} is true. */
    public OpenInodes openInodes() {
        return openInodes;
    }

    /** Returns whether all open files are tracked, so that {@link #openInodes} is exact. */
    public boolean hasAllOpenFiles() {
        return openInodes.isComplete() && !sawUnknownEntry;
    }

    /** Returns whether an open file was omitted because of the memory limit. Thread-safe. */
    public boolean hasTooManyOpenFiles() {
        return openInodes.hasOverflowed();
    }

    /** Returns whether a lock that was dropped because of the memory limit may still exist. Thread-safe. */
    public boolean hasTooManyLocks() {
        return untracked.isPresent();
    }

    private void lock(ParsedEntry entry, ChunkLock.Cause cause) throws MetadataException {
        long chunkId = entry.numericResult();
        ChunkLock previous = remove(chunkId); // Moves the chunk to the end of the insertion order.
        ChunkLock.Grant grant = previous == null || previous.lockedUntilSeconds() < entry.timestampSeconds()
                ? owners.first(entry.unparsed())
                : owners.renewal(entry.unparsed(), previous.grant());
        long until = entry.timestampSeconds() + LOCK_SECONDS;
        add(new ChunkLock(chunkId, cause, entry.number(0), entry.number(1), until, grant));
    }

    private void add(ChunkLock lock) {
        locks.put(lock.chunkId(), lock);
        if (lock.cause() == ChunkLock.Cause.WRITE) {
            unshared.add(lock);
        }
        if (locks.size() > MAX_LOCKS) {
            unshared.remove(locks.firstEntry().getValue());
            long until = Math.max(
                    locks.pollFirstEntry().getValue().lockedUntilSeconds(),
                    untracked.map(ChunkLock::lockedUntilSeconds).orElse(0L));
            untracked = Optional.of(
                    new ChunkLock(UNTRACKED_CHUNKS, ChunkLock.Cause.UNKNOWN, 0, 0, until, ChunkLock.Grant.UNKNOWN));
        }
    }

    /** @param selection a view of {@link #unshared} */
    private void markShared(Set<ChunkLock> selection) {
        selection.forEach(lock -> locks.replace(lock.chunkId(), withCause(ChunkLock.Cause.SHARED_WRITE, lock)));
        selection.clear();
    }

    private static ChunkLock withCause(ChunkLock.Cause cause, ChunkLock lock) {
        return new ChunkLock(
                lock.chunkId(), cause, lock.inode(), lock.index(), lock.lockedUntilSeconds(), lock.grant());
    }

    /**
     * Marks the write locks on chunks beyond a file's new length, because those chunks no longer belong to the file.
     */
    private void onLengthChanged(long inode, long length) {
        long index = Math.ceilDiv(length, MooseConstants.CHUNK_BYTES);
        markShared(unshared.subSet(
                new ChunkLock(Long.MIN_VALUE, ChunkLock.Cause.WRITE, inode, index, 0, ChunkLock.Grant.UNKNOWN),
                new ChunkLock(0, ChunkLock.Cause.WRITE, inode, Long.MAX_VALUE, 0, ChunkLock.Grant.UNKNOWN)));
    }

    private void removeExpired(long nowSeconds) {
        if (untracked.isPresent() && untracked.get().lockedUntilSeconds() < nowSeconds) {
            untracked = Optional.empty();
        }
        while (!locks.isEmpty() && locks.firstEntry().getValue().lockedUntilSeconds() < nowSeconds) {
            unshared.remove(locks.pollFirstEntry().getValue());
        }
    }
}
