package org.mfsha.agent.monitoring.readiness;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

final class ProblemSampleTest {
    @Test
    void nodeWhoseChecksHangDoesNotReportItselfAsHealthy() {
        var sample = new ProblemSample(List.of(), 0);
        long limit = ProblemSample.MAX_AGE.toNanos();

        assertThat(sample.reportedAt("m1", limit)).isEmpty();
        assertThat(sample.reportedAt("m1", limit + 1)).map(Problem::id).containsExactly(ProblemId.REPORT_MISSING);
    }
}
