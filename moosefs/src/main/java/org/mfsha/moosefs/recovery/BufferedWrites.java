package org.mfsha.moosefs.recovery;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.mfsha.moosefs.recovery.Messages.Slot;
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
 * ({@link Sessions}), or if it follows a tracked one.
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

    private static final class Write {
        final long session;
        final long index;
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

        Write(long session, long index, int followUps, long earlierNanos) {
            this.session = session;
            this.index = index;
            this.followUps = followUps;
            this.earlierNanos = earlierNanos;
        }
    }

    private final Map<Long, List<Write>> byInode = new HashMap<>();
    private final Set<Long> timedOut = new HashSet<>();

    /** The sessions that have had a tracked write since the last call of {@link #expire}. */
    private final Set<Long> writers = new HashSet<>();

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
        // A retry continues the refused write to the same chunk. Otherwise, retries for several chunks of one file
        // would count as follow-ups of each other, and would use up MAX_FOLLOW_UPS.
        Optional<Write> previous = find(session, slot)
                .filter(write -> write.refused)
                .or(() -> byInode.getOrDefault(slot.inode(), List.of()).stream()
                        .filter(write -> write.session == session)
                        .max(Comparator.comparingInt(write -> write.followUps)));
        if (resent) {
            track(slot, new Write(session, slot.index(), 0, 0), now);
        } else if (previous.isPresent()) {
            Write last = previous.get();
            long earlierNanos = last.earlierNanos + last.lockedNanos;
            if (last.followUps < MAX_FOLLOW_UPS && earlierNanos < WRITE_TIMEOUT) {
                track(
                        slot,
                        new Write(session, slot.index(), last.followUps + (last.refused ? 0 : 1), earlierNanos),
                        now);
            } else {
                find(session, slot).ifPresent(requireNonNull(byInode.get(slot.inode()))::remove);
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
            write.expiresAt = now + FOLLOW_UP_WINDOW;
        });
    }

    /**
     * Records a client's WRITE_CHUNK_END. If the write has failed, or may have, appends to the file keep waiting until
     * the client has retried it. That wait grows with each failure, as the client's sleep before a retry does.
     */
    void ended(Request end, Slot slot, long now) {
        Messages.WriteResult result = Messages.writeResult(end.packet);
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

    /** Returns whether a write to the file was neither ended nor retried in time. */
    boolean hasTimedOut(long inode) {
        return timedOut.contains(inode);
    }

    void suspended(Suspension suspension) {
        asleepUntil.replaceAll((_, until) -> suspension.extend(until, RETRY_WINDOW));
        byInode.values().stream()
                .flatMap(List::stream)
                .forEach(write -> write.expiresAt = suspension.extend(write.expiresAt, RETRY_WINDOW));
    }

    void expire(long now) {
        asleepUntil.values().removeIf(until -> now - until >= 0);
        byInode.forEach((inode, writes) -> {
            if (writes.stream().anyMatch(write -> !write.requested && !write.ended && now - write.expiresAt >= 0)) {
                timedOut.add(inode);
            }
        });
        writers.clear();
        byInode.values().removeIf(writes -> {
            writes.removeIf(write -> !write.requested && now - write.expiresAt >= 0);
            writes.forEach(write -> writers.add(write.session));
            return writes.isEmpty();
        });
    }

    boolean affects(long inode) {
        return byInode.containsKey(inode) || awaitsRetry(inode);
    }

    boolean hasWrite(long session, Slot slot) {
        return find(session, slot).isPresent();
    }

    boolean hasWritesOf(long session) {
        return writers.contains(session);
    }

    Stream<String> describe() {
        Stream<String> writes = byInode.entrySet().stream()
                .flatMap(file -> file.getValue().stream()
                        .map(write -> "session " + write.session + " to end its write to inode " + file.getKey()));
        return Stream.concat(
                writes, asleepUntil.keySet().stream().map(inode -> "a possible retry of a write to inode " + inode));
    }

    boolean isEmpty() {
        return byInode.isEmpty() && asleepUntil.isEmpty();
    }

    private void track(Slot slot, Write write, long now) {
        List<Write> writes = byInode.computeIfAbsent(slot.inode(), _ -> new ArrayList<>());
        find(write.session, slot).ifPresent(previous -> {
            writes.remove(previous);
            // The client's pause before this retry shows how long it sleeps by now. That includes the effect of
            // failures before the takeover, which the proxy has not seen.
            long pause = previous.refused ? now - previous.answeredAt : 0;
            write.backoff = Math.max(pause, previous.backoff + MooseConstants.RETRY_STEP.toNanos());
        });
        writes.add(write);
        writers.add(write.session);
    }

    private Optional<Write> find(long session, Slot slot) {
        return byInode.getOrDefault(slot.inode(), List.of()).stream()
                .filter(write -> write.session == session && write.index == slot.index())
                .findAny();
    }
}
