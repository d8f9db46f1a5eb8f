package org.mfsha.node.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.core.protocol.ReplicaStatus.Doubt;

final class ColdStartMarkerTest {
    @TempDir
    private Path directory;

    @Test
    void firstStartAndCrashOfTheAgentAreNotCold() {
        assertThat(start("boot-1").isCold()).isFalse();
        assertThat(start("boot-1").isCold()).isFalse();
    }

    @Test
    void rebootAfterOrderlyStopIsNotCold() {
        start("boot-1").onStopped();

        assertThat(start("boot-2").isCold()).isFalse();
    }

    @Test
    void rebootOfRunningAgentIsColdUntilTheNodeHasRecovered() {
        start("boot-1");
        start("boot-2").onStopped();

        ColdStartMarker restarted = start("boot-2");
        assertThat(restarted.isCold()).isTrue();

        restarted.onRecovered();
        assertThat(restarted.isCold()).isFalse();
        assertThat(start("boot-2").isCold()).isFalse();
    }

    @Test
    void crashOfTheAgentLeavesDoubtAcrossOrderlyRebootUntilTheNodeHasRecovered() {
        assertThat(start("boot-1").doubt()).isEmpty();
        start("boot-1").onStopped();

        ColdStartMarker rebooted = start("boot-2");
        assertThat(rebooted.doubt()).contains(Doubt.AGENT_CRASH);

        rebooted.onRecovered();
        rebooted.onStopped();
        assertThat(start("boot-2").doubt()).isEmpty();
    }

    @Test
    void powerFailureAfterCrashOfTheAgentIsCold() {
        start("boot-1");
        start("boot-1");

        assertThat(start("boot-2").doubt()).contains(Doubt.POWER_FAILURE);
    }

    @Test
    void corruptFileCountsAsCold() throws IOException {
        Files.writeString(directory.resolve("last-boot"), "");

        assertThat(start("boot-1").isCold()).isTrue();
    }

    private ColdStartMarker start(String bootId) {
        return new ColdStartMarker(directory.resolve("last-boot"), bootId);
    }
}
