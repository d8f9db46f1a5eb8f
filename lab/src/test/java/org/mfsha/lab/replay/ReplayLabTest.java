package org.mfsha.lab.replay;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.RequiresLab;
import picocli.CommandLine;

/** Runs one short round of {@code make replay} in each mode. */
@RequiresLab
@Timeout(180)
final class ReplayLabTest {
    @Test
    void standbyReplaysRandomOperationsAndTakesOverWithTheSameState() {
        Path output = Path.of(System.getProperty("mfsha.root"), "build", "replay-test");

        int status = new CommandLine(new Replay())
                .execute("--seed", "1", "--operations", "1500", "--output", output.toString());

        assertThat(status).as("see %s", output.resolve("summary.json")).isZero();
    }

    @Test
    @Timeout(420)
    void untrustedSessionsStopNeitherTheStandbyNorTheRecoveryNorAnotherMount() {
        Path output = Path.of(System.getProperty("mfsha.root"), "build", "replay-raw-test");

        int status = new CommandLine(new Replay())
                .execute("--raw", "--seed", "1", "--operations", "3000", "--output", output.toString());

        assertThat(status).as("see %s", output.resolve("summary.json")).isZero();
    }
}
