package org.mfsha.core.election;

import static java.util.Objects.requireNonNull;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.mfsha.core.MemberSet;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.CampaignState.Stage.Accept;
import org.mfsha.core.election.CampaignState.Stage.CatchUp;
import org.mfsha.core.election.CampaignState.Stage.PreVote;
import org.mfsha.core.election.CampaignState.Stage.Vote;
import org.mfsha.core.election.CampaignState.TimedPromise;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.Paused;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.Message.VoteDenied;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.Resignation;

/**
 * The role of a node that tries to become the leader of a new epoch. Decides when a campaign starts, drives it through
 * the pre-vote, the vote, the catch-up ({@link CatchUpStage}) and the accept stage, and aborts it if it cannot succeed.
 * A successful campaign ends with {@link Leader#elected}.
 */
final class Campaign extends Role {
    static final int MAX_BACKOFF_DOUBLINGS = 4;

    final CatchUpStage catchUpStage;
    final ForcedFailover forcedFailover;

    Campaign(Context context) {
        super(context);
        this.catchUpStage = new CatchUpStage(context);
        this.forcedFailover = new ForcedFailover(context);
    }

    /** Starts a campaign when one is due, and handles the timeouts of the current one. */
    void tick() {
        if (nextCampaignAt().filter(at -> now >= at).isPresent()) {
            startPreVote();
        }
        state.campaign.ifPresent(this::checkTimeouts);
    }

    private void checkTimeouts(CampaignState campaign) {
        if (now >= campaign.deadline()) {
            abort(campaign, timeoutReason(campaign));
        } else if (state.leadership.isEmpty() && !state.localStatus.hot()) {
            abort(campaign, "this node is no longer a hot standby");
        } else if (now >= campaign.resendAt()) {
            state.campaign = Optional.of(campaign.resentAt(now + timing.retryNanos()));
            resend();
        } else if (campaign.stage() instanceof CatchUp catchUp) {
            catchUpStage.advance(campaign, catchUp);
        }
    }

    /** Returns the time of this role's next timeout, or {@link #NEVER}. */
    long nextDeadline() {
        if (state.campaign.isEmpty()) {
            return nextCampaignAt().orElse(NEVER);
        }
        CampaignState campaign = state.campaign.get();
        long next = Math.min(campaign.deadline(), campaign.resendAt());
        return campaign.stage() instanceof CatchUp catchUp
                ? Math.min(next, catchUpStage.nextAt(campaign, catchUp).orElse(NEVER))
                : next;
    }

    // ---------------------------------------------------------------- start time

    /** Returns the time at which this node starts a campaign if nothing changes, or empty if it would not start one. */
    private Optional<Long> nextCampaignAt() {
        if (!context.members.isCandidate()
                || state.campaign.isPresent()
                || context.voter.isPaused()
                || state.voter.voterState().isSuperseded()) {
            return Optional.empty();
        }
        if (state.leadership.isPresent()) {
            return nextEpochBumpAt(state.leadership.get());
        }
        if (!state.localStatus.hot()) {
            return Optional.empty();
        }
        long ready = state.follower
                .currentResignation()
                .map(resignation -> state.follower.resignationAt() + delayAfterResignation(resignation))
                .orElseGet(() -> context.follower.followsUntil() + stagger());
        return Optional.of(Math.max(ready, state.backoff.backoffUntil()));
    }

    /**
     * Returns the time at which the leader campaigns for an epoch bump, which is its only reason to campaign. A
     * suspended leader first waits to see whether another node takes over.
     */
    private Optional<Long> nextEpochBumpAt(LeaderState leadership) {
        boolean mayContinue = switch (leadership.stage()) {
            case LeaderState.Stage.Elected _, LeaderState.Stage.Starting _, LeaderState.Stage.Serving _ -> true;
            default -> false;
        };
        if (!leadership.needsEpochBump()
                || !mayContinue
                || leadership.pauseState().isActive()) {
            return Optional.empty();
        }
        long earliest = leadership.suspended() ? leadership.lease().until() + 2 * timing.detectionNanos() : 0;
        return Optional.of(Math.max(earliest, state.backoff.backoffUntil()));
    }

