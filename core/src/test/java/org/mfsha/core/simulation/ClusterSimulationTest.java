package org.mfsha.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.mfsha.core.simulation.ElectionModel.Kind;

/**
 * Simulates whole clusters under faults. The seeds are derived from the committed sources of the core
 * ({@code -Dmfsha.simulation.first=N}, see the Makefile), so each change to the core tests new seeds, and the result is
 * the same on every machine. {@code make simulate} runs new seeds for any duration.
 */
final class ClusterSimulationTest {
    private static final int SEEDS = 150;

    @ParameterizedTest
    @EnumSource
    void invariantsHoldForArbitrarySeeds(Kind kind) throws InterruptedException {
        SeedRunner runner = SeedRunner.runSeeds(kind, Long.getLong("mfsha.simulation.first", 0), SEEDS);

        System.getLogger(ClusterSimulationTest.class.getName())
                .log(System.Logger.Level.INFO, "simulated " + runner.total().summary());
        assertThat(runner.failure().map(SeedRunner.Failure::format)).isEmpty();
        assertThat(runner.total().runs()).isEqualTo(SEEDS);
    }

    @ParameterizedTest
    @MethodSource("regressionSeeds")
    void invariantsHoldForRegressionSeeds(Kind kind, long seed) {
        assertThat(SeedRunner.run(kind, seed).map(SeedRunner.Failure::format)).isEmpty();
    }

    static Stream<Arguments> regressionSeeds() {
        return Stream.of(
                        seeds(Kind.INTERNAL, "seeds-that-once-failed.txt"),
                        seeds(Kind.EXTERNAL, "seeds-that-once-failed-external.txt"),
                        Stream.of(
                                Arguments.of(Kind.SYNCHRONOUS, 1_039L), // A notice expired without a wake-up.
                                Arguments.of(Kind.SYNCHRONOUS, 123_956_662_600_081L), // An older import started.
                                Arguments.of(Kind.INTERNAL, 35_759_823_517_766L), // A member had no log.
                                Arguments.of(Kind.SECOND_SITE, 1_799_430_046_817_334L), // A member cut its log.
                                Arguments.of(Kind.SYNCHRONOUS, 220_863_060_171_029L), // A returned node got no grace.
                                Arguments.of(Kind.CHANGING, 141_262_905_521_260L), // A member was behind the set.
                                Arguments.of(Kind.CHANGING, 386L), // Futile votes kept a suspended leader waiting.
                                Arguments.of(Kind.CHANGING, 89_909_846_757_717L), // A removed node blocked the leader.
                                Arguments.of(Kind.SYNCHRONOUS, 89_909_846_757_743L))) // A forced first election.
                .flatMap(seeds -> seeds);
    }

    private static Stream<Arguments> seeds(Kind kind, String file) {
        return corpus(file).stream().map(line -> Arguments.of(kind, Long.valueOf(line.split("\\s+", 2)[0])));
    }

    private static List<String> corpus(String file) {
        try (var in = ClusterSimulationTest.class.getResourceAsStream(file)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .filter(line -> !line.isBlank() && !line.startsWith("#"))
                    .toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
