package org.mfsha.agent.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.core.history.Position;

final class StandbyReadinessTest {
    private final StandbyReadiness readiness = new StandbyReadiness(Optional::empty, Optional::empty);

    private boolean hasCaughtUp(long local, long leader) {
        return readiness.hasCaughtUp(new Position(1, local), new Position(1, leader));
    }

    @Test
    void standbyIsCaughtUpOnceItReachesPreviousLeaderPosition() {
        assertThat(hasCaughtUp(100, 2000)).isFalse();
        assertThat(hasCaughtUp(1900, 3000)).isFalse();
        assertThat(hasCaughtUp(3500, 4000)).isTrue();
    }

    @Test
    void standbyAtLeaderPositionIsCaughtUpImmediately() {
        assertThat(hasCaughtUp(100, 100)).isTrue();
    }

    /** A hung mfsmaster may have passed an entry to its local agent but to no other node. */
    @Test
    void laggingStandbyIsReadyImmediatelyWhenLeaderIsLost() {
        var lagging = new StandbyReadiness(() -> Optional.of(new Position(1, 100)), Optional::empty);
        lagging.onNewLeader();
        assertThat(lagging.isReady()).isFalse();

        lagging.onLeaderLost();

        assertThat(lagging.isReady()).isTrue();
    }
}
