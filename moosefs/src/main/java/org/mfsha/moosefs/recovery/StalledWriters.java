package org.mfsha.moosefs.recovery;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.Messages.Slot;
import org.mfsha.moosefs.takeover.InheritedState;
import org.mfsha.moosefs.takeover.InheritedState.OpenWrite;

/**
 * Tracks the writes from before the takeover that may be stalled on an absent chunkserver, after {@link InheritedLocks}
 * has stopped waiting for them.
 *
 * <p>A client notices within 5 s that the first chunkserver of its chain has stopped responding. If a later one stops,
 * the first keeps the connection alive (mainserv.c, mainserv_write_middle, 4.59.2), and the client waits for up to
 * {@link InheritedState#MAX_WRITE_SECONDS}. Other requests for the chunk need not wait that long, but appends must,
 * because the file's length does not yet cover the offsets that the stalled client has reserved. Not thread-safe.
 */
final class StalledWriters {
    /** Time for a client to end its write after the last absent chunkserver has reconnected. */
    static final long RESUME_TIMEOUT = Duration.ofSeconds(2).toNanos();

    private record Stalled(OpenWrite write, Set<Long> sessions, long until) {}

    private final List<Stalled> writes = new ArrayList<>();
    /** The writes that are no longer awaited, although their clients have not certainly aborted them. */
    private final List<Stalled> timedOut = new ArrayList<>();

    private long possibleUntil;

    StalledWriters(long now) {
        this.possibleUntil = now;
    }

    /**
     * Adds a write, which is tracked for as long as a chunkserver is absent.
     *
     * @param sessions the sessions that may be writing; this object takes ownership of the set
     * @param until when the client has certainly aborted the write
     */
    void add(OpenWrite write, Set<Long> sessions, long until) {
        writes.add(new Stalled(write, sessions, until));
    }

    /**
     * Records a request for a chunk, which shows that its session is not stalled on that chunk. Returns whether the
     * session was a possible writer.
     */
    boolean requested(long session, Slot slot) {
        boolean wasWriter = false;
        for (Stalled stalled : writes) {
            if (stalled.write.inode() == slot.inode() && stalled.write.index() == slot.index()) {
                wasWriter |= stalled.sessions.remove(session);
            }
        }
        return wasWriter;
    }

    /** Records that the owner of the chunk's lock has ended its write. */
    void ended(long chunkId) {
        writes.removeIf(stalled -> stalled.write.chunkId() == chunkId);
        timedOut.removeIf(stalled -> stalled.write.chunkId() == chunkId);
    }

    /** Drops the writes that can no longer be stalled. */
    void expire(Sessions sessions, boolean chunkserverAbsent, long now) {
        if (chunkserverAbsent) {
            possibleUntil = now + RESUME_TIMEOUT;
        }
        writes.removeIf(stalled -> {
            stalled.sessions.removeIf(session -> sessions.isGone(session, now));
            if (!stalled.sessions.isEmpty() && now - possibleUntil >= 0) {
                timedOut.add(stalled);
            }
            return stalled.sessions.isEmpty() || now - possibleUntil >= 0 || now - stalled.until >= 0;
        });
    }

    /** Returns whether a write to the file may still be in progress although it is no longer awaited. */
    boolean hasTimedOut(long inode, long now) {
        return timedOut.stream().anyMatch(stalled -> stalled.write.mayAffect(inode) && now - stalled.until < 0);
    }

    /** Returns whether a stalled client may have unwritten data for the file. */
    boolean affects(long inode) {
        return writes.stream().anyMatch(stalled -> stalled.write.mayAffect(inode));
    }

    Stream<String> describe() {
        return writes.stream()
                .map(stalled -> "one of sessions " + stalled.sessions + " to end its write to inode "
                        + stalled.write.inode() + ", which may be stalled on an absent chunkserver");
    }

    boolean isEmpty() {
        return writes.isEmpty();
    }
}
