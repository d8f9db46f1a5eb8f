package org.mfsha.core.election;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.mfsha.core.election.Campaign.Stage.PreVote;
import org.mfsha.core.election.Campaign.Stage.Vote;
import org.mfsha.core.election.Campaign.TimedPromise;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;

/** Starts the pre-vote and vote stages of a campaign (steps 1 and 2 of a takeover). */
final class VoteRequestRules {
    private VoteRequestRules() {}

    static void start(Context context) {
        NodeState state = context.state;
        long epoch = Math.max(state.highestSeen, state.voter.promised()) + 1;
        context.observeEpoch(epoch);
        state.leadership = state.leadership.map(LeaderState::campaigning);
        long deadline = context.now + ElectionTimeout.nanos(context);
        var campaign = new Campaign(
                epoch,
                new PreVote(),
                deadline,
                context.now + context.timing.retryNanos(),
                Map.of(),
                Set.of(),
                Set.of(),
                Map.of());
        state.campaign = Optional.of(campaign.withPromise(
                context.members.self(), new TimedPromise(VoterRules.promise(context, epoch, true), context.now)));
        context.broadcast(new Propose(epoch, true, state.localStatus));
        CampaignRules.advance(context);
    }

    /**
     * Proceeds to the vote unless this node is ineligible, in which case its vote request would only obstruct a better
     * candidate.
     */
    static void onPreVotePassed(Context context, Campaign campaign) {
        if (DataCheck.verdict(context, campaign, Map.of()) instanceof LogComparison.Verdict.Ineligible ineligible) {
            CatchUpRules.markIneligible(context, campaign, ineligible, campaign.deadline());
        } else {
            context.state.backoff = context.state.backoff.withIneligible(Optional.empty());
            requestVotes(context, campaign);
        }
    }

    /**
     * Persists this node's own promise and then requests votes. This order ensures that a node never requests votes
     * twice for the same epoch. Otherwise, after a crash between the two steps, delayed promises for the first campaign
     * would count for the second, with outdated log positions, and the node could become the leader without entries
     * that a voter has received since. The write adds no delay if the node has to wait for an old lease anyway.
     */
    private static void requestVotes(Context context, Campaign preVoted) {
        NodeState state = context.state;
        Promise localPromise = VoterRules.promise(context, preVoted.epoch(), false);
        Campaign voting = preVoted.withoutPromises()
                .withStage(
                        new Vote(),
                        context.now + ElectionTimeout.nanos(context),
                        context.now + context.timing.retryNanos());
        context.broadcast(new Propose(voting.epoch(), false, state.localStatus));
        state.campaign =
                Optional.of(voting.withPromise(context.members.self(), new TimedPromise(localPromise, context.now)));
        CampaignRules.advance(context);
    }
}
