package org.mfsha.core.election;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Bid.Stage.Preparing;
import org.mfsha.core.election.Bid.TimedPromise;
import org.mfsha.core.election.CatchUp.Verdict.Fetch;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.InSync;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;

/** How a bidder waits for older leases to end and fetches what it lacks: step 3 of a takeover. */
final class PreparingRules {
    private PreparingRules() {}

    static void begin(Context context, Bid bid) {
        Preparing preparing = Preparing.begunAt(context.now);
        long timeout = Math.max(context.timing.catchUpNanos(), ElectionTimeout.nanos(context));
        Bid next = bid.withStage(preparing, context.now + timeout, bid.resendAt());
        context.state.bid = Optional.of(next);
        prepare(context, next, preparing);
    }

    static void prepare(Context context, Bid bid, Preparing preparing) {
        if (preparing.fetching().isPresent()) {
            return;
        }
        switch (DataCheck.verdict(context, bid, preparing.failures())) {
            case CatchUp.Verdict.Hopeless hopeless -> despair(context, bid, hopeless, patientUntil(context, preparing));
            case CatchUp.Verdict.Fetch fetch -> {
                if (context.now >= preparing.fetchAgainAt()) {
                    context.state.bid = Optional.of(bid.withStage(preparing.fetching(fetch)));
                    context.act(new Action.FetchTail(fetch.from(), fetch.upTo()));
                }
            }
            case CatchUp.Verdict.Ready _ -> {
                if (context.now >= readyAt(context, bid, preparing)) {
                    if (lacksLastWords(context, bid, preparing)) {
                        askForLastWords(context, bid, preparing);
                    } else if (isConfirmedEndKnown(context, bid, preparing)) {
                        CommittingRules.commit(context, bid);
                    } else {
                        despair(context, bid, withoutConfirmedEnd(bid), patientUntil(context, preparing));
                    }
                }
            }
        }
    }

    /** When the bid goes on although nothing is heard; empty while changes are fetched. */
    static Optional<Long> nextAt(Context context, Bid bid, Preparing preparing) {
        if (preparing.fetching().isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                switch (DataCheck.verdict(context, bid, preparing.failures())) {
                    case CatchUp.Verdict.Hopeless _ -> patientUntil(context, preparing);
                    case CatchUp.Verdict.Fetch _ -> preparing.fetchAgainAt();
                    case CatchUp.Verdict.Ready _ -> readyAt(context, bid, preparing);
                });
    }

    /** When the bidder commits, or before that, when it asks for the last words on everybody's data. */
    private static long readyAt(Context context, Bid bid, Preparing preparing) {
        if (lacksLastWords(context, bid, preparing)) {
            return serviceEnd(context, bid);
        }
        long fence = LeaseFence.until(context, bid);
        if (!isConfirmedEndKnown(context, bid, preparing)
                || someCandidateIsAboutToPromise(context, bid)
                || lastLeaderIsReadingItsDisk(context, bid)) {
            return Math.max(fence, patientUntil(context, preparing));
        }
        List<NodeId> others = otherCandidates(context, bid);
        if (isEndKnown(context, bid) || preparing.finished().containsAll(others)) {
            return fence;
        }
        boolean allSaidTheirLastWord =
                others.stream().filter(bid.promises()::containsKey).noneMatch(preparing::awaits);
        long patience =
                allSaidTheirLastWord ? preparing.begunAt() : preparing.askedAt().orElse(preparing.begunAt());
        return Math.max(fence, patience + context.timing.retryNanos());
    }

    /** Until when a voter that has not answered yet may still turn a hopeless bid into a good one. */
    private static long patientUntil(Context context, Preparing preparing) {
        return preparing.begunAt() + ElectionTimeout.nanos(context);
    }

    /**
     * A majority may answer sooner than the candidate that has more, so each has a moment to say so. The handback of who served
     * names what must be there, nobody has more than a leader, and before the first one nothing changes.
     */
    private static boolean isEndKnown(Context context, Bid bid) {
        return context.state.leadership.isPresent()
                || bid.isFirst()
                || context.state
                        .following
                        .handbackInForce()
                        .filter(handback -> !handback.isVoid() && handback.epoch() >= bid.latestEpoch())
                        .isPresent();
    }

    /**
     * Clients of a leader with synchronous standbys were told of nothing that one of these lacks. So one of them must lead, or say what
     * it has after the end of the old lease; an agent that has just started says nothing before it has read its disk.
     */
    private static boolean isConfirmedEndKnown(Context context, Bid bid, Preparing preparing) {
        InSync word = bid.inSync();
        return !word.synchronous()
                || word.nodes().contains(context.members.self())
                || preparing.finished().stream()
                        .anyMatch(node -> word.nodes().contains(node)
                                && !hasNoData(bid.promises().get(node)))
                || isEndKnown(context, bid)
                || FailoverRules.isLossAccepted(context);
    }

