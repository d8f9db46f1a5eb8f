package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.MemberSet;
import org.mfsha.core.Membership;
import org.mfsha.core.election.LeaderState.Stage;
import org.mfsha.core.protocol.Event;

/**
 * Changes the membership of a running cluster. The leader campaigns for an epoch bump, and the voters accept the new
 * membership together with the new epoch. The campaign needs promises from a quorum of the old membership and
 * acceptances from a quorum of the new one. The two memberships differ by one node, so these quorums share a voter.
 *
 * <p>The first membership to be proposed must be the configured one. A later change may fail, and all nodes must then
 * agree on the membership to fall back to.
 */
final class MembershipChange extends Role {
    MembershipChange(Context context) {
        super(context);
    }

    void onRequest(Event.MembershipChangeRequested request) {
        Optional<String> blocker = blocker(request.memberSet());
        if (blocker.isEmpty() && !request.dryRun()) {
            LeaderState updated = state.leadership.orElseThrow().withPendingMembership(request.memberSet());
            boolean campaigning = state.campaign.isPresent(); // If so, that campaign carries the change.
            context.updateLeadership(campaigning ? updated : updated.needingEpochBump());
        }
        context.reply(blocker.isEmpty(), blocker.orElse("proposing the membership change to a quorum"));
    }

    private Optional<String> blocker(MemberSet memberSet) {
        Optional<LeaderState> leadership = state.leadership;
        if (leadership.isEmpty()) {
            return Optional.of(context.leader.notLeaderMessage(
                    "the cluster has no leader, and only a leader can change the membership"));
        }
        if (leadership.get().pauseState().isActive()) {
            return Optional.of("the cluster is paused, and a new node would not know that the leader "
                    + "may serve without lease renewals: resume the cluster first");
        }
        if (leadership.get().suspended()
                || !(leadership.get().stage() instanceof Stage.Serving)
                || !leadership.get().holdsLease(now)) {
            return Optional.of("this node is the leader but is not serving normally at the moment: try again shortly");
        }
        if (isChanging(leadership.get())) {
            return Optional.of("the previous membership change is still in progress: try again in a moment");
        }
        return blocker(leadership.get(), memberSet.toMembership(context.members));
    }

    private Optional<String> blocker(LeaderState leadership, Membership next) {
        if (!next.isCandidate()) {
            return Optional.of(next.self() + " is the leader: switch over to another node first");
        }
        if (state.voter.memberSet().equals(MemberSet.CONFIGURED) && !next.equals(context.members)) {
            return Optional.of("a quorum must accept the current membership before it can be changed");
        }
        if (!MemberSet.quorumsOverlap(context.members, next)) {
            return Optional.of("add or remove one node at a time: the memberships " + context.members.voters() + " and "
                    + next.voters() + " could each elect a different leader");
        }
        long reachable = next.voters().stream()
                .filter(node -> !context.members.contains(node)
                        || node.equals(next.self())
                        || leadership.lease().grants().isGrantedBy(node, now - timing.leaseNanos()))
                .count();
        return reachable >= next.quorum()
                ? Optional.empty()
                : Optional.of("only " + reachable + " of the " + next.voters().size()
                        + " nodes would be reachable, but a quorum needs " + next.quorum()
                        + ": bring back the other nodes first");
    }

    /**
     * Returns whether a membership change is in progress. A leader may propose only one change at a time, and only if
     * it was elected in the latest epoch that it has accepted.
     */
    private boolean isChanging(LeaderState leadership) {
        return leadership.pendingMembership().isPresent()
                || state.voter.accepted().epoch() != leadership.epoch();
    }
}
