package org.mfsha.agent.leader.chunks;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.moosefs.takeover.commands.ChunkResolution.Unverified;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Reports the chunk operations that a takeover could not verify, for as long as mfsmaster lacks any chunk.
 * {@link #runRound} runs on one thread; {@link #problem} may be called by any thread.
 */
final class UnverifiedChunks implements LeaderTask {
    private static final Logger LOG = System.getLogger(UnverifiedChunks.class.getName());
    private static final int MAX_NAMED = 2;

    private final List<Unverified> unverified;
    private final boolean earlierUnverified;

    /**
     * Creates the reporter of unverified chunk operations.
     *
     * @param unverified the chunk operations for which this takeover could not learn whether they were executed
     * @param earlierUnverified whether a recent takeover also had unverified chunk operations, whose chunks may still
     *     be missing
     */
    UnverifiedChunks(List<Unverified> unverified, boolean earlierUnverified) {
        this.earlierUnverified = earlierUnverified;
        this.unverified = unverified;
    }

    @Override
    public Duration begin() {
        return Duration.ZERO;
    }

    /** Logs the operations once. */
    @Override
    public Optional<Duration> runRound() {
        for (Unverified each : unverified) {
            LOG.log(
                    Level.WARNING,
                    "could not verify the operation on {0}: {1}",
                    each.operation().describe(),
                    each.reason());
        }
        return Optional.empty();
    }

    /**
     * Returns a message with the number of chunks that have no valid copy, and with the unverified chunk operations
     * that may be the cause; empty if no chunk is missing.
     */
    Optional<Problem> problem(long missing) {
        if (missing == 0 || (unverified.isEmpty() && !earlierUnverified)) {
            return Optional.empty();
        }
        String named = unverified.stream()
                .limit(MAX_NAMED)
                .map(each -> each.operation().describe())
                .collect(Collectors.joining(", "));
        String cause = unverified.isEmpty()
                ? "an earlier takeover could not verify some chunk operations; see `mfsha history`"
                : "the takeover could not verify " + unverified.size() + " chunk operations, such as on " + named
                        + "; the leader's log lists all";
        return Optional.of(ProblemId.CHUNKS_MISSING.problem(
                Problem.CLUSTER,
                missing + " chunks have no valid copy, and " + cause,
                "keep all snapshots, and do not run mfsfilerepair before you have read the guide"));
    }
}
