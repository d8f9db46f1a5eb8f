package org.mfsha.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class PauseTest {
    @Test
    void seriesDependsOnlyOnItsSeedAndPausesEachPartOfBothHostsOnce() {
        assertThat(Pause.series(1)).isEqualTo(Pause.series(1)).isNotEqualTo(Pause.series(2));
        assertThat(Pause.series(1))
                .map(pause -> List.of(pause.part(), pause.hitsLeader()))
                .doesNotHaveDuplicates()
                .hasSize(2 * Pause.Part.values().length);
    }

    @Test
    void pausesOfAllTrialsCoverTheRangeUpToASecond() {
        IntSummaryStatistics millis = LongStream.rangeClosed(1, PauseTrial.TRIALS)
                .mapToObj(Pause::series)
                .flatMap(List::stream)
                .mapToInt(Pause::millis)
                .summaryStatistics();

        assertThat(millis.getMin()).isBetween(1, 20);
        assertThat(millis.getMax()).isBetween(980, 1_000);
    }
}
