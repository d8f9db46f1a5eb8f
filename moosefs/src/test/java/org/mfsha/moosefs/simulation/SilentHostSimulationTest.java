package org.mfsha.moosefs.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the scripts in which a mount is cut off at the crash, and returns although its host was reported as silent. */
final class SilentHostSimulationTest {
    private static long firstSeed(Script script) {
        return -(List.of(Script.values()).indexOf(script) + 1L) * Script.SEEDS;
    }

    @ParameterizedTest
    @EnumSource(names = {"SLOW_APPENDER", "TRUNCATIONS"})
    void returningMountViolatesNoInvariant(Script script) {
        var simulate = new Simulate();

        assertThat(simulate.run(firstSeed(script), Script.SEEDS)).isEmpty();

        assertThat(simulate.counters).containsKey("silent hosts");
    }

    @Test
    void appendsSurviveOnlyBecauseTheOlderWritesFail() throws Exception {
        LongFunction<String> variant =
                new Variant("appends.Appends", "refusal", "refuses", false).load(Invariant.APPENDS_SURVIVE);

        assertThat(LongStream.range(0, Script.SEEDS).mapToObj(seed -> firstSeed(Script.SLOW_APPENDER) + seed))
                .anyMatch(seed -> !variant.apply(seed).isEmpty());
    }
}
