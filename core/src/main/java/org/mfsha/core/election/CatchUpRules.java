package org.mfsha.core.election;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Campaign.Stage.CatchUp;
import org.mfsha.core.election.Campaign.TimedPromise;
import org.mfsha.core.election.LogComparison.Verdict.Fetch;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;

/**
 * Runs the catch-up stage of a campaign, which waits for older leases to expire and fetches missing changelog entries
 * (step 3 of a takeover).
 */
final class CatchUpRules {
    private CatchUpRules() {}

    static void start(Context context, Campaign campaign) {
        CatchUp catchUp = CatchUp.startedAt(context.now);
        long timeout = Math.max(context.timing.catchUpNanos(), ElectionTimeout.nanos(context));
        Campaign next = campaign.withStage(catchUp, context.now + timeout, campaign.resendAt());
        context.state.campaign = Optional.of(next);
        advance(context, next, catchUp);
    }

    static void advance(Context context, Campaign campaign, CatchUp catchUp) {
        if (catchUp.fetching().isPresent()) {
            return;
        }
        switch (DataCheck.verdict(context, campaign, catchUp.failures())) {
            case LogComparison.Verdict.Ineligible ineligible ->
                markIneligible(context, campaign, ineligible, replyDeadline(context, catchUp));
            case LogComparison.Verdict.Fetch fetch -> {
                if (context.now >= catchUp.nextFetchAt()) {
                    context.state.campaign = Optional.of(campaign.withStage(catchUp.fetching(fetch)));
                    context.emit(new Action.FetchTail(fetch.from(), fetch.upTo()));
                }
            }
            case LogComparison.Verdict.Ready _ -> {
                if (context.now >= readyAt(context, campaign, catchUp)) {
                    if (needsFinalReports(context, campaign, catchUp)) {
                        requestFinalReports(context, campaign, catchUp);
                    } else if (isAckedEndKnown(context, campaign, catchUp)) {
                        AcceptRules.start(context, campaign);
                    } else {
                        markIneligible(
                                context, campaign, noSyncStandbyVerdict(campaign), replyDeadline(context, catchUp));
                    }
                }
            }
        }
    }

    /**
     * Returns the time at which the stage proceeds even if no message arrives, or empty while a fetch is in progress.
     */
    static Optional<Long> nextAt(Context context, Campaign campaign, CatchUp catchUp) {
        if (catchUp.fetching().isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                switch (DataCheck.verdict(context, campaign, catchUp.failures())) {
                    case LogComparison.Verdict.Ineligible _ -> replyDeadline(context, catchUp);
                    case LogComparison.Verdict.Fetch _ -> catchUp.nextFetchAt();
                    case LogComparison.Verdict.Ready _ -> readyAt(context, campaign, catchUp);
                });
    }

    /**
     * Returns the time at which to request the final position reports if they are still needed, and otherwise the time
     * at which to start the accept stage.
     */
    private static long readyAt(Context context, Campaign campaign, CatchUp catchUp) {
        if (needsFinalReports(context, campaign, catchUp)) {
            return finalReportTime(context, campaign);
        }
        long fence = LeaseFence.until(context, campaign);
        if (!isAckedEndKnown(context, campaign, catchUp)
                || someCandidateIsAboutToPromise(context, campaign)
                || isLastLeaderLoading(context, campaign)) {
            return Math.max(fence, replyDeadline(context, catchUp));
        }
        List<NodeId> others = otherCandidates(context, campaign);
        if (isEndKnown(context, campaign) || catchUp.finalReportsFrom().containsAll(others)) {
            return fence;
        }
        boolean allFinalReportsReceived =
                others.stream().filter(campaign.promises()::containsKey).noneMatch(catchUp::awaitsFinalReport);
        long waitStart = allFinalReportsReceived
                ? catchUp.startedAt()
                : catchUp.finalReportsRequestedAt().orElse(catchUp.startedAt());
        return Math.max(fence, waitStart + context.timing.retryNanos());
    }

    /** Returns how long to wait for outstanding replies, which may still make an ineligible node eligible. */
    private static long replyDeadline(Context context, CatchUp catchUp) {
        return catchUp.startedAt() + ElectionTimeout.nanos(context);
    }

    /**
     * Returns whether the end of the log is known without further reports. If it is not, every candidate gets a moment
     * to reply, because a quorum may reply sooner than the candidate with the longest log. The end is known if a leader
     * that served has announced it in a resignation, if this node is the leader (no node has more entries), and in the
     * first election (no entries are being written).
     */
    private static boolean isEndKnown(Context context, Campaign campaign) {
        return context.state.leadership.isPresent()
                || campaign.isFirstElection()
                || context.state
                        .follower
                        .currentResignation()
                        .filter(resignation ->
                                !resignation.neverServed() && resignation.epoch() >= campaign.latestEpoch())
                        .isPresent();
    }

    /**
     * Returns whether the end of the entries acknowledged to clients is known. With synchronous replication, every
     * synchronous standby has all of those entries. One of them must therefore either be this node or report its
     * position after the old lease has expired. A report without data does not count, because a newly started agent may
     * not have read its disk yet.
     */
    private static boolean isAckedEndKnown(Context context, Campaign campaign, CatchUp catchUp) {
        InSyncSet inSync = campaign.inSync();
        return !inSync.synchronous()
                || inSync.nodes().contains(context.members.self())
                || catchUp.finalReportsFrom().stream()
                        .anyMatch(node -> inSync.nodes().contains(node)
                                && !hasNoData(campaign.promises().get(node)))
                || isEndKnown(context, campaign)
                || FailoverRules.isLossAccepted(context);
    }

