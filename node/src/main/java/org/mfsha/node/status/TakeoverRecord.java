package org.mfsha.node.status;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.mfsha.core.history.EpochRecord.Reason;

/**
 * One change of leader, as stored in the takeover history.
 *
 * @param epoch the epoch that the takeover started
 * @param leader the new leader; an empty string if only the lost changes of the takeover are known
 * @param previousLeader the previous leader; empty at the first start of the cluster
 * @param reason the reason as a keyword, such as {@code lease-lost}
 * @param startedAt the time at which the new leader started its campaign, by its wall clock
 * @param listeningAt the time at which its mfsmaster started listening; empty if it never did
 * @param phases the phases of the takeover, in order; a phase {@code detection} precedes {@code startedAt}
 * @param lost descriptions of the previous leader's changes that the new leader does not have; only the first ones if
 *     there are many
 * @param lostCount the total number of lost changes
 * @param hasAllAcked whether the new leader is guaranteed to have every change that was acknowledged to clients
 * @param recovery the outcome of the recovery; empty until it has finished, or if the leader never reported it
 * @param warning a danger to data that the takeover could not exclude, with its remedy
 * @param reverted the outdated copies that mfsmaster has accepted at any time of this leadership
 * @param unverifiedChunks the number of chunk operations whose outcome is unknown; empty if only the lost changes of
 *     the takeover are known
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
        boolean hasAllAcked,
        Optional<RecoveryRecord> recovery,
        Optional<String> warning,
        Optional<RevertedChunks> reverted,
        Optional<Long> unverifiedChunks) {
    /** The reason of a takeover that undid changes at the operator's request. */
    public static final String ROLLBACK = "rollback";

    /** The reason of a takeover by a node whose host had lost power or crashed, while there was no leader. */
    public static final String COLD_START = "cold-start";

    public TakeoverRecord {
        phases = List.copyOf(phases);
        lost = List.copyOf(lost);
        if (lostCount < lost.size()) {
            throw new IllegalArgumentException(
                    lost.size() + " lost changes are listed, but lostCount is only " + lostCount);
        }
    }

    /**
     * One phase of a takeover.
     *
     * @param micros the duration in microseconds
     */
    public record Phase(String name, long micros) {}

    /** Returns the effect on appends, which {@link #hasAllAcked} does not cover; empty until the recovery has ended. */
    public Optional<AppendOutcome> appends() {
        return recovery.flatMap(RecoveryRecord::appends);
    }

    /**
     * Returns whether acknowledged changes may be missing although none is listed as lost. Such changes may have
     * existed only in the page cache of a host that crashed, or on a host that has not returned.
     */
    public boolean mayHaveUnknownLoss() {
        boolean leaderReplaced =
                previousLeader.filter(name -> !name.equals(leader)).isPresent();
        return wasStartedWithoutProof()
                || (!hasAllAcked && reason.equals(RecordJson.label(Reason.LEASE_LOST)) && leaderReplaced);
    }

    /** Returns whether the operator has forced the takeover, or it has followed a power failure of all its sources. */
    public boolean wasStartedWithoutProof() {
        return !hasAllAcked && (reason.equals(COLD_START) || reason.equals(RecordJson.label(Reason.FORCED)));
    }

    /** Returns whether the takeover has left chunk operations unverified. */
    public boolean hasUnverifiedChunks() {
        return unverifiedChunks.orElse(0L) > 0;
    }

    /** Returns a copy for readers other than root. It has the number of lost changes, but not their descriptions. */
    public TakeoverRecord withoutFileNames() {
        return withLost(List.of(), lostCount);
    }

    /** Returns a copy with the lost changes and their count replaced. */
    public TakeoverRecord withLost(List<String> descriptions, long count) {
        return new TakeoverRecord(
                epoch,
                leader,
                previousLeader,
                reason,
                startedAt,
                listeningAt,
                phases,
                descriptions,
                count,
                hasAllAcked,
                recovery,
                warning,
                reverted,
                unverifiedChunks);
    }

    /** Returns a copy with the recovery outcome replaced. */
    public TakeoverRecord withRecovery(Optional<RecoveryRecord> outcome) {
        return withOutcome(outcome, reverted);
    }

    /** Returns a copy with the recovery outcome and the reverted chunks replaced. */
    public TakeoverRecord withOutcome(Optional<RecoveryRecord> outcome, Optional<RevertedChunks> chunks) {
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
                hasAllAcked,
                outcome,
                warning,
                chunks,
                unverifiedChunks);
    }
}
