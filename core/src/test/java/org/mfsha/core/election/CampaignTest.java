package org.mfsha.core.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.core.election.ScriptedNode.A;
import static org.mfsha.core.election.ScriptedNode.B;
import static org.mfsha.core.election.ScriptedNode.W;
import static org.mfsha.core.election.ScriptedNode.cold;
import static org.mfsha.core.election.ScriptedNode.followingB;
import static org.mfsha.core.election.ScriptedNode.hot;
import static org.mfsha.core.election.ScriptedNode.lineage;
import static org.mfsha.core.election.ScriptedNode.record;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.Resignation;

/** Tests the timing of a campaign, and its handling of lost, late and duplicate replies. */
final class CampaignTest {
    private static final long MILLI = 1_000_000;
    private static final NodeId C = new NodeId("c");
    private static final Lineage FIRST = lineage(record(1, A, 101));

    private static ScriptedNode preVoting() {
        return followingB().runFor(500);
    }

    private static ScriptedNode voting() {
        return preVoting().promisedBy(W, 2, true, 1, 500, FIRST, ReplicaStatus.EMPTY);
    }

    /** The witness granted its last lease 100 ms ago, so that lease may be valid for another 450 ms. */
    private static ScriptedNode catchingUp() {
        return voting().promisedBy(W, 2, false, 1, 100, FIRST, ReplicaStatus.EMPTY);
    }

    private static ScriptedNode accepting() {
        return catchingUp().runFor(450);
    }

    private static List<NodeId> recipients(ScriptedNode node) {
        return node.actionsOf(Action.Send.class).map(Action.Send::to).toList();
    }

    private static void assertStartsCampaignAfter(ScriptedNode node, long millis) {
        assertThat(node.runFor(millis - 1).view().campaignStage()).isEmpty();
        assertThat(node.runFor(1).view().campaignStage()).contains("PreVote");
    }

    private static void assertRequestsAcceptanceAfter(ScriptedNode node, long millis) {
        assertThat(node.runFor(millis - 1).view().campaignStage()).contains("CatchUp");
        assertThat(node.runFor(1).view().campaignStage()).contains("Accept");
    }

    private static ScriptedNode oneOfThreeCandidates(String self, String previousLeader) {
        var members = new Membership(new NodeId(self), List.of(A, B, C), List.of());
        return new ScriptedNode(members, new VoterState(1, lineage(record(1, new NodeId(previousLeader), 101))))
                .on(new Event.LocalStatusChanged(hot(1, 200)));
    }

    private static Message.Resign resignation(Optional<NodeId> successor) {
        return new Message.Resign(new Resignation(1, A, new Position(1, 200), successor, successor.isPresent()));
    }

    @ParameterizedTest
    @CsvSource({"b, a, 500", "c, a, 525", "a, a, 550", "a, b, 500", "c, b, 525", "b, c, 525"})
    void candidatesStartInOrderWithThePreviousLeaderLast(String self, String previousLeader, long millis) {
        assertStartsCampaignAfter(oneOfThreeCandidates(self, previousLeader), millis);
    }

    @Test
    void resignationReplacesTheDetectionTimeout() {
        assertStartsCampaignAfter(oneOfThreeCandidates("c", "a").receive(A, resignation(Optional.empty())), 25);
    }

    @Test
    void designatedSuccessorStartsAtOnceAndOthersGiveItTwoRenewalIntervals() {
        assertThat(oneOfThreeCandidates("c", "a")
                        .receive(A, resignation(Optional.of(C)))
                        .view()
                        .campaignStage())
                .contains("PreVote");
        assertStartsCampaignAfter(oneOfThreeCandidates("c", "a").receive(A, resignation(Optional.of(B))), 225);
    }

    @Test
    void failedPreVotesDoNotRaiseTheEpoch() {
        ScriptedNode c = oneOfThreeCandidates("c", "a").runFor(60_000);

        assertThat(c.sent(Message.Propose.class)).extracting(Message::epoch).containsOnly(2L);
    }

    @Test
    void preVoteOfAnotherNodeDoesNotRaiseTheEpoch() {
        ScriptedNode c = oneOfThreeCandidates("c", "a").receive(B, new Message.Propose(2, true, hot(1, 200)));

        assertThat(c.runFor(525).sent(Message.Propose.class))
                .extracting(Message::epoch)
                .containsOnly(2L);
    }

    @Test
    void failedVoteUsesUpItsEpoch() {
        assertThat(voting().runFor(1_000).sent(Message.Propose.class).getLast().epoch())
                .isEqualTo(3);
    }

