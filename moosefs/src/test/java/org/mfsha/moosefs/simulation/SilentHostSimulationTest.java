package org.mfsha.moosefs.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the scripts in which a mount is cut off at the crash, and returns although its host was reported as silent. */
final class SilentHostSimulationTest {
    @ParameterizedTest
    @EnumSource(names = {"SLOW_APPENDER", "TRUNCATIONS"})
    void returningMountViolatesNoInvariant(Script script) {
        var simulate = new Simulate();

        assertThat(simulate.run(script.firstSeed(), Script.SEEDS)).isEmpty();

        assertThat(simulate.counters).containsKey("silent hosts");
    }

    @Test
    void appendsSurviveOnlyBecauseTheOlderWritesFail() throws Exception {
        LongFunction<String> variant =
                new Variant("appends.Appends", "refusal", "refuses", false).load(Invariant.APPENDS_SURVIVE);

        assertThat(LongStream.range(0, Script.SEEDS).mapToObj(seed -> Script.SLOW_APPENDER.firstSeed() + seed))
                .anyMatch(seed -> !variant.apply(seed).isEmpty());
    }
}
