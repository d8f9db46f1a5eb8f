package org.mfsha.core.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.core.election.ScriptedNode.A;
import static org.mfsha.core.election.ScriptedNode.B;
import static org.mfsha.core.election.ScriptedNode.W;
import static org.mfsha.core.election.ScriptedNode.cold;
import static org.mfsha.core.election.ScriptedNode.hot;
import static org.mfsha.core.election.ScriptedNode.lineage;
import static org.mfsha.core.election.ScriptedNode.record;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.ReplicaStatus;

/** Tests failback, the remote standby r, and forcing a new cluster. */
final class SecondSiteTest {
    private static final NodeId R = new NodeId("r");
    private static final long NEW_EPOCH = 1_000_000_001L;
    private static final long SECOND = 1_000_000_000L;
    private static final Lineage FIRST = lineage(record(1, A, 101));
    private static final Position POSITION = new Position(1, 200);

    private static ScriptedNode node(NodeId self, List<NodeId> candidates, VoterState voterState) {
        return new ScriptedNode(new Membership(self, candidates, List.of(W), List.of(R)), voterState);
    }

    /** Returns a as the leader of epoch 1. */
    private static ScriptedNode leader(List<NodeId> candidates) {
        ScriptedNode a = node(A, candidates, VoterState.INITIAL).on(new Event.LocalStatusChanged(hot(0, 101)));
        a.runFor(600);
        for (boolean preVote : new boolean[] {true, false}) {
            a.promisedBy(B, 1, preVote, 0, 10_000, Lineage.EMPTY, ReplicaStatus.EMPTY);
            a.promisedBy(W, 1, preVote, 0, 10_000, Lineage.EMPTY, ReplicaStatus.EMPTY);
        }
        return a.receive(W, new Message.Grant(1, 1, 1, ReplicaStatus.EMPTY)).on(new Event.MasterListening(1));
    }

    /** Runs the leader while one node grants every request, and returns all of the leader's actions. */
    private static List<Action> renew(ScriptedNode leader, long millis, NodeId voter, ReplicaStatus status) {
        var actions = new ArrayList<Action>();
        for (long elapsed = 0; elapsed < millis; elapsed += 100) {
            actions.addAll(leader.runFor(100).actions());
            for (Message.Renew request : leader.sent(Message.Renew.class)) {
                actions.addAll(leader.receive(voter, new Message.Grant(1, request.round(), 1, status))
                        .actions());
            }
        }
        return actions;
    }

    /** Returns r, which has received nothing from the leader for 11 s. */
    private static ScriptedNode orphanedRemote() {
        return node(R, List.of(A, B), new VoterState(1, FIRST))
                .on(new Event.LocalStatusChanged(hot(1, 200)))
                .receive(A, new Message.Renew(1, 1, cold(1, 200)))
                .runFor(11_000);
    }

