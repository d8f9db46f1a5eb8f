package org.mfsha.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.SyncStandbys;
import org.mfsha.core.replica.SynchronousStandbys.Mode;
import org.mfsha.core.replica.SynchronousStandbys.Peers;

/** Tests the selection of synchronous standbys on a leader whose next entry initially has version 100. */
final class SynchronousStandbysTest {
    private static final long TIMEOUT = 700;
    private static final long LONG_TIMEOUT = 3_000;
    private static final NodeId B = new NodeId("b");
    private static final NodeId C = new NodeId("c");
    private static final SyncStandbys ALONE = new SyncStandbys(2, Set.of(), true);
    private static final SyncStandbys ONLY_B = new SyncStandbys(2, Set.of(B), true);

    private static SynchronousStandbys synchronousWith(Mode mode, NodeId... standbys) {
        var sync = new SynchronousStandbys(mode, TIMEOUT, LONG_TIMEOUT, 100);
        for (NodeId standby : standbys) {
            sync.onAck(standby, 100, 0);
        }
        sync.onAgreed(sync.update(100, 50, Set.of(B, C)).orElseThrow());
        assertThat(sync.synchronous()).containsExactlyInAnyOrder(standbys);
        return sync;
    }

    /** Returns a leader that has decided to serve alone. */
    private static SynchronousStandbys alone() {
        var sync = new SynchronousStandbys(Mode.ON, TIMEOUT, LONG_TIMEOUT, 100);
        sync.onAgreed(sync.update(100, 0, Set.of(B, C)).orElseThrow());
        return sync;
    }

    private static Peers responsive(NodeId... nodes) {
        return new Peers(Set.of(nodes), Set.of(nodes), Set.of());
    }

