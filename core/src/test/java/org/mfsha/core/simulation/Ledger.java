package org.mfsha.core.simulation;

import java.util.ArrayList;
import java.util.List;

/**
 * Records the entries that were acknowledged to clients, and the durability of each. This is the history that should
 * survive.
 *
 * <p>mfsmaster replies to a client before it sends the entry to any other node (see S6 in
 * docs/internals/election.md). The durability of an entry therefore depends on which standbys were replicating when
 * it was acknowledged.
 */
final class Ledger {
    /** A standby that lacks an entry older than this does not count as replicating. */
    static final long MAX_STANDBY_LAG = 500 * SeededRandom.MILLI;

    /** The guarantee that applies to an acknowledged entry. */
    enum Durability {
        /**
         * A hot standby was replicating. If the leader survives until the standby has the entry, no single fault loses
         * it.
         */
        WITH_STANDBY,
        /** No hot standby was replicating. The entry is only as durable as the leader's disk. */
        LEADER_ONLY,
        /**
         * Every synchronous standby had the entry before it was acknowledged, and a quorum had been informed of these
         * standbys. No single fault loses it.
         */
        SYNCHRONOUS
    }

    private record Acknowledgement(Durability durability, long at) {}

    private final VirtualTime time;
    private final SimChangelog history = new SimChangelog();
    private final List<Acknowledgement> acknowledgements = new ArrayList<>();

    Ledger(VirtualTime time) {
        this.time = time;
    }

    /** Records all entries of a serving master's log as acknowledged, unless they already are. */
    void acknowledge(SimChangelog log, Durability durability) {
        acknowledge(log, log.size(), durability);
    }

    /** Records the entries of a log up to the given size as acknowledged, unless they already are. */
    void acknowledge(SimChangelog log, int size, Durability durability) {
        history.extendFrom(log, size);
        while (acknowledgements.size() < history.size()) {
            acknowledgements.add(new Acknowledgement(durability, time.now()));
        }
    }

    /** Returns the number of acknowledged entries that a log contains. */
    int heldBy(SimChangelog log) {
        return history.commonPrefixLength(log);
    }

    /** Returns whether a log contains every entry that was acknowledged more than {@link #MAX_STANDBY_LAG} ago. */
    boolean isWithinMaxLag(SimChangelog log) {
        int held = heldBy(log);
        return held == history.size() || time.now() - acknowledgements.get(held).at() < MAX_STANDBY_LAG;
    }

    /**
     * Counts the entries after the first {@code held} that were acknowledged with the given durability up to the given
     * time.
     */
    long countBeyond(int held, Durability durability, long until) {
        return acknowledgements.subList(held, acknowledgements.size()).stream()
                .filter(ack -> ack.durability() == durability && ack.at() <= until)
                .count();
    }

    /** Counts the entries after the first {@code held} that were acknowledged with the given durability. */
    long countBeyond(int held, Durability durability) {
        return countBeyond(held, durability, lastAcknowledgedAt());
    }

    /** Returns the time at which the entry with the given index was acknowledged. */
    long acknowledgedAt(int index) {
        return acknowledgements.get(index).at();
    }

    /** Returns the time of the last acknowledgement. */
    long lastAcknowledgedAt() {
        return acknowledgements.getLast().at();
    }

    /** Returns the number of entries that were acknowledged up to the given time. */
    int sizeAt(long until) {
        int low = 0;
        int high = acknowledgements.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (acknowledgements.get(middle).at() <= until) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    int size() {
        return history.size();
    }

    /**
     * Discards the entries beyond the given size after a leader has taken over without them, whether or not the loss
     * was permitted.
     */
    void truncate(int size) {
        history.truncate(size);
        acknowledgements.subList(size, acknowledgements.size()).clear();
    }
}
