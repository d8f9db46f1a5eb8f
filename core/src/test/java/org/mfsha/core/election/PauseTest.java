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
import org.mfsha.core.election.Coordinator.LeaderStage;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.CommandResult;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Event.PauseRequested;
import org.mfsha.core.protocol.Event.ResumeRequested;
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.LeaseDenied;
import org.mfsha.core.protocol.Message.PauseEnded;
import org.mfsha.core.protocol.Message.Paused;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.Pause;
import org.mfsha.core.protocol.ReplicaStatus;

/** Tests the effect of a pause on the leader, on a voter and on a restarted leader. */
final class PauseTest {
    private static final long SECOND = 1_000_000_000L;
    private static final long MINUTE = 60 * SECOND;
    private static final Lineage FIRST = lineage(record(1, A, 101));

    private final ScriptedNode a = ScriptedNode.servingA();

    // The leader

    private Renew latestRenew() {
        return a.sent(Renew.class).getLast();
    }

    private void wGrantsLatestRenewal() {
        Renew renew = latestRenew();
        a.receive(
                W,
                new Grant(
                        1, renew.round(), 1, ReplicaStatus.EMPTY, renew.pause().serial()));
    }

    private void pauseCluster(long nanos) {
        a.on(new PauseRequested(nanos, "root@a: a new switch"));
        wGrantsLatestRenewal();
    }

    private PauseView.Phase phase() {
        return a.view().pause().orElseThrow().phase();
    }

    private boolean wasRejected() {
        return a.actionsOf(CommandResult.class).anyMatch(result -> !result.accepted());
    }

    @Test
    void leaderPersistsPauseBeforeRequestingIt() {
        a.on(new PauseRequested(MINUTE, "why"));
        assertThat(a.actions()
                        .indexOf(a.actionsOf(Action.Persist.class).findFirst().orElseThrow()))
                .isLessThan(a.actions()
                        .indexOf(a.actionsOf(Action.Send.class).findFirst().orElseThrow()));
        assertThat(a.view().voterState().pause().durationNanos())
                .isEqualTo(ScriptedNode.TIMING.voterPauseNanos(MINUTE));
        assertThat(phase()).isEqualTo(PauseView.Phase.REQUESTING);
    }

    @Test
    void voterPauseExceedsLeaderPauseByProportionalMargin() {
        assertThat(ScriptedNode.TIMING.voterPauseNanos(MINUTE) - MINUTE).isGreaterThan(3 * SECOND);
        assertThat(ScriptedNode.TIMING.voterPauseNanos(60 * MINUTE) - 60 * MINUTE)
                .isGreaterThan(3 * MINUTE);
    }

    @Test
    void leaderServesWithoutRenewalsUntilPauseEndCountedFromRequest() {
        a.on(new PauseRequested(MINUTE, "why"));
        long end = a.view().pause().orElseThrow().untilNanos();
        a.advanceClock(150);
        wGrantsLatestRenewal();

        assertThat(a.actionsOf(Action.ExtendLease.class).map(Action.ExtendLease::leaseUntilNanos))
                .contains(end);
        a.runFor(50_000);
        assertThat(a.emitted(Action.Suspend.class)).isFalse();
        assertThat(a.view().leaseUntil()).contains(end);
        a.runFor(10_000);
        assertThat(a.emitted(Action.Suspend.class)).isTrue();
        assertThat(a.view().leaseUntil()).isEmpty();
    }

    @Test
    void grantWithoutPauseSerialDoesNotConfirmPause() {
        a.on(new PauseRequested(MINUTE, "why"));
        a.receive(W, new Grant(1, latestRenew().round(), 1, ReplicaStatus.EMPTY, 0));
        assertThat(phase()).isEqualTo(PauseView.Phase.REQUESTING);
    }

    @Test
    void cancelsPauseAndReleasesVotersWhenNoQuorumConfirms() {
        a.on(new PauseRequested(MINUTE, "why"));
        long serial = latestRenew().pause().serial();
        for (int i = 0; i < 25; i++) {
            a.runFor(100);
            a.receive(W, new Grant(1, latestRenew().round(), 1, ReplicaStatus.EMPTY, 0));
        }
        assertThat(a.view().pause()).isEmpty();
        a.runFor(100);
        assertThat(latestRenew().pause()).isEqualTo(new Pause(serial + 1, 0, ""));
        assertThat(a.view().voterState().pause().durationNanos()).isZero();
    }

