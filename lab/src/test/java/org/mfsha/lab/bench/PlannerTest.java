package org.mfsha.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the order of trials, the time budget, the rules for series, and resuming from the files. */
class PlannerTest {
    private static final Origin HERE = origin("a", 23);
    private static final Result OK = Result.ok(Map.of("errors", 0));
    private final Map<String, List<TrialRecord>> records = new HashMap<>();

    private static Origin origin(String product, long memoryGib) {
        return new Origin("c", product, "2 x CPU", memoryGib, "6.1", Map.of("moosefs", "4.59.2"));
    }

    private Planner planner(String cells, Origin origin, boolean renew) throws IOException {
        return new Planner(Cells.select(cells), records, origin, renew);
    }

    /** Runs an invocation of up to this many trials, and returns their series numbers. */
    private List<Integer> invoke(String cells, Origin origin, boolean renew, int trials, Result result)
            throws IOException {
        Planner planner = planner(cells, origin, renew);
        List<Integer> series = new ArrayList<>();
        while (series.size() < trials && planner.next(500).isPresent()) {
            Planner.Next next = planner.next(500).orElseThrow();
            TrialRecord record = new TrialRecord(
                    next.series(),
                    next.trial(),
                    next.cell().planned(),
                    next.renewal(),
                    Instant.EPOCH,
                    origin,
                    100,
                    result);
            planner.add(next.cell(), record);
            records.computeIfAbsent(next.cell().name(), _ -> new ArrayList<>()).add(record);
            series.add(next.series());
        }
        return series;
    }

    @Test
    void codeChangeInvalidatesNothing() throws IOException {
        invoke("default", HERE, false, 7, OK);
        assertThat(invoke("default", origin("b", 23), false, 99, OK))
                .hasSize(46 - 7)
                .containsOnly(1);
    }

    @Test
    void firstTrialMayExceedItsEstimateOnlyInFullInvocation() throws IOException {
        records.put("overhead", List.of(new TrialRecord(1, 1, 5, "", Instant.EPOCH, HERE, 900, OK)));
        Planner planner = planner("overhead", HERE, false);
        assertThat(planner.next(20)).isEmpty();
        Cell cell = planner.next(540).orElseThrow().cell();
        planner.add(cell, new TrialRecord(1, 2, 5, "", Instant.EPOCH, HERE, 900, OK));
        assertThat(planner.next(540)).isEmpty();
    }

    @Test
    void shorterTrialsUseTheRemainingTime() throws IOException {
        Planner planner = planner("default", HERE, false);
        Cell first = planner.next(500).orElseThrow().cell();
        planner.add(first, new TrialRecord(1, 1, 5, "", Instant.EPOCH, HERE, 100, OK));
        assertThat(planner.next(130).orElseThrow().cell()).isEqualTo(first);
        assertThat(planner.next(100).orElseThrow().cell().name()).isEqualTo("mfsha-host-loss-1m");
        assertThat(planner.next(10)).isEmpty();
    }

    @Test
    void failedTrialIsRepeatedOncePerInvocation() throws IOException {
        assertThat(invoke("demo", HERE, false, 99, Result.failed("broken"))).hasSize(2);
        assertThat(invoke("demo", HERE, false, 99, OK)).hasSize(1);
    }

    @Test
    void repeatedRequestContinuesUntilAllCellsAreRenewed() throws IOException {
        invoke("*-20k", HERE, false, 99, OK);
        invoke("*-20k", HERE, true, 5, OK);
        assertThat(invoke("*-20k", HERE, true, 99, OK)).hasSize(10).containsOnly(2);
        assertThat(invoke("*-20k", HERE, true, 1, OK)).containsExactly(3);
    }

    @Test
    void replacingSeriesNeedsAllResultsOfOneProduct() throws IOException {
        invoke("overhead", HERE, false, 99, OK);
        invoke("overhead", HERE, true, 3, OK);
        assertThat(invoke("overhead", origin("b", 23), true, 99, OK)).hasSize(5).containsOnly(2);
    }

    @Test
    void olderSeriesIsCompleteByItsOwnPlan() throws IOException {
        TrialRecord older = new TrialRecord(1, 1, 1, "", Instant.EPOCH, origin("old", 0), 0, OK);
        records.put("overhead", new ArrayList<>(List.of(older)));
        assertThat(planner("overhead", HERE, false).remaining()).isEmpty();
        invoke("overhead", HERE, true, 3, OK);
        assertThat(invoke("overhead", origin("b", 23), true, 99, OK)).hasSize(5).containsOnly(2);
    }

    @Test
    void renewingSuiteIncludesCellsThatWereRenewedAlone() throws IOException {
        invoke("default", HERE, false, 99, OK);
        assertThat(invoke("mfsha-host-loss-1m", HERE, true, 99, OK)).hasSize(5).containsOnly(2);
        assertThat(planner("default", HERE, false).remaining()).isEmpty();
        invoke("default", HERE, true, 7, OK);
        assertThat(invoke("default", HERE, true, 99, OK)).hasSize(46 - 7).containsOnly(3);
    }

    @Test
    void trialsOfASeriesComeFromOneMachine() throws IOException {
        invoke("how-to-host-loss-1m", HERE, false, 99, OK);
        invoke("mfsha-host-loss-1m", HERE, false, 2, OK);
        Origin other = origin("a", 64);
        Planner planner = planner("mfsha-host-loss-1m", other, false);
        assertThat(planner.next(500)).isEmpty();
        assertThat(planner.obstacle(planner.remaining().getFirst()).orElseThrow())
                .contains("NEW=1 CELLS=mfsha-host-loss-1m");
        assertThat(invoke("mfsha-host-loss-1m", other, true, 99, OK)).hasSize(5);
    }

    @Test
    void cellsOfTheWaitsShareOneFileAndReadOnlyTheirOwnTrials(@TempDir Path directory) throws IOException {
        CellFiles files = new CellFiles(directory);
        List<Cell> cells = Cells.select("waits");
        TrialRecord first = new TrialRecord(1, 1, 30, "", Instant.EPOCH, HERE, 1.5, OK);
        TrialRecord last = new TrialRecord(1, 1, 30, "", Instant.EPOCH, HERE, 2.5, OK);

        files.append(cells.getFirst(), first);
        files.append(cells.getLast(), last);

        assertThat(Files.readAllLines(directory.resolve("waits.jsonl"))).hasSize(2);
        assertThat(files.read(cells.getFirst())).containsExactly(first);
        assertThat(files.read(cells.getLast())).containsExactly(last);
    }

    @Test
    void tornLineLosesOnlyItsTrial(@TempDir Path directory) throws IOException {
        CellFiles files = new CellFiles(directory);
        Cell cell = Cells.select("demo").getFirst();
        TrialRecord record = new TrialRecord(2, 1, 5, "r", Instant.EPOCH, HERE, 1.5, OK);
        files.append(cell, record);
        Files.writeString(directory.resolve("demo.jsonl"), "{\"cell", StandardOpenOption.APPEND);
        assertThat(files.read(cell)).containsExactly(record);
        files.append(cell, record);
        assertThat(files.read(cell)).containsExactly(record, record);
    }
}
