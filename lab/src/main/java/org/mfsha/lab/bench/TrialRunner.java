package org.mfsha.lab.bench;

import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.HostProfile;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabCleanup;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.control.JsonFields;
import org.mfsha.lab.experiment.Chaos;
import org.mfsha.lab.experiment.Demo;
import org.mfsha.lab.experiment.Experiment;
import org.mfsha.lab.experiment.Losses;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Json;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/**
 * Measures the trials that {@link TrialProcess} requests. Reads one line {@code CELL TRIAL} for each, and answers with
 * a {@link Result} as one line of JSON. Exits at the end of its input, even during a trial; shutdown hooks then remove
 * the labs.
 */
@Command(name = "trials")
public final class TrialRunner extends Experiment {
    private RecoverySeries series;
    private Optional<WaitSeries> waits = Optional.empty();
    private Optional<OverheadTrial> overhead = Optional.empty();
    private Optional<ApplicationTrial> applications = Optional.empty();

    /** Serves requests until the input ends. */
    public static void main(String[] arguments) {
        run(new CommandLine(new TrialRunner()), arguments);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        PrintStream replies = System.out;
        System.setOut(System.err);
        Commands.prepare();
        series = new RecoverySeries(
                trial -> nextCluster()
                        .withHosts(2, 1, trial.chunkservers(), trial.mounts())
                        .withFiles(trial.files()),
                output());
        BlockingQueue<String> requests = new LinkedBlockingQueue<>();
        Thread.ofPlatform().daemon().name("requests").start(() -> {
            try {
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
                        .lines()
                        .forEach(requests::add);
            } finally {
                System.exit(0);
            }
        });
        while (true) {
            String[] words = requests.take().split(" ", 2);
            Result result;
            try {
                result = Cells.select(words[0]).getFirst().measurement().run(this, Integer.parseInt(words[1]));
            } catch (IOException | TimeoutException failure) {
                result = Result.failed(failure.toString());
            }
            replies.println(Json.toLine(result.toJson()));
            replies.flush();
        }
    }

    Result stall(Trial trial) throws IOException, InterruptedException, TimeoutException {
        return series.run(trial);
    }

    /** All trials of a process belong to one cell, and share a series. */
    Result waits(WaitSeries.Site site, String cell, int trial)
            throws IOException, InterruptedException, TimeoutException {
        if (waits.isEmpty()) {
            waits = Optional.of(new WaitSeries(site, this::nextCluster, output().resolve(cell)));
        }
        return waits.get().run(trial);
    }

    Result large(LargeSiteTrial trial, int run, boolean measuresCpu)
            throws IOException, InterruptedException, TimeoutException {
        Map<String, Object> results = newResults();
        for (String system : systems(run)) {
            LabSpec spec = LargeSiteTrial.spec(clusterFor(system), system.equals(ComparedClusters.PLAIN));
            try (LabCleanup cluster = guard(Lab.up(spec), "large-" + trial.mounts() + "-" + system + "-" + run)) {
                results.put(system, trial.run(cluster.lab(), run, measuresCpu));
            }
        }
        return Result.ok(results);
    }

    /** Plain MooseFS needs more than two minutes for its trial, so each system has its own cell. */
    Result deadHost(String system, int run) throws IOException, InterruptedException, TimeoutException {
        Lab lab = DeadHostTrial.start(nextCluster(), system.equals(ComparedClusters.PLAIN));
        try (LabCleanup cluster = guard(lab, "dead-host-" + system + "-" + run)) {
            return Result.ok(new DeadHostTrial(cluster.lab()).run());
        }
    }

    Result lateMounts(int run) throws IOException, InterruptedException, TimeoutException {
        List<LabCleanup> clusters = new ArrayList<>();
        try {
            Map<String, Lab> labs = new LinkedHashMap<>();
            for (String system : systems(run)) {
                LabSpec spec = LateMountTrial.spec(clusterFor(system), system.equals(ComparedClusters.PLAIN));
                clusters.add(guard(Lab.up(spec), "late-mounts-" + system + "-" + run));
                labs.put(system, clusters.getLast().lab());
            }
            Map<String, Object> results = newResults();
            results.putAll(LateMountTrial.run(labs));
            return Result.ok(results);
        } finally {
            for (LabCleanup cluster : clusters) {
                cluster.close();
            }
        }
    }

