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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.Layout;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.SiteHistory;
import org.mfsha.lab.SlowPeers;
import org.mfsha.lab.SlowPeers.Activity;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.experiment.Topology.Role;
import org.mfsha.lab.experiment.Violation.Rule;
import org.mfsha.lab.load.Finding;
import org.mfsha.lab.load.LoadStats;
import org.mfsha.lab.load.MixedJobs;
import org.mfsha.lab.load.ModelWorkload;
import org.mfsha.lab.load.ModelWorkload.Report;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code make wrong-reads}: counts the takeovers of a trio after which the {@link MixedJobs} on its hosts,
 * or a {@link ModelWorkload} on slowed mounts, get a wrong result. A run has no state, so the rows of several runs with
 * different seeds add up.
 */
@Command(
        name = "wrong-reads",
        mixinStandardHelpOptions = true,
        description = "Counts the takeovers after which a mount returns wrong data. Needs root.")
public final class WrongReads extends Experiment {
    private static final Duration TIMEOUT = Duration.ofMillis(OutageBounds.HUNG_OPERATION_MILLIS);
    private static final Duration WORK_BEFORE = Duration.ofSeconds(3);

    /** Covers the time in which a slowed mount applies the invalidations of a takeover. */
    private static final Duration WORK_AFTER = Duration.ofSeconds(6);

    private static final int FILES = 8;
    private static final int PRINTED_VIOLATIONS = 5;
    private static final Duration PLAIN_RESTART_DELAY = Duration.ofMillis(500);

    /** Longer than the time for which appends wait for an absent mount. */
    private static final Duration MAX_RESUMPTION = Duration.ofSeconds(20);

    private static final List<String> MIXED_COLUMNS = List.of(
            "rows_committed",
            "rows_lost",
            "malformed_databases",
            "counter_reads",
            "corrected_stale_reads",
            "lasting_stale_reads",
            "unlocked_reads",
            "stale_unlocked_reads",
            "stale_unlocked_ms",
            "lines_acknowledged",
            "lines_lost",
            "missing",
            "guest_errors");

    /** The causes of a takeover. With plain MooseFS, mfsmaster restarts instead. */
    enum Event {
        SWITCHOVER,
        CRASH,
        /** The leader's host loses its network, while jobs run on that host too. */
        CUT,
        /** The leader's host loses power. */
        HOST_LOST,
        /** No takeover, as a further control. */
        NOTHING
    }

    /** The sets of jobs. */
    enum JobSet {
        /** A {@link MixedRound} for each takeover. */
        MIXED,
        /** A {@link ModelWorkload} on the clients, and during a cut on the leader's host. */
        MODEL
    }

    @Option(names = "--takeovers", defaultValue = "12", description = "number of takeovers (default: ${DEFAULT-VALUE})")
    private int takeovers;

    @Option(
            names = "--events",
            split = ",",
            defaultValue = "SWITCHOVER,CRASH,CUT,HOST_LOST",
            description = "causes of the takeovers, used in turn: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE})")
    private List<Event> events;

    @Option(
            names = "--jobs",
            split = ",",
            defaultValue = "MIXED,MODEL",
            description = "${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE})")
    private Set<JobSet> jobSets;

    @Option(
            names = "--outage",
            defaultValue = "20",
            description = "least seconds of a host loss, a cut or NOTHING (default: ${DEFAULT-VALUE})")
    private int outageSeconds;

