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
import org.mfsha.lab.control.TakeoverInfo;
import org.mfsha.lab.load.Anomaly;
import org.mfsha.lab.load.AppendCounts;
import org.mfsha.lab.load.DualTimestamp;
import org.mfsha.lab.load.LoadStats;
import org.mfsha.lab.load.VerificationOutcome;
import org.mfsha.lab.load.Workload;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Runs a trial of the {@code losses-*} benchmark cells: counts the acknowledged operations that are lost in a long
 * series of faults under full load. If only a process is killed, none may be lost. If a host is lost, its last
 * operations may be lost, and the experiment measures the length of that window. The cluster is replaced periodically
 * to keep the metadata, the changelogs and the workload's record of acknowledged operations small.
 */
@Command(
        name = "losses",
        mixinStandardHelpOptions = true,
        description =
                "Counts the acknowledged operations that are lost in many master failures under full load. Needs root.")
public final class Losses extends Experiment {
    private static final int MAX_FAILED_CLUSTERS = 5;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** Longer than any delay that a takeover can cause, including locked chunks. */
    private static final Duration HUNG_OPERATION_TIMEOUT = Duration.ofSeconds(20);

    private static final int WARM_UP_OPERATIONS = 200;
    private static final int PROGRESS_OPERATIONS = 50;

    /** Each writer appends this many lines before a fault and again after the takeover. */
    private static final int LINES_PER_WRITER = 5;

    /**
     * Allows the workload's own directories to be replicated first. If they were lost, nothing else could be verified.
     */
    private static final Duration MIN_WARM_UP_TIME = Duration.ofSeconds(1);

    @Option(
            names = "--kills",
            defaultValue = "0",
            description = "number of times to kill the leader's mfsmaster with SIGKILL (default: ${DEFAULT-VALUE})")
    private int kills;

    @Option(
            names = "--hosts",
            defaultValue = "0",
            description = "number of times to power off the leader's host (default: ${DEFAULT-VALUE})")
    private int hostLosses;

    @Option(
            names = "--switchovers",
            defaultValue = "0",
            description = "number of planned switchovers (default: ${DEFAULT-VALUE})")
    private int switchovers;

    @Option(names = "--partitions", description = "number of times to cut the leader from its peers only (default: 0)")
    private int partitions;

    @Option(
            names = "--per-cluster",
            defaultValue = "20",
            description = "number of faults after which a new cluster is created (default: ${DEFAULT-VALUE})")
    private int faultsPerCluster;

    @Option(
            names = "--synchronous",
            arity = "1",
            defaultValue = "true",
            description = "true (default), so that no acknowledged operation may be lost, or false")
    private boolean synchronous;

    private final Map<String, Object> settings = new LinkedHashMap<>();
    private final List<RoundResult> results = new ArrayList<>();
    private final List<String> errors = new ArrayList<>();
    private AppendCounts appendedLines = AppendCounts.NONE;

