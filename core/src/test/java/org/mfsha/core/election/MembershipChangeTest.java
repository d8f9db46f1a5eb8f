package org.mfsha.core.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.core.election.ScriptedNode.A;
import static org.mfsha.core.election.ScriptedNode.B;
import static org.mfsha.core.election.ScriptedNode.W;
import static org.mfsha.core.election.ScriptedNode.cold;
import static org.mfsha.core.election.ScriptedNode.hot;
import static org.mfsha.core.election.ScriptedNode.lineage;
import static org.mfsha.core.election.ScriptedNode.record;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.mfsha.core.MemberSet;
import org.mfsha.core.MemberSet.Member;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.CommandResult;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Event.MembershipChangeRequested;
import org.mfsha.core.protocol.Event.PauseRequested;
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.Pause;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * Tests membership changes while a leader is serving, and which nodes count toward the quorum during and after a
 * change.
 */
final class MembershipChangeTest {
    private static final NodeId C = new NodeId("c");
    private static final NodeId D = new NodeId("d");
    private static final MemberSet THREE = memberSet(A, B, W);
    private static final MemberSet FOUR = memberSet(A, B, C, W);
    private static final MemberSet FIVE = memberSet(A, B, C, D, W);
    private static final Lineage FIRST = lineage(record(1, A, 101));

    private final ScriptedNode a = ScriptedNode.servingA();

    /** Has a quorum accept the configured membership, which makes a the leader of epoch 2. */
    @BeforeEach
    void acceptConfiguredMembership() {
        assertThat(requestChange(THREE).accepted()).isTrue();
        deliverPromisesFrom(W);
        a.receive(W, new Grant(2, 1, 2, ReplicaStatus.EMPTY));
        assertThat(a.view().voterState().memberSet()).isEqualTo(THREE);
        a.advanceClock(1);
    }

    private static MemberSet memberSet(NodeId... nodes) {
        return new MemberSet(List.of(nodes).stream()
                .map(node -> new Member(node, node.equals(W) ? NodeKind.WITNESS : NodeKind.CANDIDATE, ""))
                .toList());
    }

    private CommandResult requestChange(MemberSet memberSet) {
        return a.on(new MembershipChangeRequested(memberSet, false))
                .actionsOf(CommandResult.class)
                .findFirst()
                .orElseThrow();
    }

    /** Delivers the pre-votes and promises of the given voters for the leader's epoch bump. */
    private void deliverPromisesFrom(NodeId... voters) {
        VoterState voterState = a.view().voterState();
        long epoch = a.view().leaderEpoch() + 1;
        for (boolean preVote : new boolean[] {true, false}) {
            for (NodeId voter : voters) {
                a.receive(voter, promise(epoch, preVote, voterState.accepted(), voterState.memberSet()));
            }
        }
    }

    @Test
    void leaderChangesMembershipByEpochBumpAndKeepsServing() {
        assertThat(requestChange(FOUR).accepted()).isTrue();
        deliverPromisesFrom(W);
        assertThat(a.sent(Accept.class))
                .hasSize(3)
                .allMatch(accept -> accept.memberSet().equals(FOUR));
        a.receive(W, new Grant(3, 1, 3, ReplicaStatus.EMPTY));
        assertThat(a.emitted(Action.BumpEpoch.class)).isFalse(); // Two of four nodes are not a quorum.

        a.receive(C, new Grant(3, 1, 3, ReplicaStatus.EMPTY));
        assertThat(a.emitted(Action.BumpEpoch.class)).isTrue();
        assertThat(a.emitted(Action.Suspend.class)).isFalse();
        assertThat(a.view().voterState().memberSet()).isEqualTo(FOUR);
    }

    @Test
    void promiseOfJoiningNodeDoesNotCountTowardQuorum() {
        requestChange(FOUR);
        deliverPromisesFrom(C);
        assertThat(a.sent(Accept.class)).isEmpty();
    }

    @Test
    void dryRunStartsNoCampaign() {
        a.on(new MembershipChangeRequested(FOUR, true));
        assertThat(a.actionsOf(CommandResult.class)).allMatch(CommandResult::accepted);
        assertThat(a.sent(Propose.class)).isEmpty();
        assertThat(a.runFor(10).sent(Propose.class)).isEmpty();
    }

    @Test
    void rejectsChangeOfMoreThanOneNode() {
        assertThat(requestChange(FIVE).text()).contains("one node at a time");
        assertThat(requestChange(memberSet(A, C, W)).text()).contains("one node at a time");
    }

    @Test
    void rejectsChangeUntilConfiguredMembershipIsAccepted() {
        ScriptedNode fresh = ScriptedNode.servingA().on(new MembershipChangeRequested(FOUR, false));
        assertThat(fresh.actionsOf(CommandResult.class))
                .allMatch(result -> !result.accepted() && result.text().contains("must accept the current membership"));
    }

    @Test
    void rejectsChangeWhilePreviousChangeIsInProgress() {
        assertThat(requestChange(FOUR).accepted()).isTrue();
        assertThat(requestChange(memberSet(A, W)).text()).contains("still in progress");
    }

