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
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.Message.Resign;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.Resignation;

/** Tests how a {@link Coordinator} campaigns at the first start and in a takeover. */
final class CoordinatorTest {
    private static final Lineage FIRST = lineage(record(1, A, 101));

    // First start

    @Test
    void firstElectionRequiresAllVoters() {
        ScriptedNode a = new ScriptedNode(A, VoterState.INITIAL).on(new Event.LocalStatusChanged(hot(0, 101)));
        a.runFor(600).promisedBy(W, 1, true, 0, 10_000, Lineage.EMPTY, ReplicaStatus.EMPTY);
        assertThat(a.view().campaignStage()).contains("PreVote");
        a.promisedBy(B, 1, true, 0, 10_000, Lineage.EMPTY, ReplicaStatus.EMPTY);
        assertThat(a.view().campaignStage()).contains("Vote");
    }

    @Test
    void firstEpochStartsAtVersionOfLeadersMetadata() {
        ScriptedNode a = ScriptedNode.servingA();
        assertThat(a.view().leading()).contains(LeaderStage.SERVING);
        assertThat(a.view().lineage().last().map(EpochRecord::firstVersion)).contains(101L);
        assertThat(a.view().lineage().last().map(EpochRecord::reason)).contains(EpochRecord.Reason.FIRST_START);
    }

    @Test
    void witnessNeverCampaigns() {
        ScriptedNode w = new ScriptedNode(W, new VoterState(1, FIRST)).on(new Event.LocalStatusChanged(hot(1, 200)));
        assertThat(w.runFor(60_000).sent(Propose.class)).isEmpty();
    }

    @Test
    void coldStandbyNeverCampaigns() {
        ScriptedNode b = new ScriptedNode(B, new VoterState(1, FIRST)).on(new Event.LocalStatusChanged(cold(1, 200)));
        assertThat(b.runFor(60_000).sent(Propose.class)).isEmpty();
    }

    // Takeover

    @Test
    void takeoverWaitsUntilLastGrantedLeaseHasExpired() {
        ScriptedNode b = ScriptedNode.followingB().runFor(600);
        b.promisedBy(W, 2, true, 1, 520, FIRST, ReplicaStatus.EMPTY);
        b.advanceClock(1).promisedBy(W, 2, false, 1, 400, FIRST, ReplicaStatus.EMPTY);
        assertThat(b.runFor(149).sent(Accept.class)).isEmpty();
        assertThat(b.runFor(2).sent(Accept.class)).isNotEmpty();
    }

    /**
     * The failed leader's mfsmaster may serve until its lease expires, and standbys keep receiving its entries until
     * then.
     */
    @Test
    void requestsFinalPositionsFromVotersAfterOldLeaseHasExpired() {
        ScriptedNode b = ScriptedNode.followingB().runFor(600);
        b.promisedBy(W, 2, true, 1, 520, FIRST, ReplicaStatus.EMPTY);
        b.advanceClock(1).promisedBy(A, 2, false, 1, 480, FIRST, cold(1, 200));
        assertThat(b.runFor(40).sent(Propose.class)).isEmpty();
        assertThat(b.runFor(9).sent(Propose.class)).isNotEmpty();
        b.promisedBy(A, 2, false, 1, 530, FIRST, cold(1, 210));
        assertThat(b.actionsOf(Action.FetchTail.class)).containsExactly(new Action.FetchTail(A, new Position(1, 210)));
    }

    @Test
    void restartedVoterReportsItsStartTimeAsLastGrant() {
        ScriptedNode w = new ScriptedNode(W, new VoterState(1, FIRST)).advanceClock(30);
        Promise promise = w.receive(B, new Propose(2, false, hot(1, 200)))
                .sent(Promise.class)
                .getFirst();
        assertThat(promise.lastGrant()).isEqualTo(new Message.LastGrant(Message.LastGrant.UNKNOWN, 30_000_000));
    }

    @Test
    void successorTakesOverWithoutWaitingAfterResignation() {
        ScriptedNode b = ScriptedNode.followingB();
        b.advanceClock(10).receive(A, new Resign(new Resignation(1, A, new Position(1, 200), Optional.of(B), true)));
        assertThat(b.sent(Propose.class)).isNotEmpty();
        b.promisedBy(W, 2, true, 1, 5, FIRST, ReplicaStatus.EMPTY)
                .promisedBy(W, 2, false, 1, 5, FIRST, ReplicaStatus.EMPTY);
        Accept accept = b.sent(Accept.class).getFirst();
        assertThat(accept.lineage().last().map(EpochRecord::reason)).contains(EpochRecord.Reason.SWITCHOVER);
    }

