package org.mfsha.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.mfsha.core.NodeId;
import org.mfsha.core.replica.SynchronousStandbys.Awaited;
import org.mfsha.core.replica.SynchronousStandbys.Mode;

/** Tests the selection of synchronous standbys on a leader whose next entry initially has version 100. */
final class SynchronousStandbysTest {
    private static final long TIMEOUT = 700;
    private static final NodeId B = new NodeId("b");
    private static final NodeId C = new NodeId("c");

    private static SynchronousStandbys synchronousWith(Mode mode, NodeId... standbys) {
        var sync = new SynchronousStandbys(mode, TIMEOUT, 100);
        for (NodeId standby : standbys) {
            sync.onAck(standby, 100, 0);
        }
        assertThat(sync.update(100, 50, Set.of(B, C))).contains(new Awaited(Set.of(standbys), 100));
        sync.onAgreed(Set.of(standbys));
        assertThat(sync.synchronous()).containsExactlyInAnyOrder(standbys);
        return sync;
    }

    @Test
    void releasesAllRepliesWhileNoStandbyKeepsUp() {
        var sync = new SynchronousStandbys(Mode.ON, TIMEOUT, 100);
        assertThat(sync.releaseLimit()).isEqualTo(Long.MAX_VALUE);
        sync.onAck(B, 10, 0);
        assertThat(sync.update(200, 50, Set.of(B, C))).isEmpty();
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
        var sync = new SynchronousStandbys(Mode.ON, TIMEOUT, 100);
        sync.onAck(B, 100, 0);
        assertThat(sync.update(150, 50, Set.of(B, C))).isEmpty();
        assertThat(sync.releaseLimit()).isEqualTo(100);
        sync.onAck(B, 150, 60);
        assertThat(sync.update(170, 100, Set.of(B, C)).map(Awaited::standbys)).contains(Set.of(B));
    }

    @Test
    void blocksRepliesFromStandbyTimeoutUntilQuorumKnowsNewSet() {
        var sync = synchronousWith(Mode.ON, B);
        assertThat(sync.update(120, 100, Set.of(B, C))).isEmpty();
        assertThat(sync.update(130, 100 + TIMEOUT, Set.of(B, C))).contains(new Awaited(Set.of(), 100));
        sync.onAck(B, 130, 101 + TIMEOUT);
        assertThat(sync.releaseLimit()).isEqualTo(100);
        assertThat(sync.update(130, 150 + TIMEOUT, Set.of(B, C)).map(Awaited::standbys))
                .contains(Set.of());
        sync.onAgreed(Set.of());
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
            sync.update(end, now, Set.of(B)).ifPresent(awaited -> sync.onAgreed(awaited.standbys()));
            if (standbyWorks) {
                sync.onAck(B, end, now);
            }
            heldAndUnprotected[0] += sync.releaseLimit() < end ? 50 : 0;
            heldAndUnprotected[1] += sync.synchronous().isEmpty() ? 50 : 0;
        }
        return heldAndUnprotected;
    }

    @Test
    void standbyThatKeepsFailingIsBackWithinTwoSecondsButDelaysClientsLessAndLess() {
        var sync = synchronousWith(Mode.ON, B);
        long now = 100;
        for (long timeout : new long[] {700, 350, 175, 175, 175, 175}) {
            assertThat(run(sync, now, 1_000, false)[0]).isBetween(timeout - 50, timeout + 50);
            assertThat(sync.removalCause()).startsWith("b has not acknowledged");
            assertThat(run(sync, now + 1_000, 3_000, true)[1]).isBetween(1_000L, 1_500L);
            now += 4_000;
        }

        run(sync, now, 100 * TIMEOUT, true);
        assertThat(run(sync, now + 100 * TIMEOUT, 1_000, false)[0]).isGreaterThanOrEqualTo(TIMEOUT - 50);
    }

    @Test
    void standbyThatFailsMoreOftenThanItsProbationLastsDelaysNoClient() {
        var sync = synchronousWith(Mode.ON, B);
        run(sync, 100, 1_000, false);
        for (long now = 1_100; now < 20_000; now += 1_200) {
            assertThat(run(sync, now, 200, true)[0] + run(sync, now + 200, 1_000, false)[0])
                    .isZero();
        }
    }

    @Test
    void shortDelaysDoNotProlongTheShorterTimeout() {
        var sync = synchronousWith(Mode.ON, B);
        run(sync, 100, 1_000, false);
        long now = 1_100;
        for (; now < 110 * TIMEOUT; now += 2_500) {
            run(sync, now, 2_000, true);
            run(sync, now + 2_000, 500, false);
        }

        run(sync, now, 2_000, true);
        assertThat(run(sync, now + 2_000, 500, false)[1]).isZero();
    }

    @Test
    void keepsClientAckedVersionWhenStandbyDisconnects() {
        var sync = synchronousWith(Mode.ON, B);
        sync.onAck(B, 130, 60);
        sync.onDisconnected(B);
        assertThat(sync.releaseLimit()).isEqualTo(130);
        assertThat(sync.update(140, 100, Set.of(B, C))).contains(new Awaited(Set.of(), 130));
    }

    /**
     * Node b lacks entries that were acknowledged while there was no synchronous standby, and still lacks them when c
     * disconnects.
     */
    @Test
    void doesNotAnnounceLaggingStandbyWhenAnotherDisconnects() {
        var sync = new SynchronousStandbys(Mode.ON, TIMEOUT, 100);
        sync.onAck(B, 100, 0);
        sync.onAck(C, 100, 0);
        assertThat(sync.update(150, 50, Set.of(B, C))).isEmpty();
        sync.onDisconnected(C);
        assertThat(sync.update(150, 60, Set.of(B, C)).map(Awaited::standbys)).isNotEqualTo(Optional.of(Set.of(B)));
    }

    @Test
    void ignoresAgreementOnOutdatedStandbySet() {
        var sync = synchronousWith(Mode.ON, B, C);
        sync.onDisconnected(C);
        assertThat(sync.update(100, 100, Set.of(B, C)).map(Awaited::standbys)).contains(Set.of(B));
        sync.onAgreed(Set.of(B, C));
        assertThat(sync.synchronous()).isEmpty();
        assertThat(sync.releaseLimit()).isEqualTo(100);
        sync.onAgreed(Set.of(B));
        assertThat(sync.synchronous()).containsExactly(B);
    }

    @Test
    void strictModeBlocksRepliesUntilStandbyReturns() {
        var sync = new SynchronousStandbys(Mode.STRICT, TIMEOUT, 100);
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
        assertThat(sync.update(100, 100, Set.of(B, C)).map(Awaited::standbys)).contains(Set.of(B));
        sync.onAgreed(Set.of(B));
        sync.onAck(B, 130, 101);
        assertThat(sync.releaseLimit()).isEqualTo(130);
    }

    @Test
    void stopsWaitingForNodeRemovedFromCluster() {
        var sync = synchronousWith(Mode.STRICT, B);
        assertThat(sync.update(100, 100, Set.of(C)).map(Awaited::standbys)).contains(Set.of());
    }

    @Test
    void switchingOffReleasesAllRepliesOnceQuorumKnows() {
        var sync = synchronousWith(Mode.ON, B);
        sync.setMode(Mode.OFF, 100);
        assertThat(sync.isDisabled()).isFalse();
        assertThat(sync.update(120, 100, Set.of(B, C)).map(Awaited::standbys)).contains(Set.of());
        sync.onAgreed(Set.of());
        assertThat(sync.isDisabled()).isTrue();
        assertThat(sync.releaseLimit()).isEqualTo(Long.MAX_VALUE);
    }
}
