package org.mfsha.moosefs.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests that the takeover distinguishes fast overwrites from the attempts of an append that keeps failing. */
final class FailingAppendSimulationTest {
    private static final long FIRST_SEED = Script.FAILING_APPEND.firstSeed();

    @Test
    void violatesNoInvariant() {
        assertThat(new Simulate().run(FIRST_SEED, Script.SEEDS)).isEmpty();
    }

    @Test
    void appendIsOverwrittenIfItsAttemptsCountAsFastOverwrites() throws Exception {
        LongFunction<String> variant = new Variant(
                        "takeover.commands.ChunkLockTracker", "possibleSleep", "followsWithin", true)
                .load(Invariant.APPENDS_SURVIVE);

        assertThat(LongStream.range(FIRST_SEED, FIRST_SEED + Script.SEEDS))
                .anyMatch(seed -> !variant.apply(seed).isEmpty());
    }
}