    @Test
    void leaseExpiryCancelsUnconfirmedPause() {
        a.on(new PauseRequested(MINUTE, "why")).runFor(700);
        assertThat(a.emitted(Action.Suspend.class)).isTrue();
        assertThat(a.view().pause()).isEmpty();
    }

    @Test
    void leaderKeepsServingAfterPauseWhenQuorumRenewsLease() {
        pauseCluster(2 * SECOND);
        for (int i = 0; i < 30; i++) {
            a.runFor(100);
            assertThat(a.emitted(Action.Suspend.class)).isFalse();
            wGrantsLatestRenewal();
        }
        assertThat(a.view().pause()).isEmpty();
        assertThat(a.view().leading()).contains(LeaderStage.SERVING);
        assertThat(a.runFor(100).sent(Renew.class))
                .allMatch(renew -> renew.pause().durationNanos() == 0);
    }

    @Test
    void defersSalvageOfDeadMasterUntilPauseEnds() {
        pauseCluster(MINUTE);
        a.on(new Event.MasterLost(1, "killed"));
        assertThat(a.emitted(Action.Salvage.class)).isFalse();
        assertThat(a.view().leading()).contains(LeaderStage.DOWN);
        assertThat(a.view().pause().flatMap(PauseView::problem).orElseThrow()).contains("killed");
        assertThat(a.runFor(59_000).emitted(Action.Salvage.class)).isFalse();
        assertThat(a.runFor(1_000).emitted(Action.Salvage.class)).isTrue();
    }

    @Test
    void resumesImmediatelyWithoutQuorumWhenMasterIsDead() {
        pauseCluster(MINUTE);
        a.runFor(5_000).on(new Event.MasterLost(1, "killed")).on(new ResumeRequested());
        assertThat(a.emitted(Action.Salvage.class)).isTrue();
        assertThat(latestRenew().pause().durationNanos()).isZero();
    }

    @Test
    void defersKillOfHungMasterUntilPauseEnds() {
        a.on(new Event.MasterHangs(1, "silent"));
        assertThat(a.emitted(Action.KillMaster.class)).isTrue();

        pauseCluster(MINUTE);
        a.on(new Event.MasterHangs(1, "silent"));
        assertThat(a.emitted(Action.KillMaster.class)).isFalse();
        assertThat(a.view().pause().flatMap(PauseView::problem).orElseThrow()).contains("silent");
        assertThat(a.runFor(60_000).emitted(Action.KillMaster.class))
                .as("the kill may no longer help")
                .isFalse();
        assertThat(a.on(new Event.MasterHangs(1, "silent")).emitted(Action.KillMaster.class))
                .isTrue();
    }

    @Test
    void doesNotKillMasterThatRecoveredDuringPause() {
        pauseCluster(MINUTE);
        a.on(new Event.MasterHangs(1, "silent")).on(new Event.MasterResponsive(1));
        assertThat(a.view().pause().flatMap(PauseView::problem)).isEmpty();
        assertThat(a.runFor(60_000).emitted(Action.KillMaster.class)).isFalse();
    }

    @Test
    void releasesVotersOnlyAfterGuardConfirmsShortenedLease() {
        pauseCluster(MINUTE);
        a.on(new ResumeRequested());
        var shorten = a.actionsOf(Action.ShortenLease.class).findFirst().orElseThrow();
        assertThat(a.sent(Renew.class)).isEmpty();
        assertThat(a.runFor(100).sent(Renew.class))
                .allMatch(renew -> renew.pause().durationNanos() > 0);
        wGrantsLatestRenewal();

        a.on(new Event.LeaseShortened(shorten.epoch() + 1, shorten.serial()));
        assertThat(a.view().pause()).isPresent();
        a.on(new Event.LeaseShortened(shorten.epoch(), shorten.serial()));
        assertThat(a.sent(Renew.class))
                .isNotEmpty()
                .allMatch(renew -> renew.pause().durationNanos() == 0);
        assertThat(a.view().pause()).isEmpty();
    }

    @Test
    void normalLeaseAppliesWhilePauseIsEnding() {
        pauseCluster(MINUTE);
        a.on(new ResumeRequested());
        assertThat(a.view().leaseUntil().orElseThrow())
                .isLessThan(a.view().pause().orElseThrow().untilNanos());
        assertThat(a.runFor(700).emitted(Action.Suspend.class)).isTrue();
    }

    @Test
    void rejectsResumeWhenNoQuorumRenewsLease() {
        pauseCluster(MINUTE);
        a.runFor(1_000).on(new ResumeRequested());
        assertThat(wasRejected()).isTrue();
        assertThat(phase()).isEqualTo(PauseView.Phase.PAUSED);
    }

