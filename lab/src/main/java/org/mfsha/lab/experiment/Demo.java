package org.mfsha.lab.experiment;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Installation;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.experiment.Scene.Role;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.load.ColdFiles;
import org.mfsha.lab.load.ColdLoad;
import org.mfsha.lab.load.ColdOperation;
import org.mfsha.lab.load.ColdReport;
import org.mfsha.lab.load.Moment;
import org.mfsha.lab.load.Verified;
import org.mfsha.lab.load.Workload;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code make demo}: four things that happen to the masters of a cluster, told to a reader who is new to all this. */
@Command(
        name = "demo",
        mixinStandardHelpOptions = true,
        description = "Shows on a cluster of network namespaces what applications feel when masters fail. Needs root.")
public final class Demo extends Experiment {
    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final Duration HANDOVER_TIMEOUT = Duration.ofSeconds(5);
    private static final int WARM_OPERATIONS = 500;
    private static final int PROGRESS_OPERATIONS = 50;

    /** After a takeover the applications go on this long, so that late effects are seen too. */
    private static final long AFTERMATH_MILLIS = 4000;

    private static final long SECOND_MILLIS = 1000;
    private static final int LISTED = 10;
    private static final int CHUNKSERVERS = 4;

    /** How a {@link Footprint} calls it, behind its host. */
    private static final String AGENT = " agent";

    /** Something that happens to the masters. What is lost is there again in the step after it. */
    private record Step(String name, boolean changesLeader, Fault.Act act, String story) {}

    private static final List<Step> STEPS = List.of(
            new Step(
                    "host-loss",
                    true,
                    Fault.powerLoss(Role.LEADER).begin(),
                    "The host of the leading master, LEADER, loses its power."),
            new Step(
                    "return",
                    false,
                    Fault.powerLoss(Role.STANDBY).end(),
                    "The lost host, STANDBY, comes back. LEADER goes on leading."),
            new Step(
                    "switchover",
                    true,
                    Fault.switchover().begin(),
                    "An administrator asks LEADER to hand over to STANDBY."),
            new Step(
                    "process-kill",
                    true,
                    Fault.kill(Role.LEADER, ProcessSelector.MFSMASTER).begin(),
                    "The mfsmaster process on LEADER is killed (kill -9). Its host lives on."));

    @Option(names = "--runs", defaultValue = "1", description = "how often (default: ${DEFAULT-VALUE})")
    private int runs;

    @Option(
            names = "--files",
            defaultValue = "1000000",
            description = "size of the file system (default: ${DEFAULT-VALUE})")
    private long files;

    private final List<Result> results = new ArrayList<>();

    /** Runs the demonstration and ends the process. */
    public static void main(String[] arguments) {
        run(new CommandLine(new Demo()), arguments);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        List<String> broken = new ArrayList<>();
        for (int run = 1; run <= runs; run++) {
            if (runs > 1) {
                say("%n#### run %d of %d", run, runs);
            }
            say("Creating a cluster: two master candidates, a witness, four chunkservers and two clients.");
            say(
                    "It has %,d files. Every new master must wait for %,d chunk copies to be registered.",
                    files, files * Installation.COPIES);
            int number = run;
            LabSpec spec = nextCluster().withHosts(2, 1, CHUNKSERVERS, 2).withFiles(files);
            withCluster(spec, _ -> {}, output().resolve("logs"), lab -> run(lab, number))
                    .ifPresent(broken::add);
        }
        Summary summary = new Summary(Map.of(), results, broken);
        if (runs > 1) {
            say("%n%s", summary.table());
        }
        return conclude(summary);
    }