    private long delayAfterResignation(Resignation resignation) {
        if (resignation.successor().isEmpty()) {
            return stagger();
        }
        boolean isSuccessor = resignation.successor().get().equals(context.members.self());
        return isSuccessor ? 0 : 2 * timing.renewNanos() + stagger();
    }

    /**
     * Returns this node's campaign delay. Candidates campaign one after another in order of preference, except that the
     * previous leader comes last. So does a standby that was too slow to be synchronous.
     */
    private long stagger() {
        List<NodeId> candidates = context.members.candidates();
        int rank = context.members.rank();
        Predicate<NodeId> isLast =
                node -> state.voter.hasAccepted(node) || (state.inSync.synchronous() && !state.inSync.mayContain(node));
        boolean comesLast = rank < 0 || isLast.test(context.members.self());
        long candidatesAhead = candidates.subList(0, comesLast ? candidates.size() : rank).stream()
                .filter(isLast.negate())
                .count();
        return candidatesAhead * timing.staggerNanos();
    }

    // ---------------------------------------------------------------- pre-vote and vote

    /**
     * Starts a campaign for the next epoch with a pre-vote. A pre-vote does not use up its epoch, so a node that keeps
     * failing proposes the same one again. A late reply to an earlier attempt may then be taken for a reply to this
     * one. That is safe: it can only start the real vote or abort the campaign, and {@link #requestVotes} discards all
     * replies to the pre-vote.
     */
    private void startPreVote() {
        long epoch = Math.max(state.highestSeen, state.voter.promised()) + 1;
        state.leadership = state.leadership.map(LeaderState::campaigning);
        long deadline = now + electionTimeout();
        var campaign = new CampaignState(
                epoch, new PreVote(), deadline, now + timing.retryNanos(), Map.of(), Set.of(), Set.of(), Map.of());
        state.campaign = Optional.of(campaign.withPromise(
                context.members.self(), new TimedPromise(context.voter.promise(epoch, true), now)));
        context.broadcast(new Propose(epoch, true, state.localStatus));
        advance();
    }

    /** Records a peer's replica status, which counts whether or not the peer has promised. */
    void onPeerStatus(NodeId from, ReplicaStatus status) {
        state.campaign = state.campaign.map(campaign -> campaign.withPeerStatus(from, status));
    }

    void onPromise(NodeId from, Promise promise) {
        context.observeEpoch(promise.accepted().epoch());
        state.campaign
                .filter(campaign -> campaign.epoch() == promise.epoch())
                .filter(campaign -> promise.preVote() == (campaign.stage() instanceof PreVote))
                .filter(campaign -> !(campaign.stage() instanceof Accept))
                .ifPresent(campaign -> {
                    CampaignState promised = campaign.withPromise(from, new TimedPromise(promise, now));
                    state.campaign = Optional.of(
                            campaign.stage() instanceof CatchUp catchUp && catchUp.awaitsFinalReport(from)
                                    ? promised.withStage(catchUp.withFinalReport(from))
                                    : promised);
                    advance();
                });
    }

    /** Starts the next stage once enough voters have promised. */
    private void advance() {
        CampaignState campaign = state.campaign.orElseThrow();
        if (promiseCount(campaign) < requiredPromises(campaign)) {
            return;
        }
        switch (campaign.stage()) {
            case PreVote _ -> onPreVotePassed(campaign);
            case Vote _ -> catchUpStage.start(campaign);
            case CatchUp catchUp -> catchUpStage.advance(campaign, catchUp);
            case Accept _ -> {}
        }
    }

