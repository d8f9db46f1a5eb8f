package org.mfsha.moosefs.recovery.appends;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.clients.Request;
import org.mfsha.moosefs.recovery.clients.Suspension;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;
import org.mfsha.moosefs.takeover.clients.InheritedState;
import org.mfsha.moosefs.wire.MooseConstants;

/**
 * Tracks the writes that may carry data which a client had buffered before the takeover.
 *
 * <p>For an O_APPEND write the client reserves an offset at the master and buffers the data. Reservations exist only in
 * the master's memory (appendres.c), and the file length is logged when the write ends. Until these writes have ended,
 * the new master would reserve the same offsets again, and the appends would overwrite each other.
 *
 * <p>A client with buffered data holds the chunk's lock, has requested it, or requests it immediately after ending the
 * previous write (writedata.c, write_job_end). So a write is tracked if it arrives while its session catches up
 * ({@code Sessions}), or if it follows a tracked one.
 */
final class BufferedWrites {
    /**
     * How long the proxy waits for a client's next write to a file after the previous one has ended. This covers the
     * client's sleep after two failed attempts.
     */
    static final long FOLLOW_UP_WINDOW =
            MooseConstants.RETRY_STEP.plusMillis(200).toNanos();

    /**
     * Limits the chain of follow-up writes for a client that never stops writing. Sixteen chunks hold four times
     * mfsmount's default write cache.
     */
    static final int MAX_FOLLOW_UPS = 16;

    private static final long RETRY_WINDOW = MooseConstants.MAX_RETRY_SLEEP.toNanos() + FOLLOW_UP_WINDOW;

    private static final long WRITE_TIMEOUT =
            Duration.ofSeconds(InheritedState.MAX_WRITE_SECONDS).toNanos();

    /** Bounds memory use. A file with a further write counts as {@linkplain #hasTimedOut timed out}. */
    private static final int MAX_WRITES = 65_536;

    /** Leaves room for the other sessions. A mount has 250 write workers (writedata.c, MAX_WORKERS). */
    private static final int MAX_WRITES_OF_SESSION = MAX_WRITES / 4;

    /** With so many files in {@link #timedOut}, all files count as timed out. */
    private static final int MAX_TIMED_OUT = 16_384;

    private record Key(long inode, long session, long index) {
        static final Comparator<Key> ORDER = Comparator.comparingLong(Key::inode)
                .thenComparingLong(Key::session)
                .thenComparingLong(Key::index);

        Key(long session, Slot slot) {
            this(slot.inode(), session, slot.index());
        }

        /** Returns the lowest key of a file and a session. */
        static Key first(long inode, long session) {
            return new Key(inode, session, Long.MIN_VALUE);
        }
    }

    private static final class Write {
        final int followUps;
        /** How long the writes before this one held their locks. */
        final long earlierNanos;

        /**
         * The time in nanoseconds that is added to {@link #FOLLOW_UP_WINDOW} if this write may have failed. A client
         * sleeps longer after each failure.
         */
        long backoff;

        long answeredAt;

        boolean requested = true;
        boolean refused;
        boolean ended;
        long lockedNanos;
        long since;
        long expiresAt;

        Write(int followUps, long earlierNanos) {
            this.followUps = followUps;
            this.earlierNanos = earlierNanos;
        }
    }

    private final NavigableMap<Key, Write> writes = new TreeMap<>(Key.ORDER);
    private final Set<Long> timedOut = new HashSet<>();

    /** By session, the number of writes that have been tracked since the last call of {@link #expire}. */
    private final Map<Long, Integer> writers = new HashMap<>();

    /** For each inode, the time by which a client has certainly retried a write that failed before the takeover. */
    private final Map<Long, Long> asleepUntil = new HashMap<>();

    BufferedWrites(InheritedState inherited, long now) {
        inherited.sleepingWrites().forEach((inode, sleep) -> asleepUntil.put(inode, now + sleep.toNanos()));
    }

    /** Returns whether a write to the file may be the retry of one that failed before the takeover. */
    boolean awaitsRetry(long inode) {
        return asleepUntil.containsKey(inode);
    }

    /**
     * Stops delaying appends until a write that failed before the takeover is retried. This applies to the files for
     * which the new master knows all reserved append offsets.
     */
    void reservationsKnown(LongPredicate isKnown) {
        asleepUntil.keySet().removeIf(isKnown::test);
    }

    /** @param resent whether the request may be the first for data from before the takeover */
    void requested(long session, Slot slot, boolean resent, long now) {
        var key = new Key(session, slot);
        if (resent) {
            track(key, new Write(0, 0), now);
            return;
        }
        // A retry continues the refused write to the same chunk. Otherwise, retries for several chunks of one file
        // would count as follow-ups of each other, and would use up MAX_FOLLOW_UPS.
        Optional<Write> previous = find(session, slot)
                .filter(write -> write.refused)
                .or(() ->
                        writes
                                .subMap(Key.first(slot.inode(), session), Key.first(slot.inode(), session + 1))
                                .values()
                                .stream()
                                .max(Comparator.comparingInt(write -> write.followUps)));
        if (previous.isPresent()) {
            Write last = previous.get();
            long earlierNanos = last.earlierNanos + last.lockedNanos;
            if (last.followUps < MAX_FOLLOW_UPS && earlierNanos < WRITE_TIMEOUT) {
                track(key, new Write(last.followUps + (last.refused ? 0 : 1), earlierNanos), now);
            } else {
                writes.remove(key);
            }
        }
    }

