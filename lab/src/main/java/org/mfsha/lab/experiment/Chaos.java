package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.lab.EmulatedMounts;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostDisk.FileSystem;
import org.mfsha.lab.HostFaults;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.HostProfile;
import org.mfsha.lab.Keepalived;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.Layout;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.SlowPeers;
import org.mfsha.lab.SlowPeers.Activity;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.experiment.Schedule.Round;
import org.mfsha.lab.load.ModelWorkload;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code make chaos}: injects random faults, generated from a seed, into a cluster under load and checks the
 * invariants.
 */
@Command(
        name = "chaos",
        mixinStandardHelpOptions = true,
        description = "Injects random faults, generated from a seed, into a lab cluster "
                + "under load and checks the invariants. Needs root.")
public final class Chaos extends Experiment {
    private static final int ROUNDS_PER_MINUTE = 20;

    @Option(names = "--minutes", defaultValue = "5", description = "duration of the run (default: ${DEFAULT-VALUE})")
    private double minutes;

    @Option(names = "--seed", description = "seed of the fault schedule, to repeat an earlier run (default: random)")
    private Optional<Long> seed = Optional.empty();

    @Option(names = "--only", split = ",", description = "inject only these kinds of faults: ${COMPLETION-CANDIDATES}")
    private Set<FaultKind> only = EnumSet.allOf(FaultKind.class);

    @Option(names = "--without", split = ",", description = "kinds of faults to exclude")
    private Set<FaultKind> without = EnumSet.noneOf(FaultKind.class);

    @Option(names = "--synchronous", defaultValue = "on", description = "off, on (default) or strict")
    private String synchronous = "on";

    @Option(names = "--external", description = "keepalived elects the leader; excludes faults that it cannot handle")
    private boolean external;

    @Option(
            names = "--files",
            defaultValue = "0",
            description = "start with this many generated files, so that takeovers include chunk registration")
    private long files;

    @Option(names = "--chunkservers", defaultValue = "2", description = "erasure coding needs 6 in all (default: 2)")
    private int chunkservers = 2;

    @Option(names = "--mounts", description = "the number of emulated mounts beside the real ones (default: 0)")
    private int mounts;

    @Option(names = "--layout", description = "DEDICATED (default), or PAIR or TRIO, whose hosts have all roles")
    private Layout layout = Layout.DEDICATED;

    @Option(
            names = "--plain",
            description = "the control: crash and restart a plain mfsmaster, and only count the harm")
    private boolean plain;

    @Option(
            names = "--slow",
            split = ",",
            arity = "0..1",
            description = "activities to slow, or none: ${COMPLETION-CANDIDATES} (default: chosen by the seed)")
    private Set<Activity> slow;

    @Option(
            names = "--cover",
            description = "inject each kind once that has not passed for these sources; repeat until none remains")
    private boolean cover;

    @Option(names = "--any-commit", description = "with --cover, also count the rounds of earlier sources")
    private boolean anyCommit;

    @Option(
            names = "--rounds",
            defaultValue = "build/chaos-rounds.jsonl",
            description = "file that collects the rounds of all runs (default: ${DEFAULT-VALUE})")
    private Path roundsFile;

