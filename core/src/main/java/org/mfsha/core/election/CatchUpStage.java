package org.mfsha.core.election;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.CampaignState.Stage.CatchUp;
import org.mfsha.core.election.CampaignState.TimedPromise;
import org.mfsha.core.election.LogComparison.Verdict.Fetch;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.Resignation;

/**
 * Runs the catch-up stage of a {@link Campaign}: waits for the leases of earlier epochs to expire, decides from the
 * replies whether this node's log makes it eligible, and fetches missing changelog entries.
 */
final class CatchUpStage extends Role {
    private static final int MAX_FETCH_ATTEMPTS = 3;

    CatchUpStage(Context context) {
        super(context);
    }

    void start(CampaignState campaign) {
        CatchUp catchUp = CatchUp.startedAt(now);
        long timeout = Math.max(timing.catchUpNanos(), electionTimeout());
        CampaignState next = campaign.withStage(catchUp, now + timeout, campaign.resendAt());
        state.campaign = Optional.of(next);
        advance(next, catchUp);
    }

    /** Fetches missing entries, or starts the accept stage when none are missing and older leases have expired. */
    void advance(CampaignState campaign, CatchUp catchUp) {
        if (catchUp.fetching().isPresent()) {
            return;
        }
        switch (verdict(campaign, catchUp.failures())) {
            case LogComparison.Verdict.Ineligible ineligible ->
                markIneligible(campaign, ineligible, replyDeadline(catchUp));
            case LogComparison.Verdict.Fetch fetch -> {
                if (now >= catchUp.nextFetchAt()) {
                    state.campaign = Optional.of(campaign.withStage(catchUp.fetching(fetch)));
                    context.emit(new Action.FetchTail(fetch.from(), fetch.upTo()));
                }
            }
            case LogComparison.Verdict.Ready _ -> {
                if (now >= readyAt(campaign, catchUp)) {
                    if (needsFinalReports(campaign, catchUp)) {
                        requestFinalReports(campaign, catchUp);
                    } else if (!awaitsProof(campaign)) {
                        context.campaign.startAccept(campaign);
                    }
                }
            }
        }
    }

    /**
     * Returns the time at which the stage proceeds even if no message arrives, or empty while a fetch is in progress.
     */
    Optional<Long> nextAt(CampaignState campaign, CatchUp catchUp) {
        if (catchUp.fetching().isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                switch (verdict(campaign, catchUp.failures())) {
                    case LogComparison.Verdict.Ineligible _ -> replyDeadline(catchUp);
                    case LogComparison.Verdict.Fetch _ -> catchUp.nextFetchAt();
                    case LogComparison.Verdict.Ready _ -> readyAt(campaign, catchUp);
                });
    }

    /**
     * Returns the time at which to request the final position reports if they are still needed, and otherwise the time
     * at which to start the accept stage.
     */
    private long readyAt(CampaignState campaign, CatchUp catchUp) {
        if (needsFinalReports(campaign, catchUp)) {
            return finalReportTime(campaign);
        }
        if (awaitsProof(campaign)) {
            return campaign.deadline();
        }
        long fence = fence(campaign);
        if (someCandidateIsAboutToPromise(campaign) || isLastLeaderLoading(campaign)) {
            return Math.max(fence, replyDeadline(catchUp));
        }
        List<NodeId> others = otherCandidates(campaign);
        if (isEndKnown(campaign) || catchUp.finalReportsFrom().containsAll(others)) {
            return fence;
        }
        boolean allFinalReportsReceived =
                others.stream().filter(campaign.promises()::containsKey).noneMatch(catchUp::awaitsFinalReport);
        long waitStart = allFinalReportsReceived
                ? catchUp.startedAt()
                : catchUp.finalReportsRequestedAt().orElse(catchUp.startedAt());
        return Math.max(fence, waitStart + timing.retryNanos());
    }

    /** Returns how long to wait for outstanding replies, which may still make an ineligible node eligible. */
    private long replyDeadline(CatchUp catchUp) {
        return catchUp.startedAt() + electionTimeout();
    }

    // ---------------------------------------------------------------- older leases

