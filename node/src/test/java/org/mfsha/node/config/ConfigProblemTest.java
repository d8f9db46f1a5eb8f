package org.mfsha.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;

final class ConfigProblemTest {
    @Test
    void quotesNoClusterKeyThatWasPastedAsAValue() {
        String message = "KEY_FILE = " + "3fA9".repeat(16) + " is not an absolute path";

        assertThat(new ConfigProblem(Path.of("mfsha.cfg"), 6, message, "correct it"))
                .hasToString("mfsha.cfg:6: KEY_FILE = (not shown) is not an absolute path; correct it");
    }
}
