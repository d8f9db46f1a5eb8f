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
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.LeaseDenied;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.Message.Resign;
import org.mfsha.core.protocol.ReplicaStatus;

/** Tests a {@link Coordinator} as the leader: lease expiry, epoch bumps, resignation and switchover. */
final class LeadershipTest {
    private static final Lineage FIRST = lineage(record(1, A, 101));

    // Leadership

    @Test
    void leaderSuspendsWhenLeaseExpiresAndResumesWhenItIsRenewed() {
        ScriptedNode a = ScriptedNode.servingA();
        assertThat(a.runFor(520).emitted(Action.Suspend.class)).isTrue();
        long round = a.advanceClock(1).runFor(100).sent(Renew.class).getFirst().round();
        assertThat(a.receive(W, new Grant(1, round, 1, ReplicaStatus.EMPTY)).emitted(Action.Resume.class))
                .isTrue();
    }

    @Test
    void duplicateOrLateGrantDoesNotRenewLease() {
        ScriptedNode a = ScriptedNode.servingA();
        a.runFor(520);
        assertThat(a.receive(W, new Grant(1, 1, 1, ReplicaStatus.EMPTY)).emitted(Action.Resume.class))
                .isFalse();
    }

    @Test
    void leaderStopsServingWhenItAcceptsLaterEpoch() {
        ScriptedNode a = ScriptedNode.servingA().runFor(700);
        a.receive(B, new Accept(2, 1, FIRST.followedBy(record(2, B, 150)), hot(1, 150)));
        assertThat(a.emitted(Action.StopServing.class)).isTrue();
        assertThat(a.view().leader()).contains(B);
    }

    @Test
    void leaderBumpsEpochWhenVoterHasPromisedHigherOne() {
        ScriptedNode a = leaderAAfterEpochBump();
        assertThat(a.emitted(Action.BumpEpoch.class)).isTrue();
        assertThat(a.emitted(Action.Suspend.class)).isFalse();
        assertThat(a.view().leaderEpoch()).isEqualTo(6);
        assertThat(a.view().lineage().last().map(EpochRecord::firstVersion)).contains(EpochRecord.SAME_LOG);
    }

    /** With slow disks, every vote takes longer than the interval between two renewals. */
    @Test
    void slowEpochBumpIsRepeatedOnlyIfAVoterStillDeniesTheLease() {
        ScriptedNode a = ScriptedNode.servingA().on(new Event.LocalStatusChanged(cold(1, 200)));
        a.advanceClock(10).receive(W, new LeaseDenied(1, 5));
        Lineage accepted = a.view().lineage();
        a.promisedBy(W, 6, true, 1, 100, accepted, ReplicaStatus.EMPTY);
        assertThat(a.runFor(110).sent(Renew.class)).isNotEmpty();
        a.promisedBy(W, 6, false, 1, 100, accepted, ReplicaStatus.EMPTY);

        assertThat(a.receive(W, new Grant(6, 1, 6, ReplicaStatus.EMPTY)).sent(Propose.class))
                .isEmpty();
        assertThat(a.view().leaderEpoch()).isEqualTo(6);
        assertThat(a.runFor(200).sent(Propose.class)).isEmpty();

        assertThat(a.receive(B, new LeaseDenied(6, 7)).sent(Propose.class)).isNotEmpty();
    }

    /** Node a is deposed while it campaigns for an epoch bump, and the campaign continues. */
    @Test
    void pendingEpochBumpDoesNotCarryOverToNextLeadership() {
        ScriptedNode a = electedAWithoutLease().receive(B, new Propose(2, false, hot(0, 90)));
        // This is node a's second vote without seeing a leader with a lease, so it waits for twice the election
        // timeout.
        assertThat(a.runFor(1_120).sent(Propose.class))
                .extracting(Propose::epoch)
                .contains(3L);
        a.receive(B, new Renew(2, 1, cold(0, 90)));
        assertThat(a.emitted(Action.StopServing.class)).isTrue();

        a.promisedBy(W, 3, true, 1, 10_000, FIRST, ReplicaStatus.EMPTY);
        a.promisedBy(W, 3, false, 1, 10_000, FIRST, ReplicaStatus.EMPTY);
        assertThat(a.runFor(600).sent(Accept.class)).isNotEmpty();
        a.receive(W, new Grant(3, 1, 3, ReplicaStatus.EMPTY));
        assertThat(a.emitted(Action.StartServing.class)).isTrue();
        assertThat(a.runFor(400).sent(Propose.class)).isEmpty();
    }

