package org.mfsha.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.system.Commands;

/** Runs the Python tests of {@code scripts/test}, so that they are part of {@code make unit}. */
final class TestRunnerTest {
    @Test
    void pythonTestsPass() throws Exception {
        String scripts = Path.of(System.getProperty("mfsha.root"), "scripts").toString();

        Commands.Result result =
                Commands.tryRun(List.of("env", "-C", scripts, "python3", "-B", "-m", "unittest", "testrun.tests"));

        assertThat(result.exit()).as(result.output()).isZero();
        assertThat(result.output()).containsPattern("Ran [1-9]\\d* tests");
    }
}