    /** Runs the chaos test and exits. */
    public static void main(String[] arguments) {
        run(new CommandLine(new Chaos()), arguments);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        long effectiveSeed = seed.orElseGet(() -> ThreadLocalRandom.current().nextLong(1_000_000_000));
        Set<Activity> slowed = slow == null ? SlowPeers.random(effectiveSeed) : slow;
        List<FaultKind> selected = only.stream()
                .filter(kind -> !without.contains(kind) && (!external || kind.supportsExternalElection()))
                .filter(kind -> !plain || kind.supportsPlainMooseFs())
                .sorted()
                .toList();
        List<FaultKind> due = cover ? records(effectiveSeed, slowed).coverage().next(selected) : selected;
        if (cover && due.isEmpty()) {
            print("%s", records(effectiveSeed, slowed).coverage().describe(selected));
            return 0;
        }
        if (cover && due.stream().noneMatch(kind -> kind.suits(layout))) {
            layout = layout.isSmall() ? Layout.DEDICATED : Layout.TRIO;
            print("The remaining kinds need --layout %s.", layout);
        }
        List<FaultKind> kinds = due.stream().filter(kind -> kind.suits(layout)).toList();
        ChaosRecords records = records(effectiveSeed, slowed);
        if (kinds.isEmpty()) {
            print("All kinds of faults are excluded. Check --only, --without, --external, --plain and --layout.");
            return CommandLine.ExitCode.USAGE;
        }
        if (plain && (external || !synchronous.equals("on"))) {
            print("--plain runs no agents, so it cannot be combined with --external or --synchronous.");
            return CommandLine.ExitCode.USAGE;
        }
        if (layout.isSmall() && (chunkservers != 2 || files != 0)) {
            print("--layout %s cannot be combined with --chunkservers or --files.", layout);
            return CommandLine.ExitCode.USAGE;
        }
        Optional<SmallSite> site =
                layout.isSmall() ? Optional.of(SmallSite.random(layout, effectiveSeed)) : Optional.empty();
        Schedule schedule = schedule(effectiveSeed, kinds);
        Files.createDirectories(output());
        Files.write(
                output().resolve("schedule.txt"),
                schedule.rounds().stream().map(Round::toString).toList());
        print("The seed is %d. The fault schedule is in %s.", effectiveSeed, output().resolve("schedule.txt"));
        site.ifPresent(chosen -> print("The seed selects the site --layout %s %s.", layout, chosen));
        // keepalived needs further firewall rules, and adopts in another way.
        HostProfile profile = external || plain
                ? HostProfile.PLAIN
                : List.of(HostProfile.values()).get(Math.floorMod(effectiveSeed, HostProfile.values().length));
        if (!plain) {
            print("The seed selects the host profile %s and the file system %s.", profile, fileSystem(effectiveSeed));
        }
        print("These activities of MooseFS are slowed: %s.", slowed.isEmpty() ? "none" : slowed);
        LabSpec spec = nextCluster()
                .withHosts(
                        layout.candidates(),
                        external || plain ? 0 : layout.witnesses(),
                        layout.isSmall() ? 0 : chunkservers,
                        Observer.CLIENTS)
                .withMetaloggers(1)
                .withFiles(files);
        print("Creating the hosts %s.", spec.hosts().stream().map(Host::name).collect(Collectors.joining(" ")));
        List<RoundResult> results = new ArrayList<>();
        Duration runTime = Duration.ofMillis((long) (minutes * 60_000));
        Optional<String> failure = withCluster(
                plain ? spec.asBare() : spec,
                lab -> {
                    profile.assign(lab);
                    if (site.isPresent()) {
                        site.get().prepare(lab);
                    }
                    prepare(lab, effectiveSeed, synchronous, external);
                    SlowPeers.set(lab, slowed);
                },
                output().resolve("logs"),
                lab -> {
                    if (site.isPresent()) {
                        site.get().complete(lab);
                    }
                    long startNanos = System.nanoTime();
                    try (var emulated =
                                    mounts > 0 ? EmulatedMounts.start(lab, mounts, EmulatedMounts.HOLDER_FILES) : null;
                            ChaosRun run = new ChaosRun(lab, output(), effectiveSeed, external)) {
                        run.run(schedule, runTime, listener(records, results, startNanos));
                        SlowPeers.requireDelays(lab, slowed);
                        if (emulated != null) {
                            emulated.awaitConnected(Duration.ofMillis(OutageBounds.STEADY_STATE_MILLIS));
                        }
                    }
                });
        var comparison = plain ? new ChaosRecords.Comparison(List.of(), List.of()) : records.compareWithControl(cover);
        Summary summary = new Summary(
                Map.of("seed", effectiveSeed, "minutes", minutes),
                results,
                Stream.concat(failure.stream(), comparison.failures().stream()).toList());
        print("%n%s", summary.table());
        Map<String, Object> totals = summary.toJson();
        print("Errors by errno: %s", totals.getOrDefault("errors_by_errno", "none"));
        print("Slowest operation of each job, in ms: %s", totals.getOrDefault("slowest_by_job_ms", "none"));
        print(
                "Of %s reads under a lock, %s were stale for a moment, and %s stayed stale.",
                totals.getOrDefault("counter_reads", 0),
                totals.getOrDefault("corrected_stale_reads", 0),
                totals.getOrDefault("lasting_stale_reads", 0));
        print(
                "Results compared with a model: %s",
                ModelWorkload.Report.summarize(name -> totals.getOrDefault(name, 0)));
        print("%n%s", Permitted.table(summary.permitted()));
        comparison.lines().forEach(line -> print("%s", line));
        if (cover) {
            print("%n%s", records.coverage().describe(selected));
        }
        int status;
        if (plain) {
            writeJson(output().resolve("summary.json"), totals);
            print(
                    "%nThe control had %d findings. The results are in %s.",
                    summary.violations().size(), output());
            status = failure.isPresent() ? 1 : 0;
        } else {
            status = finish(summary);
        }
        String options = (external ? " --external" : "")
                + (plain ? " --plain" : "")
                + (cover ? " --cover --rounds build/repeated-" + effectiveSeed + ".jsonl" : "")
                + (chunkservers == 2 ? "" : " --chunkservers " + chunkservers)
                + (mounts == 0 ? "" : " --mounts " + mounts)
                + (files == 0 ? "" : " --files " + files)
                + (slow == null
                        ? ""
                        : " --slow " + slow.stream().map(Activity::name).collect(Collectors.joining(",")));
        print("%s", reproductionCommand(effectiveSeed, minutes, layout, kinds, synchronous, options));
        return status;
    }

