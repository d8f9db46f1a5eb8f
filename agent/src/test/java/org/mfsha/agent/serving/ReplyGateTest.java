package org.mfsha.agent.serving;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.mfsha.core.replica.SynchronousStandbys.Mode;

final class ReplyGateTest {
    private static final Optional<String> ERROR = Optional.of("disk full");

    @Test
    void strictModeHoldsRepliesForAsLongAsTheErrorLasts() {
        var gate = new ReplyGate(Mode.STRICT);
        assertThat(gate.onChecked(ERROR)).isTrue();
        assertThat(gate.onChecked(ERROR)).isFalse();
        assertThat(gate.isClosed()).isTrue();
        assertThat(gate.problem(Duration.ZERO).orElseThrow()).contains("disk full");

        gate.onChecked(Optional.empty());
        assertThat(gate.isClosed()).isFalse();
    }

    @Test
    void defaultModeReleasesRepliesAndRemembersTheErrorUntilStrictModeChecksAgain() {
        var gate = new ReplyGate(Mode.ON);
        assertThat(gate.onChecked(ERROR)).isTrue();
        gate.onChecked(Optional.empty());
        assertThat(gate.isClosed()).isFalse();
        assertThat(gate.failure()).isEqualTo(ERROR);

        gate.setMode(Mode.STRICT);
        assertThat(gate.isClosed()).isTrue();
    }

    @Test
    void leavingStrictModeReportsAPersistentErrorAgain() {
        var gate = new ReplyGate(Mode.STRICT);
        gate.onChecked(ERROR);
        gate.setMode(Mode.ON);

        assertThat(gate.isClosed()).isFalse();
        assertThat(gate.onChecked(ERROR)).isTrue();
    }

    @Test
    void reportsOnlyALongWaitForAStandby() {
        var gate = new ReplyGate(Mode.STRICT);

        assertThat(gate.problem(Duration.ofSeconds(3))).isEmpty();
        assertThat(gate.problem(Duration.ofSeconds(4))).isPresent();
    }
}
