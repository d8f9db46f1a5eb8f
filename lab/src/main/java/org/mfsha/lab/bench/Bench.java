package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabGuard;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.bench.Plan.Case;
import org.mfsha.lab.bench.Plan.Tool;
import org.mfsha.lab.bench.Plan.Trial;
import org.mfsha.lab.bench.RecoveryPlan.Size;
import org.mfsha.lab.control.Fields;
import org.mfsha.lab.experiment.Experiment;
import org.mfsha.lab.system.Commands;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** {@code make bench}: see the package. Exit status 0 when everything that was planned is measured. */
@Command(
        name = "bench",
        mixinStandardHelpOptions = true,
        description = "Measures mfsha beside the tools that administrators use without it. Needs root and a quiet"
                + " machine. Goes on where it was broken off.")
public final class Bench extends Experiment {
    private static final int BROKEN_IN_A_ROW_AT_MOST = 4;
    static final Duration START_LIMIT = Duration.ofMinutes(4);

    /** Threads that work at once where the price of a copy is measured, and that of waiting for it. */
    private static final List<Integer> COPYING = List.of(1, 4, 16);

    private static final List<Integer> WAITING = List.of(1, 4, 16, 64);

    @Option(
            names = "--runs",
            defaultValue = "5",
            description = "how often each trial is made (default: ${DEFAULT-VALUE})")
    private int runs;

    @Option(names = "--quick", description = "a few minutes: one run, two tools, two cases, small metadata")
    private boolean quick;

    @Option(names = "--tools", split = ",", description = "only these: how-to, keepalived, mfsha-ucarp, mfsha")
    private List<Tool> tools = List.of();

    @Option(names = "--cases", split = ",", description = "only these: host-loss, master-killed, master-hung, handover")
    private List<Case> cases = List.of();

    @Option(
            names = "--inodes",
            split = ",",
            description = "only these numbers of files, for the trials under full load")
    private List<Long> inodes = List.of();

    @Option(
            names = "--sizes",
            split = ",",
            paramLabel = "FILES[/CHUNKSERVERS[/MOUNTS]]",
            description =
                    "clusters of the recovery benchmark (default: 20000, 10000000, 10000000/50, 10000000/4/100 and the"
                            + " largest that fits into memory)")
    private List<Size> sizes = List.of();

    @Option(
            names = "--only-recovery",
            description = "run only the recovery benchmark (cold files in large installations)")
    private boolean onlyRecovery;

    @Option(names = "--no-recovery", description = "skip the recovery benchmark")
    private boolean noRecovery;

    @Option(
            names = "--label",
            paramLabel = "NAME",
            description = "store the recovery benchmark as a separate data set, recovery-NAME.json")
    private Optional<String> label = Optional.empty();

    @Option(
            names = "--contended",
            description = "in the recovery benchmark, also write one file from two mounts and take snapshots of it")
    private boolean contended;

    @Option(names = "--no-costs", description = "leave the price of being there out")
    private boolean noCosts;

    @Option(names = "--only-costs", description = "measure the price of being there anew, and keep the rest")
    private boolean onlyCosts;

    @Option(
            names = "--compare-with",
            paramLabel = "CHECKOUT",
            description = "measure only the steady state of this build beside that of another built checkout")
    private Optional<Path> compareWith = Optional.empty();

    @Option(names = "--fresh", description = "begin anew; earlier results are moved aside")
    private boolean fresh;

    @Option(names = "--report", description = "measure nothing; make table, charts and document again")
    private boolean report;

    @Option(
            names = "--publish",
            paramLabel = "DIR",
            description = "measure nothing; put document, charts and raw numbers into DIR")
    private Optional<Path> publish = Optional.empty();

    private final Path root = Path.of(System.getProperty("mfsha.root", "")).toAbsolutePath();

    /** Runs the measurement and ends the process. */
    public static void main(String[] arguments) {
        CommandLine command = new CommandLine(new Bench())
                .registerConverter(Tool.class, id -> named(Tool.class, id))
                .registerConverter(Size.class, Size::parse)
                .registerConverter(Case.class, id -> named(Case.class, id));
        run(command, arguments);
    }

