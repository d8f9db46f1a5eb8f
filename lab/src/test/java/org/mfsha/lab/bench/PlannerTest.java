package org.mfsha.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the order of trials, the time budget, and resuming from the records. */
class PlannerTest {
    private static final Origin HERE = new Origin("c", "2 x CPU", 23, "6.1", Map.of("moosefs", "4.59.2"));
    private static final Result OK = Result.ok(Map.of("errors", 0));
    private final List<TrialRecord> records = new ArrayList<>();

    private static TrialRecord trial(Planner.Next next, double seconds, Result result) {
        Cell cell = next.cell();
        return new TrialRecord(cell.name(), next.trial(), cell.planned(), Instant.EPOCH, HERE, seconds, result);
    }

    private Planner planner(String cells) throws IOException {
        return new Planner(Cells.select(cells), records);
    }

    /** Runs an invocation of up to this many trials, and returns their cells and numbers. */
    private List<String> invoke(String cells, int trials, Result result) throws IOException {
        Planner planner = planner(cells);
        List<String> done = new ArrayList<>();
        while (done.size() < trials && planner.next(500).isPresent()) {
            TrialRecord record = trial(planner.next(500).orElseThrow(), 100, result);
            planner.add(record);
            records.add(record);
            done.add(record.cell() + " " + record.trial());
        }
        return done;
    }

    @Test
    void nextInvocationRunsOnlyTheMissingTrials() throws IOException {
        assertThat(invoke("site-*,applications-1ms", 2, OK))
                .containsExactly("applications-1ms 1", "applications-1ms 2");
        assertThat(invoke("site-*,applications-1ms", 99, OK))
                .containsExactly("applications-1ms 3", "site-mfsha 1", "site-mfsha 2");
    }

    @Test
    void firstTrialMayExceedItsEstimateOnlyInFullInvocation() throws IOException {
        records.add(new TrialRecord("overhead", 1, 5, Instant.EPOCH, HERE, 900, OK));
        Planner planner = planner("overhead");
        assertThat(planner.next(20)).isEmpty();
        planner.add(trial(planner.next(540).orElseThrow(), 900, OK));
        assertThat(planner.next(540)).isEmpty();
    }

    @Test
    void shorterTrialsUseTheRemainingTime() throws IOException {
        Planner planner = planner("short");
        Planner.Next first = planner.next(500).orElseThrow();
        planner.add(trial(first, 100, OK));
        assertThat(planner.next(130).orElseThrow().cell()).isEqualTo(first.cell());
        assertThat(planner.next(100).orElseThrow().cell().name()).isEqualTo("overhead");
        assertThat(planner.next(10)).isEmpty();
    }

    @Test
    void failedTrialIsRepeatedOncePerInvocation() throws IOException {
        assertThat(invoke("site-mfsha", 99, Result.failed("broken"))).containsExactly("site-mfsha 1", "site-mfsha 1");
        assertThat(invoke("site-mfsha", 99, OK)).containsExactly("site-mfsha 1", "site-mfsha 2");
    }
}
