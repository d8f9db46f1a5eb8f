package org.mfsha.lab.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.lab.LabException;
import org.mfsha.lab.Layout;
import org.mfsha.lab.bench.Trial.Tool;

/**
 * Lists all cells, in the order of their measurement. Every cell must be measured again for each new result file, so
 * add one only if a reader needs it for a decision. A new kind also needs a method of {@link TrialRunner}, and a table
 * in {@code scripts/benchreport}.
 */
final class Cells {
    private static final int TRIALS = 5;
    private static final long MILLION = 1_000_000;
    private static final int LOSSES_PER_TRIAL = 10;

    private static final Cell APPLICATIONS =
            new Cell("applications-1ms", "applications", 3, 70, Map.of(), (runner, _) -> runner.applications());
    private static final Cell OVERHEAD =
            new Cell("overhead", "overhead", TRIALS, 50, Map.of(), (runner, _) -> runner.overhead());
    private static final Cell PAUSES =
            new Cell("pauses", "pauses", PauseTrial.TRIALS, 95, Map.of(), TrialRunner::pauses);

    /** These can run a further cluster with the agents of an earlier commit. */
    static final List<Cell> WITH_BASELINE = List.of(APPLICATIONS, OVERHEAD, PAUSES);

    private static final List<Cell> SHORT = List.of(
            APPLICATIONS,
            OVERHEAD,
            new Cell("site-mfsha", "site", 2, 180, Map.of(), TrialRunner::site),
            new Cell(
                    "losses-host-loss-synchronous",
                    "losses",
                    4,
                    150,
                    Map.of("faults", LOSSES_PER_TRIAL),
                    (runner, _) -> runner.losses(LOSSES_PER_TRIAL)),
            manyFiles(Tool.MFSHA, TRIALS),
            manyFiles(Tool.KEEPALIVED, 3));

    private static final List<Cell> WAITS = Stream.of(
                    waits(Tool.MFSHA, 0), waits(Tool.MFSHA, MILLION), waits(Tool.KEEPALIVED, 0))
            .flatMap(List::stream)
            .toList();

    /** Each trial of keepalived needs a new cluster, so its cells with a million files are slow, and come last. */
    private static final List<Cell> ALL = Stream.of(SHORT, WAITS, List.of(PAUSES), waits(Tool.KEEPALIVED, MILLION))
            .flatMap(List::stream)
            .toList();

    private static final Map<String, List<Cell>> SUITES = Map.of("short", SHORT, "waits", WAITS);

    private Cells() {}

    /**
     * Returns the selected cells, in the order of their measurement.
     *
     * @param selection suites, names, or patterns with {@code *}, separated by commas or spaces
     * @throws LabException if one of them matches no cell
     */
    static List<Cell> select(String selection) throws LabException {
        List<Cell> selected = new ArrayList<>();
        for (String word : selection.strip().split("[,\\s]+", -1)) {
            Pattern glob = Pattern.compile(Pattern.quote(word).replace("*", "\\E.*\\Q"));
            List<Cell> matching = SUITES.getOrDefault(
                    word,
                    ALL.stream()
                            .filter(cell -> glob.matcher(cell.name()).matches())
                            .toList());
            if (matching.isEmpty()) {
                throw new LabException("no cell matches \"" + word + "\"; set CELLS to a suite "
                        + new TreeSet<>(SUITES.keySet()) + " or to some of "
                        + ALL.stream().map(Cell::name).toList());
            }
            selected.addAll(matching);
        }
        return ALL.stream().filter(selected::contains).toList();
    }

    private static List<Cell> waits(Tool tool, long files) {
        return Stream.of(Layout.DEDICATED, Layout.TRIO)
                .map(layout -> waits(new WaitSeries.Site(tool, layout, files)))
                .toList();
    }

    /** Each trial has one fault, so that an invocation can end after any of them. */
    private static Cell waits(WaitSeries.Site site) {
        String tool = Trial.id(site.tool());
        String layout = Trial.id(site.layout());
        String name = String.join("-", "waits", tool, layout, site.files() == 0 ? "few" : site.files() / MILLION + "m");
        return new Cell(
                name,
                "waits",
                TRIALS * WaitTrial.Fault.values().length,
                (int) (40 + 25 * site.files() / MILLION),
                Map.of("tool", tool, "layout", layout, "files", site.files()),
                (runner, trial) -> runner.waits(site, name, trial));
    }

    private static Cell manyFiles(Tool tool, int trials) {
        long files = 10 * MILLION;
        return new Cell(
                Trial.id(tool) + "-host-loss-10m",
                "stall",
                trials,
                155,
                Map.of("tool", Trial.id(tool), "files", files),
                (runner, trial) -> runner.stall(new Trial(trial, tool, files)));
    }
}
