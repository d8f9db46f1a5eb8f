package org.mfsha.agent.takeover;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.mfsha.node.status.TakeoverRecord.Phase;

final class PhaseTimerTest {
    @Test
    void phaseStartsAtEndOfPreviousPhase() {
        var timer = new PhaseTimer(1_000_000);
        timer.endPhase("first", 3_500_000);
        timer.endPhase("second", 3_600_000);

        assertThat(timer.phases()).containsExactly(new Phase("first", 2_500), new Phase("second", 100));
    }

    @Test
    void clampsNegativeDurationToZero() {
        var timer = new PhaseTimer(1_000_000);
        timer.endPhase("first", 900_000);

        assertThat(timer.phases()).containsExactly(new Phase("first", 0));
    }

    @Test
    void returnedListIsNotAffectedByLaterPhases() {
        var timer = new PhaseTimer(0);
        timer.endPhase("first", 1_000);
        var before = timer.phases();
        timer.endPhase("second", 2_000);

        assertThat(before).hasSize(1);
        assertThat(timer.phases()).hasSize(2);
    }
}