    @Test
    void rejectsRemovalOfLeader() {
        assertThat(requestChange(memberSet(B, W)).text()).contains("a is the leader: switch over");
    }

    @Test
    void rejectsMembershipWithoutReachableQuorum() {
        assertThat(requestChange(memberSet(A, B)).text())
                .contains("only 1 of the 2 nodes"); // Only w has replied recently.
    }

    @Test
    void rejectsChangeDuringPause() {
        a.on(new PauseRequested(1_000_000_000, "why"));
        assertThat(requestChange(FOUR).text()).contains("paused");
    }

    @Test
    void followerRefersOperatorToLeader() {
        ScriptedNode b = ScriptedNode.followingB().on(new MembershipChangeRequested(FOUR, false));
        assertThat(b.actionsOf(CommandResult.class))
                .allMatch(result -> result.text().contains("not the leader: run the command on a"));
    }

    @Test
    void abortedCampaignLeavesMembershipUnchanged() {
        requestChange(FOUR);
        a.runFor(600);
        assertThat(a.view().voterState().memberSet()).isEqualTo(THREE);
        assertThat(a.runFor(100).sent(Propose.class)).isEmpty();
    }

    // Nodes that missed a membership change

    /**
     * Returns node b, configured with three members, after a pre-vote reply from w, which has accepted an epoch with
     * five.
     */
    private ScriptedNode bAfterLearningOfFiveMembers() {
        ScriptedNode b = ScriptedNode.followingB().runFor(800);
        long epoch = b.sent(Propose.class).getFirst().epoch();
        return b.receive(W, promise(epoch, true, FIRST.followedBy(record(2, A, 200)), FIVE));
    }

    private static Promise promise(long epoch, boolean preVote, Lineage accepted, MemberSet memberSet) {
        return new Promise(
                epoch,
                preVote,
                new LastGrant(1, 10_000_000_000L),
                accepted,
                Optional.empty(),
                ReplicaStatus.EMPTY,
                ScriptedNode.bothInSync(accepted),
                memberSet);
    }

    @Test
    void campaignNeedsQuorumOfLargerMembershipReportedByVoter() {
        ScriptedNode b = bAfterLearningOfFiveMembers();
        assertThat(b.sent(Propose.class)).isEmpty(); // Two votes would have been a quorum of three members.

        b.runFor(60);
        assertThat(b.actionsOf(Action.Send.class).map(Action.Send::to)).contains(A, C, D);
    }

    @Test
    void removedNodeLearnsOfRemovalWhenItCampaigns() {
        ScriptedNode b = ScriptedNode.followingB().runFor(800);
        long epoch = b.sent(Propose.class).getFirst().epoch();
        b.receive(W, promise(epoch, true, FIRST.followedBy(record(2, A, 200)), memberSet(A, C, W)));
        b.receive(A, promise(epoch, true, FIRST.followedBy(record(2, A, 200)), memberSet(A, C, W)));
        b.receive(C, promise(epoch, true, FIRST, memberSet(A, C, W)));
        assertThat(b.view().ineligible().orElseThrow().reason()).contains("removed from the cluster");
    }

    @Test
    void voterThatMissedChangeAcceptsPreviouslyUnknownLeader() {
        ScriptedNode w = new ScriptedNode(W, new VoterState(1, FIRST));
        w.receive(D, new Accept(3, 1, FIRST.followedBy(record(3, D, 300)), cold(3, 300), FIVE));
        assertThat(w.sent(Grant.class)).hasSize(1);
        assertThat(w.view().voterState())
                .isEqualTo(new VoterState(3, FIRST.followedBy(record(3, D, 300)), FIVE, Pause.NONE));
    }

    @Test
    void joiningNodeFollowsLeaderAfterAcceptAndCanCampaign() {
        ScriptedNode c = new ScriptedNode(C, VoterState.INITIAL);
        c.receive(A, new Accept(2, 1, FIRST.followedBy(record(2, A, 200)), cold(2, 200), FOUR));
        assertThat(c.emitted(Action.Follow.class)).isTrue();
        c.on(new Event.LocalStatusChanged(hot(2, 300)));
        assertThat(c.runFor(900).sent(Propose.class)).isNotEmpty();
    }

    @Test
    void keepsNewMembershipWhenElectedByVotersThatMissedChange() {
        ScriptedNode b = new ScriptedNode(B, new VoterState(2, FIRST.followedBy(record(2, A, 200)), FOUR, Pause.NONE))
                .on(new Event.LocalStatusChanged(hot(2, 300)))
                .runFor(800);
        long epoch = b.sent(Propose.class).getFirst().epoch();
        for (boolean preVote : new boolean[] {true, false}) {
            b.receive(W, promise(epoch, preVote, FIRST, THREE));
            b.receive(C, promise(epoch, preVote, FIRST, THREE));
        }
        b.runFor(700);
        assertThat(b.sent(Accept.class))
                .isNotEmpty()
                .allMatch(accept -> accept.memberSet().equals(FOUR));
    }
}
