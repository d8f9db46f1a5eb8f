package org.mfsha.agent.leader.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.leader.health.ProtectionWatch.Failure;
import org.mfsha.node.status.ProblemId;

final class ProtectionWatchTest {
    private final List<String> requests = new ArrayList<>();
    private Optional<Failure> failure = Optional.of(new Failure("it fails", true));
    private long now;

    private final ProtectionWatch watch = new ProtectionWatch(
            () -> failure,
            (_, description) -> {
                requests.add(description);
                return Optional.of("no hot standby is available");
            },
            () -> now);

    private void runAfter(Duration time) {
        now += time.toNanos();
        var _ = watch.runRound();
    }

    @Test
    void requestsSwitchoverAndReportsWaitingClientsUntilALastingFailureEnds() {
        runAfter(Duration.ZERO);
        runAfter(ProtectionWatch.GRACE.minusNanos(1));
        assertThat(requests).isEmpty();

        runAfter(Duration.ofNanos(1));

        assertThat(requests).containsExactly("it fails");
        assertThat(watch.problems().getFirst().id()).isEqualTo(ProblemId.CLIENTS_BLOCKED);
        assertThat(watch.problems().getFirst().message()).contains("it fails", "no hot standby");
        failure = Optional.empty();
        runAfter(Duration.ZERO);
        assertThat(watch.problems()).isEmpty();
    }

    @Test
    void shortFailuresDoNotAddUp() {
        Optional<Failure> failing = failure;
        for (int i = 0; i < 10; i++) {
            failure = i % 2 == 0 ? failing : Optional.empty();
            runAfter(ProtectionWatch.GRACE);
        }

        assertThat(requests).isEmpty();
    }

    @Test
    void reportsNoOutageIfNoClientWaits() {
        failure = Optional.of(new Failure("it fails", false));
        runAfter(Duration.ZERO);
        runAfter(ProtectionWatch.GRACE);

        assertThat(requests).hasSize(1);
        assertThat(watch.problems()).isEmpty();
    }
}
