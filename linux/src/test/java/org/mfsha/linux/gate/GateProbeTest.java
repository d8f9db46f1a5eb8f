package org.mfsha.linux.gate;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GateProbeTest {
    @Test
    void reportsNoBlockerAndLeavesNoFilesWhenGateIsSupported(@TempDir Path directory) throws Exception {
        assertThat(GateProbe.blocker(directory)).isEmpty();
        assertThat(directory).isEmptyDirectory();
    }
}
