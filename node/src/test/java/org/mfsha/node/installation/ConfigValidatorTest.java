package org.mfsha.node.installation;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class ConfigValidatorTest {
    private static final int KILLED = 128 + 9;

    /** The kernel closes the pipe in the same way when the agent is killed. */
    @Test
    @Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void commandRunsUntilItsInputCloses() throws Exception {
        Process process =
                new ProcessBuilder(ConfigValidator.killedWithThisProcess("sh", "-c", "echo $$; exec sleep 60")).start();
        try {
            assertThat(process.inputReader(StandardCharsets.US_ASCII).readLine())
                    .isEqualTo(Long.toString(process.pid()));
            assertThat(process.isAlive()).isTrue();

            process.getOutputStream().close();

            assertThat(process.waitFor()).isEqualTo(KILLED);
        } finally {
            process.destroyForcibly();
        }
    }
}
