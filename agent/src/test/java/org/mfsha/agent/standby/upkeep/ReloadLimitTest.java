package org.mfsha.agent.standby.upkeep;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ReloadLimitTest {
    @Test
    void sizesThatAreAlwaysStaleCauseOneReloadImmediatelyAndThenOnePerHour() {
        var limit = new ReloadLimit();
        List<Integer> reloads = new ArrayList<>();
        for (int minute = 0; minute < 150; minute++) {
            if (limit.allows(TimeUnit.MINUTES.toNanos(minute))) {
                limit.reloaded(TimeUnit.MINUTES.toNanos(minute));
                reloads.add(minute);
            }
        }

        assertThat(reloads).containsExactly(0, 60, 120);
    }
}
