package org.mfsha.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ProcessExitTest {
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(30);

    private Process parent;
    private long pid;

    /** Starts a grandchild of this process whose parent never reaps it. */
    @BeforeEach
    void startProcesses() throws IOException {
        parent = new ProcessBuilder("sh", "-c", "sleep 600 >&- & echo $!; exec sleep 600 >&-").start();
        // Reading to end of file ensures that the shell, which would reap the grandchild, has been replaced by exec.
        pid = Long.parseLong(new String(parent.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).strip());
    }

    @AfterEach
    void killProcesses() {
        ProcessHandle.of(pid).ifPresent(ProcessHandle::destroyForcibly);
        parent.destroyForcibly();
    }

    @Test
    void awaitTimesOutWhileProcessIsRunning() throws IOException {
        assertThat(ProcessExit.await(pid, Duration.ofMillis(10))).isFalse();
        assertThat(ProcessExit.await(pid, Duration.ZERO)).isFalse();
    }

    @Test
    void treatsZombieAsExited() throws IOException {
        ProcessHandle.of(pid).orElseThrow().destroyForcibly();

        assertThat(ProcessExit.await(pid, LONG_TIMEOUT)).isTrue();
        assertThat(ProcessHandle.of(pid)).as("the zombie process").isPresent();
    }

    @Test
    void killingPinnedProcessAgainAfterItsPidIsFreedHasNoEffect() throws Exception {
        try (PinnedProcess process = PinnedProcess.of(pid).orElseThrow()) {
            assertThat(process.hasExited()).isFalse();

            process.kill();

            assertThat(process.awaitExit(LONG_TIMEOUT)).isTrue();
            parent.destroyForcibly().waitFor(); // Another process now reaps the orphan, which frees its pid.
            process.kill();
            assertThat(process.hasExited()).isTrue();
        }
    }

    @Test
    void treatsNonexistentProcessAsExited() throws Exception {
        long reapedPid = parent.pid();
        parent.destroyForcibly().waitFor();

        assertThat(ProcessExit.await(reapedPid, LONG_TIMEOUT)).isTrue();
    }
}