    private void run(Lab lab, int number) throws IOException, InterruptedException, TimeoutException {
        Scene scene = Scene.ready(lab, LIMIT);
        say("%s leads, %s is its hot standby. Two applications begin to work:", scene.leader(), scene.standby());
        say("one creates, renames and removes files, one writes, fsyncs and reads data.");
        try (Workload workload = Workload.standard(lab, "run" + number, number, Duration.ZERO)) {
            workload.awaitProgress(System.nanoTime(), WARM_OPERATIONS, LIMIT);
            say("A third one reads, overwrites and creates files that no cache has seen, at a fixed rate.");
            ColdFiles cold = new ColdFiles(lab.spec().installation());
            for (Step step : STEPS) {
                results.add(run(step, lab, workload, cold, SECOND_MILLIS * number / runs));
            }
        }
        String row = "%-14s %12s %12s %9s %11s %14s %7s %8s";
        say(
                "%n" + row,
                "step",
                "takeover ms",
                "metadata ms",
                "data ms",
                "slowest ms",
                "cold file ms",
                "errors",
                "missing");
        for (Result result : results.subList(results.size() - STEPS.size(), results.size())) {
            say(
                    row,
                    result.steps().getFirst(),
                    result.number("takeover_ms") == 0 ? "-" : result.number("takeover_ms"),
                    result.number("metadata_stall_ms"),
                    result.number("data_stall_ms"),
                    result.number("worst_operation_ms"),
                    result.number("slowest_cold_operation_ms"),
                    result.number("errors"),
                    result.number("missing"));
        }
        if (results.getLast().figures().get("agents") instanceof Map<?, ?> agents) {
            agents.forEach((host, use) -> say("agent on %s: %s", host, use));
        }
    }

    /**
     * Runs a step, which must leave a leader behind.
     *
     * @param partOfSecondMillis when in a second of the wall clock it happens: chunkservers come back on whole seconds
     *     (masterconn.c), so what clients feel depends on that
     */
    private Result run(Step step, Lab lab, Workload workload, ColdFiles files, long partOfSecondMillis)
            throws IOException, InterruptedException, TimeoutException {
        Scene scene = Scene.of(lab, lab.awaitLeader(0, LIMIT));
        if (step.changesLeader()) {
            lab.awaitHot(scene.standby(), LIMIT);
        }
        say("%n== %s%n   %s", step.name(), scene.named(step.story()));
        Footprint usage = Footprint.of(lab);
        Moment fault;
        AgentStatus after;
        long registered;
        ColdReport cold;
        try (ColdLoad load = ColdLoad.start(lab, files)) {
            TimeUnit.MILLISECONDS.sleep(Math.floorMod(partOfSecondMillis - System.currentTimeMillis(), SECOND_MILLIS));
            fault = Moment.now();
            step.act().on(scene);
            after = lab.awaitLeader(step.changesLeader() ? scene.epoch() : 0, LIMIT);
            if (!step.changesLeader()) {
                lab.awaitHot(scene.standby(), LIMIT);
            }
            registered = RecoveryWait.awaitRegistration(lab, LIMIT).getLast().nanos();
            awaitHandoverUnderLoad(lab);
            workload.awaitProgress(System.nanoTime(), PROGRESS_OPERATIONS, LIMIT);
            TimeUnit.MILLISECONDS.sleep(AFTERMATH_MILLIS);
            cold = load.stop(LIMIT);
        }
        long end = System.nanoTime();
        Map<String, String> agents = agents(usage, Footprint.of(lab));
        Verified found = workload.verifyAllBut(LIMIT);
        RecoveryWait.awaitAgent(lab, LIMIT);
        // What a host acknowledged just before it died may not have left it.
        boolean hostLost = step.equals(STEPS.getFirst());
        Result result = Result.of(
                        step.name(),
                        step.name(),
                        fault.nanos(),
                        found,
                        workload.metadataFigures(fault.nanos(), end),
                        workload.dataFigures(fault.nanos(), end),
                        lost -> hostLost && fault.nanos() - lost.acknowledgedNanos() < Bounds.UNSENT_NANOS)
                .with("moosefs", lab.host(after.node()).moosefs().version().toString())
                .with("agents", agents);
        add(result, cold, cold.since(fault.nanos()).writtenChunksByCopies(scene.host(Role.CLIENT)));
        lab.takeoverSince(scene.epoch()).ifPresent(takeover -> {
            result.with("takeover_ms", takeover.listeningAtEpochMillis() - fault.epochMillis())
                    .with("phases_micros", takeover.phaseMicros())
                    .with("registered_ms", TimeUnit.NANOSECONDS.toMillis(registered - fault.nanos()));
            say(
                    "   %s serves as the master %d ms after the event (epoch %d).",
                    after.node(), result.number("takeover_ms"), after.epoch());
            say("   All chunks are registered %d ms after the event.", result.number("registered_ms"));
        });
        tell(result);
        return result;
    }

