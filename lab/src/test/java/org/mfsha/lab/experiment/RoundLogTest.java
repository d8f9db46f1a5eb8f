package org.mfsha.lab.experiment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.lab.experiment.FaultKind.DEAF;
import static org.mfsha.lab.experiment.FaultKind.HOST_LOST;
import static org.mfsha.lab.experiment.FaultKind.LINK_CUT;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.control.JsonFields;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.load.LoadStats;

/** Tests the {@link Coverage} and the {@link Control} that the rounds of earlier runs give. */
class RoundLogTest {
    private static final List<FaultKind> KINDS = List.of(HOST_LOST, LINK_CUT, DEAF);
    private static final Map<String, Object> COMMIT = Map.of("commit", "a");

    @Test
    void resumesWithUntriedKindsAndThenWithFailedOnes(@TempDir Path directory) throws IOException {
        RoundLog log = new RoundLog(directory.resolve("rounds.jsonl"));
        assertThat(new Coverage(log.read(COMMIT)).next(KINDS)).isEqualTo(KINDS);

        log.append(COMMIT, round(HOST_LOST, true));
        log.append(COMMIT, round(LINK_CUT, false));
        log.append(Map.of("commit", "b"), round(DEAF, true));
        assertThat(new Coverage(log.read(COMMIT)).next(KINDS)).containsExactly(DEAF);

        log.append(COMMIT, round(DEAF, true));
        assertThat(new Coverage(log.read(COMMIT)).next(KINDS)).containsExactly(LINK_CUT);
    }

    @Test
    void keepsReportingFailureOfKindThatPassesLater() {
        var coverage = new Coverage(
                List.of(RoundLog.row(COMMIT, round(DEAF, false)), RoundLog.row(COMMIT, round(DEAF, true))));

        assertThat(coverage.describe(KINDS))
                .isEqualTo("1 of 3 kinds have passed. Kinds with a failed round: [DEAF]. Remaining: [HOST_LOST,"
                        + " LINK_CUT].");
    }

    /** With equal sizes, ten occurrences all fall into the run with a probability of 1 in 1,024. */
    @Test
    void rejectsCaseThatIsSignificantlyMoreFrequentThanInControl() {
        var control = new Control(resizedReads(0, 10_000));
        assertThat(control.excesses(resizedReads(9, 10_000))).isEmpty();
        assertThat(control.excesses(resizedReads(10, 10_000)))
                .singleElement()
                .asString()
                .contains("lasting_resized_reads 10 in 10000 results, and 0 in 10000");
    }

    @Test
    void comparesRatesAndNotCounts() {
        var control = new Control(resizedReads(2000, 4_000_000));

        assertThat(control.excesses(resizedReads(4000, 8_000_000))).isEmpty();
        assertThat(control.excesses(resizedReads(100, 100_000))).hasSize(1);
        assertThat(control.isAsLargeAs(resizedReads(0, 4_000_000))).isTrue();
        assertThat(control.isAsLargeAs(resizedReads(0, 4_000_001))).isFalse();
    }

    @Test
    void readsOnlyControlWithSameSettings(@TempDir Path directory) throws IOException {
        RoundLog log = new RoundLog(directory.resolve("rounds.jsonl"));
        log.append(Control.settings(4, true), round(HOST_LOST, true));

        assertThat(log.read(Control.settings(4, true))).hasSize(1);
        assertThat(log.read(Control.settings(4, false))).isEmpty();
        assertThat(log.read(Control.settings(3, true))).isEmpty();
    }

    private static List<JsonFields> resizedReads(long count, long comparisons) {
        return List.of(RoundLog.row(
                Map.of(),
                round(HOST_LOST, true)
                        .with("comparisons", comparisons)
                        .withPermitted(Map.of(Permitted.LASTING_RESIZED_READS, count))));
    }

    private static RoundResult round(FaultKind kind, boolean passed) {
        List<Violation> violations = passed ? List.of() : List.of(new Violation(Rule.NO_ERRORS, "EIO"));
        var none = LoadStats.NONE;
        return new RoundResult(List.of(kind.label()), "", none, none, none, List.of(), violations);
    }
}
