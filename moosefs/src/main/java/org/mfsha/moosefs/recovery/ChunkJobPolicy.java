package org.mfsha.moosefs.recovery;

import java.time.Duration;
import java.util.OptionalLong;
import org.mfsha.moosefs.wire.ChunkProgress;
import org.mfsha.moosefs.wire.ChunkserverList;

/**
 * Decides whether mfsmaster's chunk jobs must stay paused, because they could revert confirmed data. The jobs replicate
 * and delete copies in the background. Times are nanoseconds of a monotonic clock. Not thread-safe.
 *
 * <p>If a chunk has no valid copy, and as many outdated ones as its goal, a job declares those current. MooseFS 4 first
 * lowers the goal to the number of usable chunkservers (chunks.c, chunk_do_jobs; 3.0.117 and 4.59.2). The job does so
 * even if the current copy is on an absent chunkserver, which then returns with a "wrong version".
 *
 * <p>The pause also stops the repair of other chunks. It therefore has a time limit, unless there are too few
 * chunkservers for any repair.
 */
public final class ChunkJobPolicy {
    /** Covers a reboot. */
    private static final Duration MIN_LIMIT = Duration.ofMinutes(5);

    private final long limit;
    private OptionalLong pausedSince = OptionalLong.empty();
    private long missingChunks;

    /** The result of {@link #decide}. */
    public enum Decision {
        /** The jobs may run. */
        RUN,
        /** The jobs stay paused until the time limit at most. */
        PAUSE,
        /** The jobs stay paused until a chunkserver returns, or the operator gives up the missing chunks. */
        PAUSE_WITHOUT_LIMIT
    }

    /** @param limit the longest pause that delays repairs; a shorter value than five minutes is raised to that */
    public ChunkJobPolicy(Duration limit) {
        this.limit = Math.max(limit.toNanos(), MIN_LIMIT.toNanos());
    }

    /**
     * Evaluates a sample. Call this about once a second, also while the jobs run. The counters must have been read
     * after the list, so that they cover every chunkserver in it.
     */
    public Decision decide(ChunkserverList list, ChunkProgress chunks, long now) {
        if (chunks.disconnecting()) {
            return Decision.PAUSE; // The counters are not final, and mfsmaster runs no jobs in any case.
        }
        boolean moreAreMissing = chunks.missingChunks() > missingChunks;
        missingChunks = chunks.missingChunks();
        if (!isAtRisk(list, chunks)) {
            pausedSince = OptionalLong.empty();
            return Decision.RUN;
        }
        int usable = list.servers().size() - list.unusable().size();
        if (usable < chunks.highestMissingGoal() && usable <= chunks.fewestCopies()) {
            pausedSince = OptionalLong.empty();
            return Decision.PAUSE_WITHOUT_LIMIT;
        }
        // The jobs get half of the time, even if a chunkserver keeps failing.
        if (pausedSince.isEmpty() || (moreAreMissing && now - pausedSince.getAsLong() >= 2 * limit)) {
            pausedSince = OptionalLong.of(now);
        }
        return now - pausedSince.getAsLong() < limit ? Decision.PAUSE : Decision.RUN;
    }

    /**
     * Chunks with a goal of 1 do not count. They are missing whenever any chunkserver is, and hardly ever have an
     * outdated copy.
     */
    private static boolean isAtRisk(ChunkserverList list, ChunkProgress chunks) {
        return chunks.highestMissingGoal() > 1
                && (chunks.registering() || !list.unusable().isEmpty());
    }
}
