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
 * <p>Leases do not overlap even if a change fails at any point. Let <i>L(e)</i> be the membership of epoch <i>e</i>. An
 * epoch is <i>elected</i> when a quorum of its own membership has accepted it. The protocol follows four rules:
 *
 * <ul>
 *   <li><b>R1.</b> A campaigning node counts promises by the membership of the latest accepted epoch that any promise
 *       reports, including its own. That epoch is the <i>base</i> of the campaign.
 *   <li><b>R2.</b> The node proposes its epoch with the membership of its base. Only a leader may propose a different
 *       membership, and only if its base is the epoch in which it was elected, and the two memberships differ by one
 *       node. All quorums of two such memberships intersect.
 *   <li><b>R3.</b> A lease requires a quorum of the membership of its own epoch.
 *   <li><b>R4.</b> A voter's reply depends only on its earlier promises and grants, not on any membership. A voter
 *       therefore replies to every node.
 * </ul>
 *
 * <p>The epochs of a cluster whose membership has never changed contain no membership. The first membership to be
 * proposed is the one with which all nodes were configured, and only the next may differ from it. A failed change
 * therefore always leaves a membership to fall back to.
 *
 * <p>The proof has four steps:
 *
 * <ol>
 *   <li><i>An elected epoch q gives rise to at most one other membership.</i> Only the leader of <i>q</i> may propose
 *       one. In doing so, it accepts the proposed epoch itself, so its next campaign has a different base. After a
 *       restart, it is no longer the leader.
 *   <li><i>The base of a campaign is not lower than any elected epoch below the campaign's epoch.</i> Suppose
 *       otherwise, and take the lowest campaign that violates this. Let <i>b</i> be its base, <i>e</i> the first
 *       elected epoch above <i>b</i>, and <i>q</i> the last elected epoch up to <i>b</i>. Following the chain of bases
 *       from either <i>b</i> or <i>e</i> leads to <i>q</i>, through epochs that were not elected and that therefore
 *       pass their membership on unchanged (R2). So <i>L(b)</i> and <i>L(e)</i> are each either <i>L(q)</i> or the one
 *       membership derived from it (step 1), and their quorums share a voter. That voter both promised the campaign's
 *       epoch and accepted <i>e</i>. If it had promised first, it would have refused <i>e</i>. If it had accepted
 *       first, its promise would have reported <i>e</i>, and <i>b</i> would not be the base.
 *   <li><i>Two campaigns for the same epoch cannot both obtain a quorum of promises.</i> Their bases lie between the
 *       same two elected epochs (step 2), so their quorums share a voter for the same reason. That voter promises an
 *       epoch only once.
 *   <li><i>The fence covers all older leases.</i> Let <i>b</i> be the base of a campaign, and <i>q</i> the last elected
 *       epoch up to <i>b</i>. A quorum of <i>L(b)</i> intersects every quorum of <i>L(q)</i>, so the campaigning node
 *       waits until every lease of <i>q</i> has expired. Any lease of an epoch <i>e</i> before <i>q</i> has also
 *       expired by then. If <i>q</i> had a different leader than <i>e</i>, that leader waited for it. If both had the
 *       same leader, it requested the last lease of <i>e</i> before it had <i>q</i> accepted, because from then on a
 *       quorum of <i>L(e)</i> had promised <i>q</i>.
 * </ol>
 *
 * <p>These rules exclude the defect of Raft's single-server changes (2015), in which two leaders derive different
 * memberships from the same one.
 *
 * <p>The proof assumes that a name stands for one voter. A replacement may reuse the name of a removed node, so the
 * membership records the incarnation number with which each node was added. Agents reject lower numbers.
 * {@code mfsha join} starts the count at the current time, so an old disk has a lower number unless a clock was wrong.
 * The leader refuses a node whose number is too low, provided that it has recorded the old disk's number
 * ({@code PeerIncarnations}). {@code PredecessorVotes} covers a campaign that learns of the replacement only after the
 * old disk has voted.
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
