package org.mfsha.agent.standby;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AgentReplicaInputsTest {
    @ParameterizedTest
    @CsvSource({"12, true, false", "13, true, true", "13, false, false", "24, false, false", "25, false, true"})
    void renewsStandbyAfterMaximumAgeOrHalfOfItIfItNeedsCheckpoint(int hours, boolean needsCheckpoint, boolean due) {
        assertThat(AgentReplicaInputs.isDueForRenewal(
                        Duration.ofHours(hours), Duration.ofDays(1), () -> needsCheckpoint))
                .isEqualTo(due);
    }
}
