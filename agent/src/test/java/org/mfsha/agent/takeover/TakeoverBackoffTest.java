package org.mfsha.agent.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class TakeoverBackoffTest {
    private final TakeoverBackoff backoff = new TakeoverBackoff();

    @Test
    void nodeIsEligibleWithoutFailures() {
        assertThat(backoff.blocker()).isEmpty();
    }

    @Test
    void nodeIsIneligibleAfterFailureAndReportsReason() {
        backoff.recordFailure("port in use");

        assertThat(backoff.blocker().orElseThrow()).contains("port in use");
    }

    @Test
    void backoffGrowsWithEachFailureUpToMaximum() {
        Duration first = backoff.recordFailure("x");
        Duration second = backoff.recordFailure("x");
        Duration last = second;
        for (int i = 0; i < 20; i++) {
            last = backoff.recordFailure("x");
        }

        assertThat(second).isGreaterThan(first);
        assertThat(last).isEqualTo(Duration.ofMinutes(1));
    }

    @Test
    void successResetsBackoff() {
        Duration first = backoff.recordFailure("x");
        backoff.recordFailure("x");
        backoff.recordSuccess();

        assertThat(backoff.blocker()).isEmpty();
        assertThat(backoff.recordFailure("x")).isEqualTo(first);
    }
}
