package org.mfsha.core.election;

import java.util.Comparator;
import java.util.Optional;
import org.mfsha.core.MemberSet;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.LeaderState.Stage;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message.Promise;

/**
 * Changes the membership of a running cluster. The leader campaigns for an epoch bump, and the voters accept the new
 * membership together with the new epoch. The campaign needs promises from a quorum of the old membership and
 * acceptances from a quorum of the new one. The two memberships differ by one node, so these quorums share a voter.
 *
 * <p>The first membership to be proposed must be the configured one. A later change may fail, and all nodes must then
 * agree on the membership to fall back to.
 */
final class MemberRules {
    private MemberRules() {}

    static void onRequest(Context context, Event.MembershipChangeRequested request) {
        Optional<String> blocker = blocker(context, request.memberSet());
        if (blocker.isEmpty() && !request.dryRun()) {
            LeaderState updated = context.state.leadership.orElseThrow().withPendingMembership(request.memberSet());
            boolean campaigning = context.state.campaign.isPresent(); // If so, that campaign carries the change.
            context.updateLeadership(campaigning ? updated : updated.needingEpochBump());
        }
        context.reply(blocker.isEmpty(), blocker.orElse("proposing the membership change to a quorum"));
    }

    private static Optional<String> blocker(Context context, MemberSet memberSet) {
        Optional<LeaderState> leadership = context.state.leadership;
        if (leadership.isEmpty()) {
            return Optional.of(LeaderRules.notLeaderMessage(
                    context, "the cluster has no leader, and only a leader can change the membership"));
        }
        if (leadership.get().pauseState().isActive()) {
            return Optional.of(
                    "the cluster is paused, and a new node would not know that the leader may serve without lease renewals: resume the cluster first");
        }
        if (leadership.get().suspended()
                || !(leadership.get().stage() instanceof Stage.Serving)
                || !leadership.get().holdsLease(context.now)) {
            return Optional.of("this node is the leader but is not serving normally at the moment: try again shortly");
        }
        if (isChanging(context, leadership.get())) {
            return Optional.of("the previous membership change is still in progress: try again in a moment");
        }
        return blocker(context, leadership.get(), memberSet.toMembership(context.members));
    }

    /**
     * Returns whether a membership change is in progress. A leader may propose only one change at a time, and only if
     * it was elected in the latest epoch that it has accepted.
     */
    private static boolean isChanging(Context context, LeaderState leadership) {
        return leadership.pendingMembership().isPresent()
                || context.state.voter.accepted().epoch() != leadership.epoch();
    }

    private static Optional<String> blocker(Context context, LeaderState leadership, Membership next) {
        if (!next.isCandidate()) {
            return Optional.of(next.self() + " is the leader: switch over to another node first");
        }
        if (context.state.voter.memberSet().equals(MemberSet.CONFIGURED) && !next.equals(context.members)) {
            return Optional.of("a quorum must accept the current membership before it can be changed");
        }
        if (!MemberSet.quorumsOverlap(context.members, next)) {
            return Optional.of("add or remove one node at a time: the memberships " + context.members.voters() + " and "
                    + next.voters() + " could each elect a different leader");
        }
        long reachable = next.voters().stream()
                .filter(node -> !context.members.contains(node)
                        || node.equals(next.self())
                        || leadership.lease().grants().isGrantedBy(node, context.now - context.timing.leaseNanos()))
                .count();
        return reachable >= next.quorum()
                ? Optional.empty()
                : Optional.of("only " + reachable + " of the " + next.voters().size()
                        + " nodes would be reachable, but a quorum needs " + next.quorum()
                        + ": bring back the other nodes first");
    }

    /**
     * Returns the membership to propose with the campaign's epoch: the leader's pending change if there is one,
     * otherwise the latest accepted membership.
     */
    static MemberSet next(Context context, Campaign campaign) {
        return context.state.leadership.flatMap(LeaderState::pendingMembership).orElseGet(() -> latest(campaign));
    }

    /** Returns the voters of a campaign: the members of the latest accepted epoch that any promise reports. */
    static Membership electorate(Context context, Campaign campaign) {
        return context.membersOf(latest(campaign));
    }

    private static MemberSet latest(Campaign campaign) {
        return campaign.receivedPromises().stream()
                .max(Comparator.comparingLong(promise -> promise.accepted().epoch()))
                .map(Promise::memberSet)
                .orElse(MemberSet.CONFIGURED);
    }

    /** Returns the number of promises from members of the campaign's election-settings. */
    static int promiseCount(Context context, Campaign campaign) {
        Membership electorate = electorate(context, campaign);
        return (int) campaign.promises().keySet().stream()
                .filter(electorate::contains)
                .count();
    }

    /** Returns whether the promises show that this node is no longer a candidate of the cluster. */
    static boolean isRemoved(Context context, Campaign campaign) {
        NodeId self = context.members.self();
        return !electorate(context, campaign).candidates().contains(self);
    }
}