    private static <E extends Enum<E>> E named(Class<E> type, String id) {
        try {
            return Enum.valueOf(type, id.toUpperCase(Locale.ROOT).replace('-', '_'));
        } catch (IllegalArgumentException unknown) {
            throw new TypeConversionException("\"" + id + "\" is not among them");
        }
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (report || publish.isPresent()) {
            return renderReport(publish.orElse(output()));
        }
        Commands.prepare();
        if (compareWith.isPresent()) {
            compareBuilds(compareWith.get().toAbsolutePath());
            return renderReport(output());
        }
        boolean complete = true;
        if (!noRecovery && !onlyCosts) {
            complete = measureRecovery();
        }
        if (!onlyRecovery) {
            Plan plan = plan();
            complete &= measure(
                    plan.trials(),
                    earlier(plan),
                    file(),
                    trial -> trial.fault() == Case.COSTS ? costs(trial) : List.of(fault(trial)));
        }
        renderReport(output());
        return complete ? 0 : 1;
    }

    /** Produces the result entries of a trial. */
    private interface Measurement {
        List<Map<String, Object>> of(Trial trial) throws IOException, InterruptedException, TimeoutException;
    }

    /** Runs the trials that have no result, and repeats broken ones once. Returns whether all have a result. */
    private boolean measure(List<Trial> trials, Results earlier, Path file, Measurement measurement)
            throws IOException, InterruptedException {
        Results results = pass(trials, pass(trials, earlier, file, measurement), file, measurement);
        return results.remaining(trials).isEmpty();
    }

    /** Adds the selected trials to the data set, unless it was measured on another machine or build. */
    private boolean measureRecovery() throws IOException, InterruptedException {
        if (label.filter(name -> !name.matches("[a-z0-9-]+")).isPresent()) {
            throw new IOException("--label takes lower-case letters, digits and hyphens, not " + label.get());
        }
        Path file = output().resolve("recovery" + label.map(name -> "-" + name).orElse("") + ".json");
        Map<String, String> about = About.machine(root);
        if (contended) {
            about.put("additional load", "a contended file and snapshots");
        }
        Optional<Results> before = Results.read(file);
        if (before.isPresent() && (fresh || !before.get().about().equals(about))) {
            moveAside(file);
            before = Optional.empty();
        }
        List<Size> selected = quick && sizes.isEmpty() ? List.of(RecoveryPlan.SMALL) : sizes;
        List<Trial> trials =
                new RecoveryPlan(quick ? 1 : runs, tools, cases, selected, About.totalMebibytes()).trials();
        Results earlier = before.orElse(Results.begin(about));
        say(
                "Recovery benchmark: %d of %d trials remain for %s.",
                earlier.remaining(trials).size(), trials.size(), file);
        Path logs = output().resolve("logs").resolve(label.orElse("recovery"));
        try (var series = new RecoverySeries(this::cluster, logs, contended)) {
            return measure(trials, earlier, file, trial -> {
                Map<String, Object> result = series.run(trial);
                say(
                        "      %s; slowest ms %s; registered after %s ms; errors %s; %s unfinished; written chunks by copies %s",
                        result.get("outcome"),
                        result.get("slowest_ms"),
                        result.getOrDefault("registered_ms", "?"),
                        result.get("errors"),
                        result.get("unfinished"),
                        result.getOrDefault("written_chunks_by_copies", "?"));
                return List.of(result);
            });
        }
    }

    /** Replaces {@code comparison.json}. Each run has new clusters, first without and then with synchronous replication. */
    private void compareBuilds(Path checkout) throws IOException, InterruptedException {
        Map<String, String> about = About.machine(root);
        about.put("baseline commit", Commands.run("git", "-C", checkout.toString(), "log", "-1", "--format=%h"));
        List<Map<String, Object>> entries = new ArrayList<>();
        for (int run = 1; run <= runs; run++) {
            for (boolean synchronous : List.of(false, true)) {
                say("Run %d of %d, SYNCHRONOUS = %s.", run, runs, synchronous ? "on" : "off");
                Lab.Preparation mode = synchronous ? lab -> replicateSynchronously(lab) : _ -> {};
                LabSpec other = nextCluster().withAgentProgram(checkout.resolve("bin/mfsha"));
                try (LabGuard baseline = guard(Lab.up(other, mode), "baseline");
                        LabGuard current = guard(Lab.up(nextCluster(), mode), "current")) {
                    entries.add(new BuildComparison(baseline.lab(), current.lab(), synchronous).run());
                } catch (TimeoutException timeout) {
                    throw new IOException(timeout.getMessage(), timeout);
                }
                write(output().resolve("comparison.json"), Map.of("about", about, "runs", entries));
            }
        }
    }