    @Test
    void newLeaderWithoutLoadedStandbyReleasesRepliesWithoutWaitingForQuorum() {
        var sync = new SynchronousStandbys(Mode.ON, TIMEOUT, LONG_TIMEOUT, 100);
        sync.onAck(B, 10, 0);
        assertThat(sync.update(200, 0, Set.of(B, C))).contains(new SyncStandbys(1, Set.of(), true));
        assertThat(sync.releaseLimit()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void newLeaderHoldsRepliesUntilLoadedStandbyHasThem() {
        var sync = new SynchronousStandbys(Mode.ON, TIMEOUT, LONG_TIMEOUT, 100);
        sync.setPeers(responsive(B));
        assertThat(sync.update(120, 1_000, Set.of(B, C))).isEmpty();
        assertThat(sync.releaseLimit()).isEqualTo(100);
        sync.onAck(B, 120, 1_010);
        assertThat(sync.update(130, 1_050, Set.of(B, C)).map(SyncStandbys::standbys))
                .contains(Set.of(B));
        assertThat(sync.releaseLimit()).isEqualTo(120);
    }

    @Test
    void newLeaderContinuesAloneIfLoadedStandbyDoesNotConnectInTime() {
        var sync = new SynchronousStandbys(Mode.ON, TIMEOUT, LONG_TIMEOUT, 100);
        sync.setPeers(responsive(B));
        assertThat(sync.update(120, LONG_TIMEOUT, Set.of(B, C)).map(SyncStandbys::standbys))
                .contains(Set.of());
        assertThat(sync.releaseLimit()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void releaseLimitIsLowestVersionAcknowledgedByStandbys() {
        var sync = synchronousWith(Mode.ON, B, C);
        sync.onAck(B, 130, 60);
        sync.onAck(C, 120, 60);
        assertThat(sync.releaseLimit()).isEqualTo(120);
        sync.onAck(C, 110, 61); // A delayed acknowledgement.
        assertThat(sync.releaseLimit()).isEqualTo(120);
    }

    /**
     * A new synchronous standby may briefly lack entries that were acknowledged to clients before the leader started
     * waiting for it.
     */
    @Test
    void announcesStandbyOnlyOnceItHasAllClientAckedEntries() {
        var sync = alone();
        sync.onAck(B, 100, 0);
        assertThat(sync.update(150, 50, Set.of(B, C))).isEmpty();
        assertThat(sync.releaseLimit()).isEqualTo(100);
        sync.onAck(B, 150, 60);
        assertThat(sync.update(170, 100, Set.of(B, C)).map(SyncStandbys::standbys))
                .contains(Set.of(B));
    }

    @Test
    void blocksRepliesFromStandbyTimeoutUntilQuorumKnowsNewSet() {
        var sync = synchronousWith(Mode.ON, B);
        assertThat(sync.update(120, 100, Set.of(B, C))).isEmpty();
        assertThat(sync.update(130, 100 + TIMEOUT, Set.of(B, C))).contains(ALONE);
        sync.onAck(B, 130, 101 + TIMEOUT);
        assertThat(sync.releaseLimit()).isEqualTo(100);
        assertThat(sync.update(130, 150 + TIMEOUT, Set.of(B, C)).map(SyncStandbys::standbys))
                .contains(Set.of());
        sync.onAgreed(ALONE);
        assertThat(sync.releaseLimit()).isEqualTo(Long.MAX_VALUE);
        assertThat(sync.synchronous()).isEmpty();
    }

    /**
     * Runs a busy leader for a time, and returns for how long it has held replies and for how long it had no standby.
     */
    private static long[] run(SynchronousStandbys sync, long from, long duration, boolean standbyWorks) {
        long[] heldAndUnprotected = new long[2];
        for (long now = from; now < from + duration; now += 50) {
            long end = 100 + now;
            sync.update(end, now, Set.of(B)).ifPresent(sync::onAgreed);
            if (standbyWorks) {
                sync.onAck(B, end, now);
            }
            heldAndUnprotected[0] += sync.releaseLimit() < end ? 50 : 0;
            heldAndUnprotected[1] += sync.synchronous().isEmpty() ? 50 : 0;
        }
        return heldAndUnprotected;
    }

    @Test
    void silentStandbyDelaysClientsForTheTimeoutEachTimeAndIsBackWithinHalfASecond() {
        var sync = synchronousWith(Mode.ON, B);
        for (long now = 100; now < 20_000; now += 4_000) {
            assertThat(run(sync, now, 1_000, false)[0]).isBetween(TIMEOUT - 50, TIMEOUT + 50);
            assertThat(sync.removalCause()).startsWith("b has not acknowledged");
            assertThat(run(sync, now + 1_000, 3_000, true)[1]).isBetween(300L, 500L);
        }
    }

    @Test
    void lastStandbyWhoseAgentRespondsIsRemovedOnlyAfterSeconds() {
        var sync = synchronousWith(Mode.ON, B);
        sync.setPeers(responsive(B));
        assertThat(run(sync, 100, 2_000, false)[1] + run(sync, 2_100, 1_000, true)[1])
                .isZero();
        assertThat(run(sync, 3_100, 5_000, false)[0]).isBetween(LONG_TIMEOUT - 50, LONG_TIMEOUT + 50);
    }

    @Test
    void lateStandbyIsRemovedAfterTimeoutIfAnotherKeepsUp() {
        var sync = synchronousWith(Mode.ON, B, C);
        sync.setPeers(responsive(B, C));
        assertThat(sync.update(120, 100, Set.of(B, C))).isEmpty();
        sync.onAck(B, 120, 110);
        assertThat(sync.update(120, 100 + TIMEOUT, Set.of(B, C))).contains(ONLY_B);
    }

    @Test
    void keepsClientAckedVersionWhenStandbyDisconnects() {
        var sync = synchronousWith(Mode.ON, B);
        sync.onAck(B, 130, 60);
        sync.onDisconnected(B);
        assertThat(sync.releaseLimit()).isEqualTo(130);
        assertThat(sync.update(140, 100, Set.of(B, C))).contains(ALONE);
    }

    /**
     * Node b lacks entries that were acknowledged while there was no synchronous standby, and still lacks them when c
     * disconnects.
     */
    @Test
    void doesNotAnnounceLaggingStandbyWhenAnotherDisconnects() {
        var sync = alone();
        sync.onAck(B, 100, 0);
        sync.onAck(C, 100, 0);
        assertThat(sync.update(150, 50, Set.of(B, C))).isEmpty();
        sync.onDisconnected(C);
        assertThat(sync.update(150, 60, Set.of(B, C)).map(SyncStandbys::standbys))
                .isNotEqualTo(Optional.of(Set.of(B)));
    }

    @Test
    void ignoresAgreementOnOutdatedStandbySet() {
        var sync = synchronousWith(Mode.ON, B, C);
        sync.onDisconnected(C);
        assertThat(sync.update(100, 100, Set.of(B, C)).map(SyncStandbys::standbys))
                .contains(Set.of(B));
        sync.onAgreed(new SyncStandbys(1, Set.of(B), true));
        assertThat(sync.synchronous()).isEmpty();
        assertThat(sync.releaseLimit()).isEqualTo(100);
        sync.onAgreed(ONLY_B);
        assertThat(sync.synchronous()).containsExactly(B);
    }

    @Test
    void strictModeBlocksRepliesUntilStandbyReturns() {
        var sync = new SynchronousStandbys(Mode.STRICT, TIMEOUT, LONG_TIMEOUT, 100);
        assertThat(sync.releaseLimit()).isEqualTo(100);
        sync = synchronousWith(Mode.STRICT, B);
        sync.onDisconnected(B);
        assertThat(sync.update(120, 10 * TIMEOUT, Set.of(B, C))).isEmpty();
        assertThat(sync.releaseLimit()).isLessThanOrEqualTo(100);
        sync.onAck(B, 120, 10 * TIMEOUT);
        assertThat(sync.releaseLimit()).isEqualTo(120);
    }

    @Test
    void strictModeContinuesWithRemainingStandby() {
        var sync = synchronousWith(Mode.STRICT, B, C);
        sync.onDisconnected(C);
        assertThat(sync.update(100, 100, Set.of(B, C)).map(SyncStandbys::standbys))
                .contains(Set.of(B));
        sync.onAgreed(ONLY_B);
        sync.onAck(B, 130, 101);
        assertThat(sync.releaseLimit()).isEqualTo(130);
    }

    @Test
    void stopsWaitingForNodeRemovedFromCluster() {
        var sync = synchronousWith(Mode.STRICT, B);
        assertThat(sync.update(100, 100, Set.of(C)).map(SyncStandbys::standbys)).contains(Set.of());
    }

    @Test
    void switchingOffReleasesAllRepliesOnceQuorumKnows() {
        var sync = synchronousWith(Mode.ON, B);
        sync.setMode(Mode.OFF, 100);
        assertThat(sync.isDisabled()).isFalse();
        assertThat(sync.update(120, 100, Set.of(B, C)).map(SyncStandbys::standbys))
                .contains(Set.of());
        sync.onAgreed(new SyncStandbys(2, Set.of(), false));
        assertThat(sync.isDisabled()).isTrue();
        assertThat(sync.releaseLimit()).isEqualTo(Long.MAX_VALUE);
    }
}