    /** Returns the names of the compared clusters. Every other trial reverses their order. */
    private static List<String> systems(int run) {
        List<String> systems = baseline().isPresent()
                ? List.of(ComparedClusters.PLAIN, ComparedClusters.BASELINE, ComparedClusters.MFSHA)
                : List.of(ComparedClusters.PLAIN, ComparedClusters.MFSHA);
        return run % 2 == 0 ? systems.reversed() : systems;
    }

    private LabSpec clusterFor(String system) {
        return system.equals(ComparedClusters.BASELINE)
                ? nextCluster().withAgentProgram(baseline().orElseThrow().resolve("bin/mfsha"))
                : nextCluster();
    }

    /** Returns a modifiable map that names the commit of the baseline, if there is one. */
    private static Map<String, Object> newResults() throws IOException, InterruptedException {
        Map<String, Object> results = new LinkedHashMap<>();
        Optional<Path> baseline = baseline();
        if (baseline.isPresent()) {
            results.put("baseline_commit", ComparedClusters.commit(baseline.get()));
        }
        return results;
    }

    private static Optional<Path> baseline() {
        return Optional.ofNullable(System.getenv("MFSHA_BASELINE"))
                .map(Path::of)
                .map(Path::toAbsolutePath);
    }

    /** Runs only mfsha, at a size at which plain MooseFS may not recover. */
    Result limit(LargeSiteTrial trial, String cell) throws IOException, InterruptedException, TimeoutException {
        try (LabCleanup cluster = guard(Lab.up(LargeSiteTrial.spec(nextCluster(), false)), cell)) {
            return Result.ok(trial.run(cluster.lab(), 1, false));
        }
    }

    Result demo(long files) {
        ByteArrayOutputStream buffer = new ByteArrayOutputStream();
        System.setOut(new PrintStream(buffer, true, StandardCharsets.UTF_8));
        int status;
        try {
            status = new CommandLine(new Demo()).execute("--files=" + files);
        } finally {
            System.setOut(System.err);
        }
        String transcript = buffer.toString(StandardCharsets.UTF_8);
        return status == 0
                ? Result.ok(Map.of("transcript", transcript))
                : Result.failed("the demo did not pass:\n" + transcript);
    }

    /**
     * Violations and clusters that did not recover are part of the result.
     *
     * @param option the option of {@link Losses} that selects the fault
     */
    Result losses(String option, boolean synchronous, int faults) throws IOException {
        Path directory = output().resolve("losses-" + nextCluster().name());
        new CommandLine(new Losses())
                .execute("--output=" + directory, "--synchronous=" + synchronous, option + "=" + faults);
        List<Map<String, Object>> records = new ArrayList<>();
        for (String line : Files.readAllLines(directory.resolve("takeovers.jsonl"))) {
            records.add(Json.parseObject(line));
        }
        records.removeIf(record -> record.get("record").equals("settings"));
        boolean finished = !records.isEmpty()
                && !records.getLast().get("record").equals("takeover")
                && records.stream().anyMatch(record -> record.get("record").equals("takeover"));
        return finished
                ? Result.ok(Map.of("records", records))
                : Result.failed("the faults could not be completed: " + records);
    }

    /**
     * Runs {@link Chaos}, and returns the errors and delays of each round. Violations are part of the result.
     *
     * @param faults the kinds of faults, separated by commas
     */
    Result site(boolean plain, String faults, double minutes, int trial) throws IOException {
        Path directory = output().resolve("site-" + nextCluster().name());
        long seed = 2L * HostProfile.values().length * trial; // This selects the plain host profile and ext4.
        new CommandLine(new Chaos())
                .execute(
                        "--output=" + directory,
                        "--seed=" + seed,
                        "--only=" + faults,
                        "--minutes=" + minutes,
                        "--plain=" + plain,
                        "--slow"); // Without a value, no activity is slowed. The seed would otherwise choose some.
        JsonFields summary = JsonFields.of(Json.parseObject(Files.readString(directory.resolve("summary.json"))));
        if (!summary.texts("broken").isEmpty()) {
            return Result.failed("the faults could not be completed: " + summary.texts("broken"));
        }
        return Result.ok(Map.of(
                "rounds",
                summary.objects("rounds").stream().map(TrialRunner::siteRound).toList()));
    }