    private static LogComparison.Verdict.Ineligible noSyncStandbyVerdict(Campaign campaign) {
        return new LogComparison.Verdict.Ineligible(
                "only " + campaign.inSync().names()
                        + " are known to have all entries acknowledged to clients, and none of them responds: bring one back",
                true);
    }

    private static List<NodeId> otherCandidates(Context context, Campaign campaign) {
        return MemberRules.electorate(context, campaign).candidates().stream()
                .filter(candidate -> !candidate.equals(context.members.self()))
                .toList();
    }

    /**
     * Returns the time at which to request the final position reports. The old leader's mfsmaster may serve until its
     * lease expires even if its agent is unreachable, and standbys keep receiving its entries. Each candidate that has
     * promised is therefore asked again when the lease has expired. Half of the margin remains for the replies.
     */
    private static long finalReportTime(Context context, Campaign campaign) {
        return LeaseFence.until(context, campaign) - context.timing.marginNanos() / 2;
    }

    private static boolean needsFinalReports(Context context, Campaign campaign, CatchUp catchUp) {
        return catchUp.finalReportsRequestedAt().isEmpty()
                && !isEndKnown(context, campaign)
                && otherCandidates(context, campaign).stream()
                        .anyMatch(campaign.promises().keySet()::contains);
    }

    private static void requestFinalReports(Context context, Campaign campaign, CatchUp catchUp) {
        context.state.campaign = Optional.of(campaign.withStage(catchUp.requestingFinalReports(context.now)));
        var propose = new Propose(campaign.epoch(), false, context.state.localStatus);
        otherCandidates(context, campaign).stream()
                .filter(campaign.promises().keySet()::contains)
                .forEach(candidate -> context.send(candidate, propose));
    }

    /**
     * Returns whether a candidate has denied its vote only because it is still in contact with the leader. That
     * candidate is reachable and may have entries that no other voter has.
     */
    private static boolean someCandidateIsAboutToPromise(Context context, Campaign campaign) {
        return context.state.leadership.isEmpty()
                && campaign.deniedForLiveLeader().stream()
                        .anyMatch(MemberRules.electorate(context, campaign).candidates()::contains);
    }

    /**
     * Returns whether the previous leader has promised but reports no data. It must have had data, so its agent has
     * probably just started and may report more when asked again.
     */
    private static boolean isLastLeaderLoading(Context context, Campaign campaign) {
        return context.state.leadership.isEmpty()
                && campaign.receivedPromises().stream()
                        .map(Promise::accepted)
                        .max(Comparator.comparingLong(Lineage::epoch))
                        .flatMap(Lineage::last)
                        .flatMap(record ->
                                Optional.ofNullable(campaign.promises().get(record.leader())))
                        .filter(CatchUpRules::hasNoData)
                        .isPresent();
    }

    static boolean hasNoData(TimedPromise timed) {
        return !timed.promise().status().hasData();
    }

    /**
     * Handles an ineligible verdict. A standby aborts its campaign once no outstanding reply can change the verdict. A
     * leader that has been superseded steps down.
     */
    static void markIneligible(
            Context context, Campaign campaign, LogComparison.Verdict.Ineligible ineligible, long replyDeadline) {
        if (context.state.leadership.isPresent()) {
            LeaderRules.stepDown(context, ineligible.reason());
            return;
        }
        context.state.backoff = context.state.backoff.withIneligible(Optional.of(ineligible));
        if (context.now >= replyDeadline
                || campaign.replyCount()
                        >= MemberRules.electorate(context, campaign).voters().size()) {
            CampaignRules.abort(context, campaign, ineligible.reason());
        }
    }

    static void onTailFetched(Context context) {
        catchingUpCampaign(context).ifPresent(campaign -> {
            var catchUp = (CatchUp) campaign.stage();
            Optional<Fetch> pending = catchUp.fetching();
            boolean incomplete = DataCheck.verdict(context, campaign, catchUp.failures()) instanceof Fetch again
                    && pending.filter(fetch -> fetch.from().equals(again.from())
                                    && !fetch.upTo().isBehind(again.upTo()))
                            .isPresent();
            if (incomplete) {
                onTailFailed(context, pending.orElseThrow().from(), "entries are still missing after the fetch");
                return;
            }
            pending.ifPresent(fetch -> context.state.backoff = context.state.backoff.fetchSucceeded(fetch.from()));
            CatchUp fetched = catchUp.fetched();
            Campaign next = campaign.withStage(fetched);
            context.state.campaign = Optional.of(next);
            advance(context, next, fetched);
        });
    }

    static void onTailFailed(Context context, NodeId from, String reason) {
        context.log("could not fetch changelog entries from " + from + ": " + reason);
        context.state.backoff = context.state.backoff.fetchFailed(from, context.now);
        catchingUpCampaign(context).ifPresent(campaign -> {
            var catchUp = (CatchUp) campaign.stage();
            if (catchUp.fetching().map(Fetch::from).equals(Optional.of(from))) {
                long retryAt = context.now + context.timing.retryNanos();
                context.state.campaign =
                        Optional.of(campaign.withStage(catchUp.failed(from, retryAt), campaign.deadline(), retryAt));
            }
        });
    }

    private static Optional<Campaign> catchingUpCampaign(Context context) {
        return context.state.campaign.filter(campaign -> campaign.stage() instanceof CatchUp);
    }
}
