package org.mfsha.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.bench.Plan.Case;
import org.mfsha.lab.bench.Plan.Tool;
import org.mfsha.lab.bench.Plan.Trial;

class PlanTest {
    private static final Plan PLAN = new Plan(
            3,
            List.of(Tool.HOW_TO, Tool.KEEPALIVED, Tool.MFSHA),
            List.of(Case.HOST_LOSS, Case.MASTER_HUNG),
            List.of(Plan.SMALL),
            true,
            true);

    @Test
    void completesEachRunBeforeStartingTheNext() {
        assertThat(PLAN.trials().stream().map(Trial::run)).isSorted().contains(1, 2, 3);
    }

    @Test
    void groupsTrialsByCaseAndRotatesToolOrderBetweenRuns() {
        assertThat(firstThreeTools(1)).containsExactly(Tool.HOW_TO, Tool.KEEPALIVED, Tool.MFSHA);
        assertThat(firstThreeTools(2)).containsExactly(Tool.KEEPALIVED, Tool.MFSHA, Tool.HOW_TO);
        assertThat(firstThreeTools(3)).containsExactly(Tool.MFSHA, Tool.HOW_TO, Tool.KEEPALIVED);
    }

    @Test
    void endsRunWithMfshaTrialOnLargestMetadata() {
        assertThat(PLAN.trials().stream().filter(trial -> trial.run() == 1))
                .last()
                .isEqualTo(new Trial(1, Tool.MFSHA, Case.HOST_LOSS, Plan.HUGE));
    }

    @Test
    void skipsTrialsThatAlreadyHaveResults() {
        Results results = SampleResults.overhead(
                SampleResults.fault(SampleResults.NONE, Tool.HOW_TO, Case.HOST_LOSS, 9500, 9500), 1, 2000, 2000, 3);
        assertThat(results.remaining(PLAN.trials()))
                .hasSize(PLAN.trials().size() - 2)
                .doesNotContain(
                        new Trial(1, Tool.HOW_TO, Case.HOST_LOSS, Plan.SMALL),
                        new Trial(1, Tool.MFSHA, Case.COSTS, Plan.SMALL));
    }

    @Test
    void estimatesRemainingTimeFromEarlierRunsOfSameTrial() {
        Plan plan = new Plan(3, List.of(Tool.HOW_TO), List.of(Case.HOST_LOSS), List.of(Plan.SMALL), false, false);
        Results first = SampleResults.fault(SampleResults.NONE, Tool.HOW_TO, Case.HOST_LOSS, 9500, 9500);
        assertThat(first.remainingSeconds(plan.trials())).isEqualTo(51.0);
        assertThat(SampleResults.NONE.remainingSeconds(plan.trials())).isPositive();
    }

    private static List<Tool> firstThreeTools(int run) {
        return PLAN.trials().stream()
                .filter(trial -> trial.run() == run)
                .limit(3)
                .map(Trial::tool)
                .toList();
    }
}
