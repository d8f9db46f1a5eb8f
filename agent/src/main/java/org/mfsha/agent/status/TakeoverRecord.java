package org.mfsha.agent.status;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * One change of leadership.
 *
 * @param epoch its number
 * @param leader who took over; empty text while only its losses are known
 * @param previousLeader from whom; empty at the first start
 * @param reason why, in a word
 * @param startedAt when the new leader began to bid, by its wall clock
 * @param listeningAt when its mfsmaster listened; empty if it never did
 * @param phases what was done, in order
 * @param lost changes of the previous leader that the new one does not have, by name; the first ones if there are many
 * @param lostCount how many there are
 * @param complete whether the new leader had everything that clients were told of, for certain
 * @param recovery empty until the recovery has ended, and if the leader never reported on it
 */
public record TakeoverRecord(
        long epoch,
        String leader,
        Optional<String> previousLeader,
        String reason,
        Instant startedAt,
        Optional<Instant> listeningAt,
        List<Phase> phases,
        List<String> lost,
        long lostCount,
        boolean complete,
        Optional<RecoveryRecord> recovery) {
    public TakeoverRecord {
        phases = List.copyOf(phases);
        lost = List.copyOf(lost);
        if (lostCount < lost.size()) {
            throw new IllegalArgumentException(lost.size() + " changes are named, but only " + lostCount + " are lost");
        }
    }

    /**
     * One step of a takeover.
     *
     * @param micros how long it took
     */
    public record Phase(String name, long micros) {}

    /** The same takeover with other losses. */
    public TakeoverRecord withLost(List<String> named, long count) {
        return new TakeoverRecord(
                epoch,
                leader,
                previousLeader,
                reason,
                startedAt,
                listeningAt,
                phases,
                named,
                count,
                complete,
                recovery);
    }

    /** The same takeover with another outcome of its recovery. */
    public TakeoverRecord withRecovery(Optional<RecoveryRecord> outcome) {
        return new TakeoverRecord(
                epoch,
                leader,
                previousLeader,
                reason,
                startedAt,
                listeningAt,
                phases,
                lost,
                lostCount,
                complete,
                outcome);
    }
}
