package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Lab;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.experiment.Application.Outcome;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code make apps}: runs real applications through repeated takeovers and verifies their data. The exit
 * status is 0 only if every application made progress after every takeover, reported no error and passed its
 * verification.
 */
@Command(
        name = "apps",
        mixinStandardHelpOptions = true,
        description = "Runs real applications through repeated takeovers and verifies their data. Needs root.")
public final class Apps extends Experiment {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final List<FaultKind> KINDS =
            List.of(FaultKind.HOST_LOST, FaultKind.MASTER_KILLED, FaultKind.SWITCHOVER);
    private static final int MAX_ERRORS_SHOWN = 5;

    private enum Switch {
        ON,
        OFF
    }

    @Option(
            names = "--takeovers",
            defaultValue = "12",
            description =
                    "number of takeovers: host loss, process kill and switchover in turn (default: ${DEFAULT-VALUE})")
    private int takeovers;

    @Option(
            names = "--synchronous",
            defaultValue = "on",
            description = "on or off; with off, a host loss can lose acknowledged data and fail the run"
                    + " (default: ${DEFAULT-VALUE})")
    private Switch synchronous;

    @Option(names = "--no-host-loss", description = "use only process kills and switchovers")
    private boolean noHostLoss;

    @Option(names = "--only", split = ",", description = "applications (default: all): ${COMPLETION-CANDIDATES}")
    private Set<Application.Type> only = EnumSet.allOf(Application.Type.class);

    private final List<Map<String, Object>> rounds = new ArrayList<>();
    private final List<Outcome> outcomes = new ArrayList<>();

    /** Runs the applications and exits. */
    public static void main(String[] arguments) {
        run(new CommandLine(new Apps()).setCaseInsensitiveEnumValuesAllowed(true), arguments);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (takeovers < 1) {
            print("--takeovers must be at least 1, not %d.", takeovers);
            return CommandLine.ExitCode.USAGE;
        }
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("moosefs", MooseFs.selected().version().toString());
        json.put("synchronous", synchronous == Switch.ON);
        json.put("processors", Runtime.getRuntime().availableProcessors());
        print("Creating a cluster: %s.", json);
        Optional<String> failure = withCluster(nextCluster(), this::configure, output().resolve("logs"), this::run);
        boolean passed = failure.isEmpty() && outcomes.stream().allMatch(Outcome::passed);
        json.put("good", passed);
        failure.ifPresent(reason -> json.put("failure", reason));
        json.put("applications", outcomes.stream().map(Outcome::toJson).toList());
        json.put("takeovers", rounds);
        Path file = output().resolve("summary.json");
        writeJson(file, json);
        printTable();
        print(
                "%n%s after %d of %d takeovers. Raw data: %s; logs: %s",
                passed ? "Passed" : "FAILED", rounds.size(), takeovers, file, output().resolve("logs"));
        return passed ? 0 : 1;
    }

    private void configure(Lab lab) throws IOException {
        if (synchronous == Switch.OFF) {
            disableSynchronousReplication(lab);
        }
    }

    private void run(Lab lab) throws IOException, InterruptedException, TimeoutException {
        List<Application> applications = new ArrayList<>();
        try {
            for (Application.Type type : only) {
                print("Preparing %s.", type);
                applications.add(new Application(type, lab));
                applications.getLast().prepare();
            }
            for (Application application : applications) {
                application.startWorkers();
            }
            awaitProgress(applications);
            List<FaultKind> kinds = KINDS.stream()
                    .filter(kind -> !noHostLoss || kind != FaultKind.HOST_LOST)
                    .toList();
            for (int number = 1; number <= takeovers; number++) {
                takeover(lab, number, kinds.get((number - 1) % kinds.size()), applications);
            }
            for (Application application : applications) {
                application.stopWorkers();
            }
            for (Application application : applications) {
                print("Verifying %s.", application.type());
                application.verify();
            }
        } finally {
            for (Application application : applications) {
                outcomes.add(application.outcome());
            }
        }
    }

    private void takeover(Lab lab, int number, FaultKind kind, List<Application> applications)
            throws IOException, InterruptedException, TimeoutException {
        Topology.awaitSteadyState(lab, TIMEOUT);
        if (synchronous == Switch.ON) {
            lab.awaitSynchronous(TIMEOUT);
        }
        Topology topology = Topology.awaitHotStandby(lab, TIMEOUT);
        Fault fault = kind.createFault(new SplittableRandom(number));
        long startNanos = System.nanoTime();
        fault.inject().apply(topology);
        AgentStatus leader = lab.awaitLeader(topology.epoch(), TIMEOUT);
        Map<String, List<Integer>> steps = awaitProgress(applications);
        long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        fault.revert().apply(topology);
        Map<String, Object> round = new LinkedHashMap<>();
        round.put("kind", kind.label());
        round.put("epoch", leader.epoch());
        round.put("all_progressed_ms", millis);
        round.put("steps_completed", steps);
        rounds.add(round);
        print(
                "%d/%d  %s: %s -> %s; every application made progress within %d ms",
                number, takeovers, kind.label(), topology.leader(), leader.node(), millis);
    }

    /** Waits until every worker has made progress, and returns the total number of steps of each worker. */
    private static Map<String, List<Integer>> awaitProgress(List<Application> applications)
            throws IOException, InterruptedException, TimeoutException {
        Map<String, List<Integer>> steps = new LinkedHashMap<>();
        for (Application application : applications) {
            steps.put(application.type().toString(), application.steps());
        }
        for (Application application : applications) {
            application.awaitProgress(steps.get(application.type().toString()));
            steps.put(application.type().toString(), application.steps());
        }
        return steps;
    }

    private void printTable() {
        String row = "%-12s %-20s %6s  %s";
        print("%n" + row, "application", "work done", "errors", "verification");
        for (Outcome outcome : outcomes) {
            String verification = outcome.verification() + (outcome.detail().isEmpty() ? "" : ": " + outcome.detail());
            print(row, outcome.type(), outcome.workWithUnit(), outcome.errors().size(), verification);
        }
        for (Outcome outcome : outcomes) {
            outcome.errors().stream().limit(MAX_ERRORS_SHOWN).forEach(error -> print("%s: %s", outcome.type(), error));
        }
    }
}
