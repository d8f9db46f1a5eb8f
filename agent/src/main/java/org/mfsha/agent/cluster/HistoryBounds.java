package org.mfsha.agent.cluster;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.mfsha.node.status.RecordJson;
import org.mfsha.node.status.TakeoverRecord;

/** Selects the takeovers that the history forgets. Has no side effects. */
final class HistoryBounds {
    /** The history is shortened when it reaches this number of takeovers, or its file this size. */
    static final int MAX_TAKEOVERS = 1_000;

    static final long MAX_FILE_BYTES = 4L << 20;

    /** Lower than the limits, so that the file is rarely rewritten. */
    private static final int KEPT_TAKEOVERS = 900;

    private static final long KEPT_BYTES = MAX_FILE_BYTES / 2;

    /** This many of the latest takeovers are preferred to older ones with a warning. */
    private static final int RECENT_TAKEOVERS = 100;

    private HistoryBounds() {}

    /**
     * Returns the takeovers to forget: first the old ones without a warning or a loss, and then the oldest. The latest
     * one is always kept.
     *
     * @param all the history, oldest first
     */
    static List<TakeoverRecord> toForget(List<TakeoverRecord> all) {
        if (all.isEmpty()) {
            return List.of();
        }
        long firstRecent = all.get(Math.max(0, all.size() - RECENT_TAKEOVERS)).epoch();
        List<TakeoverRecord> candidates = new ArrayList<>(all.subList(0, all.size() - 1));
        candidates.sort(Comparator.comparing(takeover -> takeover.epoch() >= firstRecent || hasWarning(takeover)));
        long bytes = all.stream().mapToLong(HistoryBounds::bytesOf).sum();
        int count = 0;
        while (count < candidates.size() && (all.size() - count > KEPT_TAKEOVERS || bytes > KEPT_BYTES)) {
            bytes -= bytesOf(candidates.get(count++));
        }
        return List.copyOf(candidates.subList(0, count));
    }

    private static boolean hasWarning(TakeoverRecord takeover) {
        return (takeover.lostCount() > 0 && !takeover.hasAllAcked())
                || takeover.reason().equals(TakeoverRecord.ROLLBACK)
                || takeover.mayHaveUnknownLoss()
                || takeover.hasUnverifiedChunks()
                || takeover.reverted().isPresent();
    }

    private static long bytesOf(TakeoverRecord takeover) {
        return RecordJson.toLine(takeover).getBytes(StandardCharsets.UTF_8).length + 1L;
    }
}