    private Schedule schedule(long effectiveSeed, List<FaultKind> kinds) {
        if (cover) {
            return Schedule.covering(effectiveSeed, kinds);
        }
        Schedule general = Schedule.generate(effectiveSeed, (int) Math.ceil(minutes * ROUNDS_PER_MINUTE), kinds);
        return layout.isSmall() ? general.withRoundsForSmallSite(layout, kinds) : general;
    }

    private ChaosRecords records(long effectiveSeed, Set<Activity> slowed) throws IOException, InterruptedException {
        var version = MooseFs.selected().version();
        Map<String, Object> shared = new TreeMap<>(Map.of("moosefs", version.toString()));
        if (!plain) {
            shared.put("replication", external ? "external" : synchronous);
        }
        String sources = Coverage.sources();
        if (!anyCommit) {
            shared.put("commit", sources);
        }
        return new ChaosRecords(
                plain ? Control.LOG : new RoundLog(roundsFile),
                shared,
                Control.settings(version.major(), slowed.contains(Activity.INVALIDATIONS)),
                Map.of("commit", sources, "seed", effectiveSeed, "layout", layout.name()));
    }

    private ChaosRun.Listener listener(ChaosRecords records, List<RoundResult> results, long startNanos) {
        return new ChaosRun.Listener() {
            @Override
            public void accept(RoundResult result) throws IOException {
                results.add(result);
                records.add(result);
                printResult(formatElapsed(startNanos), result);
            }

            // A simultaneous run may have covered the kinds meanwhile.
            @Override
            public boolean needs(Round round) throws IOException {
                Coverage coverage = records.coverage();
                return !cover || !round.faults().stream().allMatch(planned -> coverage.hasPassed(planned.kind()));
            }
        };
    }

    /** Prepares the disks and the configuration of a lab that has not been started. */
    static void prepare(Lab lab, long seed, String synchronous, boolean external)
            throws IOException, InterruptedException {
        HostFaults.enable(lab);
        SlowPeers.set(lab, SlowPeers.random(seed));
        if (!lab.spec().bare()) { // A plain mfsmaster never syncs its changelog, so a real power cut would be unfair.
            fileSystem(seed).assign(lab);
        }
        lab.restrictExports("chaos");
        if (!synchronous.equals("on")) {
            setSynchronousMode(lab, synchronous);
        }
        if (external) {
            for (Host candidate : lab.hosts(HostKind.CANDIDATE)) {
                Files.writeString(candidate.etc("mfsha.cfg"), "ELECTION = external\n", StandardOpenOption.APPEND);
            }
            Keepalived.start(lab);
        }
    }

    private static FileSystem fileSystem(long seed) {
        return seed % 2 == 0 ? FileSystem.EXT4 : FileSystem.XFS;
    }

    private static String formatElapsed(long nanos) {
        Duration time = Duration.ofNanos(System.nanoTime() - nanos);
        return time.toMinutes() + ":" + (time.toSecondsPart() < 10 ? "0" : "") + time.toSecondsPart();
    }

    /**
     * Returns a line with the command that repeats a run. The seed and the kinds of faults determine the schedule.
     *
     * @param options further options, each preceded by a space
     */
    static String reproductionCommand(
            long seed, double minutes, Layout layout, Collection<FaultKind> kinds, String synchronous, String options) {
        Set<FaultKind> excluded = EnumSet.complementOf(EnumSet.copyOf(kinds));
        excluded.removeIf(kind -> !kind.suits(layout));
        boolean listsExcluded = excluded.size() < kinds.size();
        String names =
                (listsExcluded ? excluded : kinds).stream().map(FaultKind::name).collect(Collectors.joining(","));
        String arguments = (synchronous.equals("on") ? "" : " --synchronous=" + synchronous)
                + (layout.isSmall() ? " --layout " + layout : "")
                + options
                + (excluded.isEmpty() ? "" : (listsExcluded ? " --without " : " --only ") + names);
        return "To repeat this run: make chaos SEED=" + seed + " MINUTES=" + minutes
                + (arguments.isEmpty() ? "" : " CHAOS_ARGS='" + arguments.strip() + "'");
    }
}