    /**
     * Returns the time by which all older leases have expired, or {@link Long#MAX_VALUE} if no quorum has promised. It
     * is sufficient to wait for the grants of one quorum, because that quorum shares a voter with every quorum that
     * supported an older lease.
     */
    private long fence(CampaignState campaign) {
        Membership electorate = context.campaign.electorate(campaign);
        return campaign.promises().entrySet().stream()
                .filter(entry -> electorate.contains(entry.getKey()))
                .mapToLong(entry -> leaseEnd(entry.getValue()))
                .sorted()
                .skip(electorate.quorum() - 1L)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }

    private long leaseEnd(TimedPromise timed) {
        LastGrant grant = timed.promise().lastGrant();
        boolean ownLease = state.leadership
                .map(LeaderState::epoch)
                .filter(leaderEpoch -> leaderEpoch == grant.epoch())
                .isPresent();
        boolean resigned = state.follower.hasResigned(grant.epoch())
                || timed.promise().resignation().map(Resignation::epoch).orElse(0L) >= grant.epoch();
        if (ownLease || resigned) {
            return now;
        }
        return timed.grantedAt() + timing.leaseNanos() + timing.marginNanos();
    }

    // ---------------------------------------------------------------- end of the log

    /**
     * Returns whether the end of the log is known without further reports. If it is not, every candidate gets a moment
     * to reply, because a quorum may reply sooner than the candidate with the longest log. The end is known if a leader
     * that served has announced it in a resignation, if this node is the leader (no node has more entries), and in the
     * first election (no entries are being written).
     */
    private boolean isEndKnown(CampaignState campaign) {
        return state.leadership.isPresent()
                || campaign.isFirstElection()
                || state.follower
                        .currentResignation()
                        .filter(resignation ->
                                !resignation.neverServed() && resignation.epoch() >= campaign.latestEpoch())
                        .isPresent();
    }

    /** Returns whether this node depends on a report that a synchronous standby sends after the fence. */
    private boolean awaitsProof(CampaignState campaign) {
        return needsProof() && proof(campaign) instanceof TakeoverProof.Result.AwaitsFinalReport;
    }

    /** Returns whether the report of {@link #awaitsProof} is missing, and can be requested now. */
    boolean isFinalReportDue(CampaignState campaign) {
        return campaign.stage() instanceof CatchUp && now >= fence(campaign) && awaitsProof(campaign);
    }

    private List<NodeId> otherCandidates(CampaignState campaign) {
        return context.campaign.electorate(campaign).candidates().stream()
                .filter(candidate -> !candidate.equals(context.members.self()))
                .toList();
    }

    /**
     * Returns the time at which to request the final position reports. The old leader's mfsmaster may serve until its
     * lease expires even if its agent is unreachable, and standbys keep receiving its entries. Each candidate that has
     * promised is therefore asked again when the lease has expired. Half of the margin remains for the replies.
     */
    private long finalReportTime(CampaignState campaign) {
        return fence(campaign) - timing.marginNanos() / 2;
    }

    private boolean needsFinalReports(CampaignState campaign, CatchUp catchUp) {
        return catchUp.finalReportsRequestedAt().isEmpty()
                && !isEndKnown(campaign)
                && otherCandidates(campaign).stream()
                        .anyMatch(campaign.promises().keySet()::contains);
    }

    private void requestFinalReports(CampaignState campaign, CatchUp catchUp) {
        state.campaign = Optional.of(campaign.withStage(catchUp.requestingFinalReports(now)));
        var propose = new Propose(campaign.epoch(), false, state.localStatus);
        otherCandidates(campaign).stream()
                .filter(campaign.promises().keySet()::contains)
                .forEach(candidate -> context.send(candidate, propose));
    }

    /**
     * Returns whether a candidate has denied its vote only because it is still in contact with the leader. That
     * candidate is reachable and may have entries that no other voter has.
     */
    private boolean someCandidateIsAboutToPromise(CampaignState campaign) {
        return state.leadership.isEmpty()
                && campaign.deniedForLiveLeader().stream()
                        .anyMatch(context.campaign.electorate(campaign).candidates()::contains);
    }

