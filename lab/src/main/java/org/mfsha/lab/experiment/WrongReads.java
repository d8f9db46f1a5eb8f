package org.mfsha.lab.experiment;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.Layout;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.SiteHistory;
import org.mfsha.lab.SlowPeers;
import org.mfsha.lab.SlowPeers.Activity;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.experiment.Topology.Role;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.load.Finding;
import org.mfsha.lab.load.LoadStats;
import org.mfsha.lab.load.ModelWorkload;
import org.mfsha.lab.load.ModelWorkload.Report;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code make wrong-reads}: counts the takeovers of a trio after which a {@link ModelWorkload} on slowed
 * mounts gets a wrong result. A run has no state, so the rows of several runs with different seeds add up.
 */
@Command(
        name = "wrong-reads",
        mixinStandardHelpOptions = true,
        description = "Counts the takeovers after which a slowed mount returns wrong data. Needs root.")
public final class WrongReads extends Experiment {
    private static final Duration TIMEOUT = Duration.ofMillis(OutageBounds.HUNG_OPERATION_MILLIS);
    private static final Duration WORK_BEFORE = Duration.ofSeconds(3);

    /** Covers the time in which a slowed mount applies the invalidations of a takeover. */
    private static final Duration WORK_AFTER = Duration.ofSeconds(6);

    private static final int FILES = 8;
    private static final long MIN_CUT_MILLIS = 20_000;
    private static final long MAX_CUT_MILLIS = 30_000;

    /** The causes of a takeover. With plain MooseFS, mfsmaster restarts instead. */
    enum Event {
        SWITCHOVER,
        CRASH,
        /** The leader's host loses its network for 20 to 30 s, while further jobs run on a mount on that host. */
        CUT,
        /** No takeover, as a further control. */
        NOTHING
    }

    @Option(names = "--takeovers", defaultValue = "12", description = "number of takeovers (default: ${DEFAULT-VALUE})")
    private int takeovers;

    @Option(
            names = "--events",
            split = ",",
            defaultValue = "SWITCHOVER,CRASH,CUT",
            description = "causes of the takeovers, used in turn: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE})")
    private List<Event> events;

    @Option(
            names = "--slow",
            split = ",",
            arity = "0..1",
            description = "activities to slow, or none: ${COMPLETION-CANDIDATES} (default: INVALIDATIONS)")
    private Set<Activity> slowed = EnumSet.of(Activity.INVALIDATIONS);

    @Option(names = "--seed", description = "seed of the operations (default: random)")
    private long seed = ThreadLocalRandom.current().nextLong(1_000_000_000);

    @Option(names = "--plain", description = "the control: restart a plain mfsmaster")
    private boolean plain;

    private final List<RoundResult> results = new ArrayList<>();

    /** Runs the measurement and exits. */
    public static void main(String[] arguments) {
        run(new CommandLine(new WrongReads()), arguments);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Map<String, Object> settings = new LinkedHashMap<>();
        settings.put("moosefs", MooseFs.selected().version().toString());
        settings.put("plain", plain);
        settings.put("slow", slowed.stream().sorted().map(Activity::name).toList());
        settings.put("seed", seed);
        settings.put("processors", Runtime.getRuntime().availableProcessors());
        print("Creating a trio: %s.", settings);
        var site = new SmallSite(2, 1, false, false, 0, SiteHistory.NONE);
        LabSpec spec = nextCluster().withHosts(Layout.TRIO.candidates(), 0, 0, 2);
        Optional<String> failure = withCluster(
                plain ? spec.asBare() : spec,
                lab -> {
                    site.prepare(lab);
                    SlowPeers.set(lab, slowed);
                },
                output().resolve("logs"),
                lab -> {
                    site.complete(lab);
                    run(lab, settings);
                    SlowPeers.requireDelays(lab, slowed);
                    print("Delays: %s", SlowPeers.delays(lab));
                });
        print(
                "%n%d of %d takeovers had a wrong read of a private file or database.",
                results.stream()
                        .filter(result -> result.number("wrong_reads") + result.number("wrong_databases") > 0)
                        .count(),
                results.size());
        return finish(new Summary(settings, results, failure.stream().toList()));
    }

