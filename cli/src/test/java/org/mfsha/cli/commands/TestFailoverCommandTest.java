package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.cli.probe.WriteProbe;

/** Tests the results that a working cluster does not produce. {@code TestFailoverLabTest} runs the command. */
final class TestFailoverCommandTest {
    @ParameterizedTest
    @CsvSource({"m2, 1, missing or damaged", "m1, 0, m1 is the leader again"})
    void failsIfAFileIsLostOrNoStandbyHasTakenOver(String leader, int lost, String reason) {
        var result = new WriteProbe.Result(40, lost, Duration.ZERO);

        assertThatThrownBy(() -> TestFailoverCommand.requirePassed("m1", leader, result))
                .hasMessageContaining(reason);
    }
}
