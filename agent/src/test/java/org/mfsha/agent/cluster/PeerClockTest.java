package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class PeerClockTest {
    private static final long WALL = 1_000_000_000;

    private final PeerClock clock = new PeerClock(WALL, 0);

    @Test
    void ignoresHeartbeatsThatWereQueuedWhileThisProcessWasSuspended() {
        for (long sent = 500; sent < 20_000; sent += 500) {
            clock.sample(WALL + sent, 60_000);
        }

        assertThat(clock.wallAt(60_000)).isEqualTo(WALL + 60_000);
    }

    @Test
    void followsAClockThatIsSetForwardImmediately() {
        clock.sample(WALL + 90_000, 500);

        assertThat(clock.wallAt(500)).isEqualTo(WALL + 90_000);
    }

    @Test
    void followsAClockThatIsSetBackAfterSomeSeconds() {
        for (long now = 500; now <= 3_000; now += 500) {
            clock.sample(WALL + now - 90_000, now);
        }

        assertThat(clock.wallAt(3_000)).isEqualTo(WALL - 87_000);
    }
}