    /** Returns node a, elected in epoch 1 by a grant that arrived so late that the lease had already expired. */
    private static ScriptedNode electedAWithoutLease() {
        ScriptedNode a = new ScriptedNode(A, VoterState.INITIAL).on(new Event.LocalStatusChanged(hot(0, 101)));
        a.runFor(600);
        for (boolean preVote : new boolean[] {true, false}) {
            a.promisedBy(B, 1, preVote, 0, 10_000, Lineage.EMPTY, ReplicaStatus.EMPTY);
            a.promisedBy(W, 1, preVote, 0, 10_000, Lineage.EMPTY, ReplicaStatus.EMPTY);
        }
        return a.advanceClock(510).receive(W, new Grant(1, 1, 1, ReplicaStatus.EMPTY));
    }

    @Test
    void electedLeaderDoesNotStartServingAfterPromisingLaterEpoch() {
        ScriptedNode a = electedAWithoutLease();
        assertThat(a.emitted(Action.StartServing.class)).isFalse();
        long round = a.runFor(110).sent(Renew.class).getFirst().round();

        a.receive(B, new Propose(2, false, hot(0, 90)));
        assertThat(a.sent(Promise.class))
                .singleElement()
                .extracting(Promise::epoch)
                .isEqualTo(2L);
        a.receive(W, new Grant(1, round, 1, ReplicaStatus.EMPTY));

        assertThat(a.emitted(Action.StartServing.class)).isFalse();
    }

    @Test
    void handlesMasterEventsWithOriginalEpochAfterEpochBump() {
        ScriptedNode a = leaderAAfterEpochBump();
        assertThat(a.on(new Event.MasterLost(1, "killed")).emitted(Action.Salvage.class))
                .isTrue();
        Resign resign = a.on(new Event.Salvaged(1, new Position(1, 300)))
                .sent(Resign.class)
                .getFirst();
        assertThat(resign.resignation().end()).isEqualTo(new Position(6, 300));
        assertThat(resign.resignation().neverServed()).isFalse();
    }

    private static ScriptedNode leaderAAfterEpochBump() {
        ScriptedNode a = ScriptedNode.servingA().on(new Event.LocalStatusChanged(cold(1, 200)));
        a.advanceClock(10).receive(W, new LeaseDenied(1, 5));
        Lineage accepted = a.view().lineage();
        a.promisedBy(W, 6, true, 1, 100, accepted, ReplicaStatus.EMPTY);
        a.promisedBy(W, 6, false, 1, 100, accepted, ReplicaStatus.EMPTY);
        return a.receive(W, new Grant(6, 1, 6, ReplicaStatus.EMPTY));
    }

    @Test
    void leaderStopsServingWhenPromiseRevealsLaterEpoch() {
        ScriptedNode a = ScriptedNode.servingA().runFor(520);
        a.receive(W, new LeaseDenied(1, 2)).runFor(1_200);
        a.promisedBy(W, 3, true, 2, 1_000, FIRST.followedBy(record(2, B, 150)), ReplicaStatus.EMPTY);
        assertThat(a.emitted(Action.StopServing.class)).isTrue();
        assertThat(a.view().leading()).isEmpty();
    }

    @Test
    void resignsAsNeverServedWhenMasterFailsToStart() {
        ScriptedNode a = ScriptedNode.servingA();
        ScriptedNode b = ScriptedNode.followingB().runFor(600);
        b.promisedBy(W, 2, true, 1, 5_000, FIRST, ReplicaStatus.EMPTY)
                .promisedBy(W, 2, false, 1, 5_000, FIRST, ReplicaStatus.EMPTY);
        b.runFor(200).receive(W, new Grant(2, 1, 2, ReplicaStatus.EMPTY));
        b.on(new Event.MasterFailed(2, "no memory"));
        assertThat(b.sent(Resign.class).getFirst().resignation().neverServed()).isTrue();
        assertThat(a.view().leading()).contains(LeaderStage.SERVING);
    }

