package org.mfsha.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.bench.Plan.Case;
import org.mfsha.lab.bench.Plan.Tool;
import org.mfsha.lab.bench.Plan.Trial;
import org.mfsha.lab.experiment.Experiment;

class ResultsTest {
    private static final Trial TRIAL = new Trial(1, Tool.MFSHA, Case.HOST_LOSS, Plan.SMALL);

    @TempDir
    private Path directory;

    @Test
    void roundTripsResultsThroughJsonFile() throws IOException {
        Results results = SampleResults.overhead(
                SampleResults.undetected(
                        SampleResults.fault(SampleResults.NONE, Tool.MFSHA, Case.HOST_LOSS, 600, 1000), TRIAL),
                1,
                2500,
                2400,
                3);
        Path file = directory.resolve("results.json");
        Experiment.writeJson(file, results.toJson());
        String written = Files.readString(file);
        Experiment.writeJson(file, Results.read(file).orElseThrow().toJson());
        assertThat(file)
                .hasContent(written)
                .content()
                .contains("NOT_NOTICED", "mfsha", "operations_per_second", "6.18");
        assertThat(directory).isDirectoryNotContaining("glob:**.new");
    }

    @Test
    void returnsEmptyIfResultsFileIsMissing() throws IOException {
        assertThat(Results.read(directory.resolve("results.json"))).isEmpty();
    }

    @Test
    void treatsFailedTrialAsPendingAndReplacesItWithLaterResult() {
        Results broken = SampleResults.NONE.with(TRIAL, List.of(Map.of("outcome", Results.BROKEN, "note", "why")));
        assertThat(broken.hasResult(TRIAL)).isFalse();
        assertThat(broken.seconds(TRIAL)).isEmpty();
        Results completed = SampleResults.fault(broken, Tool.MFSHA, Case.HOST_LOSS, 600, 1000);
        assertThat(completed.hasResult(TRIAL)).isTrue();
        assertThat(completed.faults()).hasSize(1);
    }
}
