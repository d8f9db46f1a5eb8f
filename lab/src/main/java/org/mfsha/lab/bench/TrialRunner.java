package org.mfsha.lab.bench;

import java.io.BufferedReader;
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
    private Optional<PauseTrial> pauses = Optional.empty();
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
        series = new RecoverySeries(trial -> nextCluster().withHosts(2, 1, 4, 2).withFiles(trial.files()), output());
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

    /** All trials of a process share their clusters. */
    Result pauses(int trial) throws IOException, InterruptedException, TimeoutException {
        if (pauses.isEmpty()) {
            pauses = Optional.of(PauseTrial.start(this::nextCluster, baseline(), output().resolve("pauses")));
        }
        return pauses.get().run(trial);
    }

    /** Returns the built checkout of an earlier commit with which this one is compared, if there is one. */
    static Optional<Path> baseline() {
        return Optional.ofNullable(System.getenv("MFSHA_BASELINE"))
                .map(Path::of)
                .map(Path::toAbsolutePath);
    }

    /** Runs {@link Losses}. Violations and clusters that did not recover are part of the result. */
    Result losses(int faults) throws IOException {
        Path directory = output().resolve("losses-" + nextCluster().name());
        new CommandLine(new Losses()).execute("--output=" + directory, "--faults=" + faults);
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

    /** Runs {@link Chaos}, and returns the errors and delays of each round. Violations are part of the result. */
    Result site(int trial) throws IOException {
        Path directory = output().resolve("site-" + nextCluster().name());
        long seed = 2L * HostProfile.values().length * trial; // This selects the plain host profile and ext4.
        new CommandLine(new Chaos())
                .execute(
                        "--output=" + directory,
                        "--seed=" + seed,
                        "--only=HOST_LOST,SWITCHOVER",
                        "--minutes=1.5",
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

    /** All trials of a process share their clusters, because an agent needs minutes to compile its periodic tasks. */
    Result overhead() throws IOException, InterruptedException, TimeoutException {
        if (overhead.isEmpty()) {
            overhead = Optional.of(new OverheadTrial(startCompared("overhead", 0)));
        }
        return overhead.get().run();
    }

    /** All trials of a process share their clusters, as those of {@link #overhead} do. */
    Result applications() throws IOException, InterruptedException, TimeoutException {
        if (applications.isEmpty()) {
            ComparedClusters clusters = startCompared("applications", 1);
            for (Lab lab : clusters.labs().values()) {
                Network.delay(lab);
            }
            applications = Optional.of(ApplicationTrial.prepare(clusters, output()));
        }
        return applications.get().run();
    }

    /**
     * Starts the clusters of a comparison. They include a baseline if the variable {@code MFSHA_BASELINE} names a built
     * checkout.
     *
     * @param metaloggers the number of metaloggers in the plain cluster
     */
    private ComparedClusters startCompared(String cell, int metaloggers) throws IOException, InterruptedException {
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
        }
        return new ComparedClusters(labs, baseline);
    }

    private LabCleanup guard(Lab lab, String name) {
        return LabCleanup.register(lab, output().resolve(name));
    }
}
