package org.mfsha.lab.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

final class ServingHostsTest {
    /** The parent never reaps the killed child, so the child stays a zombie and can be inspected without a race. */
    @Test
    void detectsZombieProcessAsKilled() throws IOException {
        Process parent = new ProcessBuilder("sh", "-c", "sleep 60 & kill -9 $!; echo $!; exec sleep 60").start();
        try (var output = parent.inputReader()) {
            long killed = Long.parseLong(output.readLine());

            assertThat(ServingHosts.isKilled(killed)).isTrue();
            assertThat(ServingHosts.isKilled(parent.pid())).isFalse();
        } finally {
            parent.destroyForcibly();
        }
    }
}
