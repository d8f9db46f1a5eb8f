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
import org.mfsha.core.simulation.Election.Kind;

/**
 * Whole clusters under faults. The seeds follow from what is committed of the core ({@code -Dmfsha.simulation.first=N}, see
 * the Makefile): each change of it tries others, and what passes here passes everywhere. {@code make simulate} tries fresh
 * ones for as long as you like.
 */
final class ClusterSimulationTest {
    private static final int SEEDS = 150;

    @ParameterizedTest
    @EnumSource
    void everyPromiseHoldsUnderSeedsThatNobodyChose(Kind kind) throws InterruptedException {
        Campaign campaign = Campaign.ofSeeds(kind, Long.getLong("mfsha.simulation.first", 0), SEEDS);

        System.getLogger(ClusterSimulationTest.class.getName())
                .log(System.Logger.Level.INFO, "simulated " + campaign.total().summary());
        assertThat(campaign.failure().map(Campaign.Failure::text)).isEmpty();
        assertThat(campaign.total().runs()).isEqualTo(SEEDS);
    }

    @ParameterizedTest
    @MethodSource("seedsThatOnceFailed")
    void everyPromiseHoldsUnderSeedsThatOnceFailed(Kind kind, long seed) {
        assertThat(Campaign.run(kind, seed).map(Campaign.Failure::text)).isEmpty();
    }

    static Stream<Arguments> seedsThatOnceFailed() {
        return Stream.concat(
                seeds(Kind.INTERNAL, "seeds-that-once-failed.txt"),
                seeds(Kind.EXTERNAL, "seeds-that-once-failed-with-an-elector.txt"));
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
