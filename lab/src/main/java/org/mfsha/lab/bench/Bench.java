package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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
import org.mfsha.lab.LabCleanup;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.bench.Plan.Case;
import org.mfsha.lab.bench.Plan.Tool;
import org.mfsha.lab.bench.Plan.Trial;
import org.mfsha.lab.bench.RecoveryPlan.Size;
import org.mfsha.lab.control.JsonFields;
import org.mfsha.lab.experiment.Experiment;
import org.mfsha.lab.system.Commands;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/**
 * Implements {@code make bench}; see the package documentation. The exit status is 0 if every planned trial has a
 * result.
 */
@Command(
        name = "bench",
        mixinStandardHelpOptions = true,
        description =
                "Compares mfsha with the failover tools that operators use without it. Needs root and an otherwise idle machine. Resumes an interrupted run.")
public final class Bench extends Experiment {
    private static final int MAX_CONSECUTIVE_FAILURES = 4;
    static final Duration START_TIMEOUT = Duration.ofMinutes(4);

    /** The numbers of concurrent client threads for measuring the overhead of replication. */
    private static final List<Integer> REPLICATION_THREAD_COUNTS = List.of(1, 4, 16);

    /** The numbers of concurrent client threads for measuring the overhead of synchronous replication. */
    private static final List<Integer> SYNCHRONOUS_THREAD_COUNTS = List.of(1, 4, 16, 64);

    @Option(
            names = "--runs",
            defaultValue = "5",
            description = "number of runs of each trial (default: ${DEFAULT-VALUE})")
    private int runs;

    @Option(names = "--quick", description = "finish in a few minutes: one run, two tools, two cases, little metadata")
    private boolean quick;

    @Option(
            names = "--tools",
            split = ",",
            description = "measure only these tools: how-to, keepalived, mfsha-ucarp, mfsha")
    private List<Tool> tools = List.of();

    @Option(
            names = "--cases",
            split = ",",
            description = "measure only these cases: host-loss, master-killed, master-hung, handover")
    private List<Case> cases = List.of();

    @Option(
            names = "--inodes",
            split = ",",
            description = "use only these numbers of files in the trials under full load")
    private List<Long> inodes = List.of();