    @Test
    void doublesTheDelayAfterEachFailedCampaign() {
        ScriptedNode c = oneOfThreeCandidates("c", "a").runFor(525);

        for (long delay : new long[] {50, 100, 200, 400, 800, 800}) {
            assertThat(c.runFor(499).view().campaignStage()).isPresent();
            assertThat(c.runFor(1).actions())
                    .contains(new Action.LogMessage(
                            "election attempt aborted: not enough voters replied within the election timeout"));
            assertStartsCampaignAfter(c, delay + 25);
        }
    }

    @Test
    void onlyNodeElectsItselfAndRenewsItsOwnLease() {
        var a = new ScriptedNode(new Membership(A, List.of(A), List.of()), VoterState.INITIAL)
                .on(new Event.LocalStatusChanged(hot(0, 101)));

        assertThat(a.runFor(550).emitted(Action.StartServing.class)).isTrue();
        assertThat(a.runFor(1_000).actionsOf(Action.ExtendLease.class)).hasSize(10);
        assertThat(a.view().leading()).contains(LeaderStage.STARTING);
    }

    @Test
    void ignoresPromisesForAnotherEpochOrPhase() {
        assertThat(preVoting()
                        .promisedBy(W, 1, true, 1, 500, FIRST, ReplicaStatus.EMPTY)
                        .view()
                        .campaignStage())
                .contains("PreVote");
        assertThat(preVoting()
                        .promisedBy(W, 2, false, 1, 500, FIRST, ReplicaStatus.EMPTY)
                        .view()
                        .campaignStage())
                .contains("PreVote");
        assertThat(voting().promisedBy(W, 2, true, 1, 500, FIRST, ReplicaStatus.EMPTY)
                        .view()
                        .campaignStage())
                .contains("Vote");
    }

    @Test
    void ignoresGrantForAnotherEpoch() {
        ScriptedNode b = accepting();

        assertThat(b.receive(W, new Message.Grant(1, 1, 1, ReplicaStatus.EMPTY))
                        .view()
                        .leading())
                .isEmpty();
        assertThat(b.receive(W, new Message.Grant(2, 1, 2, ReplicaStatus.EMPTY))
                        .view()
                        .leading())
                .isPresent();
    }

    @Test
    void repeatsUnansweredRequestsOfEveryStage() {
        for (ScriptedNode b : List.of(preVoting(), voting(), accepting())) {
            assertThat(recipients(b.runFor(49))).isEmpty();
            assertThat(recipients(b.runFor(1))).containsExactly(A, W);
        }
        assertThat(recipients(catchingUp().runFor(50))).containsExactly(A);
        assertThat(accepting().runFor(50).sent(Message.Accept.class))
                .extracting(Message.Accept::round)
                .containsOnly(2L);
    }

    @Test
    void waitsUntilTheLastLeaseAndTheMarginHaveExpired() {
        assertRequestsAcceptanceAfter(catchingUp(), 450);
    }

    @Test
    void promiseThatWasDelayedInTransitDoesNotProlongTheWait() {
        ScriptedNode b = catchingUp().runFor(200).promisedBy(W, 2, false, 1, 100, FIRST, ReplicaStatus.EMPTY);

        assertRequestsAcceptanceAfter(b, 250);
    }

    @Test
    void promiseThatArrivedFasterShortensTheWait() {
        assertRequestsAcceptanceAfter(catchingUp().promisedBy(W, 2, false, 1, 300, FIRST, ReplicaStatus.EMPTY), 250);
    }

    @Test
    void promiseOfNonMemberDoesNotShortenTheWait() {
        assertRequestsAcceptanceAfter(catchingUp().promisedBy(C, 2, false, 1, 9_000, FIRST, ReplicaStatus.EMPTY), 450);
    }

    @Test
    void asksOtherCandidatesForTheirFinalPositionJustBeforeTheLeaseExpires() {
        ScriptedNode b = voting().promisedBy(A, 2, false, 1, 100, FIRST, cold(1, 200));

        assertThat(recipients(b.runFor(424))).doesNotContain(A);
        assertThat(recipients(b.runFor(1))).containsExactly(A);
        b.promisedBy(A, 2, false, 1, 525, FIRST, cold(1, 210));

        assertThat(b.actions()).contains(new Action.FetchTail(A, new Position(1, 210)));
        assertRequestsAcceptanceAfter(b.on(new Event.TailFetched(hot(1, 210))), 25);
    }