    private static CatchUp.Verdict.Hopeless withoutConfirmedEnd(Bid bid) {
        return new CatchUp.Verdict.Hopeless(
                "everything that the lost leader's clients were told is on each of "
                        + bid.inSync().names() + ", and none of them answers: bring one back",
                true);
    }

    private static List<NodeId> otherCandidates(Context context, Bid bid) {
        return MemberRules.electors(context, bid).candidates().stream()
                .filter(candidate -> !candidate.equals(context.members.self()))
                .toList();
    }

    /**
     * A lost leader's mfsmaster may serve until its lease ends, though nobody hears its agent. Standbys go on taking its changes, so
     * whoever has promised is asked once more when that is over. Half of the margin is left for the answers.
     */
    private static long serviceEnd(Context context, Bid bid) {
        return LeaseFence.until(context, bid) - context.timing.marginNanos() / 2;
    }

    private static boolean lacksLastWords(Context context, Bid bid, Preparing preparing) {
        return preparing.askedAt().isEmpty()
                && !isEndKnown(context, bid)
                && otherCandidates(context, bid).stream()
                        .anyMatch(bid.promises().keySet()::contains);
    }

    private static void askForLastWords(Context context, Bid bid, Preparing preparing) {
        context.state.bid = Optional.of(bid.withStage(preparing.asking(context.now)));
        var propose = new Propose(bid.epoch(), false, context.state.self);
        otherCandidates(context, bid).stream()
                .filter(bid.promises().keySet()::contains)
                .forEach(candidate -> context.send(candidate, propose));
    }

    /** It is reachable and heard the leader for longer: it may have changes that nobody else here has. */
    private static boolean someCandidateIsAboutToPromise(Context context, Bid bid) {
        return context.state.leadership.isEmpty()
                && bid.hearLeader().stream()
                        .anyMatch(MemberRules.electors(context, bid).candidates()::contains);
    }

    /** It led, so it had data; if it has none to report its agent has just started. Asked again, it may know more. */
    private static boolean lastLeaderIsReadingItsDisk(Context context, Bid bid) {
        return context.state.leadership.isEmpty()
                && bid.answers().stream()
                        .map(Promise::accepted)
                        .max(Comparator.comparingLong(Lineage::epoch))
                        .flatMap(Lineage::last)
                        .flatMap(record -> Optional.ofNullable(bid.promises().get(record.leader())))
                        .filter(PreparingRules::hasNoData)
                        .isPresent();
    }

    static boolean hasNoData(TimedPromise timed) {
        return !timed.promise().report().hasData();
    }

    /** A standby gives up when nobody who may still answer can help; a leader that was overtaken steps down. */
    static void despair(Context context, Bid bid, CatchUp.Verdict.Hopeless hopeless, long patientUntil) {
        if (context.state.leadership.isPresent()) {
            LeaderRules.stepDown(context, hopeless.why());
            return;
        }
        context.state.candidacy = context.state.candidacy.judged(Optional.of(hopeless));
        if (context.now >= patientUntil
                || bid.answered() >= MemberRules.electors(context, bid).voters().size()) {
            BidRules.giveUp(context, bid, hopeless.why());
        }
    }

    static void onTailFetched(Context context) {
        preparingBid(context).ifPresent(bid -> {
            var preparing = (Preparing) bid.stage();
            Optional<Fetch> awaited = preparing.fetching();
            boolean inVain = DataCheck.verdict(context, bid, preparing.failures()) instanceof Fetch again
                    && awaited.filter(fetch -> fetch.from().equals(again.from())
                                    && !fetch.upTo().isBehind(again.upTo()))
                            .isPresent();
            if (inVain) {
                onTailFailed(context, awaited.orElseThrow().from(), "there is still more to fetch");
                return;
            }
            awaited.ifPresent(fetch -> context.state.candidacy = context.state.candidacy.fetched(fetch.from()));
            Preparing fetched = preparing.fetched();
            Bid next = bid.withStage(fetched);
            context.state.bid = Optional.of(next);
            prepare(context, next, fetched);
        });
    }

    static void onTailFailed(Context context, NodeId from, String why) {
        context.note("changes could not be fetched from " + from + ": " + why);
        context.state.candidacy = context.state.candidacy.fetchedInVain(from, context.now);
        preparingBid(context).ifPresent(bid -> {
            var preparing = (Preparing) bid.stage();
            if (preparing.fetching().map(Fetch::from).equals(Optional.of(from))) {
                long againAt = context.now + context.timing.retryNanos();
                context.state.bid =
                        Optional.of(bid.withStage(preparing.failed(from, againAt), bid.deadline(), againAt));
            }
        });
    }

    private static Optional<Bid> preparingBid(Context context) {
        return context.state.bid.filter(bid -> bid.stage() instanceof Preparing);
    }
}
