package org.mfsha.core.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.core.election.ScriptedNode.A;
import static org.mfsha.core.election.ScriptedNode.B;
import static org.mfsha.core.election.ScriptedNode.W;
import static org.mfsha.core.election.ScriptedNode.cold;
import static org.mfsha.core.election.ScriptedNode.hot;
import static org.mfsha.core.election.ScriptedNode.lineage;
import static org.mfsha.core.election.ScriptedNode.record;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.LeaseDenied;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.Message.Resign;
import org.mfsha.core.protocol.Message.VoteDenied;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.Resignation;

/** Tests how a {@link Coordinator} requests, grants and denies votes and leases. */
final class VotingTest {
    private static final Lineage FIRST = lineage(record(1, A, 101));

    @Test
    void voterDeniesVoteWhileInContactWithLeader() {
        ScriptedNode w = new ScriptedNode(W, new VoterState(1, FIRST)).receive(A, new Renew(1, 1, cold(1, 200)));
        VoteDenied denial = w.advanceClock(100)
                .receive(B, new Propose(2, false, hot(1, 200)))
                .sent(VoteDenied.class)
                .getFirst();
        assertThat(denial).isEqualTo(new VoteDenied(2, 1, true, 400_000_000));
    }

    @Test
    void voterDeniesVoteWhileLeadersRenewalsFailOnlyBriefly() {
        ScriptedNode w = new ScriptedNode(W, new VoterState(1, FIRST)).receive(A, new Renew(1, 1, false, cold(1, 200)));
        assertThat(w.advanceClock(100)
                        .receive(B, new Propose(2, false, hot(1, 200)))
                        .sent(VoteDenied.class))
                .hasSize(1);
    }

    @Test
    void voterPromisesWhenLeadersRenewalsKeepFailing() {
        ScriptedNode w = new ScriptedNode(W, new VoterState(1, FIRST)).receive(A, new Renew(1, 1, cold(1, 200)));
        for (int round = 2; round < 14; round++) {
            w.advanceClock(100).receive(A, new Renew(1, round, false, cold(1, 200)));
            assertThat(w.sent(Grant.class)).hasSize(1);
        }
        assertThat(w.receive(B, new Propose(2, false, hot(1, 200))).sent(Promise.class))
                .hasSize(1);
    }

    @Test
    void preVotePersistsNothing() {
        ScriptedNode w = new ScriptedNode(W, new VoterState(1, FIRST));
        w.receive(B, new Propose(2, true, hot(1, 200)));
        assertThat(w.sent(Promise.class)).hasSize(1);
        assertThat(w.emitted(Action.Persist.class)).isFalse();
    }

    @Test
    void persistsPromiseBeforeSendingIt() {
        ScriptedNode w = new ScriptedNode(W, new VoterState(1, FIRST)).receive(B, new Propose(2, false, hot(1, 200)));
        assertThat(w.actions()).element(0).isEqualTo(new Action.Persist(new VoterState(2, FIRST), false));
        assertThat(w.actions()).element(1).isInstanceOf(Action.Send.class);
    }

    @Test
    void persistsOwnPromiseBeforeRequestingVotes() {
        ScriptedNode b =
                ScriptedNode.followingB().runFor(600).promisedBy(W, 2, true, 1, 5_000, FIRST, ReplicaStatus.EMPTY);
        assertThat(b.actions()).first().isEqualTo(new Action.Persist(new VoterState(2, FIRST), false));
        assertThat(b.sent(Propose.class)).hasSize(2).noneMatch(Propose::preVote);
        b.promisedBy(W, 2, false, 1, 5_000, FIRST, ReplicaStatus.EMPTY).runFor(50);
        assertThat(b.sent(Accept.class)).hasSize(2);
        assertThat(b.actions()).last().isInstanceOf(Action.Persist.class);
    }

    @Test
    void fsyncsLogBeforePersistingOwnEpoch() {
        ScriptedNode b = ScriptedNode.followingB().runFor(600);
        b.promisedBy(W, 2, true, 1, 5_000, FIRST, ReplicaStatus.EMPTY);
        b.promisedBy(W, 2, false, 1, 5_000, FIRST, ReplicaStatus.EMPTY).runFor(50);

        Action.Persist persist = b.actionsOf(Action.Persist.class).findFirst().orElseThrow();
        assertThat(persist.voterState().accepted().epoch()).isEqualTo(2);
        assertThat(persist.fsyncLogFirst()).isTrue();
    }

