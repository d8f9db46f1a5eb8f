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
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.experiment.Scene.Role;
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
    private static final int WARM_OPERATIONS = 500;
    private static final int PROGRESS_OPERATIONS = 50;

    /** After a takeover the applications go on this long, so that late effects are seen too. */
    private static final long AFTERMATH_MILLIS = 4000;

    private static final long SECOND_MILLIS = 1000;
    private static final int LISTED = 10;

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
            say("Making a cluster: two hosts that can be the master, a witness, two chunkservers, two clients.");
            int number = run;
            withCluster(nextCluster(), _ -> {}, output().resolve("logs"), lab -> run(lab, number))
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
            for (Step step : STEPS) {
                results.add(run(step, lab, workload, SECOND_MILLIS * number / runs));
            }
        }
        String row = "%-14s %12s %15s %12s %13s %9s %8s";
        say("%n" + row, "step", "takeover ms", "metadata ms", "data ms", "slowest ms", "errors", "missing");
        for (Result result : results.subList(results.size() - STEPS.size(), results.size())) {
            say(
                    row,
                    result.steps().getFirst(),
                    result.number("takeover_ms") == 0 ? "-" : result.number("takeover_ms"),
                    result.number("metadata_stall_ms"),
                    result.number("data_stall_ms"),
                    result.number("worst_operation_ms"),
                    result.number("io_errors"),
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
    private Result run(Step step, Lab lab, Workload workload, long partOfSecondMillis)
            throws IOException, InterruptedException, TimeoutException {
        Scene scene = Scene.of(lab, lab.awaitLeader(0, LIMIT));
        if (step.changesLeader()) {
            lab.awaitHot(scene.standby(), LIMIT);
        }
        say("%n== %s%n   %s", step.name(), scene.named(step.story()));
        Footprint usage = Footprint.of(lab);
        TimeUnit.MILLISECONDS.sleep(Math.floorMod(partOfSecondMillis - System.currentTimeMillis(), SECOND_MILLIS));
        Moment fault = Moment.now();
        step.act().on(scene);
        AgentStatus after = lab.awaitLeader(step.changesLeader() ? scene.epoch() : 0, LIMIT);
        if (!step.changesLeader()) {
            lab.awaitHot(scene.standby(), LIMIT);
        }
        workload.awaitProgress(System.nanoTime(), PROGRESS_OPERATIONS, LIMIT);
        TimeUnit.MILLISECONDS.sleep(AFTERMATH_MILLIS);
        long end = System.nanoTime();
        Map<String, String> agents = agents(usage, Footprint.of(lab));
        Verified found = workload.verifyAllBut(LIMIT);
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
        lab.takeoverSince(scene.epoch()).ifPresent(takeover -> {
            result.with("takeover_ms", takeover.listeningAtEpochMillis() - fault.epochMillis())
                    .with("phases_micros", takeover.phaseMicros());
            say(
                    "   %s serves as the master %d ms after the event (epoch %d).",
                    after.node(), result.number("takeover_ms"), after.epoch());
        });
        tell(result);
        return result;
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
                "   The clients: metadata stood still for %d ms, data for %d ms; the slowest operation took %d ms.",
                result.number("metadata_stall_ms"),
                result.number("data_stall_ms"),
                result.number("worst_operation_ms"));
        say(
                "   %d operations were acknowledged meanwhile, %d failed, %d were sent twice by mfsmount.",
                result.number("acknowledged"), result.number("io_errors"), result.number("repeated"));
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
