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
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Generation;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Pause;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.Resignation;

/** Tests how a node that is not the leader handles a leader's messages. */
final class FollowerTest {
    private static final long SECOND = 1_000_000_000;
    private static final Lineage FIRST = lineage(record(1, A, 101));
    private static final Lineage SECOND_OF_A = FIRST.followedBy(record(2, A, 200));

    private static ScriptedNode witness() {
        return new ScriptedNode(W, new VoterState(1, FIRST)).receive(A, new Message.Renew(1, 1, cold(1, 200)));
    }

    private static Message.Renew pause(long serial, long seconds) {
        return new Message.Renew(1, 2, true, cold(1, 200), new Pause(serial, seconds * SECOND, ""));
    }

    private static Message.Resign resignation(long epoch) {
        return new Message.Resign(new Resignation(epoch, A, new Position(epoch, 200), Optional.empty(), false));
    }

    @Test
    void losesTheLeaderAfterTheDetectionTimeout() {
        ScriptedNode w = witness();

        assertThat(w.runFor(499).view().leader()).contains(A);
        assertThat(w.runFor(1).actions()).containsExactly(new Action.LoseLeader());
    }

    @Test
    void followsEachEpochOnceAndGrantsEveryRepeatedRequest() {
        var accept = new Message.Accept(2, 1, SECOND_OF_A, cold(1, 200));
        ScriptedNode w = witness();

        assertThat(w.receive(A, accept).actions()).contains(new Action.Follow(A, SECOND_OF_A));
        assertThat(w.view().highestSeen()).isEqualTo(2);
        assertThat(w.runFor(400).receive(A, accept).actions())
                .containsExactly(
                        new Action.Send(A, new Message.Grant(2, 1, 2, ReplicaStatus.EMPTY, 0, Optional.of(0L))));
        assertThat(w.runFor(400).view().leader()).contains(A);
        assertThat(w.receive(A, new Message.Renew(2, 2, cold(2, 200))).emitted(Action.Follow.class))
                .isFalse();
    }

    @Test
    void deniesAnEpochBelowItsPromise() {
        var w = new ScriptedNode(W, new VoterState(3, FIRST));

        assertThat(w.receive(A, new Message.Accept(2, 1, SECOND_OF_A, cold(1, 200)))
                        .actions())
                .containsExactly(new Action.Send(A, new Message.LeaseDenied(2, 3)));
    }

    @Test
    void acceptsOnlyOneLeaderForAnEpoch() {
        var accept = new Message.Accept(1, 1, lineage(record(1, B, 101)), cold(1, 200));

        assertThat(witness().receive(B, accept).actions()).isEmpty();
        assertThat(witness().receive(B, new Message.Renew(1, 1, cold(1, 200))).actions())
                .isEmpty();
    }

    @Test
    void losesTheLeaderAtItsResignationButNotAtAnEarlierOne() {
        ScriptedNode w = witness().receive(A, new Message.Accept(2, 1, SECOND_OF_A, cold(1, 200)));

        assertThat(w.receive(A, resignation(1)).view().leader()).contains(A);
        assertThat(w.receive(A, resignation(2)).actions()).containsExactly(new Action.LoseLeader());
    }

    static Stream<Message> messagesOfEpochSeven() {
        return Stream.of(
                new Message.Propose(7, false, hot(1, 200)),
                new Message.Renew(7, 1, cold(7, 200)),
                new Message.PauseEnded(7, 1),
                new Message.VoteDenied(2, 7, false, 0),
                new Message.Promise(
                        8,
                        true,
                        new Message.LastGrant(7, 0),
                        FIRST.followedBy(record(7, A, 200)),
                        Optional.empty(),
                        hot(7, 200)),
                resignation(7));
    }

    @ParameterizedTest
    @MethodSource("messagesOfEpochSeven")
    void remembersTheHighestEpochOfAnyMessage(Message message) {
        assertThat(witness().receive(A, message).view().highestSeen()).isEqualTo(7);
    }

    @Test
    void reportsTheRemainingPauseAndVotesWhenItHasElapsed() {
        ScriptedNode w = witness().receive(A, pause(1, 60)).runFor(20_000);
        var propose = new Message.Propose(2, true, hot(1, 200));

        assertThat(w.view().pause()).map(PauseView::phase).contains(PauseView.Phase.VOTER_PAUSED);
        assertThat(w.receive(B, propose).sent(Message.Paused.class))
                .containsExactly(new Message.Paused(2, 1, 40 * SECOND, ReplicaStatus.EMPTY));
        assertThat(w.on(new Event.ResumeRequested()).actions())
                .containsExactly(new Action.CommandResult(
                        false,
                        "only a, which started the pause, can end it; this node remains paused for another 40 s"));
        assertThat(w.runFor(40_000).receive(B, propose).sent(Message.Promise.class))
                .hasSize(1);
    }

    @Test
    void resignationEndsThePauseOnDisk() {
        ScriptedNode w = witness().receive(A, pause(1, 60)).receive(A, resignation(1));

        assertThat(w.actions()).contains(new Action.Persist(new VoterState(1, FIRST, new Pause(1, 0, "")), false));
    }

    @Test
    void persistsTheRemainingPauseEachTimeItHasHalved() {
        ScriptedNode w = witness().receive(A, pause(1, 60));

        assertThat(w.receive(A, pause(1, 31)).emitted(Action.Persist.class)).isFalse();
        assertThat(w.receive(A, pause(1, 30)).emitted(Action.Persist.class)).isTrue();
    }

    @Test
    void keepsOnlyTheLatestInSyncSet() {
        var latest = new InSyncSet(1, 2, new Position(1, 150), List.of(A));
        var earlier = new InSyncSet(1, 1, new Position(1, 101), List.of(A, B));
        ScriptedNode w = witness();

        for (InSyncSet set : List.of(earlier, latest, earlier)) {
            w.receive(A, new Message.Renew(1, 2, true, cold(1, 200), Pause.NONE, set));
        }

        assertThat(w.view().inSync()).isEqualTo(latest);
    }

    @Test
    void supersededNodeLeavesItsLeaderAndNotifiesTheOthers() {
        var superseded = new Message.Superseded(Generation.firstEpochAfter(1));
        ScriptedNode w = witness();
        assertThat(w.on(new Event.HeartbeatReceived(A)).actions()).isEmpty();

        assertThat(w.receive(B, superseded).actions())
                .contains(new Action.LoseLeader(), new Action.Send(A, superseded));
        assertThat(w.on(new Event.HeartbeatReceived(A)).actions()).containsExactly(new Action.Send(A, superseded));
    }

    @Test
    void memberOfAForcedClusterNotifiesOnlyOutsiders() {
        long epoch = Generation.firstEpochAfter(1);
        var outsider = new NodeId("old");
        var w = new ScriptedNode(W, new VoterState(epoch, lineage(record(epoch, A, 200))));

        assertThat(witness().on(new Event.HeartbeatReceived(outsider)).actions())
                .isEmpty();
        assertThat(w.on(new Event.HeartbeatReceived(A)).actions()).isEmpty();
        assertThat(w.on(new Event.HeartbeatReceived(outsider)).actions())
                .containsExactly(new Action.Send(outsider, new Message.Superseded(epoch)));
    }
}
