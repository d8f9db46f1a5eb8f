package org.mfsha.core.election;

import java.util.Map;
import java.util.Optional;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Campaign.Stage.Accept;
import org.mfsha.core.election.Campaign.Stage.CatchUp;
import org.mfsha.core.election.Campaign.Stage.PreVote;
import org.mfsha.core.election.Campaign.Stage.Vote;
import org.mfsha.core.election.Campaign.TimedPromise;
import org.mfsha.core.protocol.Message.Paused;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.Message.VoteDenied;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * Drives a campaign through its stages: handles replies, resends requests, and aborts the campaign if it cannot
 * succeed.
 */
final class CampaignRules {
    private static final int MAX_BACKOFF_DOUBLINGS = 4;

    private CampaignRules() {}

    static void tick(Context context) {
        if (CampaignTiming.nextCampaignAt(context)
                .filter(at -> context.now >= at)
                .isPresent()) {
            VoteRequestRules.start(context);
        }
        context.state.campaign.ifPresent(campaign -> tick(context, campaign));
    }

    private static void tick(Context context, Campaign campaign) {
        if (context.now >= campaign.deadline()) {
            abort(context, campaign, timeoutReason(context, campaign));
        } else if (context.state.leadership.isEmpty() && !context.state.localStatus.hot()) {
            abort(context, campaign, "this node is no longer a hot standby");
        } else if (context.now >= campaign.resendAt()) {
            context.state.campaign = Optional.of(campaign.resentAt(context.now + context.timing.retryNanos()));
            resend(context);
        } else if (campaign.stage() instanceof CatchUp catchUp) {
            CatchUpRules.advance(context, campaign, catchUp);
        }
    }

    private static String timeoutReason(Context context, Campaign campaign) {
        boolean preVotePassed = campaign.stage() instanceof PreVote
                && MemberRules.promiseCount(context, campaign) >= requiredPromises(context, campaign);
        return preVotePassed
                        && DataCheck.verdict(context, campaign, Map.of())
                                instanceof LogComparison.Verdict.Ineligible(String reason, boolean _)
                ? reason
                : "not enough voters replied within the election timeout";
    }

    private static void resend(Context context) {
        Campaign campaign = context.state.campaign.orElseThrow();
        switch (campaign.stage()) {
            case PreVote _ -> resendProposals(context, campaign, true);
            case Vote _ -> resendProposals(context, campaign, false);
            case CatchUp catchUp -> {
                resendProposals(context, campaign, false);
                CatchUpRules.advance(context, campaign, catchUp);
            }
            case Accept accepting ->
                AcceptRules.sendAccepts(context, campaign, accepting, context.state.voter.memberSet());
        }
    }

    private static void resendProposals(Context context, Campaign campaign, boolean preVote) {
        var propose = new Propose(campaign.epoch(), preVote, context.state.localStatus);
        MemberRules.electorate(context, campaign).peers().stream()
                .filter(peer -> !campaign.promises().containsKey(peer) || needsFreshStatus(context, campaign, peer))
                .forEach(peer -> context.send(peer, propose));
    }

    private static boolean needsFreshStatus(Context context, Campaign campaign, NodeId peer) {
        boolean awaitsFinalReport = campaign.stage() instanceof CatchUp catchUp && catchUp.awaitsFinalReport(peer);
        return MemberRules.electorate(context, campaign).candidates().contains(peer)
                && (awaitsFinalReport
                        || CatchUpRules.hasNoData(campaign.promises().get(peer)));
    }

    static void abort(Context context, Campaign campaign, String reason) {
        NodeState state = context.state;
        state.campaign = Optional.empty();
        state.leadership = state.leadership.map(LeaderState::withoutPendingMembership);
        int doublings = Math.min(state.backoff.failedAttempts(), MAX_BACKOFF_DOUBLINGS);
        long delay = (context.timing.retryNanos() << doublings) + CampaignTiming.stagger(context);
        state.backoff = state.backoff.attemptFailed().backoffUntil(context.now + delay);
        context.log("election attempt aborted: " + reason);
    }

