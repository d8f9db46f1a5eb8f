package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.MemberSet;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Campaign.Stage.Accept;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Grant;

/** Runs the accept stage of a campaign, in which a quorum accepts the new epoch (step 4 of a takeover). */
final class AcceptRules {
    private AcceptRules() {}

    /**
     * Starts the accept stage. The requests are sent before this node persists its own acceptance. A crash in between
     * leaves an epoch that other nodes have accepted but whose leader never served. This node's promise is already on
     * disk (see {@link VoteRequestRules#requestVotes}), so its next campaign uses a higher epoch.
     */
    static void start(Context context, Campaign campaign) {
        NodeState state = context.state;
        Lineage lineage = lineage(context, campaign);
        MemberSet memberSet = MemberRules.next(context, campaign);
        Membership previousMembers = context.members;
        context.members = context.membersOf(memberSet);
        state.leadership = state.leadership.map(LeaderState::withoutPendingMembership);
        state.hasAllAcked = InSyncRules.hasAllAcked(context, campaign.inSync(), lineage);
        state.inSync = campaign.inSync();
        var accepting = new Accept(lineage, 0, LeaseTracker.EMPTY);
        Campaign next = campaign.withStage(
                accepting, context.now + ElectionTimeout.nanos(context), context.now + context.timing.retryNanos());
        state.campaign = Optional.of(next);
        sendAccepts(context, next, accepting, memberSet);
        previousMembers.peers().stream() // Notify removed nodes too; their replies do not count.
                .filter(node -> !context.members.contains(node))
                .forEach(node -> context.send(
                        node, new Message.Accept(campaign.epoch(), 1, lineage, state.localStatus, memberSet)));
        context.updateVoter(state.voter
                .accepting(campaign.epoch(), lineage, memberSet, context.now)
                .granting(campaign.epoch(), context.now));
        checkAccepted(context);
    }

    private static Lineage lineage(Context context, Campaign campaign) {
        Optional<LeaderState> incumbent = context.state.leadership;
        if (incumbent.isPresent()) {
            var bumped = new EpochRecord(
                    campaign.epoch(), context.members.self(), EpochRecord.SAME_LOG, EpochRecord.Reason.EPOCH_BUMP);
            return incumbent.get().lineage().followedBy(bumped);
        }
        long firstVersion = context.state.localStatus.position().version();
        return DataCheck.compareLogs(context, campaign)
                .lineageWith(new EpochRecord(
                        campaign.epoch(), context.members.self(), firstVersion, reason(context, campaign)));
    }

    private static EpochRecord.Reason reason(Context context, Campaign campaign) {
        if (campaign.isFirstElection()) {
            return EpochRecord.Reason.FIRST_START;
        }
        if (FailoverRules.isLossAccepted(context)) {
            return EpochRecord.Reason.FORCED;
        }
        return context.state
                .follower
                .currentResignation()
                .filter(resignation ->
                        resignation.epoch() >= campaign.latestEpoch()) // Otherwise there has been another leader since.
                .map(resignation -> resignation.isLosslessFor(context.state.localStatus.position())
                        ? EpochRecord.Reason.SWITCHOVER
                        : EpochRecord.Reason.MASTER_LOST)
                .orElse(EpochRecord.Reason.LEASE_LOST);
    }

    static void sendAccepts(Context context, Campaign campaign, Accept accepting, MemberSet memberSet) {
        long round = accepting.round() + 1;
        LeaseTracker lease = accepting.lease().sent(round, context.now).granted(context.members.self(), round);
        context.state.campaign = Optional.of(campaign.withStage(
                new Accept(accepting.lineage(), round, lease),
                campaign.deadline(),
                context.now + context.timing.retryNanos()));
        context.broadcast(
                new Message.Accept(campaign.epoch(), round, accepting.lineage(), context.state.localStatus, memberSet));
    }

    /** Counts a grant as an acceptance if this node's campaign is in the accept stage. */
    static void onGrant(Context context, NodeId from, Grant grant) {
        context.state
                .campaign
                .filter(campaign -> campaign.epoch() == grant.epoch())
                .ifPresent(campaign -> {
                    if (campaign.stage() instanceof Accept(Lineage lineage, long round, LeaseTracker lease)) {
                        context.state.campaign = Optional.of(
                                campaign.withStage(new Accept(lineage, round, lease.granted(from, grant.round()))));
                        checkAccepted(context);
                    }
                });
    }

    private static void checkAccepted(Context context) {
        Campaign campaign = context.state.campaign.orElseThrow();
        if (campaign.stage() instanceof Accept(Lineage lineage, long round, LeaseTracker lease)
                && lease.voters() >= context.members.quorum()) {
            context.state.campaign = Optional.empty();
            LeaderRules.elected(context, lineage, round, lease);
        }
    }
}