    @Option(
            names = "--slow",
            split = ",",
            arity = "0..1",
            description = "activities to slow for MODEL, or none: ${COMPLETION-CANDIDATES} (default: INVALIDATIONS)")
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
        if (!jobSets.contains(JobSet.MODEL)) {
            slowed = EnumSet.noneOf(Activity.class);
        }
        Map<String, Object> settings = new LinkedHashMap<>();
        settings.put("moosefs", MooseFs.selected().version().toString());
        settings.put("plain", plain);
        settings.put("jobs", jobSets.stream().sorted().map(JobSet::name).toList());
        settings.put("outage", outageSeconds);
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
                "%n%d of %d takeovers had a wrong result.",
                results.stream()
                        .filter(result -> !result.violations().isEmpty())
                        .count(),
                results.size());
        return finish(new Summary(settings, results, failure.stream().toList()));
    }

    private void run(Lab lab, Map<String, Object> settings) throws IOException, InterruptedException, TimeoutException {
        TakeoverLog log = new TakeoverLog(output().resolve("takeovers-" + seed + ".jsonl"), settings);
        var random = new SplittableRandom(seed);
        var jobs = new JobRecorder();
        try (var clients = jobSets.contains(JobSet.MODEL)
                ? new ModelWorkload(lab, List.of("client1", "client2"), "clients", FILES, random.nextLong(), jobs)
                : null) {
            for (int number = 1; number <= takeovers; number++) {
                long startNanos = System.nanoTime();
                Event event = events.get((number - 1) % events.size());
                RoundResult result = round(Topology.awaitSteadyState(lab, TIMEOUT), event, number, clients, jobs)
                        .with("round_ms", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
                results.add(result);
                log.takeover(number, event.name(), result);
                writeJson(output().resolve("summary.json"), new Summary(settings, results, List.of()).toJson());
                print("%d/%d  %s: %s", number, takeovers, event, counts(result));
                result.violations().stream().limit(PRINTED_VIOLATIONS).forEach(each -> print("        %s", each));
            }
        }
    }

    private RoundResult round(
            Topology topology, Event event, int number, @Nullable ModelWorkload clients, JobRecorder jobs)
            throws IOException, InterruptedException, TimeoutException {
        Lab lab = topology.lab();
        // A plain mfsmaster cannot move, so another host must be the one whose mount misses its restart.
        Role victim = plain && event == Event.CUT ? Role.STANDBY : Role.LEADER;
        String host = topology.name(victim);
        var guest = new JobRecorder();
        try (var local = clients != null && event == Event.CUT
                        ? new ModelWorkload(lab, List.of(host), "cut." + number, FILES, seed + number, jobs)
                        : null;
                var mixed = jobSets.contains(JobSet.MIXED)
                        ? new MixedRound(lab, host, number, seed + number, Duration.ZERO, jobs, guest)
                        : null) {
            List<ModelWorkload> models = Stream.concat(Stream.ofNullable(local), Stream.ofNullable(clients))
                    .toList();
            if (!models.isEmpty()) {
                models.getFirst().awaitWork(WORK_BEFORE, TIMEOUT);
            }
            cause(topology, event, victim, mixed);
            if (!models.isEmpty()) {
                models.getFirst().awaitWork(WORK_AFTER, TIMEOUT);
            }
            Optional<MixedJobs.Report> mixedReport = mixed == null ? Optional.empty() : Optional.of(mixed.verify());
            Report report = mixedReport.map(MixedJobs.Report::models).orElse(Report.NONE);
            for (ModelWorkload workload : models) {
                report = report.plus(workload.verify(TIMEOUT));
            }
            return result(event, report, mixedReport, jobs.take())
                    .with(
                            "guest_errors",
                            event == Event.HOST_LOST ? List.of() : guest.take().failures());
        }
    }

    /** Injects the fault, and reverts it. A host stays away until the mixed jobs have resumed without it. */
    private void cause(Topology topology, Event event, Role victim, @Nullable MixedRound mixed)
            throws IOException, InterruptedException, TimeoutException {
        Lab lab = topology.lab();
        Fault outage = Fault.delay(TimeUnit.SECONDS.toMillis(outageSeconds));
        Fault fault = switch (event) {
            case SWITCHOVER -> Fault.switchover();
            case CRASH ->
                Fault.kill(victim, ProcessSelector.MFSMASTER).and(Fault.delay(PLAIN_RESTART_DELAY.toMillis()));
            case CUT -> NetworkFaults.cut(victim).and(plain ? Fault.switchover().and(outage) : outage);
            case HOST_LOST -> Fault.powerLoss(victim).and(outage);
            case NOTHING -> outage;
        };
        if (!plain) {
            lab.awaitSynchronous(TIMEOUT);
        }
        fault.inject().apply(topology);
        if (!plain && event != Event.NOTHING) {
            lab.awaitLeader(topology.epoch(), TIMEOUT);
        }
        if (mixed != null && (event == Event.CUT || (event == Event.HOST_LOST && !plain))) {
            mixed.awaitResumption(MAX_RESUMPTION.minusSeconds(outageSeconds));
        }
        fault.revert().apply(topology);
    }

    private RoundResult result(Event event, Report report, Optional<MixedJobs.Report> mixed, JobRecorder.Jobs jobs) {
        List<Violation> violations = new ArrayList<>();
        // A plain mfsmaster sends no invalidations to a mount that has not yet reconnected after its restart.
        report.violations().stream()
                .filter(wrong -> !plain || wrong.kind() != Finding.Kind.LASTING_SHARED_READS)
                .forEach(wrong -> violations.add(new Violation(Rule.RESULTS_MATCH_MODEL, wrong.toString())));
        mixed.map(MixedRound::violations).ifPresent(violations::addAll);
        var none = LoadStats.NONE;
        var result = new RoundResult(List.of(event.name()), event.name(), none, none, none, List.of(), violations);
        mixed.ifPresent(counts -> MixedRound.withCounts(result, counts));
        return result.with(report)
                .with("errors", jobs.errors().size())
                .with("io_errors", jobs.failures())
                .with("slowest_by_job_ms", jobs.slowestMillis())
                .with("worst_operation_ms", jobs.slowestMillis(""));
    }

    private String counts(RoundResult result) {
        List<String> parts = new ArrayList<>();
        if (jobSets.contains(JobSet.MIXED)) {
            MIXED_COLUMNS.forEach(name -> parts.add(name + " " + result.number(name)));
        }
        if (jobSets.contains(JobSet.MODEL)) {
            parts.add(Report.summarize(result::number));
        }
        parts.add("errors " + result.number("errors"));
        parts.add("slowest_by_job_ms " + result.metrics().get("slowest_by_job_ms"));
        parts.add("round_ms " + result.number("round_ms"));
        return String.join(", ", parts);
    }
}