    @Test
    void resignsAsServedWhenSalvageTimesOut() {
        ScriptedNode a = ScriptedNode.servingA().on(new Event.MasterLost(1, "killed"));
        Resign resign = a.runFor(2_100).sent(Resign.class).getFirst();
        assertThat(resign.resignation().neverServed()).isFalse();
    }

    @Test
    void resignsAsServedWhenSalvageFindsNothing() {
        ScriptedNode a = ScriptedNode.servingA().on(new Event.MasterLost(1, "killed"));
        Resign resign =
                a.on(new Event.Salvaged(1, Position.NONE)).sent(Resign.class).getFirst();
        assertThat(resign.resignation().neverServed()).isFalse();
    }

    // Switchover

    @Test
    void drainNamesChosenSuccessorOnlyIfItsReplayIsAwaited() {
        assertThat(servingAWithHotB()
                        .on(new Event.SwitchoverRequested(Optional.empty(), true))
                        .actions())
                .contains(new Action.Drain(1, Optional.of(B)));
        assertThat(servingAWithHotB()
                        .on(new Event.SwitchoverRequested(Optional.empty()))
                        .actions())
                .contains(new Action.Drain(1));
    }

    @Test
    void switchoverDrainsThenWaitsForTargetThenResigns() {
        ScriptedNode a = servingAWithHotB();
        assertThat(a.on(new Event.SwitchoverRequested(Optional.of(B))).emitted(Action.Drain.class))
                .isTrue();
        a.on(new Event.Drained(1, new Position(1, 250)));
        assertThat(a.emitted(Action.StopServing.class)).isFalse();
        a.receive(B, new Grant(1, 1, 1, hot(1, 250)));
        assertThat(a.emitted(Action.FinalDrain.class)).isTrue();
        a.on(new Event.Drained(1, new Position(1, 250)));
        assertThat(a.emitted(Action.StopServing.class)).isTrue();
        assertThat(a.sent(Resign.class).getFirst().resignation().successor()).contains(B);
    }

    @Test
    void cancelsSwitchoverWhenTargetDoesNotCatchUp() {
        ScriptedNode a = servingAWithHotB();
        a.on(new Event.SwitchoverRequested(Optional.of(B))).on(new Event.Drained(1, new Position(1, 250)));
        assertThat(a.runFor(2_100).emitted(Action.Undrain.class)).isTrue();
        assertThat(a.emitted(Action.StopServing.class)).isFalse();
    }

    @Test
    void rejectsSwitchoverToColdStandby() {
        ScriptedNode a = ScriptedNode.servingA().receive(B, new Grant(1, 1, 1, cold(1, 200)));
        a.on(new Event.SwitchoverRequested(Optional.of(B)));
        assertThat(a.actionsOf(Action.CommandResult.class)).noneMatch(Action.CommandResult::accepted);
    }

    @Test
    void switchoverDryRunReportsTargetAndChangesNothing() {
        ScriptedNode a = servingAWithHotB();
        a.on(new Event.SwitchoverDryRun(Optional.empty()));
        assertThat(a.actionsOf(Action.CommandResult.class)).containsExactly(new Action.CommandResult(true, "b"));
        assertThat(a.actions()).hasSize(1);
        assertThat(a.view().leading()).contains(LeaderStage.SERVING);
    }

    @Test
    void rejectsSwitchoverToUnresponsiveTarget() {
        ScriptedNode a = servingAWithHotB();
        for (int round = 2; round < 8; round++) {
            a.runFor(100).receive(W, new Grant(1, round, 1, ReplicaStatus.EMPTY));
        }
        a.on(new Event.SwitchoverRequested(Optional.of(B)));
        assertThat(a.actionsOf(Action.CommandResult.class))
                .containsExactly(new Action.CommandResult(false, "b is not responding"));
    }

    private static ScriptedNode servingAWithHotB() {
        return ScriptedNode.servingA().receive(B, new Grant(1, 1, 1, hot(1, 200)));
    }
}
