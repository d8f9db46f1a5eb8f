package org.mfsha.moosefs.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Runs the script in which new exports disconnect all mounts. */
final class ChangedExportsSimulationTest {
    private static final long FIRST_SEED = Script.CHANGED_EXPORTS.firstSeed();

    @Test
    void violatesNoInvariant() {
        assertThat(new Simulate().run(FIRST_SEED, Script.SEEDS)).isEmpty();
    }

    @Test
    void readsAreCurrentOnlyBecauseTheOpenFilesAreInvalidated() throws Exception {
        LongFunction<String> variant =
                new Variant("RecoveryPolicy", "open", "mayFollowReload", false).load(Invariant.NO_STALE_READ);

        assertThat(LongStream.range(FIRST_SEED, FIRST_SEED + Script.SEEDS))
                .anyMatch(seed -> !variant.apply(seed).isEmpty());
    }
}
