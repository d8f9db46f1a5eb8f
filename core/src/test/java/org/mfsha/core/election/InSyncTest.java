package org.mfsha.core.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.core.election.ScriptedNode.A;
import static org.mfsha.core.election.ScriptedNode.B;
import static org.mfsha.core.election.ScriptedNode.W;
import static org.mfsha.core.election.ScriptedNode.cold;
import static org.mfsha.core.election.ScriptedNode.hot;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.mfsha.core.Membership;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.history.Position;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Action.VoterState;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.InSyncSet;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.Pause;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.SyncStandbys;

/** Tests the in-sync set with {@code SYNCHRONOUS = off}. Node a is the leader, b a standby and w a witness. */
final class InSyncTest {
    private static final int ROUND_MILLIS = 100;

    private final ScriptedNode a = ScriptedNode.servingA().requesting(new SyncStandbys(1, Set.of(), false));
    private long version = 101;
    private Renew latestRenew;

    /**
     * Runs lease rounds in which a appends entries and b either replies with its position or does not reply. Returns
     * the resulting in-sync set.
     */
    private List<NodeId> runRounds(int count, int entriesPerRound, int lag, boolean standbyReplies) {
        for (int i = 0; i < count; i++) {
            version += entriesPerRound;
            a.on(new Event.LocalStatusChanged(cold(1, version)));
            latestRenew = a.runFor(ROUND_MILLIS).sent(Renew.class).getLast();
            a.receive(W, new Grant(1, latestRenew.round(), 1, ReplicaStatus.EMPTY));
            if (standbyReplies) {
                a.receive(B, new Grant(1, latestRenew.round(), 1, hot(1, version - lag)));
            }
        }
        return latestRenew.inSync().nodes();
    }

    @Test
    void slightlyLaggingStandbyIsInSync() {
        assertThat(runRounds(100, 10, 20, true)).containsExactly(A, B);
        assertThat(latestRenew.inSync().position().version()).isGreaterThan(101);
    }

    @Test
    void unresponsiveStandbyStaysInSyncUntilLeadersLogAdvances() {
        runRounds(20, 10, 0, true);
        assertThat(runRounds(100, 0, 0, false)).containsExactly(A, B);
        assertThat(runRounds(2, 1, 0, false)).containsExactly(A);
    }

    @Test
    void leaderThatReceivesNothingKeepsStandbyInSyncSoThatItCanTakeOver() {
        runRounds(20, 10, 0, true);
        runRounds(2, 10, 0, false);
        InSyncSet before = latestRenew.inSync();

        a.on(new Event.LocalStatusChanged(cold(1, version + 10)));
        List<Renew> unanswered = a.runFor(20_000).sent(Renew.class);

        assertThat(unanswered)
                .allSatisfy(renew -> assertThat(renew.inSync().nodes()).containsExactly(A, B));
        assertThat(unanswered.getLast().inSync().position().version())
                .isBetween(before.position().version(), version);
    }

    @Test
    void leaderWhoseLeaseIsRenewedOnlyBrieflyStillRemovesStaleStandby() {
        runRounds(20, 10, 0, true);
        a.on(new Event.LocalStatusChanged(cold(1, version + 10)));
        long round = a.runFor(2_000).sent(Renew.class).getLast().round();

        a.runFor(440).receive(W, new Grant(1, round, 1, ReplicaStatus.EMPTY));

        assertThat(a.runFor(1_000).sent(Renew.class).getLast().inSync().nodes()).containsExactly(A);
    }

    @Test
    void standbyInMaintenanceModeRejoinsAfterCatchingUp() {
        runRounds(20, 10, 0, true);
        assertThat(runRounds(10, 10, 0, false)).containsExactly(A);
        ReplicaStatus inMaintenance = new ReplicaStatus(new Position(1, version + 10), 42, false, true);
        a.receive(B, new Grant(1, latestRenew.round(), 1, inMaintenance));
        assertThat(runRounds(1, 10, 0, false)).containsExactly(A, B);
    }

    @Test
    void newLeaderStartsFromInSyncSetReportedByVoter() {
        Lineage first = ScriptedNode.lineage(ScriptedNode.record(1, A, 101));
        ScriptedNode restarted =
                new ScriptedNode(A, new VoterState(1, first)).on(new Event.LocalStatusChanged(hot(1, 200)));
        restarted.runFor(600);
        var inSync = new InSyncSet(1, 5, new Position(1, 150), List.of(A));
        var grant = new LastGrant(1, 10_000_000_000L);
        for (boolean preVote : new boolean[] {true, false}) {
            restarted.receive(W, new Promise(2, preVote, grant, first, Optional.empty(), ReplicaStatus.EMPTY, inSync));
        }
        restarted
                .runFor(ScriptedNode.TIMING.retryNanos() / 1_000_000)
                .receive(W, new Grant(2, 1, 2, ReplicaStatus.EMPTY))
                .on(new Event.MasterListening(2))
                .on(new Event.SyncStandbysChanged(2, new SyncStandbys(1, Set.of(), false)));
        assertThat(restarted
                        .runFor(ROUND_MILLIS)
                        .sent(Renew.class)
                        .getLast()
                        .inSync()
                        .nodes())
                .containsExactly(A);
    }

    @Test
    void responsiveStandbyDropsOutWhenItsReplicationStalls() {
        runRounds(20, 10, 0, true);
        int lag = 0;
        for (int round = 0; round < 70; round++) {
            lag += 10;
            runRounds(1, 10, lag, true);
        }
        assertThat(latestRenew.inSync().nodes()).containsExactly(A);
        assertThat(runRounds(40, 10, 0, true)).containsExactly(A, B);
    }

    @Test
    void synchronousStandbyCampaignsBeforeAPreferredOneThatWasLeftOut() {
        var c = new NodeId("c");
        var inSync = new InSyncSet(1, 1, hot(1, 200).position(), List.of(A, c), true);
        for (NodeId self : List.of(B, c)) {
            ScriptedNode node = new ScriptedNode(
                            new Membership(self, List.of(A, B, c), List.of()),
                            new Action.VoterState(1, ScriptedNode.lineage(ScriptedNode.record(1, A, 101))))
                    .on(new Event.LocalStatusChanged(hot(1, 200)))
                    .receive(A, new Renew(1, 1, true, cold(1, 200), Pause.NONE, inSync));
            node.runFor(ScriptedNode.TIMING.detectionNanos() / 1_000_000 + 1);
            assertThat(node.sent(Message.Propose.class).isEmpty()).isEqualTo(self.equals(B));
        }
    }
}