    /**
     * The data load can keep one write open for over a minute, and the proxy stays until that write ends. The pause for the
     * verification ends it.
     */
    private void awaitHandoverUnderLoad(Lab lab) throws IOException, InterruptedException {
        try {
            RecoveryWait.awaitAgent(lab, HANDOVER_TIMEOUT);
        } catch (TimeoutException _) {
            say("   The clients still use the recovery proxy; it must end when the applications pause.");
        }
    }

    /** Adds the results of the cold-file load. */
    private static void add(Result result, ColdReport cold, Map<Integer, Long> chunksByCopies) {
        long errors = cold.errors().values().stream().mapToLong(Long::longValue).sum();
        long written =
                chunksByCopies.values().stream().mapToLong(Long::longValue).sum();
        result.with("slowest_cold_operation_ms", cold.slowestMillis())
                .with("cold_errors", cold.errors())
                .with("errors", result.number("errors") + errors)
                .with("cold_chunks_written", written)
                .with("cold_chunks_with_all_copies", chunksByCopies.getOrDefault(Installation.COPIES, 0L));
        for (ColdOperation operation : cold.operations()) {
            String name = operation.kind().label() + " " + operation.path();
            if (!operation.finished()) {
                result.violations().add(new Violation(Rule.ANSWERS_COME, name));
            }
            // EEXIST from a retried create counts as an error, but as in the workload it does not fail the run.
            operation
                    .error()
                    .filter(error -> !error.equals("EEXIST"))
                    .ifPresent(error -> result.violations().add(new Violation(Rule.NO_ERRORS, name + ": " + error)));
        }
    }

    /** What each agent took, in words by host. */
    private static Map<String, String> agents(Footprint before, Footprint after) {
        Map<String, Long> use = after.cpuMilliSince(before);
        Map<String, String> agents = new LinkedHashMap<>();
        after.residentKib().forEach((name, kib) -> {
            if (name.endsWith(AGENT)) {
                agents.put(
                        name.replace(AGENT, ""),
                        String.format(
                                Locale.ROOT,
                                "%d MiB resident, %.1f %% of a processor",
                                kib / 1024,
                                use.get(name) / 10.0));
            }
        });
        return agents;
    }

    private void tell(Result result) {
        say(
                "   Clients: metadata stalled for %d ms, data for %d ms; the slowest operation took %d ms.",
                result.number("metadata_stall_ms"),
                result.number("data_stall_ms"),
                result.number("worst_operation_ms"));
        say(
                "   Cold files: the slowest operation took %d ms; %d of %d written chunks have both copies.",
                result.number("slowest_cold_operation_ms"),
                result.number("cold_chunks_with_all_copies"),
                result.number("cold_chunks_written"));
        say(
                "   %d operations were acknowledged. Applications saw %d errors, including those from retried requests.",
                result.number("acknowledged"), result.number("errors"));
        if (result.number("missing") == 0) {
            say("   Everything ever acknowledged is there, with its content.");
        } else {
            say(
                    "   Of everything ever acknowledged, %d are missing, %d of them without excuse.",
                    result.number("missing"), result.number("missing_without_excuse"));
        }
        result.violations().stream().limit(LISTED).forEach(violation -> say("   %s", violation));
    }
}
