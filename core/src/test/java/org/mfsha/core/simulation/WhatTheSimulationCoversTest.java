package org.mfsha.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.mfsha.core.simulation.Settings.Fault;
import org.mfsha.core.simulation.Tally.Deed;

/** The simulation simulates: over a few fixed seeds everything that it is there for happens. */
@Tag("long")
final class WhatTheSimulationCoversTest {
    private static final int SEEDS = 200;
    private static final int SEEDS_PER_BATCH = 10;
    private static final int OFTEN = 3;
    private static final Tally SEEN = new Tally();

    /** Stops as soon as everything has been seen: further seeds could only raise the counts. */
    @BeforeAll
    static void runTheSeeds() {
        for (int first = 0; first < SEEDS && !isEverythingSeen(); first += SEEDS_PER_BATCH) {
            LongStream.range(first, first + SEEDS_PER_BATCH)
                    .boxed()
                    .flatMap(seed -> Stream.of(Election.Kind.values())
                            .map(kind -> new Simulation(kind, seed, Tampering.NONE, false)))
                    .toList()
                    .parallelStream()
                    .peek(Simulation::run)
                    .map(Simulation::tally)
                    .toList()
                    .forEach(SEEN::add);
        }
    }

    private static boolean isEverythingSeen() {
        return Stream.of(Fault.values()).allMatch(fault -> SEEN.times(fault) >= OFTEN)
                && expectedDeeds().allMatch(deed -> SEEN.times(deed) >= OFTEN);
    }

    /** Excludes an outcome that must be possible but should not occur. */
    static Stream<Deed> expectedDeeds() {
        return Stream.of(Deed.values()).filter(deed -> deed != Deed.LEFT_TO_THE_ADMINISTRATOR);
    }

    @ParameterizedTest
    @EnumSource
    void everyKindOfFaultStrikes(Fault fault) {
        assertThat(SEEN.times(fault)).isGreaterThanOrEqualTo(OFTEN);
    }

    @ParameterizedTest
    @MethodSource("expectedDeeds")
    void clustersDoEverythingThatIsCounted(Deed deed) {
        assertThat(SEEN.times(deed)).isGreaterThanOrEqualTo(OFTEN);
    }
}
