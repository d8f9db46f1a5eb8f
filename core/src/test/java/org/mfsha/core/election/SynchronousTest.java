package org.mfsha.core.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.core.election.ScriptedNode.A;
import static org.mfsha.core.election.ScriptedNode.B;
import static org.mfsha.core.election.ScriptedNode.W;

import java.util.ArrayList;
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
import org.mfsha.core.protocol.Message.Accept;
import org.mfsha.core.protocol.Message.Grant;
import org.mfsha.core.protocol.Message.LastGrant;
import org.mfsha.core.protocol.Message.Promise;
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.Pause;
import org.mfsha.core.protocol.ReplicaStatus;
import org.mfsha.core.protocol.SyncStandbys;

/**
 * Tests how synchronous standbys affect the in-sync set and the takeover. Unless stated otherwise, a is the leader, b a
 * standby and w a witness.
 */
final class SynchronousTest {
    private static final SyncStandbys WITH_B = new SyncStandbys(1, Set.of(B), true);
    private static final SyncStandbys ALONE = new SyncStandbys(2, Set.of(), true);

    private final ScriptedNode a = ScriptedNode.servingA();
    private final List<Renew> renewals = new ArrayList<>();

    /** Lets the witness grant the latest request, and report the set with the given serial as stored. */
    private ScriptedNode grant(long storedSerial) {
        long round = renewals.getLast().round();
        a.receive(W, new Grant(1, round, 1, ReplicaStatus.EMPTY, 1, Optional.of(storedSerial)));
        return record();
    }

    private ScriptedNode record() {
        renewals.addAll(a.sent(Renew.class));
        return a;
    }

    private InSyncSet latestSet() {
        record();
        return renewals.getLast().inSync();
    }

    private void startWithStandby() {
        a.requesting(WITH_B);
        assertThat(grant(latestSet().serial()).actions()).contains(new Action.AwaitAcks(1, WITH_B));
        a.runFor(10);
    }

    /** Removes the standby, up to the point at which the smaller set has been sent. */
    private long announceRemoval() {
        startWithStandby();
        a.requesting(ALONE);
        grant(latestSet().serial());
        assertThat(latestSet().nodes()).containsExactly(A);
        assertThat(latestSet().synchronous()).isTrue();
        return latestSet().serial();
    }

    @Test
    void issuesNoSetBeforeFirstRequest() {
        a.runFor(300);
        assertThat(latestSet()).isEqualTo(InSyncSet.UNKNOWN);
    }

    @Test
    void announcesNewStandbyImmediately() {
        a.requesting(WITH_B);
        assertThat(latestSet().hasSynchronousStandby()).isTrue();
        assertThat(latestSet().nodes()).containsExactly(A, B);
        assertThat(a.emitted(Action.AwaitAcks.class)).isFalse();
    }

    @Test
    void releasesRepliesOnlyWhenAnotherVoterHasStoredSmallerSet() {
        long serial = announceRemoval();
        assertThat(a.storing().emitted(Action.AwaitAcks.class)).isFalse();
        assertThat(grant(serial - 1).emitted(Action.AwaitAcks.class)).isFalse();
        assertThat(grant(serial).actions()).contains(new Action.AwaitAcks(1, ALONE));
    }

    @Test
    void leaderCountsItselfOnlyWhenItHasStoredSmallerSet() {
        assertThat(grant(announceRemoval()).emitted(Action.AwaitAcks.class)).isFalse();
        assertThat(a.storing().actions()).contains(new Action.AwaitAcks(1, ALONE));
    }

    @Test
    void voterThatDoesNotReportItsDiskConfirmsOnlyRequestsWithSmallerSet() {
        announceRemoval();
        long round = renewals.getLast().round();
        a.storing().receive(W, new Grant(1, round - 1, 1, ReplicaStatus.EMPTY));
        assertThat(a.emitted(Action.AwaitAcks.class)).isFalse();
        assertThat(a.receive(W, new Grant(1, round, 1, ReplicaStatus.EMPTY)).emitted(Action.AwaitAcks.class))
                .isTrue();
    }

    @Test
    void leaderThatReceivesNothingKeepsStandbyInSetSoThatItCanTakeOver() {
        startWithStandby();
        a.requesting(ALONE).runFor(20_000);
        assertThat(latestSet().nodes()).containsExactly(A, B);
    }

    @Test
    void pauseBeginsOnlyWhenQuorumHasStoredThatLeaderIsAlone() {
        startWithStandby();
        a.on(new Event.PauseRequested(60_000_000_000L, "test"));
        assertThat(latestSet().nodes()).containsExactly(A);
        a.storing().runFor(100);
        grant(latestSet().serial() - 1);
        assertThat(a.view().pause().map(PauseView::phase)).isNotEqualTo(Optional.of(PauseView.Phase.PAUSED));
        grant(latestSet().serial());
        assertThat(a.view().pause().map(PauseView::phase)).contains(PauseView.Phase.PAUSED);

        assertThat(a.runFor(5_000).requesting(ALONE).actions()).contains(new Action.AwaitAcks(1, ALONE));
    }

    @Test
    void standbyRejoinsSetWhenExpiredLeaseCancelsPauseRequest() {
        startWithStandby();
        a.on(new Event.PauseRequested(60_000_000_000L, "test")).runFor(1_000);
        assertThat(latestSet().nodes()).containsExactly(A, B);
    }

    @Test
    void ignoresSyncStandbysOfAnotherEpoch() {
        assertThat(a.on(new Event.SyncStandbysChanged(7, WITH_B)).sent(Renew.class))
                .isEmpty();
    }

    /** The synchronous standby b can acknowledge further entries after its promise, until the old lease expires. */
    @Test
    void nodeOutsideSetTakesOverOnlyAfterReportThatWasRequestedAfterFence() {
        var self = new NodeId("c");
        Lineage one = ScriptedNode.lineage(ScriptedNode.record(1, A, 101));
        var inSync = new InSyncSet(1, 1, Position.NONE, List.of(A, B), true);
        ReplicaStatus status = ScriptedNode.hot(1, 200);
        ScriptedNode c = new ScriptedNode(new Membership(self, List.of(A, B, self), List.of()), new VoterState(1, one))
                .on(new Event.LocalStatusChanged(status))
                .receive(A, new Renew(1, 1, true, ScriptedNode.cold(1, 200), Pause.NONE, inSync));
        c.runUntilSent(B, new Propose(2, true, status)).promisedBy(B, 2, true, 1, 400, one, status);
        var early = new Promise(2, false, new LastGrant(1, 0), one, Optional.empty(), status, inSync);
        var request = new Propose(2, false, status, Optional.of(true));
        assertThat(c.receive(B, early).runUntilSent(B, request).sent(Propose.class))
                .contains(request);

        assertThat(c.receive(B, early).sent(Accept.class)).isEmpty();
        assertThat(c.runFor(1_000).sent(Accept.class)).isEmpty();
        assertThat(c.receive(B, early.inReplyTo(request)).sent(Accept.class)).isNotEmpty();
    }
}
