package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabException;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.control.Takeover;
import org.mfsha.lab.load.AppendCounts;
import org.mfsha.lab.load.Figures;
import org.mfsha.lab.load.Missing;
import org.mfsha.lab.load.Moment;
import org.mfsha.lab.load.Verified;
import org.mfsha.lab.load.Workload;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code make losses}: how many acknowledged operations are gone after many faults under full load, one after another. When
 * only a process was killed, none may be. When a host was lost, the last moment may be; how long that moment is, is the
 * result. New clusters now and then keep metadata, changelogs and the memory of promises small.
 */
@Command(
        name = "losses",
        mixinStandardHelpOptions = true,
        description = "Counts acknowledged operations that are missing after many faults of the master under full load."
                + " Needs root.")
public final class Losses extends Experiment {
    private static final int BROKEN_CLUSTERS_AT_MOST = 5;
    private static final Duration LIMIT = Duration.ofMinutes(2);

    /** Longer than any wait that a takeover explains, locked chunks included. */
    private static final Duration HANGING = Duration.ofSeconds(20);

    private static final int WARM_OPERATIONS = 200;
    private static final int PROOF_OPERATIONS = 50;

    /** Each writer appends this many lines before a fault and again after the takeover. */
    private static final int LINES_PER_WRITER = 5;

    /** The applications' own directories must have left the host: without them nothing else could be judged. */
    private static final Duration WARM_AGE = Duration.ofSeconds(1);

    @Option(
            names = "--kills",
            defaultValue = "200",
            description = "kill -9 of the leader's mfsmaster (default: ${DEFAULT-VALUE})")
    private int kills;

    @Option(
            names = "--agents",
            defaultValue = "0",
            description = "kill -9 of the leader's agent (default: ${DEFAULT-VALUE})")
    private int agents;

    @Option(names = "--hosts", defaultValue = "200", description = "losses of its host (default: ${DEFAULT-VALUE})")
    private int hosts;

    @Option(
            names = "--switchovers",
            defaultValue = "0",
            description = "planned switchovers (default: ${DEFAULT-VALUE})")
    private int switchovers;

    @Option(names = "--appends-only", description = "run only the O_APPEND writers: less load and shorter rounds")
    private boolean appendsOnly;

    @Option(
            names = "--per-cluster",
            defaultValue = "20",
            description = "faults before a new cluster is made (default: ${DEFAULT-VALUE})")
    private int perCluster;

    @Option(
            names = "--candidates",
            defaultValue = "2",
            description = "hosts that can lead; with three the next one is lost while the last one starts"
                    + " (default: ${DEFAULT-VALUE})")
    private int candidates;

    @Option(names = "--synchronous", description = "clients wait for the standby: nothing at all may be missing")
    private boolean synchronous;

    private final Map<String, Object> settings = new LinkedHashMap<>();
    private final List<Result> results = new ArrayList<>();
    private final List<String> broken = new ArrayList<>();
    private AppendCounts lines = AppendCounts.NONE;

    /** Runs the measurement and ends the process. */
    public static void main(String[] arguments) {
        run(new CommandLine(new Losses()), arguments);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        List<Kind> plan = plan(Map.of(
                Kind.MASTER_KILLED,
                kills,
                Kind.AGENT_KILLED,
                agents,
                Kind.HOST_LOST,
                hosts,
                Kind.SWITCHOVER,
                switchovers));
        settings.put("processors", Runtime.getRuntime().availableProcessors());
        settings.put("moosefs", MooseFs.chosen().version().toString());
        settings.put("synchronous", synchronous);
        settings.put("load", appendsOnly ? "appends-only" : "standard");
        settings.put("candidates", candidates);
        settings.put("planned", plan.size());
        TakeoverLog log = new TakeoverLog(output().resolve("takeovers.jsonl"), settings);
        long begun = System.nanoTime();
        int failures = 0;
        for (int cluster = 1; results.size() < plan.size() && failures < BROKEN_CLUSTERS_AT_MOST; cluster++) {
            int end = Math.min(plan.size(), results.size() + perCluster);
            say("# cluster %d, for up to %d faults", cluster, end - results.size());
            Path logs = output().resolve("logs").resolve("cluster-" + cluster);
            // With so many witnesses there is a majority as long as there is one candidate.
            LabSpec spec = nextCluster().withHosts(candidates, candidates - 1, 2, 2);
            Optional<String> failure = withCluster(spec, this::configure, logs, lab -> {
                List<Workload> workloads = new ArrayList<>();
                while (results.size() < end) {
                    Kind kind = plan.get(results.size());
                    results.add(one(lab, results.size() + 1, kind, workloads));
                    log.takeover(results.size(), kind, results.getLast());
                    write(output().resolve("summary.json"), summary().toJson());
                    double each = (System.nanoTime() - begun) / 1e9 / results.size();
                    String left = duration(each * (plan.size() - results.size()));
                    tell(results.size() + "/" + plan.size() + ", " + left + " left", results.getLast());
                }
                Scene.calm(lab, LIMIT); // The last host has to come back, too.
                recheck(workloads, log);
            });
            if (failure.isPresent()) {
                broken.add("after fault " + results.size() + ": " + failure.get());
                log.append("failure", Map.of("after", results.size(), "reason", failure.get()));
                failures++;
            }
            write(output().resolve("summary.json"), summary().toJson());
        }
        say("%n%s", summary().table());
        say("Appended lines: %s. Raw data: %s", lines.toJson(), output().resolve("takeovers.jsonl"));
        return conclude(summary());
    }

