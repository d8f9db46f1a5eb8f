package org.mfsha.core.simulation;

import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;

/**
 * Models a candidate's replica on disk: its log, the lineage that the log belongs to, and the number of entries that
 * survive a power cut.
 */
final class SimReplica {
    private final SimChangelog log;
    private Lineage lineage;
    private int synced;
    private long syncedAt;

    SimReplica(Lineage lineage, SimChangelog log) {
        this.lineage = lineage;
        this.log = log;
        this.synced = log.size();
    }

    SimChangelog log() {
        return log;
    }

    Lineage lineage() {
        return lineage;
    }

    long epoch() {
        return lineage.epoch();
    }

    /** Persists a lineage. If the lineage changes, all entries written so far are synced first. */
    void setLineage(Lineage newLineage) {
        if (!newLineage.equals(lineage)) {
            synced = log.size();
        }
        lineage = newLineage;
    }

    /**
     * Syncs all entries to disk. A campaigning node does this before it announces that an epoch starts at its log
     * position.
     */
    void fsync() {
        synced = log.size();
    }

    /** Models periodic kernel writeback: syncs all entries if the interval has elapsed. */
    void syncEvery(long nanos, long now) {
        if (now - syncedAt >= nanos) {
            synced = log.size();
            syncedAt = now;
        }
    }

    /** Returns the number of entries that are certain to survive a power cut. */
    int synced() {
        return synced;
    }

    Position position() {
        return new Position(epoch(), log.nextVersion());
    }
}