    /**
     * Returns whether the previous leader has promised but reports no data. It must have had data, so its agent has
     * probably just started and may report more when asked again.
     */
    private boolean isLastLeaderLoading(CampaignState campaign) {
        return state.leadership.isEmpty()
                && lastLeader(campaign)
                        .flatMap(leader ->
                                Optional.ofNullable(campaign.promises().get(leader)))
                        .filter(TimedPromise::hasNoData)
                        .isPresent();
    }

    /** Returns the leader of the latest epoch that any voter has accepted. */
    private static Optional<NodeId> lastLeader(CampaignState campaign) {
        return campaign.receivedPromises().stream()
                .map(Promise::accepted)
                .max(Comparator.comparingLong(Lineage::epoch))
                .flatMap(Lineage::last)
                .map(EpochRecord::leader);
    }

    // ---------------------------------------------------------------- eligibility

    LogComparison.Verdict verdict(CampaignState campaign, Map<NodeId, Integer> failures) {
        if (state.leadership.isPresent()) {
            return incumbentVerdict(campaign);
        }
        if (isRemoved(campaign)) {
            return new LogComparison.Verdict.Ineligible("this node was removed from the cluster");
        }
        List<NodeId> lostHolders = Stream.concat(
                        Stream.of(context.members.self()),
                        failures.entrySet().stream()
                                .filter(entry -> entry.getValue() >= MAX_FETCH_ATTEMPTS)
                                .map(Map.Entry::getKey)
                                .filter(node -> isLostHolder(campaign, node)))
                .toList();
        if (state.backoff.isLossAccepted(now)) {
            LogComparison.Verdict verdict = compareLogs(campaign)
                    .verdict(
                            lostHolders,
                            failures.keySet().stream()
                                    .filter(this::hasUsedUpGrace)
                                    .toList());
            return verdict instanceof LogComparison.Verdict.Ineligible ineligible && ineligible.onlyDataLoss()
                    ? new LogComparison.Verdict.Ready()
                    : verdict;
        }
        LogComparison.Verdict verdict = compareLogs(campaign).verdict(lostHolders);
        return !(verdict instanceof LogComparison.Verdict.Ineligible)
                        && proof(campaign) instanceof TakeoverProof.Result.Missing(String reason)
                ? new LogComparison.Verdict.Ineligible(reason, true)
                : verdict;
    }

    /** Returns false for an epoch bump, which continues the leader's log, and for a forced failover. */
    private boolean needsProof() {
        return state.leadership.isEmpty() && !state.backoff.isLossAccepted(now);
    }

    private TakeoverProof.Result proof(CampaignState campaign) {
        return new TakeoverProof(
                        campaign, compareLogs(campaign), context.campaign.electorate(campaign), state.localStatus)
                .result();
    }

    /** Returns whether the promises show that this node is no longer a candidate of the cluster. */
    private boolean isRemoved(CampaignState campaign) {
        NodeId self = context.members.self();
        return !context.campaign.electorate(campaign).candidates().contains(self);
    }

    /**
     * Returns whether to stop waiting for the entries that a node announced when it resigned as the leader.
     *
     * <p>The campaign does not wait for a node that does not reply. A node that replies, even if only to deny its vote,
     * is alive and may still be reading its disk. It gets {@link org.mfsha.core.Timing#graceNanos} from the first
     * failed fetch, across any number of campaigns.
     *
     * <p>This applies only to the announcement. If the node still reports the entries in its replies, only the operator
     * can give them up.
     */
    private boolean isLostHolder(CampaignState campaign, NodeId holder) {
        boolean unreachable =
                !campaign.promises().containsKey(holder) && !campaign.deniedBy().contains(holder);
        return unreachable || hasUsedUpGrace(holder);
    }

    private boolean hasUsedUpGrace(NodeId holder) {
        return Optional.ofNullable(state.backoff.fetchFailingSince().get(holder))
                .filter(since -> now - since >= timing.graceNanos())
                .isPresent();
    }

