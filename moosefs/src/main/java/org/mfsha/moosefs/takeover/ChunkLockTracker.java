package org.mfsha.moosefs.takeover;

import java.io.IOException;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.BaseFile;
import org.mfsha.moosefs.files.ChangelogLine;
import org.mfsha.moosefs.files.LogLine;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.takeover.InheritedState.RecentWrite;

/**
 * Which chunks unfinished writes and truncations hold locked, and how many sessions have their files
 * open. For one thread.
 *
 * <p>{@code WRITE} and {@code TRUNC} lock a chunk for 120 s; {@code UNLOCK}, {@code ROLLBACK} and
 * {@code CHUNKDEL} end that (chunks.c). {@code CHUNKADD} carries a lock of another kind, which is
 * never reported here. Locks that ran out by the history's own clock are forgotten, so memory holds
 * two minutes of writes at most.
 *
 * <p>What is not understood: to free a chunk that is gone ends the replay, and to free one that somebody else writes to
 * loses data. An unknown change may have removed a chunk, shared it, or opened its file once more. So the locks of that
 * moment run out by themselves, which takes two minutes at most, and of later ones it is not believed that only one session
 * has the file open. The change may have been a write as well.
 */
final class ChunkLockTracker implements Tracker {
    /** How long WRITE and TRUNC lock a chunk, seconds (chunks.c, LOCKTIMEOUT). */
    static final long LOCK_SECONDS = 120;

    /** A lock that is as long keeps a chunk without a file from being removed (chunks.c, 4.59.2). */
    private static final long FAR_FUTURE_SECONDS = 3_600;

    private static final long CHUNK_BYTES = 1L << 26; // MFSCHUNKSIZE, MFSCommunication.h

    /** A client that has received nothing for 10 s gives its connection up (mastercomm.c), so it cannot miss older messages. */
    private static final long RECENT_SECONDS = 12;

    private static final int MAX_RECENT_WRITES = 4_096;

    /** Covers the default of MAX_CLOCK_OFFSET_SECONDS. */
    private static final long UNLOCK_MEMORY_SECONDS = 35;

    private static final int MAX_UNLOCKS = 50_000;

    private final Map<Long, ChunkLock> locks = new LinkedHashMap<>(); // oldest first
    private final LinkedHashMap<RecentWrite, Long> endedAtSeconds = new LinkedHashMap<>(); // oldest first
    private final LinkedHashMap<Long, Long> unlockedAtSeconds = new LinkedHashMap<>(); // by chunk, oldest first
    private final OpenInodes openInodes = new OpenInodes();
    private boolean opensAreKnown = true;

    private ChunkLockTracker() {}

    /**
     * Starts with the locks and open files of a base; reads its sections CHNK and OPEN once.
     *
     * @param nowSeconds seconds since 1970; locks that are over by then, as most of those in a base of MooseFS 4, and
     *     those of CHUNKADD are of no interest
     */
    static ChunkLockTracker from(BaseFile base, long nowSeconds, TolerantReader reader) throws IOException {
        ChunkLockTracker tracker = new ChunkLockTracker();
        boolean opens =
                reader.read(base, "OPEN", record -> tracker.open(record.value("session"), record.value("open inode")));
        if (!opens) {
            tracker.opensAreKnown = false;
            tracker.openInodes.forgetAll();
        }
        boolean known = reader.read(base, "CHNK", record -> {
            long lockedTo = record.value("locked until");
            if (lockedTo >= nowSeconds && lockedTo < nowSeconds + FAR_FUTURE_SECONDS) {
                long chunkId = record.value("chunk");
                tracker.locks.put(chunkId, new ChunkLock(chunkId, ChunkLock.Cause.UNKNOWN, 0, 0, lockedTo));
            }
        });
        if (!known) {
            tracker.locks.clear();
        }
        return tracker;
    }

    @Override
    public void accept(ChangelogLine line) throws MetadataException {
        switch (line.operation()) {
            case "WRITE" -> lock(line, ChunkLock.Cause.WRITE);
            case "TRUNC" -> lock(line, ChunkLock.Cause.TRUNCATE);
            case "UNLOCK" -> {
                ended(locks.remove(line.number(0)), line.timestampSeconds());
                unlocked(line.number(0), line.timestampSeconds());
            }
            case "CHUNKDEL" -> forget(line.number(0));
            case "ROLLBACK" -> forget(line.number(3));
            case "SNAPSHOT", "APPEND" -> locks.replaceAll((_, lock) -> shared(lock));
            case "LENGTH" -> cut(line.number(0), line.number(1));
            case "REPAIR" -> cut(line.number(0), 0);
            case "ACQUIRE", "AQUIRE" -> open(line.number(0), line.number(1));
            case "RELEASE" -> openInodes.close(line.number(0), line.number(1));
            case "SESDEL" -> openInodes.sessionGone(line.number(0));
            default -> {
                // no influence on locks or open files
            }
        }
        forgetOld(line.timestampSeconds());
    }

