package org.mfsha.core.replica;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.mfsha.core.NodeId;
import org.mfsha.core.replica.SynchronousStandbys.Mode;

/** Tests a leader that writes one entry in each millisecond, and whose standbys acknowledge it after fixed delays. */
final class SlowStandbysTest {
    private static final long MILLI = 1_000_000;
    private static final long STEP = 50 * MILLI;
    private static final long DETECTION = SlowStandbys.WINDOW + 2 * STEP;
    private static final NodeId B = new NodeId("b");
    private static final NodeId C = new NodeId("c");

    private final SynchronousStandbys sync = new SynchronousStandbys(Mode.ON, 700 * MILLI, 3_000 * MILLI, 0);
    private long now;

    SlowStandbysTest() {
        sync.setPeers(new SynchronousStandbys.Peers(Set.of(), Set.of(), Set.of(B, C)));
    }

    private void run(long duration, Map<NodeId, Integer> delayMillis) {
        for (long end = now + duration; now < end; ) {
            now += STEP;
            delayMillis.forEach((standby, delay) -> sync.onAck(standby, now / MILLI - delay, now));
            sync.update(now / MILLI, now, Set.of(B, C)).ifPresent(sync::onAgreed);
        }
    }

    @Test
    void reportsTheOnlyStandbyAndKeepsWaitingForIt() {
        run(DETECTION, Map.of(B, 20));
        assertThat(sync.slownessNanos(B).orElseThrow()).isBetween(19 * MILLI, 21 * MILLI);
        assertThat(sync.synchronous()).containsExactly(B);
        run(DETECTION, Map.of(B, 1));
        assertThat(sync.slownessNanos(B)).isEmpty();
    }

    @Test
    void leavesASlowStandbyOutUntilItHasBeenFastForAMinute() {
        run(DETECTION, Map.of(B, 20, C, 1));
        assertThat(sync.synchronous()).containsExactly(C);
        assertThat(sync.removalCause()).isEqualTo("b is much slower than another standby");
        run(SlowStandbys.EXCLUSION - DETECTION, Map.of(B, 1, C, 1));
        assertThat(sync.synchronous()).containsExactly(C);
        run(2 * DETECTION, Map.of(B, 1, C, 1));
        assertThat(sync.synchronous()).containsExactlyInAnyOrder(B, C);
    }

    @ParameterizedTest
    @EnumSource(names = {"ON", "STRICT"})
    void waitsForTheSlowStandbyAgainWhenTheFastOneFails(Mode mode) {
        sync.setMode(mode, 0);
        run(DETECTION, Map.of(B, 20, C, 1));
        sync.onDisconnected(C);
        run(3 * STEP, Map.of(B, 20));
        assertThat(sync.synchronous()).containsExactly(B);
    }

    @Test
    void keepsStandbysOfSimilarSpeed() {
        run(DETECTION, Map.of(B, 8, C, 4));
        assertThat(sync.synchronous()).containsExactlyInAnyOrder(B, C);
    }

    @Test
    void ignoresASingleStall() {
        run(10 * STEP, Map.of(B, 0, C, 0));
        run(12 * STEP, Map.of(C, 0));
        run(SlowStandbys.WINDOW, Map.of(B, 0, C, 0));
        assertThat(sync.slownessNanos(B)).isEmpty();
    }

    @Test
    void keepsTheSlowStandbyWhileTheFastOneCannotTakeOver() {
        sync.setPeers(new SynchronousStandbys.Peers(Set.of(), Set.of(), Set.of(B)));
        run(DETECTION, Map.of(B, 20, C, 1));
        assertThat(sync.synchronous()).containsExactlyInAnyOrder(B, C);
    }
}