    @Test
    void waitsOneRetryIntervalForALostFinalReport() {
        ScriptedNode b =
                voting().promisedBy(A, 2, false, 1, 100, FIRST, cold(1, 200)).runFor(425);

        assertThat(recipients(b.runFor(25))).contains(A);
        assertRequestsAcceptanceAfter(b, 25);
    }

    @Test
    void olderPromiseDoesNotHideEntriesThatAVoterHasReported() {
        ScriptedNode b = voting().promisedBy(A, 2, false, 1, 9_000, FIRST, cold(1, 210))
                .promisedBy(A, 2, false, 1, 9_000, FIRST, cold(1, 200))
                .on(new Event.TailFailed(A, "test"));

        assertThat(b.runFor(50).actions()).contains(new Action.FetchTail(A, new Position(1, 210)));
    }

    @Test
    void fetchThatLeavesEntriesMissingIsRetriedAfterADelay() {
        ScriptedNode b = voting().promisedBy(A, 2, false, 1, 9_000, FIRST, cold(1, 210));

        assertThat(b.on(new Event.TailFetched(hot(1, 205))).actions())
                .containsExactly(new Action.LogMessage(
                        "could not fetch changelog entries from a: entries are still missing after the fetch"));
        assertThat(b.runFor(50).actions()).contains(new Action.FetchTail(A, new Position(1, 210)));
    }

    static Stream<Message> messagesWithAStatus() {
        return Stream.of(
                new Message.Renew(1, 9, false, cold(1, 210)),
                new Message.Propose(2, true, cold(1, 210)),
                new Message.Paused(2, 1, MILLI, cold(1, 210)),
                new Message.Promise(2, true, new Message.LastGrant(1, 0), FIRST, Optional.empty(), cold(1, 210)));
    }

    @ParameterizedTest
    @MethodSource("messagesWithAStatus")
    void fetchesEntriesFromANodeThatHasNotPromised(Message message) {
        assertThat(catchingUp().receive(A, message).actions()).contains(new Action.FetchTail(A, new Position(1, 210)));
    }

    @Test
    void doesNotFetchFromAnotherClusterOrANonMember() {
        var foreign = new ReplicaStatus(new Position(1, 210), 43, true);

        assertThat(catchingUp()
                        .receive(A, new Message.Propose(2, true, foreign))
                        .emitted(Action.FetchTail.class))
                .isFalse();
        assertThat(catchingUp()
                        .receive(C, new Message.Propose(2, true, hot(1, 210)))
                        .emitted(Action.FetchTail.class))
                .isFalse();
    }

    @Test
    void abortsWhenDeniedAndRetriesWhenTheVoterSuggests() {
        var denial = new Message.VoteDenied(2, 1, true, 300 * MILLI);
        ScriptedNode b = preVoting().receive(A, denial);
        assertThat(b.view().campaignStage()).isPresent();

        assertThat(b.receive(W, denial).actions())
                .contains(new Action.LogMessage("election attempt aborted: w is still in contact with a leader"));
        assertStartsCampaignAfter(b, 300);
    }

    @Test
    void retriesAfterTheDetectionTimeoutWhenAQuorumIsPaused() {
        var paused = new Message.Paused(2, 7, 60_000 * MILLI, ReplicaStatus.EMPTY);
        ScriptedNode b = preVoting().receive(A, paused);
        assertThat(b.view().campaignStage()).isPresent();

        assertStartsCampaignAfter(b.receive(W, paused), 500);
        assertThat(b.sent(Message.Propose.class)).extracting(Message::epoch).containsOnly(8L);
    }

    @Test
    void ignoresDenialsOfAnEarlierCampaign() {
        var stale = new Message.VoteDenied(1, 1, true, 0);

        assertThat(preVoting().receive(A, stale).receive(W, stale).view().campaignStage())
                .contains("PreVote");
    }

    @Test
    void movesToAHigherEpochIfAnotherCandidateHasPromisedOne() {
        var denial = new Message.VoteDenied(2, 5, false, 0);
        assertThat(voting().receive(W, denial).view().campaignStage()).contains("Vote");
        assertThat(accepting().receive(A, denial).view().campaignStage()).contains("Accept");

        ScriptedNode b = voting().receive(A, denial);

        assertStartsCampaignAfter(b, 50);
        assertThat(b.sent(Message.Propose.class)).extracting(Message::epoch).containsOnly(6L);
    }

    @Test
    void abandonsItsCampaignWhenItVotesForAnother() {
        ScriptedNode b = voting().receive(A, new Message.Propose(3, false, hot(1, 200)));

        assertThat(b.sent(Message.Promise.class)).hasSize(1);
        assertStartsCampaignAfter(b, 1_000);
    }
}