    /**
     * Proceeds to the vote unless this node is ineligible, in which case its vote request would only obstruct a better
     * candidate.
     */
    private void onPreVotePassed(CampaignState campaign) {
        if (catchUpStage.verdict(campaign, Map.of()) instanceof LogComparison.Verdict.Ineligible ineligible) {
            catchUpStage.markIneligible(campaign, ineligible, campaign.deadline());
        } else {
            // The catch-up stage may find the same data loss again, and a forced failover needs it meanwhile.
            state.backoff = state.backoff.withIneligible(
                    state.backoff.ineligible().filter(LogComparison.Verdict.Ineligible::onlyDataLoss));
            requestVotes(campaign);
        }
    }

    /**
     * Persists this node's own promise and then requests votes. This order ensures that a node never requests votes
     * twice for the same epoch. Otherwise, after a crash between the two steps, delayed promises for the first campaign
     * would count for the second, with outdated log positions, and the node could become the leader without entries
     * that a voter has received since. The write adds no delay if the node has to wait for an old lease anyway.
     */
    private void requestVotes(CampaignState preVoted) {
        Promise localPromise = context.voter.promise(preVoted.epoch(), false);
        CampaignState voting =
                preVoted.withoutPromises().withStage(new Vote(), now + electionTimeout(), now + timing.retryNanos());
        context.broadcast(new Propose(voting.epoch(), false, state.localStatus));
        state.campaign = Optional.of(voting.withPromise(context.members.self(), new TimedPromise(localPromise, now)));
        advance();
    }

    /**
     * Returns the number of promises required: a quorum, or all voters in the first election, so that no node with
     * metadata unknown to the others is left out.
     */
    private int requiredPromises(CampaignState campaign) {
        Membership electorate = electorate(campaign);
        return campaign.isFirstElection() ? electorate.voters().size() : electorate.quorum();
    }

    /** Returns the number of promises from members of the campaign's electorate. */
    private int promiseCount(CampaignState campaign) {
        Membership electorate = electorate(campaign);
        return (int) campaign.promises().keySet().stream()
                .filter(electorate::contains)
                .count();
    }

    /** Returns the voters of a campaign: the members of the latest accepted epoch that any promise reports. */
    Membership electorate(CampaignState campaign) {
        return context.membersOf(latestMemberSet(campaign));
    }

    private static MemberSet latestMemberSet(CampaignState campaign) {
        return campaign.receivedPromises().stream()
                .max(Comparator.comparingLong(promise -> promise.accepted().epoch()))
                .map(Promise::memberSet)
                .orElse(MemberSet.CONFIGURED);
    }

    // ---------------------------------------------------------------- accept

    /**
     * Starts the accept stage. The requests are sent before this node persists its own acceptance. A crash in between
     * leaves an epoch that other nodes have accepted but whose leader never served. This node's promise is already on
     * disk (see {@link #requestVotes}), so its next campaign uses a higher epoch.
     */
    void startAccept(CampaignState campaign) {
        Lineage lineage = lineage(campaign);
        MemberSet memberSet = nextMemberSet(campaign);
        Membership previousMembers = context.members;
        context.members = context.membersOf(memberSet);
        state.leadership = state.leadership.map(LeaderState::withoutPendingMembership);
        state.hasAllAcked = catchUpStage.hasAllAcked(campaign);
        if (state.inSync.isIssued() || campaign.hasLatestInSync(electorate(campaign))) {
            state.inSync = InSyncSet.latest(Stream.of(state.inSync, campaign.inSync()));
        }
        var accepting = new Accept(lineage, 0, LeaseTracker.EMPTY);
        CampaignState next = campaign.withStage(accepting, now + electionTimeout(), now + timing.retryNanos());
        state.campaign = Optional.of(next);
        sendAccepts(next, accepting, memberSet);
        // Notify removed nodes too. Their replies do not count, and round 0 shows that the removal may still fail.
        previousMembers.followers().stream()
                .filter(node -> !context.members.isMember(node))
                .forEach(node -> context.send(
                        node, new Message.Accept(campaign.epoch(), 0, lineage, state.localStatus, memberSet)));
        context.voter.update(
                state.voter.accepting(campaign.epoch(), lineage, memberSet, now).granting(campaign.epoch(), now));
        checkAccepted();
    }

