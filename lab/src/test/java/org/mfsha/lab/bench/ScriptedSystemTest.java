package org.mfsha.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ScriptedSystemTest {
    private static final List<String> LINES = List.of(
            "add-virtual-ip 500000000",
            "restore-to-listening 900000000",
            "add-virtual-ip 4000000000",
            "settle 7000000000",
            "restore-to-listening 7500000000");

    @Test
    void measuresEachPhaseFromPreviousTimestampAndFirstPhaseFromFault() {
        assertThat(ScriptedSystem.parseTakeoverTimes(1000, LINES))
                .contains(new SystemUnderTest.TakeoverTimes(
                        6500,
                        Map.of("add-virtual-ip", 3_000_000L, "settle", 3_000_000L, "restore-to-listening", 500_000L)));
    }

    @Test
    void ignoresTakeoverInWhichMasterNeverListened() {
        assertThat(ScriptedSystem.parseTakeoverTimes(1000, LINES.subList(0, 4))).isEmpty();
    }
}
