package org.mfsha.core.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.core.election.ScriptedNode.B;
import static org.mfsha.core.election.ScriptedNode.TIMING;
import static org.mfsha.core.election.ScriptedNode.W;
import static org.mfsha.core.election.ScriptedNode.cold;
import static org.mfsha.core.election.ScriptedNode.followingB;
import static org.mfsha.core.election.ScriptedNode.hot;
import static org.mfsha.core.election.ScriptedNode.servingA;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.core.MemberSet;
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Pause;
import org.mfsha.core.protocol.ReplicaStatus;

/** Tests the timeouts of a leader, and its replies to commands in each of its stages. */
final class LeaderStagesTest {
    private static final long SECOND = 1_000_000_000;
    private static final Event SWITCHOVER = new Event.SwitchoverRequested(Optional.of(B));
    private static final Event PAUSE = new Event.PauseRequested(60 * SECOND, "");
    private static final Event RESUME = new Event.ResumeRequested();
    private static final Position END = new Position(1, 300);

    private final ScriptedNode a = servingA();

    /** Grants the lease requests of the last step, as the hot standby b. */
    private void grantRenewals() {
        for (Message.Renew renew : a.sent(Message.Renew.class)) {
            a.receive(
                    B,
                    new Message.Grant(
                            1, renew.round(), 1, hot(1, 101), renew.pause().serial()));
        }
    }

    /** Runs for a multiple of the renewal interval, in which b grants every request. */
    private void runWithLease(long millis) {
        for (long elapsed = 0; elapsed < millis; elapsed += 100) {
            a.runFor(100);
            grantRenewals();
        }
    }

    private void assertReply(Event command, boolean accepted, String text) {
        assertThat(a.on(command).actionsOf(Action.CommandResult.class))
                .singleElement()
                .returns(accepted, Action.CommandResult::accepted)
                .extracting(Action.CommandResult::text)
                .asString()
                .contains(text);
    }

    private void pause() {
        assertReply(PAUSE, true, "a pause of 60 s");
        grantRenewals();
    }

    @Test
    void extendsTheLeaseFromTheTimeOfTheRequest() {
        long until = a.view().leaseUntil().orElseThrow();
        assertThat(a.runFor(99).actions()).isEmpty();
        long round = a.runFor(1).sent(Message.Renew.class).getFirst().round();

        a.runFor(30).receive(W, new Message.Grant(1, round, 1, ReplicaStatus.EMPTY));

        assertThat(a.actions()).containsExactly(new Action.ExtendLease(until + TIMING.renewNanos()));
        assertThat(a.receive(W, new Message.Grant(1, round, 1, ReplicaStatus.EMPTY))
                        .actions())
                .isEmpty();
    }

    @Test
    void grantForAnotherEpochDoesNotExtendTheLease() {
        long round = a.runFor(100).sent(Message.Renew.class).getFirst().round();

        assertThat(a.receive(W, new Message.Grant(2, round, 2, ReplicaStatus.EMPTY))
                        .actions())
                .isEmpty();
    }

    @Test
    void suspendsBeforeItHandlesAGrantThatArrivesAsTheLeaseExpires() {
        long round = a.runFor(400).sent(Message.Renew.class).getLast().round();

        a.advanceClock(100).receive(W, new Message.Grant(1, round, 1, ReplicaStatus.EMPTY));

        assertThat(a.actions())
                .extracting(action -> action.getClass().getSimpleName())
                .containsSubsequence("Suspend", "Resume");
    }

    @Test
    void sendsTheLineageAgainToAVoterThatMissedIt() {
        assertThat(a.receive(B, new Message.Grant(1, 1, 0, ReplicaStatus.EMPTY)).sent(Message.Accept.class))
                .hasSize(1);
    }

    @Test
    void rejectsCommandsWhileSuspended() {
        assertThat(a.runFor(500).view())
                .returns(Optional.of(LeaderStage.SUSPENDED), Coordinator.View::leading)
                .returns(Optional.empty(), Coordinator.View::leaseUntil);

        for (Event command :
                List.of(SWITCHOVER, PAUSE, new Event.MembershipChangeRequested(MemberSet.CONFIGURED, true))) {
            assertReply(command, false, "not serving normally");
        }
    }

