package org.mfsha.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@link DeletionSimulation} with fixed seeds. The property {@code deletions.seeds} sets their number. */
class DeletionSimulationTest {
    private static final int SEEDS = Integer.getInteger("deletions.seeds", 25);

    @ParameterizedTest
    @ValueSource(ints = {3, 5})
    void leadersInheritEveryReleasedDeletionAndRecordsBecomeEmpty(int voters) {
        int informativeTakeovers = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            try {
                informativeTakeovers += new DeletionSimulation(voters, seed).run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + " with " + voters + " voters: " + e.getMessage(), e);
            }
        }
        assertThat(informativeTakeovers).isGreaterThan(SEEDS);
    }
}
