package org.mfsha.core.history;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A chain of epoch records, oldest first, in which each epoch continues the history of the previous one. Consecutive
 * epochs that result from epoch bumps share one <em>log</em>. Immutable. Only the latest {@value #MAX_RECORDS} records
 * are kept; a node that has missed more epochs starts from a new checkpoint.
 *
 * @param records the records, with strictly increasing epochs
 */
public record Lineage(List<EpochRecord> records) {
    private static final int MAX_RECORDS = 48;
    /**
     * From this length on, {@link #isFirstLog} assumes that old records were dropped. It is well below {@link
     * #MAX_RECORDS}, because undoing an epoch shortens a lineage that was truncated before.
     */
    private static final int POSSIBLY_TRUNCATED_RECORDS = 16;

    /** The lineage of metadata that no leader of this cluster has ever served. */
    public static final Lineage EMPTY = new Lineage(List.of());

    /** The relation of a node's log to the leader's history. */
    public sealed interface Relation {
        /** The log is a prefix of the leader's, so replication can continue from its end. */
        record Prefix() implements Relation {}

        /**
         * The log matches the leader's up to a version and has diverged from there.
         *
         * @param version the first version that differs
         */
        record DivergesAt(long version) implements Relation {}

        /** The relation is unknown, so the node must start from a new checkpoint. */
        record Unrelated() implements Relation {}
    }

    public Lineage {
        records = List.copyOf(records);
        for (int i = 1; i < records.size(); i++) {
            if (records.get(i).epoch() <= records.get(i - 1).epoch()) {
                throw new IllegalArgumentException("the epochs of a lineage must be strictly increasing: " + records);
            }
        }
    }

    /** Returns the latest record, if any. */
    public Optional<EpochRecord> last() {
        return records.isEmpty() ? Optional.empty() : Optional.of(records.getLast());
    }

    /** Returns the latest epoch, or 0 if the lineage is empty. */
    public long epoch() {
        return last().map(EpochRecord::epoch).orElse(0L);
    }

    /** Returns this lineage with a record appended. The oldest record is dropped if the maximum length is exceeded. */
    public Lineage followedBy(EpochRecord next) {
        var longer = new ArrayList<>(records);
        longer.add(next);
        return new Lineage(longer).latest(MAX_RECORDS);
    }

    /** Returns this lineage truncated to at most the given number of latest records. */
    public Lineage latest(int count) {
        return records.size() <= count ? this : new Lineage(records.subList(records.size() - count, records.size()));
    }

    /** Returns this lineage without its latest record, or {@link #EMPTY} if it is empty. */
    public Lineage withoutLast() {
        return records.isEmpty() ? EMPTY : new Lineage(records.subList(0, records.size() - 1));
    }

    /**
     * Returns this lineage as it was before its latest log started: without the epoch that started that log and without
     * the epoch bumps that followed.
     */
    public Lineage beforeLatestLog() {
        Lineage shorter = this;
        while (shorter.last()
                .filter(record -> record.firstVersion() == EpochRecord.SAME_LOG)
                .isPresent()) {
            shorter = shorter.withoutLast();
        }
        return shorter.withoutLast();
    }

    /** Returns the record of the epoch that started the latest log, if it is known. */
    public Optional<EpochRecord> latestLogStart() {
        int before = beforeLatestLog().records().size();
        return before < records.size() ? Optional.of(records.get(before)) : Optional.empty();
    }

    /**
     * Returns whether the latest log is the cluster's first. Returns false if the lineage is so long that it may have
     * been truncated.
     */
    public boolean isFirstLog() {
        return !records.isEmpty()
                && records.size() < POSSIBLY_TRUNCATED_RECORDS
                && beforeLatestLog().records().isEmpty();
    }

    /** Returns how a log that ends at the given position relates to the history of a leader with this lineage. */
    public Relation relationOf(Position position) {
        for (int i = 0; i < records.size(); i++) {
            if (records.get(i).epoch() == position.epoch()) {
                long end = endOf(i);
                return position.version() <= end ? new Relation.Prefix() : new Relation.DivergesAt(end);
            }
        }
        return new Relation.Unrelated();
    }

    /**
     * Maps a position to an epoch of this lineage. An epoch is skipped between two records only if it never served, so
     * a log labelled with such an epoch belongs to the preceding one. Under external election two masters may serve at
     * the same time, so there the result means only that the log does not belong to a later epoch.
     */
    public Position withKnownEpoch(Position position) {
        if (contains(position.epoch())
                || epoch() < position.epoch()
                || firstVersionAfter(position.epoch()) < position.version()) {
            return position;
        }
        return records.reversed().stream()
                .filter(record -> record.epoch() < position.epoch())
                .findFirst()
                .map(before -> new Position(before.epoch(), position.version()))
                .orElse(position);
    }

    private long firstVersionAfter(long epoch) {
        long first = Long.MAX_VALUE;
        for (EpochRecord record : records) {
            if (record.epoch() > epoch) {
                first = Math.min(first, record.firstVersion());
            }
        }
        return first;
    }

    /**
     * Returns this lineage up to and including the given epoch, or {@link #EMPTY} if it does not contain that epoch.
     */
    public Lineage upTo(long epoch) {
        return contains(epoch)
                ? new Lineage(records.stream()
                        .filter(record -> record.epoch() <= epoch)
                        .toList())
                : EMPTY;
    }

    /**
     * Returns the lineage that a node adopts after fetching entries up to the given position. Later epochs, which may
     * never serve, are omitted unless some of the fetched entries belong to them. The whole lineage is returned if the
     * position's epoch is not part of it but is a later epoch of the same log.
     */
    public Lineage fetchedUpTo(Position position) {
        boolean isOlder = contains(position.epoch()) && firstVersionAfter(position.epoch()) >= position.version();
        return isOlder ? upTo(position.epoch()) : this;
    }

    /** Returns whether this lineage contains the given epoch. */
    public boolean contains(long epoch) {
        for (EpochRecord record : records) {
            if (record.epoch() == epoch) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the first version of the log to which the given epoch belongs, or 0 if the record that started that log
     * has been dropped.
     */
    public long firstVersionOf(long epoch) {
        return records.stream()
                .filter(record -> record.epoch() <= epoch && record.firstVersion() != EpochRecord.SAME_LOG)
                .reduce((_, later) -> later)
                .map(EpochRecord::firstVersion)
                .orElse(0L);
    }

    /**
     * Returns the same position with the latest epoch of its log. After an epoch bump, the leader still writes the same
     * log that its followers have.
     */
    public Position normalise(Position position) {
        long epoch = position.epoch();
        for (int i = 0; i + 1 < records.size(); i++) {
            if (records.get(i).epoch() == epoch && records.get(i + 1).firstVersion() == EpochRecord.SAME_LOG) {
                epoch = records.get(i + 1).epoch();
            }
        }
        return epoch == position.epoch() ? position : new Position(epoch, position.version());
    }

    /**
     * Returns the version at which the epoch at the given index ends: the lowest first version of any later epoch that
     * started a new log.
     */
    private long endOf(int index) {
        return firstVersionAfter(records.get(index).epoch());
    }
}
