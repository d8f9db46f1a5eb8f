package org.mfsha.core.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.core.election.ScriptedNode.A;
import static org.mfsha.core.election.ScriptedNode.B;
import static org.mfsha.core.election.ScriptedNode.W;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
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
import org.mfsha.core.protocol.Message.Propose;
import org.mfsha.core.protocol.Message.Renew;
import org.mfsha.core.protocol.Pause;
import org.mfsha.core.protocol.ReplicaStatus;

/**
 * Tests how synchronous standbys affect the in-sync set and the takeover. Unless stated otherwise, a is the leader, b a
 * standby and w a witness.
 */
final class SynchronousTest {
    private final ScriptedNode a = ScriptedNode.servingA();

    private Renew latestRenew() {
        return a.sent(Renew.class).getLast();
    }

    @Test
    void announcesSyncStandbyImmediatelyAndConfirmsAfterQuorumGrant() {
        a.on(new Event.SyncStandbysChanged(1, Set.of(B), 0));
        InSyncSet inSync = latestRenew().inSync();
        assertThat(inSync.synchronous()).isTrue();
        assertThat(inSync.nodes()).isEqualTo(List.of(A, B));
        assertThat(a.emitted(Action.AwaitAcks.class)).isFalse();

        a.receive(W, new Grant(1, latestRenew().round(), 1, ReplicaStatus.EMPTY));
        assertThat(a.emitted(Action.AwaitAcks.class)).isTrue();
    }

    @Test
    void grantForEarlierRoundDoesNotConfirmNewInSyncSet() {
        a.runFor(ScriptedNode.TIMING.renewNanos() / 1_000_000);
        long before = latestRenew().round();
        a.on(new Event.SyncStandbysChanged(1, Set.of(), 0));
        long after = latestRenew().round();
        assertThat(latestRenew().inSync().synchronous()).isFalse();
        assertThat(a.receive(W, new Grant(1, before, 1, ReplicaStatus.EMPTY)).emitted(Action.AwaitAcks.class))
                .isFalse();
        assertThat(a.receive(W, new Grant(1, after, 1, ReplicaStatus.EMPTY)).emitted(Action.AwaitAcks.class))
                .isTrue();
    }

    @Test
    void ignoresSyncStandbysOfAnotherEpoch() {
        assertThat(a.on(new Event.SyncStandbysChanged(7, Set.of(B), 0)).sent(Renew.class))
                .isEmpty();
    }

    /**
     * The leader may have acknowledged entries that an asynchronous standby lacks, because the synchronous standby had
     * them.
     */
    @Test
    void standbyWithoutAllAckedEntriesIsNotInSyncAfterSyncStandbyIsLost() {
        assertThat(inSyncAfterSyncStandbyIsLost(121)).containsExactly(A);
        assertThat(inSyncAfterSyncStandbyIsLost(120)).containsExactly(A, B);
    }

    /**
     * Returns the in-sync set after the synchronous standby c is lost. The asynchronous standby b has all entries
     * before version 120.
     */
    private static List<NodeId> inSyncAfterSyncStandbyIsLost(long clientAckedBefore) {
        ScriptedNode a = ScriptedNode.servingA();
        a.on(new Event.SyncStandbysChanged(1, Set.of(new NodeId("c")), 101));
        a.receive(B, new Grant(1, a.sent(Renew.class).getLast().round(), 1, ScriptedNode.hot(1, 120)));
        a.on(new Event.SyncStandbysChanged(1, Set.of(), clientAckedBefore));
        return a.sent(Renew.class).getLast().inSync().nodes();
    }

    /**
     * The leader a has restarted. The synchronous standby b has promised, may have received more entries since, and has
     * then failed.
     */
    @Test
    void doesNotTakeOverWhileOnlyReachableInSyncNodeIsStillLoading() {
        var self = new NodeId("c");
        Lineage one = ScriptedNode.lineage(ScriptedNode.record(1, A, 101));
        var inSync = new InSyncSet(1, 1, Position.NONE, List.of(A, B), true);
        ScriptedNode c = new ScriptedNode(new Membership(self, List.of(A, B, self), List.of()), new VoterState(1, one))
                .on(new Event.LocalStatusChanged(ScriptedNode.hot(1, 200)))
                .receive(A, new Renew(1, 1, true, ScriptedNode.cold(1, 200), Pause.NONE, inSync));
        c.runUntilSent(B, new Propose(2, true, ScriptedNode.hot(1, 200)));
        c.promisedBy(B, 2, true, 1, 400, one, ScriptedNode.hot(1, 200));
        c.promisedBy(B, 2, false, 1, 400, one, ScriptedNode.hot(1, 200));
        c.promisedBy(A, 2, false, 1, 400, one, ReplicaStatus.EMPTY);
        c.runUntilSent(B, new Propose(2, false, ScriptedNode.hot(1, 200)));
        c.promisedBy(A, 2, false, 1, 600, one, ReplicaStatus.EMPTY);
        assertThat(c.runFor(1_000).sent(Accept.class)).isEmpty();
        assertThat(c.view().ineligible())
                .hasValueSatisfying(ineligible -> assertThat(ineligible.reason())
                        .contains("only a, b are known to have all entries acknowledged to clients"));

        // The operator's confirmation can arrive at any stage of a later campaign.
        var verdict = c.view().ineligible();
        long epoch = Stream.generate(() -> c.runFor(1).sent(Propose.class))
                .limit(10_000)
                .flatMap(List::stream)
                .filter(Propose::preVote)
                .findFirst()
                .orElseThrow()
                .epoch();
        c.promisedBy(B, epoch, true, 1, 5_000, one, ScriptedNode.hot(1, 200));
        assertThat(c.sent(Propose.class)).contains(new Propose(epoch, false, ScriptedNode.hot(1, 200)));
        assertThat(c.view().ineligible()).isEqualTo(verdict);
    }
}