    /** Renders the tables, charts and document, and returns the exit status of bin/bench-report. */
    private int renderReport(Path directory) throws IOException, InterruptedException {
        String program = root.resolve("bin").resolve("bench-report").toString();
        return new ProcessBuilder(program, "--bench", output().toString(), directory.toString())
                .inheritIO()
                .start()
                .waitFor();
    }

    private Plan plan() throws IOException {
        if (onlyCosts) {
            return Plan.costs(runs);
        }
        Plan base = quick ? Plan.quick() : Plan.full(runs);
        return new Plan(
                base.runs(),
                tools.isEmpty() ? base.tools() : tools,
                cases.isEmpty() ? base.cases() : cases,
                inodes.isEmpty() ? base.sizes() : inodes,
                base.huge()
                        && inodes.isEmpty()
                        && (cases.isEmpty() || cases.contains(Case.HOST_LOSS))
                        && hasRoomForHuge(),
                base.costs() && !noCosts);
    }

    private boolean hasRoomForHuge() throws IOException {
        long free = About.availableMebibytes();
        long needed = RecoveryPlan.PRODUCTION.mebibytes();
        if (free < needed) {
            say("Ten million inodes are left out: they need %d MiB of memory, %d are available.", needed, free);
        }
        return free >= needed;
    }

    private Path file() {
        return output().resolve("results.json");
    }

    /** What an earlier start has measured, if this one goes on with it. */
    private Results earlier(Plan plan) throws IOException, InterruptedException {
        Map<String, String> about = About.machine(root);
        Map<String, String> settings = new LinkedHashMap<>(about);
        settings.putAll(plan.about());
        settings.put("load average at the start", About.load());
        Optional<Results> before = Results.read(file());
        if (before.isEmpty()) {
            return Results.begin(settings);
        }
        if (onlyCosts) {
            Map<String, String> kept = new LinkedHashMap<>(before.get().about());
            kept.put("mfsha build for the price of being there", about.get("mfsha build"));
            return new Results(kept, before.get().faults(), List.of());
        }
        boolean comparable = before.get().about().entrySet().containsAll(about.entrySet());
        if (comparable && !fresh && !before.get().remaining(plan.trials()).isEmpty()) {
            say("Going on with %s.", file());
            return new Results(settings, before.get().faults(), before.get().costs());
        }
        moveAside(file());
        return Results.begin(settings);
    }

    private void moveAside(Path file) throws IOException {
        Path aside = file.resolveSibling(now().replace(':', '-') + "-" + file.getFileName());
        Files.move(file, aside);
        say("Starting a new data set; the earlier results are in %s.", aside);
    }

    private static String now() {
        return Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
    }

    /** Makes every trial that earlier results lack. Too many that break in a row end it. */
    private Results pass(List<Trial> trials, Results earlier, Path file, Measurement measurement)
            throws IOException, InterruptedException {
        Results results = earlier;
        int brokenInARow = 0;
        for (Trial trial : earlier.remaining(trials)) {
            say(
                    "[%d left, %s]  %s",
                    results.remaining(trials).size(), duration(results.remainingSeconds(trials)), trial);
            long begun = System.nanoTime();
            List<Map<String, Object>> entries;
            try {
                entries = measurement.of(trial);
                brokenInARow = 0;
            } catch (IOException | TimeoutException failure) {
                say("      BROKEN: %s", failure.getMessage());
                Map<String, Object> broken = new LinkedHashMap<>(Map.of("outcome", Results.BROKEN));
                broken.put("note", String.valueOf(failure.getMessage()));
                entries = trial.fault() == Case.COSTS ? List.of() : List.of(broken);
                brokenInARow++;
            }
            for (Map<String, Object> entry : entries) {
                entry.put("seconds", (System.nanoTime() - begun) / 1e9);
                entry.put("at", now());
            }
            results = results.with(trial, entries);
            write(file, results.toJson());
            if (brokenInARow == BROKEN_IN_A_ROW_AT_MOST) {
                throw new IOException(
                        brokenInARow + " trials in a row broke; their logs are in " + output().resolve("logs"));
            }
        }
        return results;
    }

