package org.mfsha.core.simulation;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;

/**
 * Tracks the epochs that have been recorded in a replica. Only these epochs supersede entries of older epochs that have
 * the same versions.
 */
final class StartedEpochs {
    private final Set<Long> started = new HashSet<>();

    void add(long epoch) {
        started.add(epoch);
    }

    void remove(long epoch) {
        started.remove(epoch);
    }

    /**
     * Returns whether the lineage has discarded entries before this position. An epoch counts if it has started, or if
     * a later epoch of the same lineage has, because a leader may bump its epoch before it starts.
     */
    boolean supersedes(Position position, Lineage lineage) {
        List<EpochRecord> records = lineage.records();
        long latestStarted = records.stream()
                .mapToLong(EpochRecord::epoch)
                .filter(started::contains)
                .max()
                .orElse(0);
        return records.stream()
                .anyMatch(record -> record.epoch() > position.epoch()
                        && record.firstVersion() < position.version()
                        && record.epoch() <= latestStarted);
    }
}
