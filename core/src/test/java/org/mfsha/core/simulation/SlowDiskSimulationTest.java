package org.mfsha.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests elections on disks that are permanently slow. A write of the voter state takes two fsyncs, or three on a new
 * leader.
 */
final class SlowDiskSimulationTest {
    private static final int SEEDS = 25;
    private static final long TIMEOUT = 90_000 * SeededRandom.MILLI;

    @ParameterizedTest
    @ValueSource(longs = {600, 3_000})
    void electsLeaderWhenAllDisksAreSlow(long writeMillis) {
        assertFailsOver(_ -> writeMillis * SeededRandom.MILLI);
    }

    @Test
    void electsLeaderWhenSomeDisksAreSlow() {
        assertFailsOver(random -> random.chance(0.5) ? 0 : random.millis(300, 3_000));
    }

    private static void assertFailsOver(ToLongFunction<SeededRandom> writeNanos) {
        for (int seed = 0; seed < SEEDS; seed++) {
            var world = new Simulation(ElectionModel.Kind.INTERNAL, seed, ProtocolMutation.NONE, false);

            assertThat(world.failsOverWithSlowDisks(() -> writeNanos.applyAsLong(world.random()), TIMEOUT))
                    .as("seed %d", seed)
                    .isTrue();
        }
    }
}
