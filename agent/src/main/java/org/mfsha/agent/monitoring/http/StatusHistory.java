package org.mfsha.agent.monitoring.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.mfsha.node.status.NodeStatus;

/**
 * Retains the lease time and replication lag of the last ten minutes for the charts on the status page. Thread-safe.
 */
final class StatusHistory {
    /** Ten minutes of data points, at one every two seconds. */
    static final int CAPACITY = 300;

    @GuardedBy("this")
    private final Deque<DataPoint> points = new ArrayDeque<>();

    /**
     * The values of one snapshot that the charts display.
     *
     * @param atMillis the wall clock time, in milliseconds since the Unix epoch
     * @param leaseMillis the remaining time of the leader's lease; empty if there was no leader
     * @param lagByNode the lag of each hot standby in changelog entries, by node name
     */
    record DataPoint(long atMillis, Optional<Long> leaseMillis, Map<String, Long> lagByNode) {
        static DataPoint of(Snapshot snapshot) {
            return new DataPoint(
                    snapshot.atMillis(),
                    snapshot.leaseMillis(),
                    snapshot.status().nodes().stream()
                            .filter(node -> node.hot() && node.lagEntries().isPresent())
                            .collect(Collectors.toUnmodifiableMap(
                                    NodeStatus::name, node -> node.lagEntries().get())));
        }
    }

    synchronized void add(Snapshot snapshot) {
        points.add(DataPoint.of(snapshot));
        if (points.size() > CAPACITY) {
            points.remove();
        }
    }

    /**
     * Returns the data points after the given time, oldest first. Returns all of them if that time is later than the
     * newest point, which happens when the clock has been set back.
     */
    synchronized List<DataPoint> after(long millis) {
        boolean isInFuture = !points.isEmpty() && points.getLast().atMillis() < millis;
        return points.stream()
                .filter(point -> isInFuture || point.atMillis() > millis)
                .toList();
    }
}