    /** Runs the measurement and exits. */
    public static void main(String[] arguments) {
        run(new CommandLine(new Losses()), arguments);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        List<FaultKind> plan = plan(Map.of(
                FaultKind.MASTER_KILLED,
                kills,
                FaultKind.HOST_LOST,
                hostLosses,
                FaultKind.SWITCHOVER,
                switchovers,
                FaultKind.CUT_FROM_PEERS,
                partitions));
        settings.put("processors", Runtime.getRuntime().availableProcessors());
        settings.put("moosefs", MooseFs.selected().version().toString());
        settings.put("synchronous", synchronous);
        settings.put("planned", plan.size());
        TakeoverLog log = new TakeoverLog(output().resolve("takeovers.jsonl"), settings);
        long startNanos = System.nanoTime();
        int failures = 0;
        for (int cluster = 1; results.size() < plan.size() && failures < MAX_FAILED_CLUSTERS; cluster++) {
            int end = Math.min(plan.size(), results.size() + faultsPerCluster);
            print("# cluster %d, for up to %d faults", cluster, end - results.size());
            Path logs = output().resolve("logs").resolve("cluster-" + cluster);
            LabSpec spec = nextCluster().withHosts(2, 1, 2, 2);
            Optional<String> failure = withCluster(spec, this::configure, logs, lab -> {
                List<Workload> workloads = new ArrayList<>();
                while (results.size() < end) {
                    FaultKind kind = plan.get(results.size());
                    results.add(runRound(lab, results.size() + 1, kind, workloads));
                    log.takeover(results.size(), kind.label(), results.getLast());
                    writeJson(output().resolve("summary.json"), summary().toJson());
                    double secondsPerFault = (System.nanoTime() - startNanos) / 1e9 / results.size();
                    String remaining = formatDuration(secondsPerFault * (plan.size() - results.size()));
                    printResult(results.size() + "/" + plan.size() + ", " + remaining + " left", results.getLast());
                }
                Topology.awaitSteadyState(lab, TIMEOUT); // The host that failed last must also rejoin.
                recheck(workloads, log);
            });
            if (failure.isPresent()) {
                errors.add("after fault " + results.size() + ": " + failure.get());
                log.append("failure", Map.of("after", results.size(), "reason", failure.get()));
                failures++;
            }
            writeJson(output().resolve("summary.json"), summary().toJson());
        }
        print("%n%s", summary().table());
        print("Appended lines: %s. Raw data: %s", appendedLines.toJson(), output().resolve("takeovers.jsonl"));
        return finish(summary());
    }

    /** Verifies the files of all rounds of a cluster again, because a later takeover may have damaged them. */
    private void recheck(List<Workload> workloads, TakeoverLog log) throws IOException, InterruptedException {
        AppendCounts recheckCounts = AppendCounts.NONE;
        int before = errors.size();
        for (Workload workload : workloads) {
            for (Anomaly missing :
                    workload.verifyIgnoringHangs(Duration.ofSeconds(1)).anomalies()) {
                errors.add("missing later: " + missing);
            }
            recheckCounts = recheckCounts.plus(workload.takeAppendCounts());
        }
        appendedLines = appendedLines.plus(recheckCounts);
        Map<String, Object> fields = new LinkedHashMap<>(recheckCounts.toJson());
        fields.put("missing", errors.size() - before);
        log.append("recheck", fields);
    }

    private void configure(Lab lab) throws IOException {
        if (!synchronous) {
            disableSynchronousReplication(lab);
        }
    }

    private Summary summary() {
        return new Summary(settings, results, List.copyOf(errors));
    }

    /** Returns the requested number of faults of each kind, evenly interleaved. */
    static List<FaultKind> plan(Map<FaultKind, Integer> counts) {
        record PlanEntry(FaultKind kind, double position) {}
        return counts.entrySet().stream()
                .flatMap(entry -> IntStream.range(0, entry.getValue())
                        .mapToObj(i -> new PlanEntry(entry.getKey(), (i + 0.5) / entry.getValue())))
                .sorted(Comparator.comparingDouble(PlanEntry::position).thenComparing(PlanEntry::kind))
                .map(PlanEntry::kind)
                .toList();
    }