    @Test
    void pauseCanBeExtendedButNotShortened() {
        pauseCluster(MINUTE);
        a.on(new PauseRequested(SECOND, "shorter"));
        assertThat(wasRejected()).isTrue();

        a.on(new PauseRequested(2 * MINUTE, "longer"));
        assertThat(phase()).isEqualTo(PauseView.Phase.PAUSED);
        long before = a.view().pause().orElseThrow().untilNanos();
        wGrantsLatestRenewal();
        assertThat(a.view().pause().orElseThrow().untilNanos()).isGreaterThan(before);
    }

    @Test
    void unconfirmedExtensionLeavesOriginalPauseInForce() {
        pauseCluster(MINUTE);
        long end = a.view().pause().orElseThrow().untilNanos();
        a.on(new PauseRequested(10 * MINUTE, "longer")).runFor(2_100);
        assertThat(a.view().pause().orElseThrow().untilNanos()).isEqualTo(end);
        assertThat(latestRenew().pause().durationNanos()).isLessThan(2 * MINUTE).isPositive();
    }

    @Test
    void rejectsPauseLongerThanOneDay() {
        assertThat(a.on(new PauseRequested(Pause.MAX_NANOS + 1, "")).actionsOf(CommandResult.class))
                .allMatch(result -> !result.accepted() && result.text().contains("24 h"));
    }

    @Test
    void rejectsSwitchoverDuringPause() {
        pauseCluster(MINUTE);
        a.on(new Event.SwitchoverRequested(Optional.of(B)));
        assertThat(a.actionsOf(CommandResult.class))
                .allMatch(result -> result.text().contains("the cluster is paused: resume it first"));
    }

    @Test
    void leaderDoesNotBumpEpochDuringPause() {
        pauseCluster(MINUTE);
        a.receive(B, new LeaseDenied(1, 7));
        assertThat(a.runFor(50_000).sent(Propose.class)).isEmpty();
    }

    @Test
    void followerRejectsPauseRequestAndNamesLeader() {
        ScriptedNode b = ScriptedNode.followingB().on(new PauseRequested(MINUTE, ""));
        assertThat(b.actionsOf(CommandResult.class))
                .allMatch(
                        result -> !result.accepted() && result.text().contains("not the leader: run the command on a"));
    }

    // A voter

    private static Renew renew(long round, long serial, long durationNanos) {
        return new Renew(1, round, true, cold(1, 200), new Pause(serial, durationNanos, "why"));
    }

    private static ScriptedNode pausedB() {
        return ScriptedNode.followingB().receive(A, renew(2, 1, MINUTE));
    }

    private static boolean deniesVote(ScriptedNode voter, NodeId candidate) {
        voter.receive(candidate, new Propose(9, true, hot(1, 200)));
        return voter.sent(Paused.class).size() == 1 && voter.sent(Promise.class).isEmpty();
    }

    @Test
    void voterPersistsPauseBeforeConfirmingIt() {
        ScriptedNode b = pausedB();
        assertThat(b.actions().getFirst()).isInstanceOf(Action.Persist.class);
        assertThat(b.sent(Grant.class).getFirst().pauseSerial()).isEqualTo(1);
    }

    @Test
    void pausedVoterNeitherVotesNorCampaignsButReportsItsPosition() {
        ScriptedNode b = pausedB();
        assertThat(b.runFor(59_000).sent(Propose.class)).isEmpty();
        assertThat(deniesVote(b, W)).isTrue();
        assertThat(b.sent(Paused.class).getFirst().status().position())
                .isEqualTo(hot(1, 200).position());
        assertThat(b.runFor(2_000).sent(Propose.class)).isNotEmpty();
    }

    @Test
    void restartedVoterPausesForFullDurationAgain() {
        VoterState persisted = pausedB().view().voterState();
        ScriptedNode b = new ScriptedNode(B, persisted).on(new Event.LocalStatusChanged(hot(1, 200)));
        assertThat(b.runFor(59_000).sent(Propose.class)).isEmpty();
        assertThat(deniesVote(b, W)).isTrue();
    }

    @Test
    void restartedVoterAdoptsRemainingDurationFromLeader() {
        ScriptedNode b = new ScriptedNode(B, pausedB().view().voterState())
                .on(new Event.LocalStatusChanged(hot(1, 200)))
                .receive(A, renew(3, 1, 5 * SECOND));
        assertThat(b.view().voterState().pause().durationNanos()).isEqualTo(5 * SECOND);
        assertThat(b.runFor(6_000).sent(Propose.class)).isNotEmpty();
    }