    /**
     * Returns the verdict for an epoch bump. The leader's log is ahead of every replica, so only a later epoch can
     * supersede it.
     */
    private LogComparison.Verdict incumbentVerdict(CampaignState campaign) {
        long leaderEpoch = state.leadership.orElseThrow().epoch();
        boolean superseded = campaign.receivedPromises().stream()
                .anyMatch(promise -> promise.accepted().epoch() > leaderEpoch);
        return superseded
                ? new LogComparison.Verdict.Ineligible("a later epoch has been accepted")
                : new LogComparison.Verdict.Ready();
    }

    LogComparison compareLogs(CampaignState campaign) {
        Map<NodeId, Promise> promises = campaign.promises().entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, entry -> entry.getValue().promise()));
        return new LogComparison(state.localStatus, promises, campaign.peerStatuses(), state.follower.resignation());
    }

    /**
     * Handles an ineligible verdict. A standby aborts its campaign once no outstanding reply can change the verdict. A
     * leader that has been superseded steps down.
     */
    void markIneligible(CampaignState campaign, LogComparison.Verdict.Ineligible ineligible, long replyDeadline) {
        if (state.leadership.isPresent()) {
            context.leader.stepDown(ineligible.reason());
            return;
        }
        state.backoff = state.backoff.withIneligible(Optional.of(ineligible));
        if (now >= replyDeadline
                || campaign.replyCount()
                        >= context.campaign.electorate(campaign).voters().size()) {
            context.campaign.abort(campaign, ineligible.reason());
        }
    }

    /** Returns whether this node has every entry that the previous leader acknowledged to clients. */
    boolean hasAllAcked(CampaignState campaign) {
        return needsProof() && proof(campaign) instanceof TakeoverProof.Result.Sufficient(boolean complete) && complete;
    }

    // ---------------------------------------------------------------- fetching entries

    void onTailFetched() {
        catchingUpCampaign().ifPresent(campaign -> {
            var catchUp = (CatchUp) campaign.stage();
            Optional<Fetch> pending = catchUp.fetching();
            boolean incomplete = verdict(campaign, catchUp.failures()) instanceof Fetch again
                    && pending.filter(fetch -> fetch.from().equals(again.from())
                                    && !fetch.upTo().isBehind(again.upTo()))
                            .isPresent();
            if (incomplete) {
                onTailFailed(pending.orElseThrow().from(), "entries are still missing after the fetch");
                return;
            }
            pending.ifPresent(fetch -> state.backoff = state.backoff.fetchSucceeded(fetch.from()));
            CatchUp fetched = catchUp.fetched();
            CampaignState next = campaign.withStage(fetched);
            state.campaign = Optional.of(next);
            advance(next, fetched);
        });
    }

    void onTailFailed(NodeId from, String reason) {
        context.log("could not fetch changelog entries from " + from + ": " + reason);
        state.backoff = state.backoff.fetchFailed(from, now);
        catchingUpCampaign().ifPresent(campaign -> {
            var catchUp = (CatchUp) campaign.stage();
            if (catchUp.fetching().map(Fetch::from).equals(Optional.of(from))) {
                // No failover is offered in the first election, because the other node starts the cluster itself once
                // it has loaded its metadata.
                if (!campaign.isFirstElection()) {
                    offerFailover(catchUp.fetching().orElseThrow());
                }
                long retryAt = now + timing.retryNanos();
                state.campaign =
                        Optional.of(campaign.withStage(catchUp.failed(from, retryAt), campaign.deadline(), retryAt));
            }
        });
    }

    /**
     * Lets the operator force a failover if a node keeps reporting entries that it does not deliver. Its files may be
     * damaged, so that it never takes over itself. The campaigns continue, in case it recovers.
     */
    private void offerFailover(Fetch failed) {
        if (hasUsedUpGrace(failed.from()) && !state.backoff.isLossAccepted(now)) {
            String reason = "node " + failed.from() + " reports entries up to version "
                    + failed.upTo().version() + " but cannot send them; wait if it is loading its metadata";
            state.backoff =
                    state.backoff.withIneligible(Optional.of(new LogComparison.Verdict.Ineligible(reason, true)));
        }
    }

    private Optional<CampaignState> catchingUpCampaign() {
        return state.campaign.filter(campaign -> campaign.stage() instanceof CatchUp);
    }
}
