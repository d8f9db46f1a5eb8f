package org.mfsha.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

final class ProcessesRunTest {
    @Test
    void returnsStatusOutputAndErrorsOfExitedProgram() throws Exception {
        var builder = new ProcessBuilder("/bin/sh", "-c", "echo out; echo err >&2; exit 3");

        Processes.Exited program = Processes.run(builder, Duration.ofMinutes(1)).orElseThrow();

        assertThat(program.succeeded()).isFalse();
        assertThat(program.output()).isEqualTo("out");
        assertThat(program.errors()).isEqualTo("err\n");
    }

    @Test
    void returnsNothingIfProgramDoesNotExitInTime() throws Exception {
        assertThat(Processes.run(new ProcessBuilder("sleep", "600"), Duration.ofMillis(10)))
                .isEmpty();
    }
}