    /** Records a peer's replica status, which counts whether or not the peer has promised. */
    static void onPeerStatus(Context context, NodeId from, ReplicaStatus status) {
        context.state.campaign = context.state.campaign.map(campaign -> campaign.withPeerStatus(from, status));
    }

    static void onPromise(Context context, NodeId from, Promise promise) {
        context.observeEpoch(promise.accepted().epoch());
        context.state
                .campaign
                .filter(campaign -> campaign.epoch() == promise.epoch())
                .filter(campaign -> promise.preVote() == (campaign.stage() instanceof PreVote))
                .filter(campaign -> !(campaign.stage() instanceof Accept))
                .ifPresent(campaign -> {
                    Campaign promised = campaign.withPromise(from, new TimedPromise(promise, context.now));
                    context.state.campaign = Optional.of(
                            campaign.stage() instanceof CatchUp catchUp && catchUp.awaitsFinalReport(from)
                                    ? promised.withStage(catchUp.withFinalReport(from))
                                    : promised);
                    advance(context);
                });
    }

    static void onVoteDenied(Context context, NodeId from, VoteDenied denial) {
        context.observeEpoch(denial.promised());
        deniedCampaign(context, from, denial.epoch()).ifPresent(campaign -> {
            Campaign denied = campaign.withDenial(from, denial.liveLeader());
            context.state.campaign = Optional.of(denied);
            if (isLost(context, denied) || isSuperseded(context, denied, from, denial)) {
                context.state.backoff = context.state.backoff.backoffUntil(context.now + denial.retryNanos());
                abort(
                        context,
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
    static void onPaused(Context context, NodeId from, Paused paused) {
        context.observeEpoch(paused.promised());
        onPeerStatus(context, from, paused.status());
        deniedCampaign(context, from, paused.epoch()).ifPresent(campaign -> {
            Campaign denied = campaign.withDenial(from, false);
            context.state.campaign = Optional.of(denied);
            if (isLost(context, denied)) {
                long retry = Math.min(paused.remainingNanos(), context.timing.detectionNanos());
                context.state.backoff = context.state.backoff.backoffUntil(context.now + retry);
                abort(context, denied, from + " does not vote while the cluster is paused");
            }
        });
    }

    /**
     * Returns the campaign that a denial refers to. Returns empty if the voter has already promised: the denial then
     * answers a duplicate request, and the promise remains valid.
     */
    private static Optional<Campaign> deniedCampaign(Context context, NodeId from, long epoch) {
        return context.state.campaign.filter(
                campaign -> campaign.epoch() == epoch && !campaign.promises().containsKey(from));
    }

    private static boolean isLost(Context context, Campaign campaign) {
        long remaining = MemberRules.electorate(context, campaign).voters().stream()
                .filter(voter -> !campaign.deniedBy().contains(voter))
                .count();
        return remaining < requiredPromises(context, campaign);
    }

    /**
     * Returns whether another candidate has promised a higher epoch. That candidate is reachable and may have the most
     * recent log, but reports its position only to a campaign for a still higher epoch.
     */
    private static boolean isSuperseded(Context context, Campaign campaign, NodeId from, VoteDenied denial) {
        return denial.promised() > campaign.epoch()
                && MemberRules.electorate(context, campaign).candidates().contains(from)
                && context.state.leadership.isEmpty()
                && !(campaign.stage() instanceof Accept);
    }

    static void advance(Context context) {
        Campaign campaign = context.state.campaign.orElseThrow();
        if (MemberRules.promiseCount(context, campaign) < requiredPromises(context, campaign)) {
            return;
        }
        switch (campaign.stage()) {
            case PreVote _ -> VoteRequestRules.onPreVotePassed(context, campaign);
            case Vote _ -> CatchUpRules.start(context, campaign);
            case CatchUp catchUp -> CatchUpRules.advance(context, campaign, catchUp);
            case Accept _ -> {}
        }
    }

    /**
     * Returns the number of promises required: a quorum, or all voters in the first election, so that no node with
     * metadata unknown to the others is left out.
     */
    static int requiredPromises(Context context, Campaign campaign) {
        Membership electorate = MemberRules.electorate(context, campaign);
        return campaign.isFirstElection() ? electorate.voters().size() : electorate.quorum();
    }
}