    private void run(Lab lab, Map<String, Object> settings) throws IOException, InterruptedException, TimeoutException {
        TakeoverLog log = new TakeoverLog(output().resolve("takeovers-" + seed + ".jsonl"), settings);
        var random = new SplittableRandom(seed);
        var jobs = new JobRecorder();
        try (var clients =
                new ModelWorkload(lab, List.of("client1", "client2"), "clients", FILES, random.nextLong(), jobs)) {
            for (int number = 1; number <= takeovers; number++) {
                Event event = events.get((number - 1) % events.size());
                Topology topology = Topology.awaitSteadyState(lab, TIMEOUT);
                // A plain mfsmaster cannot move, so another host must be the one whose mount misses its restart.
                Role cut = plain ? Role.STANDBY : Role.LEADER;
                Report report;
                try (var local = event == Event.CUT
                        ? new ModelWorkload(
                                lab, List.of(topology.name(cut)), "cut." + number, FILES, random.nextLong(), jobs)
                        : null) {
                    List<ModelWorkload> workloads = local == null ? List.of(clients) : List.of(local, clients);
                    report = observe(topology, event, fault(event, cut, random), workloads);
                }
                results.add(result(event, report, jobs.take()));
                log.takeover(number, event.name(), results.getLast());
                writeJson(output().resolve("summary.json"), new Summary(settings, results, List.of()).toJson());
                print("%d/%d  %s: %s", number, takeovers, event, counts(results.getLast()));
                results.getLast().violations().forEach(violation -> print("        %s", violation));
            }
        }
    }

    private Fault fault(Event event, Role cut, SplittableRandom random) {
        Fault crash = FaultKind.MASTER_KILLED.createFault(random).and(Fault.delay(500));
        return switch (event) {
            case SWITCHOVER -> Fault.switchover();
            case CRASH -> crash;
            case CUT ->
                NetworkFaults.cut(cut)
                        .and(plain ? Fault.switchover() : Fault.delay(0))
                        .and(Fault.delay(random.nextLong(MIN_CUT_MILLIS, MAX_CUT_MILLIS)));
            case NOTHING -> Fault.delay(0);
        };
    }

    private Report observe(Topology topology, Event event, Fault fault, List<ModelWorkload> workloads)
            throws IOException, InterruptedException, TimeoutException {
        Lab lab = topology.lab();
        workloads.getFirst().awaitWork(WORK_BEFORE, TIMEOUT);
        if (!plain) {
            lab.awaitSynchronous(TIMEOUT);
        }
        fault.inject().apply(topology);
        fault.revert().apply(topology);
        if (!plain && event != Event.NOTHING) {
            lab.awaitLeader(topology.epoch(), TIMEOUT);
        }
        workloads.getFirst().awaitWork(WORK_AFTER, TIMEOUT);
        Report report = Report.NONE;
        for (ModelWorkload workload : workloads) {
            report = report.plus(workload.verify(TIMEOUT));
        }
        return report;
    }

    private RoundResult result(Event event, Report report, JobRecorder.Jobs jobs) {
        List<Violation> violations = new ArrayList<>();
        // A plain mfsmaster sends no invalidations to a mount that has not yet reconnected after its restart.
        report.violations().stream()
                .filter(wrong -> !plain || wrong.kind() != Finding.Kind.LASTING_SHARED_READS)
                .forEach(wrong -> violations.add(new Violation(Rule.RESULTS_MATCH_MODEL, wrong.toString())));
        var none = LoadStats.NONE;
        return new RoundResult(List.of(event.name()), event.name(), none, none, none, List.of(), violations)
                .with(report)
                .with("errors", jobs.errors().size())
                .with("io_errors", jobs.failures())
                .with("slowest_by_job_ms", jobs.slowestMillis())
                .with("worst_operation_ms", jobs.slowestMillis(""));
    }

    private static String counts(RoundResult result) {
        return Report.summarize(result::number) + ", errors " + result.number("errors") + ", worst_operation_ms "
                + result.number("worst_operation_ms");
    }
}