    @Test
    void rejectsSwitchoverToAnUnsuitableNode() {
        assertReply(new Event.SwitchoverDryRun(Optional.of(W)), false, "w is not a candidate");
        assertReply(SWITCHOVER, false, "b has not replied");
        assertThat(followingB().on(SWITCHOVER).actions())
                .containsExactly(new Action.CommandResult(false, "this node is not the leader: run the command on a"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void cancelsASwitchoverAtItsDeadline(boolean drained) {
        runWithLease(100);
        a.runFor(5);
        assertReply(SWITCHOVER, true, "switching over to b");
        if (drained) {
            a.on(new Event.Drained(1, END));
        }
        runWithLease(1_900);

        assertThat(a.runFor(99).view().leading()).contains(LeaderStage.SWITCHING_OVER);
        assertThat(a.runFor(1).actions()).contains(new Action.Undrain(1));
        assertThat(a.view().leading()).contains(LeaderStage.SERVING);
    }

    @Test
    void cancelsASwitchoverWhenDrainingFailsOrTheLeaseExpires() {
        runWithLease(100);

        assertThat(a.on(SWITCHOVER).on(new Event.DrainFailed(7, "stale")).actions())
                .isEmpty();
        assertThat(a.on(new Event.DrainFailed(1, "test")).actions())
                .containsExactly(new Action.Undrain(1), new Action.LogMessage("switchover cancelled: test"));
        assertThat(a.on(SWITCHOVER).runFor(500).actions()).contains(new Action.Suspend(), new Action.Undrain(1));
    }

    @Test
    void pollsTheSuccessorFrequentlyAfterDraining() {
        runWithLease(100);

        assertThat(a.on(SWITCHOVER).on(new Event.Drained(1, END)).sent(Message.Renew.class))
                .isNotEmpty();
        assertThat(a.runFor(10).sent(Message.Renew.class)).isNotEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"success", "failure", "timeout"})
    void resignsAfterAnyResultOfTheFinalDrain(String result) {
        runWithLease(100);

        a.on(SWITCHOVER).on(new Event.Drained(1, new Position(1, 101)));
        assertThat(a.actions()).contains(new Action.FinalDrain(1));
        assertThat(a.emitted(Action.StopServing.class)).isFalse();
        switch (result) {
            case "success" -> a.on(new Event.Drained(1, new Position(1, 101)));
            case "failure" -> a.on(new Event.DrainFailed(1, "test"));
            default -> a.runFor(2_000); // The lease expires too.
        }
        assertThat(a.emitted(Action.Undrain.class)).isFalse();

        assertThat(a.actions()).contains(new Action.StopServing(1, "switchover to b"));
        assertThat(a.view().leader()).isEmpty();
    }

    @Test
    void repeatsItsResignationForFourLeases() {
        a.on(new Event.LocalStatusChanged(cold(1, 300)))
                .on(new Event.MasterLost(1, "test"))
                .on(new Event.Salvaged(1, END));

        assertThat(a.runFor(10_000)
                        .actionsOf(Action.Send.class)
                        .filter(send -> send.to().equals(B)))
                .hasSize(39);
    }

    @Test
    void salvagesOnlyOnceAndOnlyAfterMfsmasterHasExited() {
        assertThat(a.on(new Event.Salvaged(1, END)).actions()).isEmpty();
        assertThat(a.on(new Event.MasterFailed(1, "test")).actions()).contains(new Action.Salvage(1));

        for (Event late : List.of(
                new Event.MasterLost(1, "test"), new Event.MasterHangs(1, "test"), new Event.MasterListening(1))) {
            assertThat(a.on(late).actions()).isEmpty();
        }
        assertThat(a.runFor(1_999).view().leading()).isPresent();
        assertThat(a.runFor(1).sent(Message.Resign.class)).isNotEmpty();
    }

    @Test
    void resumeCancelsAPendingPause() {
        assertReply(RESUME, false, "not paused");
        a.on(PAUSE);
        assertReply(PAUSE, false, "currently being started or ended");

        assertReply(RESUME, true, "request was cancelled");

        assertThat(a.sent(Message.Renew.class)).extracting(Message.Renew::pause).containsOnly(new Pause(2, 0, ""));
        assertThat(a.view().pause()).isEmpty();
    }

    @Test
    void lossOfMfsmasterCancelsAPendingPause() {
        assertThat(a.on(PAUSE).on(new Event.MasterLost(1, "test")).view().pause())
                .isEmpty();
    }

    @Test
    void pauseEndsOnlyAfterTheGuardHasShortenedTheLeaseOfThisPause() {
        pause();
        assertThat(a.view().pause()).map(PauseView::renewed).contains(true);

        assertReply(RESUME, true, "the pause is ending");
        assertReply(RESUME, true, "the pause is ending");

        assertThat(a.on(new Event.LeaseShortened(1, 0)).view().pause()).isPresent();
        assertThat(a.on(new Event.LeaseShortened(1, 1)).view().pause()).isEmpty();
    }

    @Test
    void pauseCanBeNeitherShortenedNorEndedWithoutAQuorum() {
        pause();
        a.runFor(20_000);

        assertThat(a.view().pause()).map(PauseView::renewed).contains(false);
        assertReply(new Event.PauseRequested(40 * SECOND, ""), false, "already paused for another 40 s");
        assertReply(RESUME, false, "until the pause ends in 40 s");
        assertThat(a.runFor(39_999).view().leading()).contains(LeaderStage.SERVING);
        assertThat(a.runFor(1).actions()).contains(new Action.Suspend());
    }

    @Test
    void pauseCannotBeExtendedAfterMfsmasterHasExited() {
        pause();
        a.on(new Event.MasterLost(1, "test"));

        assertReply(new Event.PauseRequested(600 * SECOND, ""), false, "no longer running (test)");
        assertReply(RESUME, true, "a standby will take over");
    }

    @ParameterizedTest
    @CsvSource({"0, false", "1, true", "86400000000000, true", "86400000000001, false"})
    void pauseLastsAtMostOneDay(long nanos, boolean accepted) {
        assertReply(new Event.PauseRequested(nanos, ""), accepted, "pause");
    }

    @ParameterizedTest
    @CsvSource({"1, 1 s", "119000, 119 s", "120000, 2 min", "121000, 3 min", "3600000, 1 h 0 min", "9000000, 2 h 30 min"
    })
    void roundsDurationsUp(long millis, String text) {
        assertThat(Durations.format(millis * 1_000_000)).isEqualTo(text);
    }
}
