package org.mfsha.agent.cluster;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.mfsha.node.status.RecoveryRecord;
import org.mfsha.node.status.RecoveryStatus;
import org.mfsha.node.status.TakeoverRecord;

/**
 * Keeps the latest recovery report of each leader until its outcome is in the history. Every node does this itself, so
 * an interrupted recovery is recorded even if its leader's host is lost. Thread-safe.
 */
public final class RecoveryTracker {
    private final ConcurrentNavigableMap<Long, RecoveryStatus> byEpoch = new ConcurrentSkipListMap<>();

    /** Stores a report from this node or a peer, unless a newer one is already stored. Does not block. */
    public void accept(long epoch, RecoveryStatus status) {
        byEpoch.merge(epoch, status, (known, received) -> isOutdated(received, known) ? known : received);
    }

    private static boolean isOutdated(RecoveryStatus received, RecoveryStatus known) {
        return received.active() && (!known.active() || received.elapsedMillis() < known.elapsedMillis());
    }

    /** Returns the latest state of the recovery after the takeover of this epoch; empty if none was reported. */
    Optional<RecoveryStatus> of(long epoch) {
        return Optional.ofNullable(byEpoch.get(epoch));
    }

    /** Adds completed and interrupted recoveries to their takeover records. May block on disk I/O. */
    public void recordIn(TakeoverHistory history) {
        long latest = history.last().map(TakeoverRecord::epoch).orElse(0L);
        for (Map.Entry<Long, RecoveryStatus> entry : byEpoch.entrySet()) {
            boolean superseded = entry.getKey() < latest;
            if (superseded || !entry.getValue().active()) {
                Optional<RecoveryRecord> outcome = Optional.of(RecoveryRecord.of(entry.getValue()));
                history.of(entry.getKey()).ifPresent(takeover -> history.add(takeover.withRecovery(outcome)));
            }
            if (superseded) {
                byEpoch.remove(entry.getKey());
            }
        }
    }
}
