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
import org.mfsha.lab.experiment.Topology.Role;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.load.ColdFiles;
import org.mfsha.lab.load.ColdLoad;
import org.mfsha.lab.load.ColdOperation;
import org.mfsha.lab.load.ColdReport;
import org.mfsha.lab.load.DualTimestamp;
import org.mfsha.lab.load.VerificationOutcome;
import org.mfsha.lab.load.Workload;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code make demo}: takes a cluster through a host loss, the host's return, a switchover and a killed
 * mfsmaster, and explains each step to a new user.
 */
@Command(
        name = "demo",
        mixinStandardHelpOptions = true,
        description = "Shows how master failures affect applications, on a cluster of network namespaces. Needs root.")
public final class Demo extends Experiment {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Duration HANDOVER_TIMEOUT = Duration.ofSeconds(5);
    private static final int WARM_UP_OPERATIONS = 500;
    private static final int PROGRESS_OPERATIONS = 50;

    /** The load continues this long after a takeover, to include delayed effects. */
    private static final long POST_TAKEOVER_MILLIS = 4000;

    private static final long SECOND_MILLIS = 1000;
    private static final int MAX_VIOLATIONS_SHOWN = 10;
    private static final int CHUNKSERVERS = 4;

    /** The suffix that follows the host name in the {@link Footprint} key of an agent. */
    private static final String AGENT_SUFFIX = " agent";

    /** One event in the demo. A host that fails in one step is restarted in the next. */
    private record Step(String name, boolean changesLeader, Fault.FaultAction action, String description) {}

    private static final List<Step> STEPS = List.of(
            new Step("host-loss", true, Fault.powerLoss(Role.LEADER).inject(), "The leader, LEADER, loses power."),
            new Step(
                    "return",
                    false,
                    Fault.powerLoss(Role.STANDBY).revert(),
                    "The failed host, STANDBY, starts again and rejoins as a standby. LEADER remains the leader."),
            new Step(
                    "switchover",
                    true,
                    Fault.switchover().inject(),
                    "An operator requests a planned switchover from LEADER to STANDBY."),
            new Step(
                    "process-kill",
                    true,
                    Fault.kill(Role.LEADER, ProcessSelector.MFSMASTER).inject(),
                    "The mfsmaster process on the leader, LEADER, is killed (kill -9). The host keeps running."));

    @Option(
            names = "--files",
            defaultValue = "1000000",
            description = "number of files in the file system (default: ${DEFAULT-VALUE})")
    private long files;

    private final List<RoundResult> results = new ArrayList<>();

    /** Runs the demo and exits. */
    public static void main(String[] arguments) {
        run(new CommandLine(new Demo()), arguments);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        List<String> failures = new ArrayList<>();
        print("Creating a cluster: two master candidates, a witness, four chunkservers and two clients.");
        print(
                "The file system has %,d files. After each takeover, the chunkservers must register %,d chunk copies.",
                files, files * Installation.COPIES);
        LabSpec spec = nextCluster().withHosts(2, 1, CHUNKSERVERS, 2).withFiles(files);
        withCluster(spec, _ -> {}, output().resolve("logs"), this::run).ifPresent(failures::add);
        return finish(new Summary(Map.of(), results, failures));
    }

    private void run(Lab lab) throws IOException, InterruptedException, TimeoutException {
        Topology topology = Topology.awaitHotStandby(lab, TIMEOUT);
        print(
                "%s is the leader and %s is its hot standby. Starting three client workloads:",
                topology.leader(), topology.standby());
        print("- metadata: creates, renames and removes files%n- data: writes, fsyncs and reads file contents");
        try (Workload workload = Workload.standard(lab, "run1", 1, Duration.ZERO)) {
            workload.awaitProgress(System.nanoTime(), WARM_UP_OPERATIONS, TIMEOUT);
            print("- cold files: reads, overwrites and creates uncached files at a fixed rate");
            ColdFiles cold = new ColdFiles(lab.spec().installation());
            for (Step step : STEPS) {
                results.add(run(step, lab, workload, cold));
            }
        }
        String row = "%-14s %12s %9s %19s %7s %8s";
        print("%n" + row, "step", "takeover ms", "stall ms", "cold file stall ms", "errors", "missing");
        for (RoundResult result : results) {
            print(
                    row,
                    result.steps().getFirst(),
                    result.number("takeover_ms") == 0 ? "-" : result.number("takeover_ms"),
                    result.number("worst_operation_ms"),
                    result.number("slowest_cold_operation_ms"),
                    result.number("errors"),
                    result.number("missing"));
        }
        if (results.getLast().metrics().get("agents") instanceof Map<?, ?> agents) {
            agents.forEach((host, usage) -> print("agent on %s: %s", host, usage));
        }
    }