    /**
     * Returns the membership to propose with the campaign's epoch: the leader's pending change if there is one,
     * otherwise the latest accepted membership.
     */
    private MemberSet nextMemberSet(CampaignState campaign) {
        return state.leadership.flatMap(LeaderState::pendingMembership).orElseGet(() -> latestMemberSet(campaign));
    }

    private Lineage lineage(CampaignState campaign) {
        Optional<LeaderState> incumbent = state.leadership;
        if (incumbent.isPresent()) {
            var bumped = new EpochRecord(
                    campaign.epoch(), context.members.self(), EpochRecord.SAME_LOG, EpochRecord.Reason.EPOCH_BUMP);
            return incumbent.get().lineage().followedBy(bumped);
        }
        long firstVersion = state.localStatus.position().version();
        return catchUpStage
                .compareLogs(campaign)
                .lineageWith(new EpochRecord(campaign.epoch(), context.members.self(), firstVersion, reason(campaign)));
    }

    private EpochRecord.Reason reason(CampaignState campaign) {
        if (campaign.isFirstElection()) {
            return EpochRecord.Reason.FIRST_START;
        }
        if (state.backoff.isLossAccepted(now)
                || catchUpStage.compareLogs(campaign).repeatsUnservedForcedEpoch()) {
            return EpochRecord.Reason.FORCED;
        }
        return state.follower
                .currentResignation()
                .filter(resignation ->
                        resignation.epoch() >= campaign.latestEpoch()) // Otherwise there has been another leader since.
                .map(resignation -> resignation.isLosslessFor(state.localStatus.position())
                        ? EpochRecord.Reason.SWITCHOVER
                        : EpochRecord.Reason.MASTER_LOST)
                .orElse(EpochRecord.Reason.LEASE_LOST);
    }

    private void sendAccepts(CampaignState campaign, Accept accepting, MemberSet memberSet) {
        long round = accepting.round() + 1;
        LeaseTracker lease = accepting.lease().sent(round, now).granted(context.members.self(), round);
        state.campaign = Optional.of(campaign.withStage(
                new Accept(accepting.lineage(), round, lease), campaign.deadline(), now + timing.retryNanos()));
        context.broadcast(
                new Message.Accept(campaign.epoch(), round, accepting.lineage(), state.localStatus, memberSet));
    }

    /** Counts a grant as an acceptance if this node's campaign is in the accept stage. */
    void onGrant(NodeId from, Grant grant) {
        state.campaign.filter(campaign -> campaign.epoch() == grant.epoch()).ifPresent(campaign -> {
            if (campaign.stage() instanceof Accept(Lineage lineage, long round, LeaseTracker lease)) {
                state.campaign =
                        Optional.of(campaign.withStage(new Accept(lineage, round, lease.granted(from, grant.round()))));
                checkAccepted();
            }
        });
    }

    private void checkAccepted() {
        CampaignState campaign = state.campaign.orElseThrow();
        if (campaign.stage() instanceof Accept(Lineage lineage, long round, LeaseTracker lease)
                && lease.voters() >= context.members.quorum()) {
            state.campaign = Optional.empty();
            context.leader.elected(lineage, round, lease);
        }
    }

    // ---------------------------------------------------------------- retries, denials and abort

    private void resend() {
        CampaignState campaign = state.campaign.orElseThrow();
        switch (campaign.stage()) {
            case PreVote _ -> resendProposals(campaign, true);
            case Vote _ -> resendProposals(campaign, false);
            case CatchUp catchUp -> {
                resendProposals(campaign, false);
                catchUpStage.advance(campaign, catchUp);
            }
            case Accept accepting -> sendAccepts(campaign, accepting, state.voter.memberSet());
        }
    }

    private void resendProposals(CampaignState campaign, boolean preVote) {
        boolean isFinal = catchUpStage.isFinalReportDue(campaign);
        var propose = new Propose(
                campaign.epoch(), preVote, state.localStatus, isFinal ? Optional.of(true) : Optional.empty());
        electorate(campaign).peers().stream()
                .filter(peer -> isFinal || !campaign.promises().containsKey(peer) || needsFreshStatus(campaign, peer))
                .forEach(peer -> context.send(peer, propose));
    }

