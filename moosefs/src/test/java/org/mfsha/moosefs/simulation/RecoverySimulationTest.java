package org.mfsha.moosefs.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the recovery's model with fixed seeds; {@code make simulate MODEL=recovery} tries new ones. */
final class RecoverySimulationTest {
    private static final int SEEDS = 600;

    @Test
    void violatesNoInvariant() {
        var simulate = new Simulate();

        simulate.run(0, SEEDS).ifPresent(report -> {
            throw new AssertionError(report);
        });

        assertThat(simulate.counters)
                .containsKeys(
                        "switchovers",
                        "snapshots",
                        "locks with recorded owners",
                        "truncations",
                        "chunks repaired or erased",
                        "takeover entries ROLLBACK",
                        "takeover entries SETVERSION",
                        "resent changes, exact",
                        "returns after the handover",
                        "absent mounts inherited",
                        "reads under a lock",
                        "restores");
        long exempt = simulate.counters.entrySet().stream()
                .filter(counter -> counter.getKey().startsWith("files exempt"))
                .mapToLong(counter -> counter.getValue())
                .sum();
        assertThat(exempt).as("files that were not checked").isLessThan(SEEDS / 8);
    }

    @Test
    void scriptsViolateNoInvariant() {
        for (int script = 1; script <= Script.values().length; script++) {
            assertThat(new Simulate().run((long) -script * Script.SEEDS, 10)).isEmpty();
        }
    }

    /**
     * Real MooseFS shows these failures without the proxy; see docs/internals/recovery.md. Random runs rarely repeat a
     * removal, so that search starts at the seeds of {@link Script#LATE_REMOVAL}.
     */
    @ParameterizedTest
    @CsvSource({
        "APPENDS_SURVIVE, 0",
        "NO_STALE_READ, 0",
        "NO_ERASED_CHUNK, 0",
        "TWO_COPIES, 0",
        "NO_REPEATED_REMOVAL, -1000",
        "ORIGINAL_RESULT, 0",
        "CHUNKS_EXIST, 0",
        "VERSIONS_EXIST, 0"
    })
    void plainMooseFsViolates(Invariant invariant, long firstSeed) {
        assertThat(LongStream.range(firstSeed, firstSeed + SEEDS)
                        .anyMatch(seed -> new Simulation(seed, false, Set.of(invariant), false)
                                .findViolation()
                                .isPresent()))
                .isTrue();
    }
}
