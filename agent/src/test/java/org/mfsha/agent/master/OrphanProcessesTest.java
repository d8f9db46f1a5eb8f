package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class OrphanProcessesTest {
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(1);

    @TempDir
    private Path runDirectory;

    private Process process;

    /** Starts a process that has the arguments of an mfsmaster and blocks on its standard input. */
    @BeforeEach
    void start() throws IOException {
        process = new ProcessBuilder(
                        "sh",
                        "-c",
                        "echo; read line",
                        "-a",
                        runDirectory.resolve("000001.cfg").toString())
                .start();
        process.getInputStream().read(); // Once the process has written output, its arguments are visible in /proc.
    }

    @AfterEach
    void tearDown() {
        process.destroyForcibly();
    }

    @Test
    void killsOrphanOfPreviousAgentAfterTimeout() throws Exception {
        String currentUser = ProcessHandle.current().info().user().orElseThrow();
        OrphanProcesses.awaitExit(runDirectory, Set.of(currentUser), SHORT_TIMEOUT);

        assertThat(process.toHandle().isAlive())
                .isFalse(); // Queries the kernel, not the state cached by another thread.
    }

    @Test
    void ignoresProcessOfAnotherUserWithMatchingArguments() throws Exception {
        OrphanProcesses.awaitExit(runDirectory, Set.of("another-user"), SHORT_TIMEOUT);

        assertThat(process.isAlive()).isTrue();
    }
}
