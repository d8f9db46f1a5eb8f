package org.mfsha.agent.monitoring.readiness;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.agent.cluster.ClockRules;
import org.mfsha.core.NodeId;
import org.mfsha.core.replica.ClockOffsets;

final class ReadinessRulesTest {
    private static final Duration ELECTION_TIMEOUT = Duration.ofMillis(500);
    private static final Duration MAX_CLOCK_OFFSET = Duration.ofSeconds(30);

    @Test
    void diskIsSlowIfTwoVotesExceedTheElectionTimeout() {
        assertThat(ReadinessRules.slowDisk("w1", Duration.ofMillis(250), ELECTION_TIMEOUT))
                .isEmpty();
        assertThat(ReadinessRules.slowDisk("w1", Duration.ofMillis(251), ELECTION_TIMEOUT))
                .isPresent();
    }

    @Test
    void smallClockOffsetDegradesAndLargeOneBlocks() {
        assertThat(ClockRules.degradation("m2", offset(-2))).isEmpty();
        assertThat(ClockRules.degradation("m2", offset(-3))).isPresent();
        assertThat(ClockRules.danger(offset(30), MAX_CLOCK_OFFSET)).isEmpty();
        assertThat(ClockRules.danger(offset(86_400), MAX_CLOCK_OFFSET).orElseThrow())
                .contains("86400 s ahead of that of m1", "trash");
        assertThat(ClockRules.danger(offset(-40), MAX_CLOCK_OFFSET).orElseThrow())
                .contains("40 s behind", "locked");
    }

    private static ClockOffsets offset(long seconds) {
        return new ClockOffsets(Map.of(new NodeId("m1"), seconds * 1_000), Optional.empty());
    }

    @ParameterizedTest
    @CsvSource({
        "true, true, false, true, 3",
        "false, true, false, true, 3",
        "true, false, false, true, 45",
        "true, false, true, true, 3",
        "false, false, true, true, 100",
        "true, false, false, false, 10"
    })
    void leaderIsUnreachableAfterRepeatedFailures(
            boolean onLink, boolean reachedBefore, boolean duringOutage, boolean routed, int expectedSeconds) {
        var reachability = new LeaderReachability(duringOutage, routed);
        var endpoint = new InetSocketAddress("10.0.0.100", 9421);
        assertThat(reachability.record(endpoint, onLink, reachedBefore, 0)).isFalse();
        int seconds = 0;

        while (seconds < 100 && !reachability.record(endpoint, onLink, false, seconds * 1_000_000_000L)) {
            seconds++;
        }

        assertThat(seconds).isEqualTo(expectedSeconds);
        assertThat(reachability.record(endpoint, onLink, true, seconds * 1_000_000_000L))
                .isFalse();
    }
}
