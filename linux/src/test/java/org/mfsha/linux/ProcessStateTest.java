package org.mfsha.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class ProcessStateTest {
    @Test
    void cpuTimeAgreesWithTheJdk() throws IOException {
        ProcessHandle self = ProcessHandle.current();
        Duration before = self.info().totalCpuDuration().orElseThrow();

        Duration time = ProcessState.cpuTime(self.pid());

        assertThat(time).isBetween(before, self.info().totalCpuDuration().orElseThrow());
    }
}