    private Map<String, Object> fault(Trial trial) throws IOException, InterruptedException, TimeoutException {
        Contender contender = Contender.prepare(trial.tool(), cluster(trial));
        // Long enough for the slowest tool that does take over; the same for all tools.
        Duration limit = Duration.ofSeconds(trial.inodes() > Plan.SMALL ? 60 : 40);
        try (var _ = guard(contender.lab(), trial.toString())) {
            contender.start(START_LIMIT);
            RecoveryWait.awaitSteadyState(contender.lab(), START_LIMIT);
            contender.awaitCalm(START_LIMIT);
            Map<String, Object> result = new FaultTrial(contender, trial, limit).run();
            Fields told = new Fields(result);
            say(
                    "      %s; ms: metadata %d, data %d; %s lost",
                    result.get("outcome"),
                    told.object("metadata_stall").number("millis"),
                    told.object("data_stall").number("millis"),
                    result.getOrDefault("missing", "?"));
            return result;
        }
    }

    private LabSpec cluster(Trial trial) {
        return nextCluster()
                .withHosts(2, 1, trial.chunkservers(), trial.mounts())
                .withFiles(trial.inodes());
    }

    private LabGuard guard(Lab lab, String name) {
        return LabGuard.over(lab, output().resolve("logs").resolve(name));
    }

    private List<Map<String, Object>> costs(Trial trial) throws IOException, InterruptedException, TimeoutException {
        Map<String, List<Map<String, Object>>> measured = new LinkedHashMap<>(yardstick(trial));
        measured.putAll(synchronous(trial));
        measured.putAll(copies(trial));
        List<Map<String, Object>> entries = new ArrayList<>();
        measured.forEach((copy, loads) -> {
            Map<String, Object> entry = new LinkedHashMap<>();
            entry.put("replica", copy);
            entry.put("loads", loads);
            entries.add(entry);
        });
        return entries;
    }

    private Map<String, List<Map<String, Object>>> yardstick(Trial trial) throws IOException, InterruptedException {
        LabSpec empty = nextCluster().asBare().withHosts(2, 0, 0, 1);
        try (LabGuard hosts = guard(Lab.prepare(empty), trial + "-" + PostgresTrial.ASYNCHRONOUS)) {
            return new PostgresTrial(hosts.lab(), WAITING).run();
        }
    }

    private Map<String, List<Map<String, Object>>> synchronous(Trial trial)
            throws IOException, InterruptedException, TimeoutException {
        try (LabGuard without = guard(Lab.up(cluster(trial)), trial + "-" + CostTrial.ASYNCHRONOUS);
                LabGuard with = guard(
                        Lab.up(cluster(trial), lab -> replicateSynchronously(lab)),
                        trial + "-" + CostTrial.SYNCHRONOUS)) {
            without.lab().awaitHot(without.lab().besides(Contender.FIRST), START_LIMIT);
            with.lab().awaitSynchronous(START_LIMIT);
            Map<String, Lab> clusters = new LinkedHashMap<>();
            clusters.put(CostTrial.ASYNCHRONOUS, without.lab());
            clusters.put(CostTrial.SYNCHRONOUS, with.lab());
            return new CostTrial(clusters, WAITING).run();
        }
    }

    private Map<String, List<Map<String, Object>>> copies(Trial trial)
            throws IOException, InterruptedException, TimeoutException {
        LabSpec stock = cluster(trial).asBare().withHosts(1, 0, 2, 2);
        LabSpec logged = cluster(trial).asBare().withHosts(1, 0, 2, 2).withMetaloggers(1);
        // mfsha sets this mode for its own mfsmaster. With the default, 0, the baselines would not be comparable.
        Lab.Preparation install = lab -> {
            Path configuration = lab.host(Contender.FIRST).etc("mfsmaster.cfg");
            Files.writeString(configuration, "CHANGELOG_SAVE_MODE = 1\n", StandardOpenOption.APPEND);
        };
        try (LabGuard alone = guard(Lab.up(stock, install), trial + "-" + CostTrial.NOBODY);
                LabGuard metalogger = guard(Lab.up(logged, install), trial + "-" + CostTrial.METALOGGER);
                LabGuard standby = guard(Lab.up(cluster(trial), install), trial + "-" + CostTrial.MFSHA)) {
            standby.lab().awaitHot(standby.lab().besides(Contender.FIRST), START_LIMIT);
            Map<String, Lab> clusters = new LinkedHashMap<>();
            clusters.put(CostTrial.NOBODY, alone.lab());
            clusters.put(CostTrial.METALOGGER, metalogger.lab());
            clusters.put(CostTrial.MFSHA, standby.lab());
            return new CostTrial(clusters, COPYING).run();
        }
    }
}