    @Override
    public void acceptUnknown(LogLine line) {
        locks.replaceAll((_, lock) -> because(ChunkLock.Cause.UNKNOWN, lock));
        unlockedAtSeconds.clear();
        opensAreKnown = false;
    }

    private void forget(long chunkId) {
        locks.remove(chunkId);
        unlockedAtSeconds.remove(chunkId);
    }

    private void unlocked(long chunkId, long seconds) {
        unlockedAtSeconds.putLast(chunkId, seconds);
        while (unlockedAtSeconds.size() > MAX_UNLOCKS
                || unlockedAtSeconds.firstEntry().getValue() < seconds - UNLOCK_MEMORY_SECONDS) {
            unlockedAtSeconds.pollFirstEntry();
        }
    }

    /**
     * The chunks that were unlocked at a time that this host's clock has not reached. MooseFS 4 treats them as locked until then,
     * because it stores the time of the unlock as the end of the lock (chunks.c, chunk_mr_unlock).
     */
    List<Long> unlockedAfter(long nowSeconds) {
        return unlockedAtSeconds.entrySet().stream()
                .filter(unlock -> unlock.getValue() > nowSeconds)
                .map(Map.Entry::getKey)
                .toList();
    }

    /** The locks that still hold at {@code nowSeconds}, oldest first. */
    List<ChunkLock> locksAt(long nowSeconds) {
        return locks.values().stream()
                .filter(lock -> lock.lockedToSeconds() >= nowSeconds)
                .toList();
    }

    /** The chunks whose writes ended shortly before the given time or have not ended, oldest first. */
    List<RecentWrite> recentWrites(long lastEntrySeconds) {
        Stream<RecentWrite> ended = endedAtSeconds.entrySet().stream()
                .filter(write -> write.getValue() >= lastEntrySeconds - RECENT_SECONDS)
                .map(Map.Entry::getKey);
        Stream<RecentWrite> open =
                locks.values().stream().filter(lock -> lock.inode() != 0).map(ChunkLockTracker::recentWrite);
        return Stream.concat(ended, open).toList();
    }

    private void ended(ChunkLock lock, long seconds) {
        if (lock != null && lock.inode() != 0) {
            endedAtSeconds.putLast(recentWrite(lock), seconds);
            if (endedAtSeconds.size() > MAX_RECENT_WRITES) {
                endedAtSeconds.pollFirstEntry();
            }
        }
    }

    private static RecentWrite recentWrite(ChunkLock lock) {
        return new RecentWrite(lock.chunkId(), lock.inode(), lock.index());
    }

    /** The open files; complete only if {@link #knowsAllOpenFiles}. */
    OpenInodes openInodes() {
        return openInodes;
    }

    /** Whether {@link #sessionsHolding} counts all of them. */
    boolean knowsAllOpenFiles() {
        return opensAreKnown;
    }

    /** How many sessions hold {@code inode} open, as far as it is known. */
    int sessionsHolding(long inode) {
        return openInodes.sessionsHolding(inode);
    }

    private void open(long session, long inode) {
        opensAreKnown &= openInodes.open(session, inode);
    }

    private void lock(ChangelogLine line, ChunkLock.Cause cause) throws MetadataException {
        long chunkId = line.numericResult();
        forget(chunkId); // to the end of the order
        long until = line.timestampSeconds() + LOCK_SECONDS;
        locks.put(chunkId, new ChunkLock(chunkId, cause, line.number(0), line.number(1), until));
    }

    private static ChunkLock shared(ChunkLock lock) {
        return lock.cause() == ChunkLock.Cause.WRITE ? because(ChunkLock.Cause.SHARED_WRITE, lock) : lock;
    }

    private static ChunkLock because(ChunkLock.Cause cause, ChunkLock lock) {
        return new ChunkLock(lock.chunkId(), cause, lock.inode(), lock.index(), lock.lockedToSeconds());
    }

    /** A file ends at a length now: chunks beyond it are not its own any more. */
    private void cut(long inode, long length) {
        locks.replaceAll(
                (_, lock) -> lock.inode() == inode && lock.index() * CHUNK_BYTES >= length ? shared(lock) : lock);
    }

    private void forgetOld(long nowSeconds) {
        Iterator<ChunkLock> oldest = locks.values().iterator();
        while (oldest.hasNext() && oldest.next().lockedToSeconds() < nowSeconds) {
            oldest.remove();
        }
    }
}
