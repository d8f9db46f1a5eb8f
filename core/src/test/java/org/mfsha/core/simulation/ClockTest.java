package org.mfsha.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClockTest {
    private static final long MILLISECOND = 1_000_000;

    /**
     * Clock readings determine when a pause expires, so a clock that steps back even slightly would cause false
     * invariant violations.
     */
    @ParameterizedTest
    @ValueSource(longs = {-50_000, -24_962, -1, 0, 1, 50_000})
    void isMonotonicAndConvertsReadingToEarliestVirtualTime(long partsPerMillion) {
        var clock = new Clock(5_000 * MILLISECOND, partsPerMillion);
        long around = 2_462 * MILLISECOND;

        LongStream.range(around - 100, around + 100).forEach(moment -> {
            assertThat(clock.at(moment)).isGreaterThanOrEqualTo(clock.at(moment - 1));
            long first = clock.toVirtualTime(clock.at(moment));
            assertThat(clock.at(first)).isEqualTo(clock.at(moment));
            assertThat(clock.at(first - 1)).isLessThan(clock.at(moment));
        });
    }
}
