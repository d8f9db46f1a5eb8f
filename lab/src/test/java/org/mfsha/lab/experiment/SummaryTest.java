package org.mfsha.lab.experiment;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.load.LoadStats;
import org.mfsha.lab.system.Json;

class SummaryTest {
    private static RoundResult result(String... steps) {
        return new RoundResult(
                List.of(steps), "test fault", LoadStats.NONE, LoadStats.NONE, LoadStats.NONE, List.of(), List.of());
    }

    @Test
    void jsonContainsSettingsTotalsAndViolations(@TempDir Path directory) throws Exception {
        RoundResult bad = new RoundResult(
                List.of("link-cut"),
                "test fault",
                LoadStats.NONE,
                LoadStats.NONE,
                LoadStats.NONE,
                List.of(),
                List.of(new Violation(Rule.STEADY_STATE_RETURNS, "the cluster has no leader")));
        Path file = directory.resolve("deep").resolve("summary.json");

        Summary summary = new Summary(Map.of("seed", 42, "minutes", 0.5), List.of(bad), List.of());
        Experiment.writeJson(file, summary.toJson());

        Map<String, Object> json = Json.parseObject(Files.readString(file));
        assertThat(json)
                .containsEntry("seed", 42)
                .containsEntry("minutes", 0.5)
                .containsEntry("good", false)
                .containsEntry("runs", 1)
                .containsEntry("missing", 0)
                .containsEntry("missing_without_excuse", 0)
                .containsEntry("io_errors", 0)
                .containsEntry("io_errors_without_excuse", 0)
                .containsKeys("metadata_stall_ms", "data_stall_ms");
        assertThat(json.get("violations"))
                .asString()
                .contains("no steady state")
                .contains("the cluster has no leader");
        assertThat(json.get("steps")).asString().contains("link-cut");
    }

    @Test
    void aggregatesPerStepAndCountsRoundWithTwoStepsForBoth() {
        Summary summary = new Summary(
                Map.of(),
                List.of(
                        result("one").with("takeovers", 1).with("takeover_ms", 5),
                        result("other", "one").with("takeovers", 2).with("takeover_ms", List.of(7, 9))),
                List.of());

        assertThat(summary.toJson().get("steps"))
                .asInstanceOf(InstanceOfAssertFactories.map(String.class, Object.class))
                .hasEntrySatisfying(
                        "one",
                        one -> assertThat(one)
                                .asInstanceOf(InstanceOfAssertFactories.map(String.class, Object.class))
                                .containsEntry("runs", 2)
                                .containsEntry("takeovers", 3L)
                                .containsEntry("takeover_ms", new Percentiles(3, 7, 9, 9)))
                .hasEntrySatisfying(
                        "other",
                        other -> assertThat(other)
                                .asInstanceOf(InstanceOfAssertFactories.map(String.class, Object.class))
                                .containsEntry("takeovers", 2L));
        assertThat(summary.passed()).isTrue();
        assertThat(summary.table()).contains("7 / 9 / 9");
    }

    @Test
    void sumsMapsOfNumbersAndOmitsOtherMaps() {
        RoundResult round = result("one").with("codes", Map.of("EIO", 2L)).with("agents", Map.of("m1", "leader"));

        assertThat(new Summary(Map.of(), List.of(round, round), List.of()).toJson())
                .containsEntry("codes", Map.of("EIO", 4L))
                .doesNotContainKey("agents");
    }

    @Test
    void failsExperimentIfClusterRunWasAborted() {
        assertThat(new Summary(Map.of(), List.of(result("one")), List.of("no leader")).passed())
                .isFalse();
    }

    @Test
    void interpolatesMedianButNotOtherPercentiles() {
        assertThat(Percentiles.of(List.of(9, 1, 5)).median()).isEqualTo(5);
        assertThat(Percentiles.of(List.of(9, 1, 5, 6)).median()).isEqualTo(5.5);
        List<Integer> numbers = IntStream.rangeClosed(1, 40).boxed().toList();
        assertThat(Percentiles.of(numbers)).isEqualTo(new Percentiles(40, 20.5, 38, 40));
        assertThat(Percentiles.of(List.of(7))).isEqualTo(new Percentiles(1, 7, 7, 7));
        assertThat(Percentiles.of(List.<Integer>of())).isEqualTo(new Percentiles(0, 0, 0, 0));
    }

    @Test
    void computesQuantileByNearestRank() {
        double[] hundred = IntStream.rangeClosed(1, 100).asDoubleStream().toArray();
        assertThat(Percentiles.quantile(hundred, 0.99)).isEqualTo(99);
        assertThat(Percentiles.quantile(hundred, 1)).isEqualTo(100);
        assertThat(Percentiles.quantile(new double[] {7}, 0.01)).isEqualTo(7);
    }
}
