package org.mfsha.node.archive;

import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;

/**
 * One branch of the metadata history, identified by a metadata id and a lineage. Immutable.
 *
 * <p>A changelog entry is identified by its version and the epoch whose leader started the log that contains it. After
 * an epoch bump, the leader continues the same log. A version and an epoch therefore denote the same entry on every
 * candidate that archives it. A branch contains only those entries of an epoch that precede the first version of the
 * next epoch's log.
 *
 * @param metadataId the MooseFS metadata id
 * @param lineage the known epochs of the branch, at least one
 */
public record Branch(long metadataId, Lineage lineage) {
    /** Returns the last epoch of the branch. */
    public long epoch() {
        return lineage.epoch();
    }

    /**
     * Returns the epoch of the entry with the given version. Entries older than the oldest known epoch are attributed
     * to that epoch.
     */
    public long epochOf(long version) {
        return lineage.records().reversed().stream()
                .filter(record -> record.firstVersion() <= version)
                .findFirst()
                .orElseGet(() -> lineage.records().getFirst())
                .epoch();
    }

    /**
     * Returns the exclusive end version of an epoch's log, which is the first version of the next epoch that started a
     * new log.
     */
    long endOf(long epoch) {
        return lineage.records().stream()
                .filter(record -> record.epoch() > epoch)
                .mapToLong(EpochRecord::firstVersion)
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /**
     * Returns the version after the last entry of a segment that belongs to this branch, or 0 if the segment belongs to
     * another branch.
     */
    public long endIn(Segment segment) {
        boolean onBranch = segment.metadataId() == metadataId && lineage.contains(segment.epoch());
        return onBranch ? Math.min(endOf(segment.epoch()), segment.next()) : 0;
    }
}