    private static Action.CommandResult force(
            ScriptedNode node, Map<NodeId, ReplicaStatus> reachable, Position confirmed) {
        return node.on(new Event.NewClusterRequested("", reachable, Optional.of(confirmed)))
                .actionsOf(Action.CommandResult.class)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void failsBackOnlyAfterPreferredCandidateWasReadyWithoutInterruption() {
        ScriptedNode a = leader(List.of(B, A)).on(new Event.FailbackConfigured(5 * SECOND));
        var failBack = new Action.FailBack(B);

        assertThat(renew(a, 4_500, B, hot(1, 101))).doesNotContain(failBack);
        renew(a, 200, B, cold(1, 101));
        assertThat(renew(a, 4_500, B, hot(1, 101))).doesNotContain(failBack);
        assertThat(renew(a, 4_500, B, hot(1, 101))).containsOnlyOnce(failBack);
        assertThat(renew(a, 2_000, B, hot(1, 101))).as("after a refusal").containsOnlyOnce(failBack);
    }

    @Test
    void doesNotFailBackByDefaultOrToCandidateWithLowerPriority() {
        ScriptedNode preferred = leader(List.of(A, B)).on(new Event.FailbackConfigured(SECOND));

        assertThat(renew(preferred, 5_000, B, hot(1, 101))).noneMatch(Action.FailBack.class::isInstance);
        assertThat(renew(leader(List.of(B, A)), 5_000, B, hot(1, 101))).noneMatch(Action.FailBack.class::isInstance);
    }

    @Test
    void grantsOfRemoteStandbyDoNotRenewLease() {
        List<Action> actions = renew(leader(List.of(A, B)), 1_000, R, hot(1, 101));

        assertThat(actions)
                .anyMatch(action ->
                        action instanceof Action.Send send && send.to().equals(R))
                .contains(new Action.Suspend());
    }

    @Test
    void denialsOfDistantNodeDoNotPostponeRenewal() {
        ScriptedNode a = leader(List.of(A, B));
        int renewals = 0;
        for (int i = 0; i < 4; i++) {
            renewals += a.receive(R, new Message.LeaseDenied(1, 0))
                    .runFor(60)
                    .sent(Message.Renew.class)
                    .size();
        }

        assertThat(renewals).as("two rounds to three nodes").isEqualTo(6);
    }

    @Test
    void remoteStandbyNeverCampaigns() {
        assertThat(orphanedRemote().sent(Message.Propose.class)).isEmpty();
    }

    @Test
    void forcedClusterIsPersistedBeforeItServesAndNotifiesOldNodes() {
        ScriptedNode r = orphanedRemote();

        assertThat(force(r, Map.of(W, ReplicaStatus.EMPTY), POSITION).accepted())
                .isTrue();

        assertThat(r.actions().getFirst()).isInstanceOf(Action.Persist.class);
        assertThat(r.actions()).contains(new Action.Send(W, new Message.Superseded(NEW_EPOCH)));
        assertThat(r.actionsOf(Action.StartServing.class))
                .singleElement()
                .returns(NEW_EPOCH, start -> start.lineage().epoch())
                .returns(false, Action.StartServing::complete);
        assertThat(r.on(new Event.MasterListening(NEW_EPOCH)).runFor(5_000).emitted(Action.Suspend.class))
                .isFalse();
    }

    @Test
    void suspendedLeaderResumesItsMasterInForcedCluster() {
        ScriptedNode a = leader(List.of(A, B)).runFor(11_000);

        assertThat(force(a, Map.of(), new Position(1, 101)).accepted()).isTrue();

        assertThat(a.emitted(Action.BumpEpoch.class)).isTrue();
        assertThat(a.emitted(Action.Resume.class)).isTrue();
    }

    @Test
    void refusesNewClusterWhileOldOneMayWorkOrHasMoreData() {
        ScriptedNode r = orphanedRemote();

        assertThat(force(r, Map.of(B, cold(1, 150), W, ReplicaStatus.EMPTY), POSITION)
                        .text())
                .contains("can elect a leader");
        assertThat(force(r, Map.of(B, cold(1, 201)), POSITION).text()).contains("b has more recent metadata");
        assertThat(force(r, Map.of(), new Position(1, 199)).text()).contains("has changed");
        r.receive(A, new Message.Renew(1, 2, cold(1, 200)));
        assertThat(force(r, Map.of(), POSITION).text()).isEqualTo("a is the leader");
        assertThat(force(r.runFor(2_000), Map.of(), POSITION).text()).contains("try again in 8 s");
        r.runFor(9_000).on(new Event.LocalStatusChanged(cold(1, 200)));
        assertThat(force(r, Map.of(), POSITION).text()).contains("not ready");
        assertThat(r.view().voterState().promised()).isEqualTo(1);
    }

    @Test
    void newClusterIgnoresAnyEpochOfOldCluster() {
        ScriptedNode r = orphanedRemote();
        force(r, Map.of(), POSITION);

        r.receive(B, new Message.Accept(999, 1, FIRST.followedBy(record(999, B, 300)), cold(1, 300)));

        assertThat(r.actions()).containsExactly(new Action.Send(B, new Message.Superseded(NEW_EPOCH)));
    }

    @Test
    void supersededLeaderStopsAndNeverVotesFollowsOrCampaignsAgain() {
        ScriptedNode a = leader(List.of(A, B)).receive(R, new Message.Superseded(NEW_EPOCH));
        assertThat(a.actions().getFirst()).isInstanceOf(Action.StopServing.class);

        ScriptedNode restarted =
                node(A, List.of(A, B), a.view().voterState()).on(new Event.LocalStatusChanged(hot(1, 200)));
        assertThat(restarted.runFor(11_000).actions()).isEmpty();
        assertThat(restarted
                        .receive(B, new Message.Propose(2, false, hot(1, 200)))
                        .actions())
                .containsExactly(new Action.Send(B, new Message.Superseded(NEW_EPOCH)));
        Lineage newLineage = FIRST.followedBy(record(NEW_EPOCH, R, 200));
        assertThat(restarted
                        .receive(R, new Message.Accept(NEW_EPOCH, 1, newLineage, cold(1, 200)))
                        .actions())
                .isEmpty();
        assertThat(force(restarted, Map.of(), POSITION).accepted()).isFalse();
    }

    @Test
    void blankNodeJoinsNewCluster() {
        ScriptedNode b = node(B, List.of(A, B), VoterState.INITIAL).receive(R, new Message.Superseded(NEW_EPOCH));

        b.receive(R, new Message.Accept(NEW_EPOCH, 1, FIRST.followedBy(record(NEW_EPOCH, R, 200)), cold(1, 200)));

        assertThat(b.emitted(Action.Follow.class)).isTrue();
        assertThat(b.view().voterState().isSuperseded()).isFalse();
    }
}
