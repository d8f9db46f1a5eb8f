package org.mfsha.core.simulation;

import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;

/**
 * Models a candidate's replica on disk: its log, the lineage that the log belongs to, and the entries that survive a
 * power cut. As in the agent, the log consists of up to two files that are synced separately: the changelog, which ends
 * with the takeover entries, and the leader log, which continues it once this node serves.
 */
final class SimReplica {
    private static final int NO_LEADER_LOG = Integer.MAX_VALUE;

    /** The time after which the kernel writes a file that no process has synced. */
    private static final long WRITE_BACK_DELAY = 30_000 * SeededRandom.MILLI;

    private final SimChangelog log;
    private Lineage lineage;

    // Numbers of entries from the start of the log.
    private int leaderLogStart = NO_LEADER_LOG;
    private int changelogSynced;
    private int leaderLogSynced;

    private long syncedAt;
    private long leaderLogStartedAt;

    SimReplica(Lineage lineage, SimChangelog log) {
        this.lineage = lineage;
        this.log = log;
        this.changelogSynced = log.size();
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

    /** Persists a lineage. If the lineage changes, the changelog is synced first. */
    void setLineage(Lineage newLineage) {
        if (!newLineage.equals(lineage)) {
            fsync();
        }
        lineage = newLineage;
    }

    /** Syncs the changelog, but not the leader log. */
    void fsync() {
        changelogSynced = changelogEnd();
    }

    /** Makes all later entries go to the leader log. */
    void startLeaderLog(long now) {
        leaderLogStart = log.size();
        leaderLogSynced = log.size();
        leaderLogStartedAt = now;
    }

    /** Models a build from the local files, which merges them into one synced changelog. */
    void merge() {
        leaderLogStart = NO_LEADER_LOG;
        fsync();
    }

    /** Models the agent's periodic fsync of the file that it appends to, and the kernel's write-back of the other. */
    void syncEvery(long nanos, long now) {
        if (now - syncedAt >= nanos) {
            syncedAt = now;
            leaderLogSynced = log.size();
            if (leaderLogStart == NO_LEADER_LOG || now - leaderLogStartedAt >= WRITE_BACK_DELAY) {
                fsync();
            }
        }
    }

    /**
     * Drops a random part of the unsynced entries of each file. The entries after a gap cannot be loaded.
     *
     * @return whether any entry was lost
     */
    boolean losePageCache(SeededRandom random) {
        int surviving = random.between(Math.min(changelogSynced, changelogEnd()), changelogEnd());
        if (surviving == leaderLogStart) {
            surviving = random.between(Math.clamp(leaderLogSynced, surviving, log.size()), log.size());
        }
        boolean lost = surviving < log.size();
        log.truncate(surviving);
        merge();
        return lost;
    }

    /** Drops up to the given number of entries that were appended since the last fsync. */
    void loseUnsyncedEntries(int count) {
        int synced = leaderLogStart == NO_LEADER_LOG ? changelogSynced : leaderLogSynced;
        log.truncate(Math.max(synced, log.size() - count));
    }

    private int changelogEnd() {
        return Math.min(leaderLogStart, log.size());
    }

    Position position() {
        return new Position(epoch(), log.nextVersion());
    }
}
