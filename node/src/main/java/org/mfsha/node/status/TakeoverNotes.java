package org.mfsha.node.status;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.mfsha.core.history.EpochRecord.Reason;

/**
 * The explanations that {@code mfsha history} and the status page give for a takeover. Immutable.
 *
 * @param epoch the epoch of the takeover
 * @param verdict states whether changes were lost
 * @param mayHaveLoss whether acknowledged changes or data were lost, or may have been
 * @param warnings one line for each risk
 * @param gap explains the epochs between the previous takeover and this one; empty if there are none
 * @param pauseMillis an estimate of the longest pause of an application: the phases of the takeover, and the longest
 *     delay in the recovery. Empty until the recovery has ended, and if the start of the outage is unknown
 */
public record TakeoverNotes(
        long epoch,
        String verdict,
        boolean mayHaveLoss,
        List<String> warnings,
        Optional<String> gap,
        Optional<Long> pauseMillis) {
    /** The reasons for which the leader resigns, so that the outage can start without a detection. */
    private static final List<String> IMMEDIATE_REASONS =
            List.of(RecordJson.label(Reason.SWITCHOVER), RecordJson.label(Reason.MASTER_LOST));

    /** Returns the notes for each of a node's takeovers, which must be ordered by epoch. */
    public static List<TakeoverNotes> of(List<TakeoverRecord> history) {
        return IntStream.range(0, history.size())
                .mapToObj(i -> of(history.get(i), i == 0 ? Optional.empty() : gap(history.get(i - 1), history.get(i))))
                .toList();
    }

    /** Returns the notes for a single takeover. */
    public static TakeoverNotes of(TakeoverRecord takeover) {
        return of(takeover, Optional.empty());
    }

    private static TakeoverNotes of(TakeoverRecord takeover, Optional<String> gap) {
        boolean mayHaveLoss = takeover.reason().equals(TakeoverRecord.ROLLBACK)
                || takeover.mayHaveUnknownLoss()
                || (takeover.lostCount() > 0 && !takeover.hasAllAcked())
                || takeover.warning().isPresent()
                || takeover.reverted().filter(RevertedChunks::mayLackWrites).isPresent()
                || mayLackAppends(takeover);
        return new TakeoverNotes(
                takeover.epoch(), verdictOf(takeover), mayHaveLoss, warningsOf(takeover), gap, pauseOf(takeover));
    }

    private static Optional<Long> pauseOf(TakeoverRecord takeover) {
        List<TakeoverRecord.Phase> phases = takeover.phases();
        boolean isOutageKnown = IMMEDIATE_REASONS.contains(takeover.reason())
                || phases.stream().anyMatch(phase -> phase.name().equals("detection"));
        long outageMillis =
                phases.stream().mapToLong(TakeoverRecord.Phase::micros).sum() / 1_000;
        return isOutageKnown
                ? takeover.recovery()
                        .flatMap(RecoveryRecord::longestDelayMillis)
                        .map(delay -> outageMillis + delay)
                : Optional.empty();
    }

    private static boolean mayLackAppends(TakeoverRecord takeover) {
        return takeover.recovery().flatMap(RecoveryRecord::proxyFailure).isPresent()
                || takeover.appends().flatMap(AppendOutcome::fileWarning).isPresent();
    }

    private static Optional<String> gap(TakeoverRecord earlier, TakeoverRecord later) {
        long first = earlier.epoch() + 1;
        long last = later.epoch() - 1;
        if (first > last) {
            return Optional.empty();
        }
        return Optional.of((first == last ? "epoch " + first : "epochs " + first + " to " + last) + ": "
                + later.previousLeader()
                        .filter(name -> !earlier.leader().isEmpty() && !name.equals(earlier.leader()))
                        .map(name -> name + " was elected, but this node has no record; run `mfsha history` on " + name)
                        .orElse("no takeover is known; an election also uses an epoch if the leader does not change"));
    }

    private static String verdictOf(TakeoverRecord takeover) {
        if (takeover.reason().equals(TakeoverRecord.ROLLBACK)) {
            return "all changes after the restored version were UNDONE";
        }
        long count = takeover.lostCount();
        if (takeover.hasAllAcked()
                && (takeover.warning().isPresent()
                        || takeover.reverted()
                                .filter(RevertedChunks::mayLackWrites)
                                .isPresent())) {
            return "data may be at RISK";
        }
        if (takeover.hasAllAcked()) {
            return mayLackAppends(takeover)
                    ? "the metadata is complete, but appends may be LOST"
                    : "no acknowledged change was lost";
        }
        if (count > 0) {
            return (takeover.reason().equals(TakeoverRecord.COLD_START) ? "at least " : "") + count
                    + " changes were LOST";
        }
        if (takeover.mayHaveUnknownLoss()) {
            return "the last changes may be LOST";
        }
        return takeover.reason().equals(RecordJson.label(Reason.FIRST_START))
                ? "this is the cluster's first leader"
                : "completeness is unknown";
    }

    private static List<String> warningsOf(TakeoverRecord takeover) {
        List<String> lines = new ArrayList<>();
        takeover.recovery().ifPresent(recovery -> {
            recovery.proxyFailure().ifPresent(reason -> lines.add("proxy failed: " + reason));
            recovery.appends().flatMap(AppendOutcome::fileWarning).ifPresent(lines::add);
            recovery.appends().flatMap(AppendOutcome::absenceWarning).ifPresent(lines::add);
            recovery.resends().map(ResendOutcome::warnings).ifPresent(lines::addAll);
        });
        takeover.warning().ifPresent(lines::add);
        takeover.reverted()
                .filter(RevertedChunks::mayLackWrites)
                .ifPresent(chunks -> lines.add(chunks.warning(takeover.leader())));
        return List.copyOf(lines);
    }
}