    /**
     * Runs a step and returns its result. The cluster must have a leader afterwards.
     */
    private RoundResult run(Step step, Lab lab, Workload workload, ColdFiles files)
            throws IOException, InterruptedException, TimeoutException {
        Topology topology = Topology.of(lab, lab.awaitLeader(0, TIMEOUT));
        if (step.changesLeader()) {
            lab.awaitHot(topology.standby(), TIMEOUT);
        }
        print("%n== %s%n   %s", step.name(), topology.substituteHostNames(step.description()));
        Footprint footprintBefore = Footprint.of(lab);
        DualTimestamp fault;
        AgentStatus after;
        long registered;
        ColdReport cold;
        try (ColdLoad load = ColdLoad.start(lab, files)) {
            if (step.changesLeader()) {
                lab.awaitSynchronous(TIMEOUT);
            }
            // Chunkservers reconnect on whole seconds (masterconn.c), so a fixed offset makes runs comparable.
            TimeUnit.MILLISECONDS.sleep(Math.floorMod(-System.currentTimeMillis(), SECOND_MILLIS));
            fault = DualTimestamp.now();
            step.action().apply(topology);
            after = lab.awaitLeader(step.changesLeader() ? topology.epoch() : 0, TIMEOUT);
            if (!step.changesLeader()) {
                lab.awaitHot(topology.standby(), TIMEOUT);
            }
            registered = RecoveryWait.awaitRegistration(lab, TIMEOUT).getLast().nanos();
            awaitHandoverUnderLoad(lab);
            workload.awaitProgress(System.nanoTime(), PROGRESS_OPERATIONS, TIMEOUT);
            TimeUnit.MILLISECONDS.sleep(POST_TAKEOVER_MILLIS);
            cold = load.stop(TIMEOUT);
        }
        long end = System.nanoTime();
        Map<String, String> agents = describeAgentUsage(footprintBefore, Footprint.of(lab));
        VerificationOutcome verification = workload.verifyIgnoringHangs(TIMEOUT);
        RecoveryWait.awaitAgent(lab, TIMEOUT);
        RoundResult result = RoundResult.of(
                        step.name(),
                        step.name(),
                        fault.nanos(),
                        verification,
                        workload.metadataStats(fault.nanos(), end),
                        workload.dataStats(fault.nanos(), end),
                        _ -> false)
                .with("moosefs", lab.host(after.node()).moosefs().version().toString())
                .with("agents", agents);
        result.rejectFalseErrors();
        addColdLoadResults(result, cold, cold.since(fault.nanos()).writtenChunksByCopies(topology.host(Role.CLIENT)));
        lab.takeoverSince(topology.epoch()).ifPresent(takeover -> {
            result.with("takeover_ms", takeover.listeningAtEpochMillis() - fault.epochMillis())
                    .with("phases_micros", takeover.phaseMicros())
                    .with("registered_ms", TimeUnit.NANOSECONDS.toMillis(registered - fault.nanos()));
            print(
                    "   %s is serving as the new leader %d ms after the event (epoch %d).",
                    after.node(), result.number("takeover_ms"), after.epoch());
            print("   All chunks are registered %d ms after the event.", result.number("registered_ms"));
        });
        printStepResult(result);
        return result;
    }

    /**
     * The data load can keep one write open for over a minute, and the proxy stays until that write ends. The pause for
     * the verification ends it.
     */
    private void awaitHandoverUnderLoad(Lab lab) throws IOException, InterruptedException {
        try {
            RecoveryWait.awaitAgent(lab, HANDOVER_TIMEOUT);
        } catch (TimeoutException _) {
            print("   The clients are still using the recovery proxy; it must stop when the workloads pause.");
        }
    }

    /** Adds the results of the cold-file load. */
    private static void addColdLoadResults(RoundResult result, ColdReport cold, Map<Integer, Long> chunksByCopies) {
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
                result.violations().add(new Violation(Rule.OPERATIONS_COMPLETE, name));
            }
            operation
                    .error()
                    .ifPresent(error -> result.violations().add(new Violation(Rule.NO_ERRORS, name + ": " + error)));
        }
    }

    /** Returns each agent's memory and CPU usage as text, keyed by host. */
    private static Map<String, String> describeAgentUsage(Footprint before, Footprint after) {
        Map<String, Long> usage = after.millicoresSince(before);
        Map<String, String> agents = new LinkedHashMap<>();
        after.residentKib().forEach((name, kib) -> {
            if (name.endsWith(AGENT_SUFFIX)) {
                agents.put(
                        name.replace(AGENT_SUFFIX, ""),
                        String.format(
                                Locale.ROOT, "%d MiB resident, %.1f %% of a CPU", kib / 1024, usage.get(name) / 10.0));
            }
        });
        return agents;
    }

    private void printStepResult(RoundResult result) {
        print(
                "   The stall (the slowest operation) was %d ms for metadata and data, and %d ms for cold files.",
                result.number("worst_operation_ms"), result.number("slowest_cold_operation_ms"));
        print(
                "   %d of %d chunks that were written to cold files have both copies.",
                result.number("cold_chunks_with_all_copies"), result.number("cold_chunks_written"));
        print(
                "   %d operations were acknowledged. The workloads saw %d "
                        + "errors, including those from retried requests.",
                result.number("acknowledged"), result.number("errors"));
        if (result.number("missing") == 0) {
            print("   Verification passed: all operations acknowledged so far are present, with the correct content.");
        } else {
            print(
                    "   Verification: %d acknowledged operations were lost; %d "
                            + "of these losses violate mfsha's guarantees.",
                    result.number("missing"), result.number("missing_without_excuse"));
        }
        result.violations().stream().limit(MAX_VIOLATIONS_SHOWN).forEach(violation -> print("   %s", violation));
    }
}