    void granted(long session, Slot slot, long now) {
        find(session, slot).ifPresent(write -> {
            write.requested = false;
            write.since = now;
            write.expiresAt = now + WRITE_TIMEOUT;
        });
    }

    /**
     * Records that the master has refused the session's write request for this chunk, or that the write has failed. The
     * write stays tracked, because the client will retry it.
     */
    void refused(long session, Slot slot, long now) {
        find(session, slot).ifPresent(write -> {
            write.lockedNanos =
                    FOLLOW_UP_WINDOW; // The client's shortest steady interval; it bounds the number of retries.
            write.requested = false;
            write.refused = true;
            write.answeredAt = now;
            write.expiresAt = now + RETRY_WINDOW;
        });
    }

    /** Records that the write has ended or failed permanently, or that its connection has closed. */
    void ended(long session, Slot slot, long now) {
        find(session, slot).ifPresent(write -> {
            write.lockedNanos = write.requested ? 0 : now - write.since;
            write.requested = false;
            write.ended = true;
            write.answeredAt = now;
            write.expiresAt = now + FOLLOW_UP_WINDOW;
        });
    }

    /**
     * Records a client's WRITE_CHUNK_END. If the write has failed, or may have, appends to the file keep waiting until
     * the client has retried it. That wait grows as the client's sleep before a retry does, so it stays short for a
     * program that overwrites without a pause.
     */
    void ended(Request end, Slot slot, long now) {
        Messages.WriteResult result = Messages.writeResult(end.packet());
        if (result == Messages.WriteResult.FAILED) {
            refused(end.session(), slot, now);
            return;
        }
        ended(end.session(), slot, now);
        if (result == Messages.WriteResult.UNKNOWN) {
            find(end.session(), slot)
                    .ifPresent(
                            write -> write.expiresAt = now + Math.min(RETRY_WINDOW, FOLLOW_UP_WINDOW + write.backoff));
        }
    }

    /** Returns whether a write to the file was neither ended nor retried in time, or could not be tracked. */
    boolean hasTimedOut(long inode) {
        return timedOut.contains(inode) || timedOut.size() >= MAX_TIMED_OUT;
    }

    private void timeOut(long inode) {
        if (timedOut.size() < MAX_TIMED_OUT) {
            timedOut.add(inode);
        }
    }

    void suspended(Suspension suspension) {
        asleepUntil.replaceAll((_, until) -> suspension.extend(until, RETRY_WINDOW));
        writes.values().forEach(write -> write.expiresAt = suspension.extend(write.expiresAt, RETRY_WINDOW));
    }

    void expire(long now) {
        asleepUntil.values().removeIf(until -> now - until >= 0);
        writers.clear();
        for (var entries = writes.entrySet().iterator(); entries.hasNext(); ) {
            Map.Entry<Key, Write> entry = entries.next();
            Write write = entry.getValue();
            if (write.requested || now - write.expiresAt < 0) {
                writers.merge(entry.getKey().session, 1, Integer::sum);
                continue;
            }
            if (!write.ended) {
                timeOut(entry.getKey().inode);
            }
            entries.remove();
        }
    }

    boolean affects(long inode) {
        return !writes.subMap(Key.first(inode, 0), Key.first(inode + 1, 0)).isEmpty() || awaitsRetry(inode);
    }

    boolean hasWrite(long session, Slot slot) {
        return find(session, slot).isPresent();
    }

    boolean hasWritesOf(long session) {
        return writers.containsKey(session);
    }

    Stream<String> describe() {
        Stream<String> ends = writes.keySet().stream()
                .map(key -> "session " + key.session + " to end its write to inode " + key.inode);
        return Stream.concat(
                ends, asleepUntil.keySet().stream().map(inode -> "a possible retry of a write to inode " + inode));
    }

    boolean isEmpty() {
        return writes.isEmpty() && asleepUntil.isEmpty();
    }

    private void track(Key key, Write write, long now) {
        Write previous = writes.get(key);
        if (previous != null) {
            // The client's pause before this retry shows how long it sleeps by now. That includes the effect of
            // failures before the takeover, which the proxy has not seen.
            long pause = previous.refused || previous.ended ? now - previous.answeredAt : 0;
            // After some refusals, the client counts a failure, but sleeps only briefly (writedata.c, write_worker).
            // An end that may be a success is followed by the full sleep if it was a failure that counts.
            boolean sleepIsKnown = previous.ended && !previous.refused;
            write.backoff =
                    Math.max(pause, previous.backoff + (sleepIsKnown ? 0 : MooseConstants.RETRY_STEP.toNanos()));
        } else if (writes.size() < MAX_WRITES && writers.getOrDefault(key.session, 0) < MAX_WRITES_OF_SESSION) {
            writers.merge(key.session, 1, Integer::sum);
        } else {
            timeOut(key.inode);
            return;
        }
        writes.put(key, write);
    }

    private Optional<Write> find(long session, Slot slot) {
        return Optional.ofNullable(writes.get(new Key(session, slot)));
    }
}
