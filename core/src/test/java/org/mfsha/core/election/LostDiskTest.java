package org.mfsha.core.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.core.election.ScriptedNode.A;
import static org.mfsha.core.election.ScriptedNode.B;
import static org.mfsha.core.election.ScriptedNode.W;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.core.MemberSet;
import org.mfsha.core.NodeId;
import org.mfsha.core.NodeKind;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.LeaseDenied;
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * Demonstrates why a node that has lost its disk must not rejoin under its old name. While the leader a is frozen, the
 * witness w promises the next epoch to b and then loses its disk. Node a resumes while b is still waiting for a's lease
 * to expire.
 */
final class LostDiskTest {
    private static final Lineage FIRST = ScriptedNode.lineage(ScriptedNode.record(1, A, 101));

    private final ScriptedNode a = ScriptedNode.servingA();
    private final ScriptedNode b = ScriptedNode.followingB();
    private final ScriptedNode w = new ScriptedNode(W, new VoterState(1, FIRST));
    private VoterState persisted = new VoterState(1, FIRST);

    private void wPromisesToB() {
        a.runFor(600);
        w.receive(A, new Renew(1, 1, ScriptedNode.cold(1, 200))).advanceClock(600);
        b.runFor(600);
        for (boolean preVote : new boolean[] {true, false}) {
            deliverReplies(b, W, w.receive(B, new Propose(2, preVote, ScriptedNode.hot(1, 200))));
        }
        persisted = w.view().voterState();
    }

    private static void deliverReplies(ScriptedNode requester, NodeId from, ScriptedNode responder) {
        responder.sent(Message.class).forEach(message -> requester.receive(from, message));
    }

    /**
     * Lets a request its lease from the given voter. If the voter denies it and a responds with an accept request,
     * delivers that as well.
     */
    private void aRequestsLease(NodeId name, ScriptedNode voter) {
        Renew renew = a.runFor(100).sent(Renew.class).getLast();
        voter.receive(A, renew);
        Optional<LeaseDenied> denial = voter.sent(LeaseDenied.class).stream().findFirst();
        deliverReplies(a, name, voter);
        if (denial.isPresent()) {
            a.sent(Accept.class).stream()
                    .findFirst()
                    .ifPresent(accept -> deliverReplies(a, name, voter.receive(A, accept)));
        }
    }

    private void bGetsEpochAccepted(ScriptedNode voter) {
        Accept accept = b.runFor(200).sent(Accept.class).getLast();
        Grant grant = voter.receive(B, accept).sent(Grant.class).getFirst();
        b.receive(W, grant);
    }

    @Test
    void wipedVoterUnderOldNameLetsTwoNodesHoldLease() {
        wPromisesToB();
        var wiped = new ScriptedNode(W, VoterState.INITIAL);
        aRequestsLease(W, wiped);
        bGetsEpochAccepted(wiped);

        assertThat(a.view().leaseUntil()).isPresent();
        assertThat(b.view().leaseUntil()).isPresent();
    }

    private static ScriptedNode blank(NodeId self, boolean clusterIsNew) {
        return new ScriptedNode(self, VoterState.INITIAL)
                .filteredBy(node -> new BlankVoterFilter(node, self, () -> clusterIsNew));
    }

    @Test
    void filteredWipedVoterGivesNoLeaseToOldLeader() {
        wPromisesToB();

        aRequestsLease(W, blank(W, false));

        assertThat(a.view().leaseUntil()).isEmpty();
    }

    @Test
    void blankVoterPromisesOnlyInNewCluster() {
        var propose = new Propose(1, false, ScriptedNode.hot(0, 100));

        assertThat(blank(W, false).receive(A, propose).actions()).isEmpty();
        assertThat(blank(W, true).receive(A, propose).sent(Message.Promise.class))
                .hasSize(1);
    }

    @Test
    void blankVoterVotesOnlyAfterAcceptingMembershipWithoutIt() {
        var leader = new MemberSet.Member(A, NodeKind.CANDIDATE, "a");
        var withW = new MemberSet(List.of(leader, new MemberSet.Member(W, NodeKind.WITNESS, "w")));
        ScriptedNode node = blank(W, false);
        for (MemberSet members : List.of(MemberSet.CONFIGURED, withW)) {
            assertThat(node.receive(A, new Accept(1, 1, FIRST, ReplicaStatus.EMPTY, members))
                            .actions())
                    .isEmpty();
        }

        node.receive(A, new Accept(1, 1, FIRST, ReplicaStatus.EMPTY, new MemberSet(List.of(leader))));

        assertThat(node.receive(A, new Propose(2, false, ScriptedNode.hot(1, 200)))
                        .sent(Message.Promise.class))
                .hasSize(1);
    }

    @Test
    void voterWithIntactDiskDeniesLeaseToOldLeader() {
        wPromisesToB();
        var restarted = new ScriptedNode(W, persisted);
        aRequestsLease(W, restarted);
        bGetsEpochAccepted(restarted);

        assertThat(a.view().leaseUntil()).isEmpty();
        assertThat(b.view().leaseUntil()).isPresent();
    }

    @Test
    void grantFromVoterWithNewNameDoesNotCountUntilItIsMember() {
        wPromisesToB();
        Renew renew = a.runFor(100).sent(Renew.class).getLast();
        a.receive(new NodeId("w2"), new Grant(1, renew.round(), 1, ReplicaStatus.EMPTY));

        assertThat(a.view().leaseUntil()).isEmpty();
    }

    @Test
    void blankVoterAcceptsItsAdmissionButNotARemovalThatMayFail() {
        var first = new Lineage(List.of(new EpochRecord(1, A, 100, EpochRecord.Reason.FIRST_START)));
        var without = new MemberSet(List.of(new MemberSet.Member(A, NodeKind.CANDIDATE, "")));
        ScriptedNode w = blank(W, false);

        w.receive(A, new Message.Accept(1, 0, first, ScriptedNode.hot(1, 100), without));
        assertThat(w.view().voterState().promised()).isZero();

        w.receive(A, new Message.Accept(1, 1, first, ScriptedNode.hot(1, 100), without));
        assertThat(w.view().voterState().promised()).isEqualTo(1);
    }
}
