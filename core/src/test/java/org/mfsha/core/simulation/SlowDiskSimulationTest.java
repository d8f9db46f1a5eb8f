package org.mfsha.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.ToLongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Elections on disks that are permanently slow. A write of the voter state is two fsyncs, or three on a new leader. */
final class SlowDiskSimulationTest {
    private static final int SEEDS = 25;
    private static final long TIMEOUT = 90_000 * Dice.MILLI;

    @ParameterizedTest
    @ValueSource(longs = {600, 3_000})
    void electsALeaderWhenAllDisksAreSlow(long writeMillis) {
        assertFailsOver(_ -> writeMillis * Dice.MILLI);
    }

    @Test
    void electsALeaderWhenSomeDisksAreSlow() {
        assertFailsOver(dice -> dice.chance(0.5) ? 0 : dice.millis(300, 3_000));
    }

    private static void assertFailsOver(ToLongFunction<Dice> writeNanos) {
        for (int seed = 0; seed < SEEDS; seed++) {
            var world = new Simulation(Election.Kind.INTERNAL, seed, Tampering.NONE, false);

            assertThat(world.failsOverWithSlowDisks(() -> writeNanos.applyAsLong(world.dice()), TIMEOUT))
                    .as("seed %d", seed)
                    .isTrue();
        }
    }
}
