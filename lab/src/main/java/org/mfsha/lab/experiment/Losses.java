package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.TimeoutException;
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
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Runs a trial of the benchmark of lost operations: powers the leader's host off repeatedly under full load, with
 * default settings, and counts the acknowledged operations that are lost. None may be. A cluster that does not recover
 * is recorded and replaced.
 */
@Command(
        name = "losses",
        mixinStandardHelpOptions = true,
        description =
                "Counts the acknowledged operations that are lost in many master failures under full load. Needs root.")
public final class Losses extends Experiment {
    private static final FaultKind FAULT = FaultKind.HOST_LOST;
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

    @Option(names = "--faults", required = true, description = "number of times to power off the leader's host")
    private int faults;

    private final Map<String, Object> settings = new LinkedHashMap<>();
    private final List<RoundResult> results = new ArrayList<>();
    private final List<String> errors = new ArrayList<>();
    private AppendCounts appendedLines = AppendCounts.NONE;

    @Override
    public Integer call() throws IOException, InterruptedException {
        settings.put("processors", Runtime.getRuntime().availableProcessors());
        settings.put("moosefs", MooseFs.selected().version().toString());
        settings.put("planned", faults);
        TakeoverLog log = new TakeoverLog(output().resolve("takeovers.jsonl"), settings);
        long startNanos = System.nanoTime();
        int failures = 0;
        for (int cluster = 1; results.size() < faults && failures < MAX_FAILED_CLUSTERS; cluster++) {
            print("# cluster %d, for up to %d faults", cluster, faults - results.size());
            Path logs = output().resolve("logs").resolve("cluster-" + cluster);
            LabSpec spec = nextCluster().withHosts(2, 1, 2, 2);
            Optional<String> failure = withCluster(spec, _ -> {}, logs, lab -> {
                List<Workload> workloads = new ArrayList<>();
                while (results.size() < faults) {
                    results.add(runRound(lab, results.size() + 1, workloads));
                    log.takeover(results.size(), FAULT.label(), results.getLast());
                    writeJson(output().resolve("summary.json"), summary().toJson());
                    double secondsPerFault = (System.nanoTime() - startNanos) / 1e9 / results.size();
                    String remaining = formatDuration(secondsPerFault * (faults - results.size()));
                    printResult(results.size() + "/" + faults + ", " + remaining + " left", results.getLast());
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

    private Summary summary() {
        return new Summary(settings, results, List.copyOf(errors));
    }

    /** Waits until the cluster is ready, injects one fault, and verifies the acknowledged operations. */
    private RoundResult runRound(Lab lab, int number, List<Workload> workloads)
            throws IOException, InterruptedException, TimeoutException {
        long roundNanos = System.nanoTime();
        Topology.awaitHotStandby(lab, TIMEOUT); // A failed host rejoins sooner without the full load.
        try (Workload workload = Workload.standard(lab, "fault" + number, number, Duration.ZERO)) {
            workloads.add(workload);
            long loadStartNanos = System.nanoTime();
            workload.awaitWarmup(loadStartNanos, WARM_UP_OPERATIONS, MIN_WARM_UP_TIME, TIMEOUT);
            workload.awaitAppends(LINES_PER_WRITER, TIMEOUT);
            lab.awaitSynchronous(TIMEOUT);
            Topology topology = Topology.awaitHotStandby(lab, TIMEOUT);
            Fault fault = FAULT.createFault(new SplittableRandom(number));
            DualTimestamp faultTime = DualTimestamp.now();
            lab.cut(topology.leader()); // To other hosts, this already equals the power loss.
            long effectiveNanos = System.nanoTime();
            fault.inject().apply(topology);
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

    /** Builds the result of one fault. Any loss or error is a violation. */
    static RoundResult result(
            String description,
            long effectiveNanos,
            VerificationOutcome verification,
            LoadStats metadata,
            LoadStats data) {
        RoundResult result = RoundResult.of(
                        FAULT.label(),
                        FAULT.label() + " " + description,
                        effectiveNanos,
                        verification,
                        metadata,
                        data,
                        _ -> false)
                .with("worst_operation", metadata.merge(data).slowestOperation())
                .with(
                        "errors_by_errno",
                        TakeoverLog.byErrno(metadata.merge(data).errors()));
        result.rejectFalseErrors();
        return result;
    }
}