    private boolean needsFreshStatus(CampaignState campaign, NodeId peer) {
        boolean awaitsFinalReport = campaign.stage() instanceof CatchUp catchUp && catchUp.awaitsFinalReport(peer);
        ReplicaStatus status =
                requireNonNull(campaign.promises().get(peer)).promise().status();
        return electorate(campaign).candidates().contains(peer)
                && (awaitsFinalReport || !status.hasData() || status.isServing());
    }

    void onVoteDenied(NodeId from, VoteDenied denial) {
        context.observeEpoch(denial.promised());
        deniedCampaign(from, denial.epoch()).ifPresent(campaign -> {
            CampaignState denied = campaign.withDenial(from, denial.liveLeader());
            state.campaign = Optional.of(denied);
            if (isLost(denied) || isSuperseded(denied, from, denial)) {
                state.backoff = state.backoff.backoffUntil(now + denial.retryNanos());
                abort(
                        denied,
                        denial.liveLeader()
                                ? from + " is still in contact with a leader"
                                : from + " has already promised this or a higher epoch");
            }
        });
    }

    /**
     * Handles a denial from a paused voter. The pause may end at any time, so the backoff is short. The voter's replica
     * status still counts, because entries can be fetched from it.
     */
    void onPaused(NodeId from, Paused paused) {
        context.observeEpoch(paused.promised());
        onPeerStatus(from, paused.status());
        deniedCampaign(from, paused.epoch()).ifPresent(campaign -> {
            CampaignState denied = campaign.withDenial(from, false);
            state.campaign = Optional.of(denied);
            if (isLost(denied)) {
                long retry = Math.min(paused.remainingNanos(), timing.detectionNanos());
                state.backoff = state.backoff.backoffUntil(now + retry);
                abort(denied, from + " does not vote while the cluster is paused");
            }
        });
    }

    /**
     * Returns the campaign that a denial refers to. Returns empty if the voter has already promised: the denial then
     * answers a duplicate request, and the promise remains valid.
     */
    private Optional<CampaignState> deniedCampaign(NodeId from, long epoch) {
        return state.campaign.filter(
                campaign -> campaign.epoch() == epoch && !campaign.promises().containsKey(from));
    }

    private boolean isLost(CampaignState campaign) {
        long remaining = electorate(campaign).voters().stream()
                .filter(voter -> !campaign.deniedBy().contains(voter))
                .count();
        return remaining < requiredPromises(campaign);
    }

    /**
     * Returns whether another candidate has promised a higher epoch. That candidate is reachable and may have the most
     * recent log, but reports its position only to a campaign for a still higher epoch.
     */
    private boolean isSuperseded(CampaignState campaign, NodeId from, VoteDenied denial) {
        return denial.promised() > campaign.epoch()
                && electorate(campaign).candidates().contains(from)
                && state.leadership.isEmpty()
                && !(campaign.stage() instanceof Accept);
    }

    private String timeoutReason(CampaignState campaign) {
        boolean preVotePassed =
                campaign.stage() instanceof PreVote && promiseCount(campaign) >= requiredPromises(campaign);
        if (!preVotePassed) {
            return "not enough voters replied within the election timeout";
        }
        return catchUpStage.verdict(campaign, Map.of()) instanceof LogComparison.Verdict.Ineligible ineligible
                ? ineligible.reason()
                : "this node lacked changelog entries that no voter had";
    }

    void abort(CampaignState campaign, String reason) {
        state.campaign = Optional.empty();
        state.leadership = state.leadership.map(LeaderState::withoutPendingMembership);
        int doublings = Math.min(state.backoff.failedAttempts(), MAX_BACKOFF_DOUBLINGS);
        long delay = (timing.retryNanos() << doublings) + stagger();
        state.backoff = state.backoff.attemptFailed().backoffUntil(now + delay);
        context.log("election attempt aborted: " + reason);
    }
}