    /** Waits until the cluster is ready, injects one fault, and verifies the acknowledged operations. */
    private RoundResult runRound(Lab lab, int number, FaultKind kind, List<Workload> workloads)
            throws IOException, InterruptedException, TimeoutException {
        long roundNanos = System.nanoTime();
        Topology.awaitHotStandby(lab, TIMEOUT); // A failed host rejoins sooner without the full load.
        try (Workload workload = Workload.standard(lab, "fault" + number, number, Duration.ZERO)) {
            workloads.add(workload);
            long loadStartNanos = System.nanoTime();
            workload.awaitWarmup(loadStartNanos, WARM_UP_OPERATIONS, MIN_WARM_UP_TIME, TIMEOUT);
            workload.awaitAppends(LINES_PER_WRITER, TIMEOUT);
            if (synchronous) {
                lab.awaitSynchronous(TIMEOUT);
            }
            Topology topology = Topology.awaitHotStandby(lab, TIMEOUT);
            Fault fault = kind.createFault(new SplittableRandom(number));
            DualTimestamp faultTime = DualTimestamp.now();
            if (kind == FaultKind.HOST_LOST) {
                lab.cut(topology.leader()); // To other hosts, this already equals the power loss.
            }
            long cutNanos = System.nanoTime();
            fault.inject().apply(topology);
            long effectiveNanos = kind == FaultKind.HOST_LOST ? cutNanos : System.nanoTime();
            AgentStatus after = lab.awaitLeader(topology.epoch(), TIMEOUT);
            workload.awaitProgress(System.nanoTime(), PROGRESS_OPERATIONS, TIMEOUT);
            workload.awaitAppends(LINES_PER_WRITER, TIMEOUT);
            long end = System.nanoTime();
            fault.revert().apply(topology);
            VerificationOutcome verification = workload.verifyIgnoringHangs(HUNG_OPERATION_TIMEOUT);
            LoadStats before = workload.metadataStats(loadStartNanos, effectiveNanos)
                    .merge(workload.dataStats(loadStartNanos, effectiveNanos));
            TakeoverInfo takeover = lab.takeoverSince(topology.epoch())
                    .orElseThrow(() -> new LabException("no takeover was recorded since epoch " + topology.epoch()));
            RoundResult result = result(
                    kind,
                    synchronous,
                    topology.leader() + " -> epoch " + after.epoch(),
                    effectiveNanos,
                    verification,
                    workload.metadataStats(faultTime.nanos(), end),
                    workload.dataStats(faultTime.nanos(), end));
            workload.discardBefore(System.nanoTime());
            AppendCounts counts = workload.takeAppendCounts();
            appendedLines = appendedLines.plus(counts);
            return result.with("acknowledged", before.acknowledged())
                    .with(counts)
                    .with("round_ms", (System.nanoTime() - roundNanos) / 1_000_000)
                    .with("takeover_ms", takeover.listeningAtEpochMillis() - faultTime.epochMillis());
        }
    }

    /**
     * Builds the result of one fault. A loss is permitted only after a host loss with asynchronous replication, when
     * the last operations may not have been replicated.
     */
    static RoundResult result(
            FaultKind kind,
            boolean synchronous,
            String description,
            long effectiveNanos,
            VerificationOutcome verification,
            LoadStats metadata,
            LoadStats data) {
        boolean mayLose = kind == FaultKind.HOST_LOST && !synchronous;
        String step = kind.label() + (synchronous ? "-synchronous" : "");
        RoundResult result = RoundResult.of(
                        step,
                        kind.label() + " " + description,
                        effectiveNanos,
                        verification,
                        metadata,
                        data,
                        lost -> mayLose && (!lost.isAppendedLine() || overlapsHostLoss(lost, effectiveNanos)))
                .with("worst_operation", metadata.merge(data).slowestOperation())
                .with(
                        "errors_by_errno",
                        TakeoverLog.byErrno(metadata.merge(data).errors()));
        if (synchronous) {
            result.rejectFalseErrors();
        }
        long permitted = result.number("missing") - result.number("missing_without_excuse");
        if (permitted > 0) {
            result.withPermitted(Map.of(Permitted.ASYNCHRONOUS_LOSS, permitted));
        }
        return result;
    }

    private static boolean overlapsHostLoss(Anomaly lost, long effectiveNanos) {
        return effectiveNanos - lost.acknowledgedNanos()
                        <= OutageBounds.UNREPLICATED_WINDOW_NANOS + OutageBounds.REPLY_LATENCY_NANOS
                && lost.writtenNanos() - effectiveNanos <= OutageBounds.REPLY_LATENCY_NANOS;
    }
}
