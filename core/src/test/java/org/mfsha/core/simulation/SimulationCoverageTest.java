package org.mfsha.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.mfsha.core.simulation.SimSettings.Fault;
import org.mfsha.core.simulation.SimStats.ClusterEvent;

/**
 * Verifies the coverage of the simulation: every kind of fault and of cluster event occurs within a fixed set of seeds.
 */
@Tag("long")
final class SimulationCoverageTest {
    private static final int SEEDS = 200;
    private static final int SEEDS_PER_BATCH = 10;
    private static final int MIN_OCCURRENCES = 3;
    private static final SimStats STATS = new SimStats();

    /** Runs seeds until everything is covered. Further seeds could only raise the counts. */
    @BeforeAll
    static void runSeeds() {
        for (int first = 0; first < SEEDS && !isEverythingCovered(); first += SEEDS_PER_BATCH) {
            LongStream.range(first, first + SEEDS_PER_BATCH)
                    .boxed()
                    .flatMap(seed -> Stream.of(ElectionModel.Kind.values())
                            .map(kind -> new Simulation(kind, seed, ProtocolMutation.NONE, false)))
                    .toList()
                    .parallelStream()
                    .peek(Simulation::run)
                    .map(Simulation::stats)
                    .toList()
                    .forEach(STATS::add);
        }
    }

    private static boolean isEverythingCovered() {
        return Stream.of(Fault.values()).allMatch(fault -> STATS.occurrences(fault) >= MIN_OCCURRENCES)
                && expectedEvents().allMatch(event -> STATS.occurrences(event) >= MIN_OCCURRENCES);
    }

    /** Returns all cluster events except one that must be possible but should not occur. */
    static Stream<ClusterEvent> expectedEvents() {
        return Stream.of(ClusterEvent.values()).filter(event -> event != ClusterEvent.OPERATOR_ACTION_REQUIRED);
    }

    @ParameterizedTest
    @EnumSource
    void injectsEveryKindOfFault(Fault fault) {
        assertThat(STATS.occurrences(fault)).isGreaterThanOrEqualTo(MIN_OCCURRENCES);
    }

    @ParameterizedTest
    @MethodSource("expectedEvents")
    void producesEveryKindOfClusterEvent(ClusterEvent event) {
        assertThat(STATS.occurrences(event)).isGreaterThanOrEqualTo(MIN_OCCURRENCES);
    }
}
