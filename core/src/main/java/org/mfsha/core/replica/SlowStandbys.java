package org.mfsha.core.replica;

import java.util.HashMap;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import org.mfsha.core.NodeId;

/**
 * Finds the standbys that keep up, but so slowly that clients notice it. By Little's law, the mean time to an
 * acknowledgement is the mean number of unacknowledged entries, divided by the rate of entries. That can also be
 * measured while no reply waits for the standby. Times are in nanoseconds. Pure and not thread-safe.
 */
final class SlowStandbys {
    static final long WINDOW = 10_000_000_000L;

    /** Several times the round trip of a local network. */
    private static final long SLOW = 5_000_000;

    /** How many times faster another standby must be, so that the gain is worth a synchronous copy. */
    private static final int MIN_GAIN = 4;

    /** A lossy link looks faster while no reply waits for it, so one fast window does not end an exclusion. */
    static final long EXCLUSION = 6 * WINDOW;

    /** For each standby, the samples of the current window in which it lacked entries. */
    private final Map<NodeId, LongSummaryStatistics> backlogs = new HashMap<>();

    private final Map<NodeId, Verdict> verdicts = new HashMap<>();
    private long samples;
    private long entries;
    private long windowStart;

    /** @param outpaced whether another standby was much faster */
    record Verdict(long latency, boolean outpaced, long at) {}

    /** Records how many entries a standby lacks at present. */
    void sample(NodeId standby, long backlog) {
        LongSummaryStatistics recorded = backlogs.computeIfAbsent(standby, _ -> new LongSummaryStatistics());
        if (backlog > 0) {
            recorded.accept(backlog);
        }
    }

    /** Completes a round of samples, since the last of which the leader has written the given number of entries. */
    void advance(long newEntries, long now) {
        entries += newEntries;
        windowStart = samples++ == 0 ? now : windowStart;
        if (now - windowStart < WINDOW) {
            return;
        }
        verdicts.values().removeIf(verdict -> !verdict.outpaced || now - verdict.at >= EXCLUSION);
        backlogs.forEach((standby, backlog) -> {
            long latency = (long) ((double) backlog.getSum() / samples * (now - windowStart) / Math.max(1, entries));
            // A single stall, or a rare change that a sample happens to meet, would distort the mean.
            if (latency >= SLOW && backlog.getCount() > samples / 2) {
                boolean outpaced =
                        backlogs.values().stream().anyMatch(other -> other.getSum() * MIN_GAIN < backlog.getSum());
                verdicts.put(standby, new Verdict(latency, outpaced, now));
            }
        });
        backlogs.clear();
        samples = 0;
        entries = 0;
    }

    /** Returns empty unless the standby is slow. */
    Optional<Verdict> verdict(NodeId standby) {
        return Optional.ofNullable(verdicts.get(standby));
    }
}
