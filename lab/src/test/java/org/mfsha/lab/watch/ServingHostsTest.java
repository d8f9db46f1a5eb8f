package org.mfsha.lab.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

final class ServingHostsTest {
    /** The parent never reaps the killed child, so the child stays a zombie and can be inspected without a race. */
    @Test
    void detectsZombieProcessAsKilled() throws IOException {
        // A shell would reap its child between two commands.
        String program = "$| = 1; $child = fork; if ($child) { kill 9, $child; print qq($child\\n) } sleep 60";
        Process parent = new ProcessBuilder("perl", "-e", program).start();
        try (var output = parent.inputReader()) {
            long killed = Long.parseLong(output.readLine());

            assertThat(ServingHosts.isKilled(killed)).isTrue();
            assertThat(ServingHosts.isKilled(parent.pid())).isFalse();
        } finally {
            parent.destroyForcibly();
        }
    }
}
