package org.mfsha.lab.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.lab.EmulatedMounts;
import org.mfsha.lab.HostProfile;
import org.mfsha.lab.LabException;
import org.mfsha.lab.Layout;
import org.mfsha.lab.bench.ApplicationTrial.Programs;
import org.mfsha.lab.bench.Trial.Case;
import org.mfsha.lab.bench.Trial.Tool;

/**
 * Lists all cells, most important first. A new cell needs a line here; a new kind also needs a method of
 * {@link TrialRunner}.
 */
final class Cells {
    private static final int TRIALS = 5;
    private static final long MILLION = 1_000_000;
    private static final int LOSS_TRIALS = 4;
    private static final int FAULTS_PER_TRIAL = 10;

    private static final List<Cell> WAITS = Stream.of(Tool.MFSHA, Tool.KEEPALIVED)
            .flatMap(tool -> Stream.of(0L, MILLION)
                    .flatMap(files -> Stream.of(Layout.DEDICATED, Layout.TRIO)
                            .map(layout -> waits(new WaitSeries.Site(tool, layout, files)))))
            .toList();

    /** The cells that the report compares with each other. It uses only their results from one machine. */
    private static final List<Cell> COMPARISON = Stream.of(10 * MILLION, MILLION, 20_000L)
            .flatMap(files -> Stream.of(Tool.values()).map(tool -> stall(tool, Case.HOST_LOSS, files, 4, 2, "")))
            .toList();

    private static final List<Cell> DEFAULT =
            Stream.concat(COMPARISON.stream(), Stream.of(demo(MILLION))).toList();

    private static final List<Cell> OPTIONAL = List.of(
            stall(Tool.MFSHA, Case.SWITCHOVER, 10 * MILLION, 4, 2, ""),
            stall(Tool.MFSHA, Case.HOST_LOSS, 10 * MILLION, 4, 50, "-50-mounts"),
            losses("host-loss", "--hosts", true, LOSS_TRIALS),
            losses("partition", "--partitions", true, 2),
            losses("host-loss", "--hosts", false, LOSS_TRIALS),
            new Cell("overhead", "overhead", TRIALS, 70, Map.of(), (runner, _) -> runner.overhead(false)),
            new Cell("overhead-1ms", "delayed-overhead", TRIALS, 30, Map.of(), (runner, _) -> runner.overhead(true)),
            applications("applications", TRIALS, Programs.ARCHIVING, Network.DIRECT),
            applications("applications-1ms", 3, Programs.ARCHIVING, Network.DELAYED),
            applications("reading-1ms", TRIALS, Programs.READING, Network.DELAYED),
            applications("reading-standby-10ms", 3, Programs.READING, Network.DISTANT_STANDBY),
            new Cell(
                    "protection-5m",
                    "protection",
                    TRIALS,
                    150,
                    Map.of("files", 5 * MILLION),
                    (runner, _) -> runner.protection(5 * MILLION)),
            retryErrors(ComparedClusters.MFSHA, 6),
            retryErrors(ComparedClusters.PLAIN, 2),
            retryErrors(RetryErrorTrial.UCARP, 2),
            new Cell("late-mounts", "late", 2, 170, Map.of(), TrialRunner::lateMounts),
            deadHost(ComparedClusters.MFSHA, 5, 70),
            deadHost(ComparedClusters.PLAIN, 2, 180),
            sizes(2 * MILLION),
            sizes(5 * MILLION),
            sizes(10 * MILLION),
            losses("process-kill", "--kills", false, LOSS_TRIALS),
            losses("switchover", "--switchovers", false, LOSS_TRIALS));

    /** These fit into one invocation, so that each can be compared with the plain host. */
    private static final List<Cell> PROFILES = Stream.of(HostProfile.values())
            .map(profile ->
                    stall(Tool.MFSHA, Case.HOST_LOSS, 20_000, 2, 2, "-2-chunkservers-" + Trial.id(profile), profile))
            .toList();

    /**
     * Rounds take longer on plain MooseFS, where appends wait for 30 s. A service that has moved waits for up to two
     * minutes, so its trial has only one round.
     */
    private static final List<Cell> SITE = Stream.of("mfsha", "plain")
            .flatMap(system -> Stream.of(
                    site("site-" + system, system, "HOST_LOST,SWITCHOVER", system.equals("plain") ? 3 : 1.5, 2),
                    site("site-" + system + "-service", system, "HOST_LOST_WITH_SERVICE", 0.05, 1)))
            .toList();

    private static final List<Cell> LARGE = List.of(
            large(2, 3, true),
            large(50, 1, false),
            large(3_000, 3, true),
            limit("mounts", new LargeSiteTrial(9_000)),
            limit("chunkservers", new LargeSiteTrial(Case.HOST_LOSS, 100, 50, 0, 200)),
            limit("open-files", new LargeSiteTrial(Case.HOST_LOSS, 500, 20_000, 0, 0)),
            limit("locks", new LargeSiteTrial(Case.HOST_LOSS, 500, 200, 200, 0)));

    static final List<Cell> ALL = Stream.of(WAITS, DEFAULT, OPTIONAL, PROFILES, SITE, LARGE)
            .flatMap(List::stream)
            .toList();