    /** A round that did not end in time has no measurements. */
    private static Map<String, Object> siteRound(JsonFields round) {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("fault", round.texts("steps").getFirst());
        json.put("hung", round.number("faults") == 0);
        json.put("lost", round.texts("missing").size());
        json.put("damaged_chunks", round.texts("damaged_chunks").size());
        json.put("errors", round.object("errors_by_errno").map());
        json.put("slowest_ms", round.object("slowest_by_job_ms").map());
        json.put("violations", round.texts("violations").size());
        return json;
    }

    Result sizes(long files) throws IOException, InterruptedException, TimeoutException {
        try (LabCleanup cluster =
                guard(Lab.up(nextCluster().withHosts(2, 1, 4, 2).withFiles(files)), "sizes-" + files)) {
            return Result.ok(Map.of("measured", new Sizes().measure(cluster.lab())));
        }
    }

    Result protection(long files) throws IOException, InterruptedException, TimeoutException {
        try (LabCleanup cluster = guard(Lab.up(nextCluster().withFiles(files)), "protection-" + files)) {
            return new ProtectionTrial(cluster.lab()).run();
        }
    }

    Result retryErrors(String system) throws IOException, InterruptedException, TimeoutException {
        try (LabCleanup cluster = guard(RetryErrorTrial.startLab(nextCluster(), system), "retry-errors")) {
            return new RetryErrorTrial(cluster.lab(), system.equals(RetryErrorTrial.UCARP)).run();
        }
    }

    /** All trials of a process share their clusters, because an agent needs minutes to compile its periodic tasks. */
    Result overhead(boolean delayed) throws IOException, InterruptedException, TimeoutException {
        if (overhead.isEmpty()) {
            ComparedClusters clusters = startCompared("overhead", 0, delayed ? Network.DELAYED : Network.DIRECT);
            overhead = Optional.of(new OverheadTrial(clusters));
        }
        return delayed ? overhead.get().runDelayed() : overhead.get().run();
    }

    /** All trials of a process share their clusters, as those of {@link #overhead} do. */
    Result applications(ApplicationTrial.Programs programs, Network network)
            throws IOException, InterruptedException, TimeoutException {
        if (applications.isEmpty()) {
            ComparedClusters clusters = startCompared("applications", 1, network);
            applications = Optional.of(ApplicationTrial.prepare(clusters, programs, output()));
        }
        return applications.get().run();
    }

    /**
     * Starts the clusters of a comparison. They include a baseline if the variable {@code MFSHA_BASELINE} names a built
     * checkout.
     *
     * @param metaloggers the number of metaloggers in the plain cluster
     */
    ComparedClusters startCompared(String cell, int metaloggers, Network network)
            throws IOException, InterruptedException, TimeoutException {
        Optional<Path> baseline = baseline();
        Map<String, LabSpec> specs = new LinkedHashMap<>();
        specs.put(ComparedClusters.MFSHA, nextCluster().withHosts(2, 1, 2, 1));
        specs.put(
                ComparedClusters.PLAIN,
                nextCluster().asBare().withHosts(1, 0, 2, 1).withMetaloggers(metaloggers));
        baseline.ifPresent(checkout -> specs.put(
                ComparedClusters.BASELINE,
                nextCluster().withHosts(2, 1, 2, 1).withAgentProgram(checkout.resolve("bin/mfsha"))));
        Map<String, Lab> labs = new LinkedHashMap<>();
        for (var spec : specs.entrySet()) {
            labs.put(
                    spec.getKey(),
                    guard(Lab.up(spec.getValue()), cell + "-" + spec.getKey()).lab());
            network.applyTo(labs.get(spec.getKey()));
        }
        return new ComparedClusters(labs, baseline);
    }

    private LabCleanup guard(Lab lab, String name) {
        return LabCleanup.register(lab, output().resolve(name));
    }
}
