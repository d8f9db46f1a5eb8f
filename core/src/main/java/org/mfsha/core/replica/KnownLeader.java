package org.mfsha.core.replica;

import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Lineage.Relation;
import org.mfsha.core.history.Position;

/**
 * A leader and its lineage, as a standby knows them. Immutable.
 *
 * @param id the leader's node
 * @param lineage the leader's lineage, ending with its current epoch
 */
public record KnownLeader(NodeId id, Lineage lineage) {
    /** Returns the leader's current epoch. */
    public long epoch() {
        return lineage.epoch();
    }

    /**
     * Returns how a log position relates to this leader's history. Metadata that no leader of this cluster has served
     * is always unrelated, because it could be anything, including an outdated copy.
     */
    public Relation relationOf(Position position) {
        return position.epoch() == 0 ? new Relation.Unrelated() : lineage.relationOf(position);
    }

    /**
     * Returns the epoch that started a new log after the given one. Entries of the earlier epoch beyond that point were
     * lost when it started.
     */
    public long epochAfter(long earlier) {
        return lineage.records().stream()
                .filter(record -> record.epoch() > earlier && record.firstVersion() != EpochRecord.SAME_LOG)
                .mapToLong(EpochRecord::epoch)
                .findFirst()
                .orElse(lineage.epoch());
    }
}
