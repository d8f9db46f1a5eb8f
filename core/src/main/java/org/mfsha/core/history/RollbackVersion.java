package org.mfsha.core.history;

/**
 * Numbers the metadata that a rollback restores. It gets a version far beyond the end of the leader's log, so that no
 * version is used twice and the election prefers it like any longer log. No changelog entries lead to that version.
 * It is a round number, by which every node recognizes a rollback without further state.
 */
public final class RollbackVersion {
    private static final long STEP = 10_000_000_000L;

    private RollbackVersion() {}

    /** Returns the version for restored metadata. It leaves room for the entries that mfsmaster may still write. */
    public static long after(long endOfLog) {
        return Math.ceilDiv(endOfLog + STEP / 2, STEP) * STEP;
    }

    /** Returns whether a log that ends or starts at exactly this version results from a rollback. */
    public static boolean matches(long version) {
        return version > 0 && version % STEP == 0;
    }

    /** Returns the version at which a rollback continues the log within a gap, or else the start of that gap. */
    public static long skipUnused(long gapStart, long gapEnd) {
        long restored = gapEnd - gapEnd % STEP;
        return restored - gapStart > STEP / 4 ? restored : gapStart; // A log may also pass a round number by itself.
    }

    /**
     * Returns whether a rollback separates the position from the end of the lineage. A rollback does not count if a
     * later epoch has continued from an earlier version, as after a forced failover.
     */
    public static boolean follows(Position position, Lineage lineage) {
        return lineage.records().stream()
                .filter(record -> matches(record.firstVersion()) && record.firstVersion() > position.version())
                .map(record -> lineage.relationOf(new Position(record.epoch(), record.firstVersion())))
                .anyMatch(Lineage.Relation.Prefix.class::isInstance);
    }
}
