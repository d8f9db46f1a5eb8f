package org.mfsha.agent.leader.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class HangDetectorTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    @Test
    void masterWithoutProgressIsHungAfterTimeout() {
        var detector = new HangDetector(() -> TIMEOUT, 0, 0);
        detector.recordReply(seconds(10));
        detector.recordCpuTime(Duration.ofNanos(seconds(10)), seconds(10));

        assertThat(detector.isHung(seconds(12))).isFalse();
        assertThat(detector.isHung(seconds(13))).isTrue();
    }

    @Test
    void busyMasterIsHungOnlyAfterTenMinutes() {
        var detector = new HangDetector(() -> TIMEOUT, 0, 0);
        for (int second = 1; second < 600; second++) {
            detector.recordCpuTime(Duration.ofNanos(seconds(second)), seconds(second));
            assertThat(detector.isHung(seconds(second))).isFalse();
            assertThat(detector.isReplyOverdue(seconds(second))).isEqualTo(second >= 3);
        }
        detector.recordCpuTime(Duration.ofNanos(seconds(600)), seconds(600));
        assertThat(detector.isHung(seconds(600)))
                .as("a busy master is eventually considered hung")
                .isTrue();
    }

    @Test
    void timeoutBacksOffAfterConsecutiveFailuresAndDecaysWithUptime() {
        assertThat(secondsUntilHung(1, 0)).isEqualTo(3);
        assertThat(secondsUntilHung(2, 0)).isEqualTo(6);
        assertThat(secondsUntilHung(4, 0)).isEqualTo(24);
        assertThat(secondsUntilHung(100, 0)).as("maximum timeout").isEqualTo(192);
        assertThat(secondsUntilHung(4, 3 * 3600)).as("after three hours").isEqualTo(3);
    }

    /**
     * Returns the number of seconds without progress after which an mfsmaster with the given uptime is considered hung.
     */
    private static long secondsUntilHung(int failures, long uptimeSeconds) {
        var detector = new HangDetector(() -> TIMEOUT, failures, 0);
        detector.recordReply(seconds(uptimeSeconds));
        detector.recordCpuTime(Duration.ofNanos(seconds(uptimeSeconds)), seconds(uptimeSeconds));
        long second = 0;
        while (!detector.isHung(seconds(uptimeSeconds + second))) {
            second++;
        }
        return second;
    }

    private static long seconds(long seconds) {
        return TimeUnit.SECONDS.toNanos(seconds);
    }
}
