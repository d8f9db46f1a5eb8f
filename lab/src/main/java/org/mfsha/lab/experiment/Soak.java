package org.mfsha.lab.experiment;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.Layout;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.SiteHistory;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.experiment.AgentResources.Kind;
import org.mfsha.lab.experiment.Topology.Role;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.load.Completion;
import org.mfsha.lab.load.LoadStats;
import org.mfsha.lab.load.MixedJobs;
import org.mfsha.lab.load.ModelWorkload;
import org.mfsha.lab.load.ModelWorkload.Report;
import org.mfsha.lab.system.Commands;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code make soak}: causes many takeovers in one trio while a {@link ModelWorkload} and the
 * {@link MixedJobs} run, and checks that the {@link AgentResources} do not grow.
 * No fault restarts an agent, because that would hide a leak. Each result is
 * stored at once, so an interrupted run keeps its data.
 */
@Command(
        name = "soak",
        mixinStandardHelpOptions = true,
        description = "Checks that many takeovers leave no memory, threads, descriptors or files behind. Needs root.")
public final class Soak extends Experiment {
    private static final Duration TIMEOUT = Duration.ofMillis(OutageBounds.HUNG_OPERATION_MILLIS);
    private static final Duration WORK = Duration.ofSeconds(1);
    private static final int FILES = 8;

    /** Is no multiple of the number of events, so that measurements follow each of them. */
    private static final int TAKEOVERS_PER_MEASUREMENT = 5;

    /** The causes of a takeover, which are used in turn. */
    private enum Event {
        SWITCHOVER,
        CRASH,
        /** The leader's host loses its network until another node has taken over. */
        CUT
    }

    @Option(names = "--takeovers", defaultValue = "200", description = "at least 20 (default: ${DEFAULT-VALUE})")
    private int takeovers;

    @Option(names = "--seed", description = "seed of the operations (default: random)")
    private long seed = ThreadLocalRandom.current().nextLong(1_000_000_000);

    private final List<RoundResult> results = new ArrayList<>();
    private final Map<String, List<AgentResources>> resources = new TreeMap<>();

    /** Runs the test and exits. */
    public static void main(String[] arguments) {
        run(new CommandLine(new Soak()), arguments);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        int least = AgentResources.MIN_MEASUREMENTS * TAKEOVERS_PER_MEASUREMENT;
        if (takeovers < least) {
            print("--takeovers must be at least %d, because fewer cannot show any growth.", least);
            return CommandLine.ExitCode.USAGE;
        }
        Map<String, Object> settings = new LinkedHashMap<>();
        settings.put("moosefs", MooseFs.selected().version().toString());
        settings.put("seed", seed);
        settings.put("processors", Runtime.getRuntime().availableProcessors());
        print("Creating a trio: %s.", settings);
        var site = new SmallSite(2, 1, false, false, 0, SiteHistory.NONE);
        Optional<String> failure = withCluster(
                nextCluster().withHosts(Layout.TRIO.candidates(), 0, 0, 2),
                site::prepare,
                output().resolve("logs"),
                lab -> {
                    site.complete(lab);
                    run(lab, new TakeoverLog(output().resolve("takeovers-" + seed + ".jsonl"), settings));
                });
        return finish(new Summary(settings, results, failure.map(List::of).orElseGet(this::reportGrowth)));
    }

    private void run(Lab lab, TakeoverLog log) throws IOException, InterruptedException, TimeoutException {
        var random = new SplittableRandom(seed);
        var jobs = new JobRecorder();
        warmUp(lab);
        try (var clients =
                new ModelWorkload(lab, List.of("client1", "client2"), "clients", FILES, random.nextLong(), jobs)) {
            for (int number = 1; number <= takeovers; number++) {
                Event event = Event.values()[number % Event.values().length];
                String leader = Topology.awaitSteadyState(lab, TIMEOUT).leader();
                Consumer<Completion> guest = done -> {
                    String message = RemoteJobs.locate(done, leader).message();
                    if (event != Event.CUT || !RemoteJobs.isOvertakenAppend(message, leader)) {
                        jobs.accept(done);
                    }
                };
                try (var mixed = new MixedRound(
                        lab, leader, number, random.nextLong(), MixedJobs.SAFE_COMMIT_GAP, jobs, guest)) {
                    clients.awaitWork(WORK, TIMEOUT);
                    causeTakeover(lab, fault(event, random));
                    clients.awaitWork(WORK, TIMEOUT);
                    results.add(result(event, mixed.verify(), clients.verify(TIMEOUT), jobs.take(), lab.incidents()));
                }
                log.takeover(number, event.name(), results.getLast());
                print("%d/%d  %s: %s", number, takeovers, event, Report.summarize(results.getLast()::number));
                results.getLast().violations().forEach(violation -> print("        %s", violation));
                if (number % TAKEOVERS_PER_MEASUREMENT == 0) {
                    measure(lab, log, number);
                }
            }
        }
    }

