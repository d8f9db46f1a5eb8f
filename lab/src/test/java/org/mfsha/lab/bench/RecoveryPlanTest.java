package org.mfsha.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.bench.Plan.Case;
import org.mfsha.lab.bench.Plan.Tool;
import org.mfsha.lab.bench.Plan.Trial;
import org.mfsha.lab.bench.RecoveryPlan.Size;

class RecoveryPlanTest {
    private static RecoveryPlan defaults(long gibibytes) {
        return new RecoveryPlan(2, List.of(), List.of(), List.of(), gibibytes << 10);
    }

    @Test
    void omitsDefaultSizesThatExceedMemory() {
        assertThat(defaults(4).defaultSizes()).containsExactly(RecoveryPlan.SMALL, RecoveryPlan.MEDIUM);
        assertThat(defaults(64).defaultSizes()).hasSize(6).allMatch(size -> size.mebibytes() <= 64 << 10);
    }

    @Test
    void measuresHostLossWithOtherToolsForEveryNumberOfFiles() {
        assertThat(defaults(64).trials().stream().filter(trial -> trial.tool() == Tool.HOW_TO))
                .hasSize(2 * 4)
                .allMatch(trial -> trial.mounts() == 2 && trial.fault() == Case.HOST_LOSS);
    }

    @Test
    void resumesSizesThatDifferOnlyInMountsSeparately() {
        List<Size> sizes = List.of(Size.parse("20000"), Size.parse("20000/4/100"));
        List<Trial> trials = new RecoveryPlan(1, List.of(Tool.MFSHA), List.of(Case.HOST_LOSS), sizes, 0).trials();
        Results results =
                SampleResults.NONE.with(trials.getFirst(), List.of(Map.of("outcome", RecoveryTrial.RECOVERED)));
        assertThat(results.remaining(trials)).containsExactly(new Trial(1, Tool.MFSHA, Case.HOST_LOSS, 20_000, 4, 100));
    }

    @Test
    void rejectsMalformedSize() {
        assertThatThrownBy(() -> Size.parse("10M")).hasMessageContaining("FILES[/CHUNKSERVERS[/MOUNTS]]");
    }

    @Test
    void spreadsFaultTimesOfFiveRunsEvenlyOverOneSecond() {
        assertThat(IntStream.rangeClosed(1, 5).map(RecoveryTrial::phaseMillis))
                .containsExactlyInAnyOrder(0, 200, 400, 600, 800);
    }
}