    @Test
    void delayedRenewalFromBeforePauseDoesNotEndIt() {
        ScriptedNode b = pausedB().receive(A, renew(1, 0, 0));
        assertThat(deniesVote(b, W)).isTrue();
    }

    @Test
    void ignoresPauseRequestThatArrivesAfterItsCancellation() {
        ScriptedNode b = pausedB().receive(A, renew(4, 2, 0)).receive(A, renew(3, 1, MINUTE));
        assertThat(b.view().pause()).isEmpty();
        ScriptedNode restarted = new ScriptedNode(B, b.view().voterState()).receive(A, renew(3, 1, MINUTE));
        assertThat(restarted.view().pause()).isEmpty();
    }

    @Test
    void acceptingLaterEpochEndsPause() {
        Lineage second = lineage(record(1, A, 101), record(5, W, 200));
        ScriptedNode b = pausedB().receive(W, new Accept(5, 1, second, ReplicaStatus.EMPTY));
        assertThat(b.view().pause()).isEmpty();
        assertThat(b.view().voterState().pause()).isEqualTo(Pause.NONE);
    }

    @Test
    void voterIgnoresPauseForEpochItHasNotAccepted() {
        ScriptedNode w = new ScriptedNode(W, new VoterState(1, Lineage.EMPTY)).receive(A, renew(2, 1, MINUTE));
        assertThat(w.view().pause()).isEmpty();
        assertThat(w.sent(Grant.class).getFirst().pauseSerial()).isZero();
    }

    @Test
    void retriesCampaignSoonAfterDenialByPausedVoters() {
        ScriptedNode b = ScriptedNode.followingB();
        b.runFor(700);
        assertThat(b.view().campaignStage()).isPresent();
        b.receive(W, new Paused(2, 1, 60 * MINUTE, ReplicaStatus.EMPTY))
                .receive(A, new Paused(2, 1, 60 * MINUTE, ReplicaStatus.EMPTY));
        assertThat(b.view().campaignStage()).isEmpty();
        assertThat(b.runFor(2_000).sent(Propose.class)).isNotEmpty();
    }

    // A restarted leader

    private static ScriptedNode restartedA() {
        return new ScriptedNode(A, new VoterState(1, FIRST, new Pause(1, MINUTE, "why")))
                .on(new Event.LocalStatusChanged(hot(1, 200)));
    }

    @Test
    void restartedLeaderEndsItsPauseAndCampaigns() {
        ScriptedNode restarted = restartedA();

        assertThat(restarted.sent(PauseEnded.class)).containsExactly(new PauseEnded(1, 2), new PauseEnded(1, 2));
        assertThat(restarted.view().voterState().pause()).isEqualTo(new Pause(2, 0, ""));
        assertThat(restarted.runFor(5_000).sent(Propose.class)).isNotEmpty();
    }

    @Test
    void restartedLeaderStillNotifiesVotersThatStartMuchLaterAlsoAfterASecondRestart() {
        var again = new ScriptedNode(A, restartedA().view().voterState()).on(new Event.LocalStatusChanged(hot(1, 200)));

        assertThat(again.runFor(600_000).runFor(1_000).sent(PauseEnded.class)).contains(new PauseEnded(1, 2));
    }

    @Test
    void restartedLeaderStopsNotifyingWhenAnElectionHasBegun() {
        ScriptedNode restarted = new ScriptedNode(A, new VoterState(2, FIRST, new Pause(2, 0, "")));

        assertThat(restarted.runFor(5_000).sent(PauseEnded.class)).isEmpty();
    }

    @Test
    void voterEndsPauseWhenNotifiedByRestartedLeader() {
        ScriptedNode b = pausedB().runFor(2_000).receive(A, new PauseEnded(1, 2));
        assertThat(b.view().pause()).isEmpty();
        assertThat(b.view().voterState().pause()).isEqualTo(new Pause(2, 0, ""));
    }

    @Test
    void onlyLeaderThatStartedPauseCanEndIt() {
        ScriptedNode b = pausedB().receive(W, new PauseEnded(1, 2));
        assertThat(deniesVote(b, W)).isTrue();
        b.on(new ResumeRequested());
        assertThat(b.actionsOf(CommandResult.class))
                .allMatch(result ->
                        !result.accepted() && result.text().contains("only a, which started the pause, can end it"));
    }
}