    /**
     * Lets each candidate verify its replica and lead. The first time, both load several MiB of code and create a few
     * files, which would count as growth if it came late in the run. An agent verifies by itself after ten minutes.
     */
    private static void warmUp(Lab lab) throws IOException, InterruptedException, TimeoutException {
        String firstLeader = Topology.awaitSteadyState(lab, TIMEOUT).leader();
        List<Host> candidates = new ArrayList<>(lab.hosts(HostKind.CANDIDATE));
        candidates.sort(Comparator.comparing(host -> host.name().equals(firstLeader))); // Only a standby can verify.
        for (Host candidate : candidates) {
            Topology.awaitSteadyState(lab, TIMEOUT);
            Commands.run(candidate.namespace().inside(lab.mfshaCommand(candidate, List.of("verify"))));
            causeTakeover(lab, Fault.step("switchover", _ -> lab.switchover(Optional.of(candidate.name()))));
        }
    }

    private static Fault fault(Event event, SplittableRandom random) {
        return switch (event) {
            case SWITCHOVER -> Fault.switchover();
            case CRASH -> FaultKind.MASTER_KILLED.createFault(random);
            case CUT -> NetworkFaults.cut(Role.LEADER);
        };
    }

    private static void causeTakeover(Lab lab, Fault fault) throws IOException, InterruptedException, TimeoutException {
        Topology topology = Topology.awaitSteadyState(lab, TIMEOUT);
        lab.awaitSynchronous(TIMEOUT);
        fault.inject().apply(topology);
        lab.awaitLeader(topology.epoch(), TIMEOUT);
        fault.revert().apply(topology);
    }

    private static RoundResult result(
            Event event, MixedJobs.Report mixed, Report models, JobRecorder.Jobs jobs, List<String> incidents) {
        Report report = models.plus(mixed.models());
        List<Violation> violations = new ArrayList<>(MixedRound.violations(mixed));
        report.violations().forEach(wrong -> violations.add(new Violation(Rule.RESULTS_MATCH_MODEL, wrong.toString())));
        for (Completion error : jobs.withoutInterruptedSnapshots().errors()) {
            violations.add(new Violation(Rule.NO_ERRORS, error.toString()));
        }
        incidents.forEach(incident -> violations.add(new Violation(Rule.NO_INCIDENTS, incident)));
        var none = LoadStats.NONE;
        var result = new RoundResult(List.of(event.name()), event.name(), none, none, none, List.of(), violations);
        return MixedRound.withCounts(result, mixed)
                .with(report)
                .withPermitted(InvariantChecker.controlledCases(report, mixed.counterReads()))
                .withPermitted(Map.of(
                        Permitted.INTERRUPTED_SNAPSHOT,
                        jobs.errors().stream()
                                .filter(Completion::isInterruptedSnapshot)
                                .count()))
                .with("errors", jobs.errors().size())
                .with("worst_operation_ms", jobs.slowestMillis(""));
    }

    private void measure(Lab lab, TakeoverLog log, int number)
            throws IOException, InterruptedException, TimeoutException {
        Topology.awaitSteadyState(lab, TIMEOUT);
        for (Host host : lab.hosts(HostKind.CANDIDATE)) {
            AgentResources now = AgentResources.of(lab, host);
            resources.computeIfAbsent(host.name(), _ -> new ArrayList<>()).add(now);
            Map<String, Object> fields = new LinkedHashMap<>();
            fields.put("takeovers", number);
            fields.put("node", host.name());
            now.amounts().forEach((kind, amount) -> fields.put(kind.name().toLowerCase(Locale.ROOT), amount));
            log.append("resources", fields);
        }
    }

    /** Prints the resources of each agent, and returns the descriptions of those that have grown. */
    private List<String> reportGrowth() {
        List<String> grown = new ArrayList<>();
        print("%n%-6s%-16s%16s%16s", "node", "resource", "second quarter", "last quarter");
        resources.forEach((node, series) -> {
            for (Kind kind : Kind.values()) {
                long early = AgentResources.early(series, kind);
                print("%-6s%-16s%16d%16d", node, kind, early, AgentResources.late(series, kind));
            }
            AgentResources.growth(series).forEach(growth -> grown.add(node + ": " + growth));
        });
        print("%n%s", Permitted.table(new Summary(Map.of(), results, List.of()).permitted()));
        return grown;
    }
}