    private static final Map<String, List<Cell>> SUITES = Map.of(
            "default",
            DEFAULT,
            "optional",
            OPTIONAL,
            "comparison",
            COMPARISON,
            "profiles",
            PROFILES,
            "waits",
            WAITS,
            "site",
            SITE);

    private Cells() {}

    /**
     * Returns the selected cells, most important first.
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

    /** Each trial has one fault, so that an invocation can end after any of them. */
    private static Cell waits(WaitSeries.Site site) {
        String tool = Trial.id(site.tool());
        String layout = Trial.id(site.layout());
        String name = String.join("-", Cell.WAITS, tool, layout, site.files() == 0 ? "few" : size(site.files()));
        return new Cell(
                name,
                Cell.WAITS,
                TRIALS * WaitTrial.Fault.values().length,
                (int) (75 + 45 * site.files() / MILLION),
                Map.of("tool", tool, "layout", layout, "files", site.files()),
                (runner, trial) -> runner.waits(site, name, trial));
    }

    private static Cell stall(Tool tool, Case fault, long files, int chunkservers, int mounts, String suffix) {
        return stall(tool, fault, files, chunkservers, mounts, suffix, HostProfile.PLAIN);
    }

    private static Cell stall(
            Tool tool, Case fault, long files, int chunkservers, int mounts, String suffix, HostProfile profile) {
        return new Cell(
                Trial.id(tool) + "-" + Trial.id(fault) + "-" + size(files) + suffix,
                "stall",
                TRIALS,
                (int) (45 + 11 * files / MILLION),
                Map.of(
                        "tool",
                        Trial.id(tool),
                        "fault",
                        Trial.id(fault),
                        "files",
                        files,
                        "chunkservers",
                        chunkservers,
                        "mounts",
                        mounts),
                (runner, trial) -> runner.stall(new Trial(trial, tool, fault, files, chunkservers, mounts, profile)));
    }

    private static Cell applications(String name, int trials, Programs programs, Network network) {
        String kind = programs == Programs.READING ? "reading" : "applications";
        return new Cell(name, kind, trials, 70, Map.of(), (runner, _) -> runner.applications(programs, network));
    }

    private static Cell deadHost(String system, int trials, int seconds) {
        return new Cell(
                "dead-host-" + system,
                "dead-host",
                trials,
                seconds,
                Map.of(),
                (runner, run) -> runner.deadHost(system, run));
    }

    private static Cell retryErrors(String system, int trials) {
        return new Cell(
                "retry-errors-" + system,
                "retry-errors",
                trials,
                system.equals(RetryErrorTrial.UCARP) ? 200 : 90,
                Map.of("jobs", RetryErrorTrial.JOBS),
                (runner, _) -> runner.retryErrors(system));
    }

    private static Cell site(String name, String system, String faults, double minutes, int trials) {
        return new Cell(
                name,
                "site",
                trials,
                (int) Math.max(180, 60 * minutes + 45),
                Map.of("system", system, "faults", faults, "minutes", minutes),
                (runner, trial) -> runner.site(system.equals("plain"), faults, minutes, trial));
    }

    /** The CPU time needs a long warm-up, so at most the first trial measures it. */
    private static Cell large(int mounts, int trials, boolean measuresCpu) {
        return new Cell(
                "large-" + mounts + "-mounts",
                "large",
                trials,
                70 + mounts / 60,
                Map.of("mounts", mounts),
                (runner, run) -> runner.large(new LargeSiteTrial(mounts), run, measuresCpu && run == 1));
    }

    private static Cell limit(String dimension, LargeSiteTrial trial) {
        String name = "limit-" + dimension;
        int holders = trial.mounts() / EmulatedMounts.MOUNTS_PER_HOLDER;
        Map<String, Object> parameters = Map.of(
                "mounts",
                trial.mounts(),
                "chunkservers",
                2 + trial.chunkservers(),
                "open_files",
                holders * (trial.holderFiles() - 1) + trial.mounts(),
                "locks",
                holders * trial.holderLocks());
        return new Cell(name, "limit", 1, 300, parameters, (runner, _) -> runner.limit(trial, name));
    }

    private static Cell demo(long files) {
        return new Cell("demo", "demo", 1, 150, Map.of("files", files), (runner, _) -> runner.demo(files));
    }

    private static Cell sizes(long files) {
        return new Cell(
                "sizes-" + size(files),
                "sizes",
                TRIALS,
                (int) (60 + 25 * files / MILLION),
                Map.of("files", files),
                (runner, _) -> runner.sizes(files));
    }

    private static Cell losses(String fault, String option, boolean synchronous, int trials) {
        return new Cell(
                "losses-" + fault + (synchronous ? "-synchronous" : "-asynchronous"),
                Cell.LOSSES,
                trials,
                150,
                Map.of("fault", fault, "synchronous", synchronous, "faults", FAULTS_PER_TRIAL),
                (runner, _) -> runner.losses(option, synchronous, FAULTS_PER_TRIAL));
    }

    private static String size(long files) {
        return files >= MILLION ? files / MILLION + "m" : files / 1000 + "k";
    }
}