    @Option(
            names = "--sizes",
            split = ",",
            paramLabel = "FILES[/CHUNKSERVERS[/MOUNTS]]",
            description =
                    "clusters of the recovery benchmark (default: 20000, 1000000, 10000000, 10000000/16, 10000000/4/50 and the"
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

    @Option(names = "--no-costs", description = "skip the overhead measurements")
    private boolean noOverhead;

    @Option(names = "--only-costs", description = "repeat only the overhead measurements and keep the other results")
    private boolean onlyOverhead;

    @Option(
            names = "--compare-with",
            paramLabel = "CHECKOUT",
            description = "only compare the steady state of this build with that of another built checkout")
    private Optional<Path> compareWith = Optional.empty();

    @Option(names = "--fresh", description = "start a new data set; earlier result files are renamed")
    private boolean fresh;

    @Option(names = "--report", description = "only regenerate the tables, charts and document")
    private boolean report;

    @Option(
            names = "--publish",
            paramLabel = "DIR",
            description = "only write the document, charts and raw data to DIR")
    private Optional<Path> publish = Optional.empty();

    private final Path root = Path.of(System.getProperty("mfsha.root", "")).toAbsolutePath();

    /** Runs the benchmark and exits. */
    public static void main(String[] arguments) {
        CommandLine command = new CommandLine(new Bench())
                .registerConverter(Tool.class, id -> parseEnum(Tool.class, id))
                .registerConverter(Size.class, Size::parse)
                .registerConverter(Case.class, id -> parseEnum(Case.class, id));
        run(command, arguments);
    }

    private static <E extends Enum<E>> E parseEnum(Class<E> type, String id) {
        try {
            return Enum.valueOf(type, id.toUpperCase(Locale.ROOT).replace('-', '_'));
        } catch (IllegalArgumentException unknown) {
            throw new TypeConversionException("\"" + id + "\" is not one of the supported values");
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
        if (!noRecovery && !onlyOverhead) {
            complete = measureRecovery();
        }
        if (!onlyRecovery) {
            Plan plan = plan();
            complete &= measure(
                    plan.trials(),
                    loadOrCreateResults(plan),
                    resultsFile(),
                    trial -> trial.fault() == Case.COSTS ? runOverheadTrial(trial) : List.of(runFaultTrial(trial)));
        }
        renderReport(output());
        return complete ? 0 : 1;
    }

    /** Produces the result entries of a trial. */
    private interface Measurement {
        List<Map<String, Object>> measure(Trial trial) throws IOException, InterruptedException, TimeoutException;
    }

    /** Runs the trials that have no result, and retries failed ones once. Returns whether all have a result. */
    private boolean measure(List<Trial> trials, Results earlier, Path file, Measurement measurement)
            throws IOException, InterruptedException {
        Results results = runRemaining(trials, runRemaining(trials, earlier, file, measurement), file, measurement);
        return results.remaining(trials).isEmpty();
    }

    /** Adds the selected trials to the data set, unless it was measured on another machine or build. */
    private boolean measureRecovery() throws IOException, InterruptedException {
        if (label.filter(name -> !name.matches("[a-z0-9-]+")).isPresent()) {
            throw new IOException("--label may contain only lower-case letters, digits and hyphens: " + label.get());
        }
        Path file = output().resolve("recovery" + label.map(name -> "-" + name).orElse("") + ".json");
        Map<String, String> machineInfo = MachineInfo.describe(root);
        if (contended) {
            machineInfo.put("additional load", "a contended file and snapshots");
        }
        Optional<Results> before = Results.read(file);
        if (before.isPresent() && (fresh || !before.get().settings().equals(machineInfo))) {
            renameToBackup(file);
            before = Optional.empty();
        }
        List<Size> selected = quick && sizes.isEmpty() ? List.of(RecoveryPlan.SMALL) : sizes;
        List<Trial> trials =
                new RecoveryPlan(quick ? 1 : runs, tools, cases, selected, MachineInfo.totalMebibytes()).trials();
        Results earlier = before.orElse(Results.empty(machineInfo));
        print(
                "Recovery benchmark: %d of %d trials remain for %s.",
                earlier.remaining(trials).size(), trials.size(), file);
        Path logs = output().resolve("logs").resolve(label.orElse("recovery"));
        try (var series = new RecoverySeries(this::clusterSpec, logs, contended)) {
            return measure(trials, earlier, file, trial -> {
                Map<String, Object> result = series.run(trial);
                print(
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
        Map<String, String> machineInfo = MachineInfo.describe(root);
        machineInfo.put("baseline commit", Commands.run("git", "-C", checkout.toString(), "log", "-1", "--format=%h"));
        List<Map<String, Object>> entries = new ArrayList<>();
        for (int run = 1; run <= runs; run++) {
            for (boolean synchronous : List.of(false, true)) {
                print("Run %d of %d, SYNCHRONOUS = %s.", run, runs, synchronous ? "on" : "off");
                Lab.Preparation mode = synchronous ? lab -> enableSynchronousReplication(lab) : _ -> {};
                LabSpec other = nextCluster().withAgentProgram(checkout.resolve("bin/mfsha"));
                try (LabCleanup baseline = guard(Lab.up(other, mode), "baseline");
                        LabCleanup current = guard(Lab.up(nextCluster(), mode), "current")) {
                    entries.add(new BuildComparison(baseline.lab(), current.lab(), synchronous).run());
                } catch (TimeoutException timeout) {
                    throw new IOException(timeout.getMessage(), timeout);
                }
                writeJson(output().resolve("comparison.json"), Map.of("about", machineInfo, "runs", entries));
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
        if (onlyOverhead) {
            return Plan.overheadOnly(runs);
        }
        Plan base = quick ? Plan.quick() : Plan.full(runs);
        return new Plan(
                base.runs(),
                tools.isEmpty() ? base.tools() : tools,
                cases.isEmpty() ? base.cases() : cases,
                inodes.isEmpty() ? base.sizes() : inodes,
                base.includeHuge()
                        && inodes.isEmpty()
                        && (cases.isEmpty() || cases.contains(Case.HOST_LOSS))
                        && hasMemoryForHugeTrial(),
                base.includeOverhead() && !noOverhead);
    }

    private boolean hasMemoryForHugeTrial() throws IOException {
        long free = MachineInfo.availableMebibytes();
        long needed = RecoveryPlan.PRODUCTION.mebibytes();
        if (free < needed) {
            print(
                    "Skipping the trials with ten million inodes: they need %d MiB of memory, but only %d MiB are available.",
                    needed, free);
        }
        return free >= needed;
    }

    private Path resultsFile() {
        return output().resolve("results.json");
    }

    /** Returns the results of an earlier invocation if this one resumes it, otherwise an empty data set. */
    private Results loadOrCreateResults(Plan plan) throws IOException, InterruptedException {
        Map<String, String> machineInfo = MachineInfo.describe(root);
        Map<String, String> settings = new LinkedHashMap<>(machineInfo);
        settings.putAll(plan.describe());
        settings.put("load average at the start", MachineInfo.loadAverage());
        Optional<Results> before = Results.read(resultsFile());
        if (before.isEmpty()) {
            return Results.empty(settings);
        }
        if (onlyOverhead) {
            Map<String, String> kept = new LinkedHashMap<>(before.get().settings());
            kept.put("mfsha build for the overhead measurements", machineInfo.get("mfsha build"));
            return new Results(kept, before.get().faults(), List.of());
        }
        boolean comparable = before.get().settings().entrySet().containsAll(machineInfo.entrySet());
        if (comparable && !fresh && !before.get().remaining(plan.trials()).isEmpty()) {
            print("Resuming the benchmark in %s.", resultsFile());
            return new Results(settings, before.get().faults(), before.get().overhead());
        }
        renameToBackup(resultsFile());
        return Results.empty(settings);
    }

    private void renameToBackup(Path file) throws IOException {
        Path backup = file.resolveSibling(now().replace(':', '-') + "-" + file.getFileName());
        Files.move(file, backup);
        print("Starting a new data set; the earlier results are in %s.", backup);
    }

    private static String now() {
        return Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
    }

    /** Runs every trial that has no result yet. Aborts after too many consecutive failures. */
    private Results runRemaining(List<Trial> trials, Results earlier, Path file, Measurement measurement)
            throws IOException, InterruptedException {
        Results results = earlier;
        int consecutiveFailures = 0;
        for (Trial trial : earlier.remaining(trials)) {
            print(
                    "[%d left, %s]  %s",
                    results.remaining(trials).size(), formatDuration(results.remainingSeconds(trials)), trial);
            long startNanos = System.nanoTime();
            List<Map<String, Object>> entries;
            try {
                entries = measurement.measure(trial);
                consecutiveFailures = 0;
            } catch (IOException | TimeoutException failure) {
                print("      The trial could not be completed: %s", failure.getMessage());
                Map<String, Object> failedEntry = new LinkedHashMap<>(Map.of("outcome", Results.BROKEN));
                failedEntry.put("note", String.valueOf(failure.getMessage()));
                entries = trial.fault() == Case.COSTS ? List.of() : List.of(failedEntry);
                consecutiveFailures++;
            }
            for (Map<String, Object> entry : entries) {
                entry.put("seconds", (System.nanoTime() - startNanos) / 1e9);
                entry.put("at", now());
            }
            results = results.with(trial, entries);
            writeJson(file, results.toJson());
            if (consecutiveFailures == MAX_CONSECUTIVE_FAILURES) {
                throw new IOException(consecutiveFailures + " consecutive trials failed; their logs are in "
                        + output().resolve("logs"));
            }
        }
        return results;
    }

    private Map<String, Object> runFaultTrial(Trial trial) throws IOException, InterruptedException, TimeoutException {
        SystemUnderTest system = SystemUnderTest.prepare(trial.tool(), clusterSpec(trial));
        // Long enough for the slowest tool that fails over at all. All tools get the same timeout.
        Duration timeout = Duration.ofSeconds(trial.inodes() > Plan.SMALL ? 60 : 40);
        try (var _ = guard(system.lab(), trial.toString())) {
            system.start(START_TIMEOUT);
            RecoveryWait.awaitSteadyState(system.lab(), START_TIMEOUT);
            system.awaitReady(START_TIMEOUT);
            Map<String, Object> result = new FaultTrial(system, trial, timeout).run();
            JsonFields fields = new JsonFields(result);
            print(
                    "      %s; metadata stall %d ms, data stall %d ms; %s operations lost",
                    result.get("outcome"),
                    fields.object("metadata_stall").number("millis"),
                    fields.object("data_stall").number("millis"),
                    result.getOrDefault("missing", "?"));
            return result;
        }
    }

    private LabSpec clusterSpec(Trial trial) {
        return nextCluster()
                .withHosts(2, 1, trial.chunkservers(), trial.mounts())
                .withFiles(trial.inodes());
    }

    private LabCleanup guard(Lab lab, String name) {
        return LabCleanup.register(lab, output().resolve("logs").resolve(name));
    }

    private List<Map<String, Object>> runOverheadTrial(Trial trial)
            throws IOException, InterruptedException, TimeoutException {
        Map<String, List<Map<String, Object>>> measured = new LinkedHashMap<>(measurePostgres(trial));
        measured.putAll(measureSynchronous(trial));
        measured.putAll(measureReplication(trial));
        List<Map<String, Object>> entries = new ArrayList<>();
        measured.forEach((replica, loads) -> {
            Map<String, Object> entry = new LinkedHashMap<>();
            entry.put("replica", replica);
            entry.put("loads", loads);
            entries.add(entry);
        });
        return entries;
    }

    private Map<String, List<Map<String, Object>>> measurePostgres(Trial trial)
            throws IOException, InterruptedException {
        LabSpec empty = nextCluster().asBare().withHosts(2, 0, 0, 1);
        try (LabCleanup hosts = guard(Lab.prepare(empty), trial + "-" + PostgresTrial.ASYNCHRONOUS)) {
            return new PostgresTrial(hosts.lab(), SYNCHRONOUS_THREAD_COUNTS).run();
        }
    }

    private Map<String, List<Map<String, Object>>> measureSynchronous(Trial trial)
            throws IOException, InterruptedException, TimeoutException {
        try (LabCleanup asyncCluster = guard(Lab.up(clusterSpec(trial)), trial + "-" + OverheadTrial.ASYNCHRONOUS);
                LabCleanup syncCluster = guard(
                        Lab.up(clusterSpec(trial), lab -> enableSynchronousReplication(lab)),
                        trial + "-" + OverheadTrial.SYNCHRONOUS)) {
            asyncCluster.lab().awaitHot(asyncCluster.lab().otherCandidate(SystemUnderTest.FIRST_LEADER), START_TIMEOUT);
            syncCluster.lab().awaitSynchronous(START_TIMEOUT);
            Map<String, Lab> clusters = new LinkedHashMap<>();
            clusters.put(OverheadTrial.ASYNCHRONOUS, asyncCluster.lab());
            clusters.put(OverheadTrial.SYNCHRONOUS, syncCluster.lab());
            return new OverheadTrial(clusters, SYNCHRONOUS_THREAD_COUNTS).run();
        }
    }

    private Map<String, List<Map<String, Object>>> measureReplication(Trial trial)
            throws IOException, InterruptedException, TimeoutException {
        LabSpec stock = clusterSpec(trial).asBare().withHosts(1, 0, 2, 2);
        LabSpec withMetalogger =
                clusterSpec(trial).asBare().withHosts(1, 0, 2, 2).withMetaloggers(1);
        Lab.Preparation setSaveMode = lab -> ScriptedSystem.setSaveMode(lab.host(SystemUnderTest.FIRST_LEADER));
        try (LabCleanup standalone = guard(Lab.up(stock, setSaveMode), trial + "-" + OverheadTrial.NO_REPLICA);
                LabCleanup metalogger =
                        guard(Lab.up(withMetalogger, setSaveMode), trial + "-" + OverheadTrial.METALOGGER);
                LabCleanup standby =
                        guard(Lab.up(clusterSpec(trial), setSaveMode), trial + "-" + OverheadTrial.MFSHA)) {
            standby.lab().awaitHot(standby.lab().otherCandidate(SystemUnderTest.FIRST_LEADER), START_TIMEOUT);
            Map<String, Lab> clusters = new LinkedHashMap<>();
            clusters.put(OverheadTrial.NO_REPLICA, standalone.lab());
            clusters.put(OverheadTrial.METALOGGER, metalogger.lab());
            clusters.put(OverheadTrial.MFSHA, standby.lab());
            return new OverheadTrial(clusters, REPLICATION_THREAD_COUNTS).run();
        }
    }
}