    @Test
    void fetchesMissingEntriesFromResignedLeaderBeforeTakeover() {
        ScriptedNode b = ScriptedNode.followingB();
        b.advanceClock(10).receive(A, new Resign(new Resignation(1, A, new Position(1, 207), Optional.empty(), false)));
        b.runFor(60).promisedBy(W, 2, true, 1, 5, FIRST, ReplicaStatus.EMPTY);
        b.promisedBy(W, 2, false, 1, 5, FIRST, ReplicaStatus.EMPTY);
        assertThat(b.actions()).contains(new Action.FetchTail(A, new Position(1, 207)));
        assertThat(b.on(new Event.TailFetched(hot(1, 207))).sent(Accept.class)).isNotEmpty();
    }

    @Test
    void fetchesEntriesAnnouncedByResignationDuringCampaign() {
        ScriptedNode b = ScriptedNode.followingB().runFor(600);
        b.promisedBy(W, 2, true, 1, 520, FIRST, ReplicaStatus.EMPTY)
                .promisedBy(W, 2, false, 1, 400, FIRST, ReplicaStatus.EMPTY);
        b.receive(A, new Resign(new Resignation(1, A, new Position(1, 207), Optional.empty(), false)));
        assertThat(b.actions()).contains(new Action.FetchTail(A, new Position(1, 207)));
        assertThat(b.sent(Accept.class)).isEmpty();
    }

    @Test
    void takesOverAfterThreeFailedFetchesFromUnreachableFormerLeader() {
        ScriptedNode b = ScriptedNode.followingB();
        b.advanceClock(10).receive(A, new Resign(new Resignation(1, A, new Position(1, 207), Optional.empty(), false)));
        b.runFor(60).promisedBy(W, 2, true, 1, 5, FIRST, ReplicaStatus.EMPTY);
        b.promisedBy(W, 2, false, 1, 5, FIRST, ReplicaStatus.EMPTY);
        assertThat(b.on(new Event.TailFailed(A, "refused")).emitted(Action.FetchTail.class))
                .isFalse();
        assertThat(b.runFor(55).emitted(Action.FetchTail.class)).isTrue();
        b.on(new Event.TailFailed(A, "refused")).runFor(55);
        b.on(new Event.TailFailed(A, "refused"));
        assertThat(b.sent(Accept.class)).isNotEmpty();
    }

    @Test
    void standbyThatMissedLatestEpochDoesNotTakeOver() {
        Lineage later = FIRST.followedBy(record(2, A, 150));
        ScriptedNode b = ScriptedNode.followingB().runFor(600);
        b.promisedBy(W, 2, true, 2, 5_000, later, ReplicaStatus.EMPTY);
        assertThat(b.runFor(5_000).sent(Accept.class)).isEmpty();
    }

    @Test
    void skipsEpochWhoseLeaderResignedWithoutServing() {
        Lineage later = FIRST.followedBy(record(2, A, 200));
        ScriptedNode b = ScriptedNode.followingB();
        b.receive(A, new Accept(2, 1, later, cold(1, 200)));
        b.receive(A, new Resign(new Resignation(2, A, new Position(1, 200), Optional.empty(), false)));
        b.runFor(60).promisedBy(W, 3, true, 2, 5, later, ReplicaStatus.EMPTY);
        b.promisedBy(W, 3, false, 2, 5, later, ReplicaStatus.EMPTY).runFor(50);
        assertThat(b.sent(Accept.class).getFirst().lineage().records())
                .extracting(EpochRecord::epoch)
                .containsExactly(1L, 3L);
    }

    @Test
    void abortsCampaignWhenVoterHasDifferentMetadataId() {
        ScriptedNode b = ScriptedNode.followingB().runFor(600);
        b.promisedBy(A, 2, true, 1, 5_000, FIRST, new ReplicaStatus(new Position(1, 100), 4711, false));
        assertThat(b.runFor(2_000).actionsOf(Action.LogMessage.class).map(Action.LogMessage::text))
                .anyMatch(text -> text.contains("belongs to another cluster"));
        assertThat(b.view().voterState().promised()).isEqualTo(1);
    }

    @Test
    void abortsCampaignWhenStandbyIsNoLongerHot() {
        ScriptedNode b = ScriptedNode.followingB().runFor(600);
        assertThat(b.view().campaignStage()).isPresent();
        assertThat(b.on(new Event.LocalStatusChanged(cold(1, 200))).view().campaignStage())
                .isEmpty();
    }
}