    /** Verifies the files of all rounds of a cluster again, because a later takeover may have damaged them. */
    private void recheck(List<Workload> workloads, TakeoverLog log) throws IOException, InterruptedException {
        AppendCounts late = AppendCounts.NONE;
        int before = broken.size();
        for (Workload workload : workloads) {
            for (Missing missing : workload.verifyAllBut(Duration.ofSeconds(1)).missing()) {
                broken.add("missing later: " + missing);
            }
            late = late.plus(workload.takeAppendCounts());
        }
        lines = lines.plus(late);
        Map<String, Object> fields = new LinkedHashMap<>(late.toJson());
        fields.put("missing", broken.size() - before);
        log.append("recheck", fields);
    }

    private void configure(Lab lab) throws IOException {
        if (synchronous) {
            replicateSynchronously(lab);
        }
    }

    private Summary summary() {
        return new Summary(settings, results, List.copyOf(broken));
    }

    /** As many of each kind as asked for, evenly mixed. */
    static List<Kind> plan(Map<Kind, Integer> wanted) {
        record Planned(Kind kind, double moment) {}
        return wanted.entrySet().stream()
                .flatMap(entry -> IntStream.range(0, entry.getValue())
                        .mapToObj(i -> new Planned(entry.getKey(), (i + 0.5) / entry.getValue())))
                .sorted(Comparator.comparingDouble(Planned::moment).thenComparing(Planned::kind))
                .map(Planned::kind)
                .toList();
    }

    /** Waits until all is well, lets the fault happen, and compares what is there with what was promised. */
    private Result one(Lab lab, int number, Kind kind, List<Workload> workloads)
            throws IOException, InterruptedException, TimeoutException {
        long roundNanos = System.nanoTime();
        if (!appendsOnly) {
            Scene.ready(lab, LIMIT); // A lost host returns sooner without the full load.
        }
        String name = "fault" + number;
        try (Workload workload =
                appendsOnly ? Workload.appendsOnly(lab, name) : Workload.standard(lab, name, number, Duration.ZERO)) {
            workloads.add(workload);
            long begunNanos = System.nanoTime();
            if (!appendsOnly || (kind == Kind.HOST_LOST && !synchronous)) {
                workload.awaitWarm(begunNanos, WARM_OPERATIONS, WARM_AGE, LIMIT);
            }
            workload.awaitAppends(LINES_PER_WRITER, LIMIT);
            if (synchronous) {
                lab.awaitSynchronous(LIMIT);
            }
            Scene scene = Scene.ready(lab, LIMIT);
            Fault fault = kind.draw(new SplittableRandom(number));
            Moment begin = Moment.now();
            if (kind == Kind.HOST_LOST) {
                lab.cut(scene.leader()); // The rest of it is of no consequence to anybody outside.
            }
            long cutNanos = System.nanoTime();
            fault.begin().on(scene);
            long struckNanos = kind == Kind.HOST_LOST ? cutNanos : System.nanoTime();
            AgentStatus after = lab.awaitLeader(scene.epoch(), LIMIT);
            if (appendsOnly) {
                fault.end().on(scene); // There is enough CPU time to rebuild the standby during the recovery.
            }
            workload.awaitProgress(System.nanoTime(), PROOF_OPERATIONS, LIMIT);
            workload.awaitAppends(LINES_PER_WRITER, LIMIT);
            long end = System.nanoTime();
            if (!appendsOnly) {
                fault.end().on(scene);
            }
            Verified found = workload.verifyAllBut(HANGING);
            Figures before = workload.metadataFigures(begunNanos, struckNanos)
                    .and(workload.dataFigures(begunNanos, struckNanos));
            Takeover takeover = lab.takeoverSince(scene.epoch())
                    .orElseThrow(() -> new LabException("no takeover is known since epoch " + scene.epoch()));
            Result result = result(
                    kind,
                    synchronous,
                    scene.leader() + " -> epoch " + after.epoch(),
                    struckNanos,
                    found,
                    workload.metadataFigures(begin.nanos(), end),
                    workload.dataFigures(begin.nanos(), end));
            workload.forgetBefore(System.nanoTime());
            AppendCounts counts = workload.takeAppendCounts();
            lines = lines.plus(counts);
            return result.with("acknowledged", before.acknowledged())
                    .with(counts)
                    .with("round_ms", (System.nanoTime() - roundNanos) / 1_000_000)
                    .with("takeover_ms", takeover.listeningAtEpochMillis() - begin.epochMillis());
        }
    }

    /** What came of one. The last operations had not left a lost host. */
    static Result result(
            Kind kind,
            boolean synchronous,
            String words,
            long struckNanos,
            Verified found,
            Figures metadata,
            Figures data) {
        boolean mayLose = kind == Kind.HOST_LOST && !synchronous;
        String step = kind.label() + (synchronous ? "-synchronous" : "");
        return Result.of(
                        step,
                        kind.label() + " " + words,
                        struckNanos,
                        found,
                        metadata,
                        data,
                        lost -> mayLose && (!lost.isAppendedLine() || overlapsHostLoss(lost, struckNanos)))
                .with("worst_operation", metadata.and(data).worst())
                .with("errors_by_errno", TakeoverLog.byErrno(metadata.and(data).errors()));
    }

    private static boolean overlapsHostLoss(Missing lost, long struckNanos) {
        return struckNanos - lost.acknowledgedNanos() <= Bounds.UNSENT_NANOS + Bounds.ANSWER_NANOS
                && lost.writtenNanos() - struckNanos <= Bounds.ANSWER_NANOS;
    }
}
