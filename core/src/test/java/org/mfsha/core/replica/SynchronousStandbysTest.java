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

    /** Without a backoff, clients would wait for the full timeout each time. */
    @Test
    void excludesRepeatedlyLateStandbyWithExponentialBackoff() {
        var sync = synchronousWith(Mode.ON, B);
        long now = 100;
        long end = 100;
        for (long backoff : new long[] {4, 8, 16}) {
            end += 100; // The leader appends entries that the standby does not acknowledge.
            sync.update(end, now, Set.of(B));
            now += TIMEOUT;
            assertThat(sync.update(end, now, Set.of(B)).map(Awaited::standbys)).contains(Set.of());
            sync.onAgreed(Set.of());
            sync.onAck(B, end, now);
            now += backoff * TIMEOUT;
            sync.update(end, now - 1, Set.of(B));
            assertThat(sync.awaited()).isEmpty();
            sync.update(end, now, Set.of(B));
            assertThat(sync.awaited()).containsExactly(B);
            sync.onAgreed(Set.of(B));
        }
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