    @Test
    void doesNotFsyncLogBeforePersistingEpochOfAnotherNode() {
        var second = FIRST.followedBy(ScriptedNode.record(2, A, 200));
        ScriptedNode b = ScriptedNode.followingB().receive(A, new Accept(2, 1, second, ReplicaStatus.EMPTY));

        assertThat(b.actionsOf(Action.Persist.class))
                .containsExactly(new Action.Persist(new VoterState(2, second), false));
    }

    @Test
    void waitsForSlowerCandidateWithLongerLogAfterReachingQuorum() {
        ScriptedNode b =
                ScriptedNode.followingB().runFor(600).promisedBy(W, 2, true, 1, 5_000, FIRST, ReplicaStatus.EMPTY);
        b.promisedBy(W, 2, false, 1, 5_000, FIRST, ReplicaStatus.EMPTY);
        assertThat(b.sent(Accept.class)).isEmpty();
        b.promisedBy(A, 2, false, 1, 5_000, FIRST, cold(1, 210));
        assertThat(b.actionsOf(Action.FetchTail.class)).containsExactly(new Action.FetchTail(A, new Position(1, 210)));
    }

    @Test
    void stillWaitsForOtherCandidatesWhenLeaderResignedWithoutServing() {
        ScriptedNode b = ScriptedNode.followingB();
        b.receive(A, new Message.Resign(new Resignation(2, A, new Position(1, 200), Optional.empty(), false)));
        b.runFor(100).promisedBy(W, 3, true, 1, 5_000, FIRST, ReplicaStatus.EMPTY);
        b.promisedBy(W, 3, false, 1, 5_000, FIRST, ReplicaStatus.EMPTY);
        assertThat(b.sent(Accept.class)).isEmpty();
        assertThat(b.runFor(50).sent(Accept.class)).hasSize(2);
    }

    @Test
    void neverCampaignsForAlreadyPromisedEpoch() {
        ScriptedNode b = new ScriptedNode(B, new VoterState(2, FIRST)).on(new Event.LocalStatusChanged(hot(1, 200)));
        assertThat(b.runFor(600).sent(Propose.class).getFirst().epoch()).isEqualTo(3);
    }

    @Test
    void voterDoesNotPromiseSameEpochToTwoNodes() {
        ScriptedNode w = new ScriptedNode(W, new VoterState(1, FIRST)).receive(B, new Propose(2, false, hot(1, 200)));
        assertThat(w.receive(A, new Propose(2, false, hot(1, 200))).sent(Promise.class))
                .isEmpty();
    }

    @Test
    void voterRepeatsPromiseWhenVoteRequestIsResent() {
        ScriptedNode w = new ScriptedNode(W, new VoterState(1, FIRST)).receive(B, new Propose(2, false, hot(1, 200)));
        assertThat(w.receive(B, new Propose(2, false, hot(1, 200))).sent(Promise.class))
                .hasSize(1);
    }

    @Test
    void voterDeniesLeaseForEpochOlderThanItsPromise() {
        ScriptedNode w = new ScriptedNode(W, new VoterState(2, FIRST)).receive(A, new Renew(1, 9, cold(1, 200)));
        assertThat(w.sent(Grant.class)).isEmpty();
        assertThat(w.sent(LeaseDenied.class)).containsExactly(new LeaseDenied(1, 2));
    }

    @Test
    void ignoresRenewalThatArrivesAfterResignation() {
        ScriptedNode b = ScriptedNode.followingB();
        b.receive(A, new Resign(new Resignation(1, A, new Position(1, 200), Optional.empty(), false)));
        assertThat(b.receive(A, new Renew(1, 2, cold(1, 200))).sent(Grant.class))
                .isEmpty();
    }

    @Test
    void ignoresAcceptWhoseRecordNamesAnotherLeader() {
        ScriptedNode w = new ScriptedNode(W, new VoterState(1, FIRST));
        assertThat(w.receive(B, new Accept(2, 1, FIRST.followedBy(record(2, A, 150)), hot(1, 200)))
                        .actions())
                .isEmpty();
    }

    @Test
    void ignoresGrantFromNonMember() {
        ScriptedNode a = ScriptedNode.servingA();
        long round = a.runFor(100).sent(Renew.class).getFirst().round();
        assertThat(a.receive(new NodeId("unknown"), new Grant(1, round, 1, ReplicaStatus.EMPTY))
                        .actions())
                .isEmpty();
    }
}
