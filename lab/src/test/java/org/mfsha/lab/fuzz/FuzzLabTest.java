package org.mfsha.lab.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.RequiresLab;
import picocli.CommandLine;

/** Runs one short round of {@code make fuzz}. */
@RequiresLab
@Timeout(180)
final class FuzzLabTest {
    @Test
    void standbyReplaysRandomOperationsAndTakesOverWithTheSameState() {
        Path output = Path.of(System.getProperty("mfsha.root"), "build", "fuzz-test");

        int status = new CommandLine(new Fuzz())
                .execute("--seed", "1", "--operations", "1500", "--output", output.toString());

        assertThat(status).as("see %s", output.resolve("summary.json")).isZero();
    }
}
