package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabGuard;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.Recovery;
import org.mfsha.lab.bench.Plan.Case;
import org.mfsha.lab.bench.Plan.Tool;
import org.mfsha.lab.bench.Plan.Trial;
import org.mfsha.lab.control.Fields;
import org.mfsha.lab.experiment.Experiment;
import org.mfsha.lab.system.Commands;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** {@code make bench}: see the package. Exit status 0 when everything that was planned is measured. */
@Command(
        name = "bench",
        mixinStandardHelpOptions = true,
        description = "Measures mfsha beside the tools that administrators use without it. Needs root and a quiet"
                + " machine. Goes on where it was broken off.")
public final class Bench extends Experiment {
    /** With ten million inodes two mfsmasters take 2 GiB each; loading them and everything else wants room too. */
    private static final long HUGE_NEEDS_MIB = 6 << 10;

    private static final int BROKEN_IN_A_ROW_AT_MOST = 4;
    private static final Duration START_LIMIT = Duration.ofMinutes(4);

    /** Threads that work at once where the price of a copy is measured, and that of waiting for it. */
    private static final List<Integer> COPYING = List.of(1, 4, 16);

    private static final List<Integer> WAITING = List.of(1, 4, 16, 64);

    @Option(
            names = "--runs",
            defaultValue = "5",
            description = "how often each trial is made (default: ${DEFAULT-VALUE})")
    private int runs;

    @Option(names = "--quick", description = "a few minutes: one run, two tools, two cases, small metadata")
    private boolean quick;

    @Option(names = "--tools", split = ",", description = "only these: how-to, keepalived, mfsha-ucarp, mfsha")
    private List<Tool> tools = List.of();

    @Option(names = "--cases", split = ",", description = "only these: host-loss, master-killed, master-hung, handover")
    private List<Case> cases = List.of();

    @Option(names = "--inodes", split = ",", description = "only these sizes")
    private List<Long> inodes = List.of();

    @Option(names = "--no-costs", description = "leave the price of being there out")
    private boolean noCosts;

    @Option(names = "--only-costs", description = "measure the price of being there anew, and keep the rest")
    private boolean onlyCosts;

    @Option(names = "--fresh", description = "begin anew; earlier results are moved aside")
    private boolean fresh;

    @Option(names = "--report", description = "measure nothing; make table, charts and document again")
    private boolean report;

    @Option(
            names = "--publish",
            paramLabel = "DIR",
            description = "measure nothing; put document, charts and raw numbers into DIR")
    private Optional<Path> publish = Optional.empty();

    private final Path root = Path.of(System.getProperty("mfsha.root", "")).toAbsolutePath();

    /** Runs the measurement and ends the process. */
    public static void main(String[] arguments) {
        CommandLine command = new CommandLine(new Bench())
                .registerConverter(Tool.class, id -> named(Tool.class, id))
                .registerConverter(Case.class, id -> named(Case.class, id));
        run(command, arguments);
    }

    private static <E extends Enum<E>> E named(Class<E> type, String id) {
        try {
            return Enum.valueOf(type, id.toUpperCase(Locale.ROOT).replace('-', '_'));
        } catch (IllegalArgumentException unknown) {
            throw new TypeConversionException("\"" + id + "\" is not among them");
        }
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (report || publish.isPresent()) {
            return tell(publish.orElse(output()));
        }
        Commands.prepare();
        Plan plan = plan();
        Results results = pass(plan, earlier(plan));
        if (!plan.left(results).isEmpty()) {
            results = pass(plan, results); // What broke is made once more.
        }
        tell(output());
        return plan.left(results).isEmpty() ? 0 : 1;
    }

    /** Has table, charts and document made. */
    private int tell(Path directory) throws IOException, InterruptedException {
        String program = root.resolve("bin").resolve("bench-report").toString();
        return new ProcessBuilder(program, "--bench", output().toString(), directory.toString())
                .inheritIO()
                .start()
                .waitFor();
    }

    private Plan plan() throws IOException {
        if (onlyCosts) {
            return Plan.costs(runs);
        }
        Plan base = quick ? Plan.quick() : Plan.full(runs);
        return new Plan(
                base.runs(),
                tools.isEmpty() ? base.tools() : tools,
                cases.isEmpty() ? base.cases() : cases,
                inodes.isEmpty() ? base.sizes() : inodes,
                base.huge()
                        && inodes.isEmpty()
                        && (cases.isEmpty() || cases.contains(Case.HOST_LOSS))
                        && hasRoomForHuge(),
                base.costs() && !noCosts);
    }

    private boolean hasRoomForHuge() throws IOException {
        long free = About.availableMebibytes();
        if (free < HUGE_NEEDS_MIB) {
            say("Ten million inodes are left out: they need %d MiB of memory, %d are available.", HUGE_NEEDS_MIB, free);
        }
        return free >= HUGE_NEEDS_MIB;
    }

    private Path file() {
        return output().resolve("results.json");
    }

    /** What an earlier start has measured, if this one goes on with it. */
    private Results earlier(Plan plan) throws IOException, InterruptedException {
        Map<String, String> about = About.machine(root);
        Map<String, String> settings = new LinkedHashMap<>(about);
        settings.putAll(plan.about());
        settings.put("load average at the start", About.load());
        Optional<Results> before = Results.read(file());
        if (before.isEmpty()) {
            return Results.begin(settings);
        }
        if (onlyCosts) {
            Map<String, String> kept = new LinkedHashMap<>(before.get().about());
            kept.put("mfsha build for the price of being there", about.get("mfsha build"));
            return new Results(kept, before.get().faults(), List.of());
        }
        boolean comparable = before.get().about().entrySet().containsAll(about.entrySet());
        if (comparable && !fresh && !plan.left(before.get()).isEmpty()) {
            say("Going on with %s.", file());
            return new Results(settings, before.get().faults(), before.get().costs());
        }
        Path aside = output().resolve("results-" + now().replace(':', '-') + ".json");
        Files.move(file(), aside);
        say("Beginning anew; earlier results are in %s.", aside);
        return Results.begin(settings);
    }

    private static String now() {
        return Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
    }

    /** Makes every trial that earlier results lack. Too many that break in a row end it. */
    private Results pass(Plan plan, Results earlier) throws IOException, InterruptedException {
        Results results = earlier;
        int brokenInARow = 0;
        for (Trial trial : plan.left(earlier)) {
            say("[%d left, %s]  %s", plan.left(results).size(), duration(plan.secondsLeft(results)), trial);
            long begun = System.nanoTime();
            List<Map<String, Object>> entries;
            try {
                entries = trial.fault() == Case.COSTS ? costs(trial) : List.of(fault(trial));
                brokenInARow = 0;
            } catch (IOException | TimeoutException failure) {
                say("      BROKEN: %s", failure.getMessage());
                Map<String, Object> broken = new LinkedHashMap<>(Map.of("outcome", Results.BROKEN));
                broken.put("note", String.valueOf(failure.getMessage()));
                entries = trial.fault() == Case.COSTS ? List.of() : List.of(broken);
                brokenInARow++;
            }
            for (Map<String, Object> entry : entries) {
                entry.put("seconds", (System.nanoTime() - begun) / 1e9);
                entry.put("at", now());
            }
            results = results.with(trial, entries);
            write(file(), results.toJson());
            if (brokenInARow == BROKEN_IN_A_ROW_AT_MOST) {
                throw new IOException(
                        brokenInARow + " trials in a row broke; their logs are in " + output().resolve("logs"));
            }
        }
        return results;
    }

    private Map<String, Object> fault(Trial trial) throws IOException, InterruptedException, TimeoutException {
        Contender contender = contender(trial);
        // Long enough for the slowest tool that does take over; the same for all tools.
        Duration limit = Duration.ofSeconds(trial.inodes() > Plan.SMALL ? 60 : 40);
        try (var _ = guard(contender.lab(), trial.toString())) {
            contender.start(START_LIMIT);
            Recovery.awaitRegistration(contender.lab(), START_LIMIT);
            contender.awaitCalm(START_LIMIT);
            Map<String, Object> result = new FaultTrial(contender, trial, limit).run();
            Fields told = new Fields(result);
            say(
                    "      %s; ms: metadata %d, data %d; %s lost",
                    result.get("outcome"),
                    told.object("metadata_stall").number("millis"),
                    told.object("data_stall").number("millis"),
                    result.getOrDefault("missing", "?"));
            return result;
        }
    }

    /** A new tool is a {@link Contender}, a line here, a constant in {@link Tool}, and its colour and set-up in bin/bench-report. */
    private Contender contender(Trial trial) throws IOException, InterruptedException {
        LabSpec withWitness = cluster(trial);
        LabSpec withoutWitness = withWitness.withHosts(2, 0, 2, 2);
        return switch (trial.tool()) {
            case HOW_TO -> ScriptedContender.howTo(Lab.prepare(withoutWitness.asBare()));
            case KEEPALIVED -> ScriptedContender.keepalived(Lab.prepare(withoutWitness.asBare()));
            case MFSHA_UCARP -> new Mfsha(withoutWitness, true);
            case MFSHA -> new Mfsha(withWitness, false);
        };
    }

    private LabSpec cluster(Trial trial) {
        return nextCluster().withFiles(trial.inodes());
    }

    private LabGuard guard(Lab lab, String name) {
        return LabGuard.over(lab, output().resolve("logs").resolve(name));
    }

    private List<Map<String, Object>> costs(Trial trial) throws IOException, InterruptedException, TimeoutException {
        Map<String, List<Map<String, Object>>> measured = new LinkedHashMap<>(yardstick(trial));
        measured.putAll(synchronous(trial));
        measured.putAll(copies(trial));
        List<Map<String, Object>> entries = new ArrayList<>();
        measured.forEach((copy, loads) -> {
            Map<String, Object> entry = new LinkedHashMap<>();
            entry.put("replica", copy);
            entry.put("loads", loads);
            entries.add(entry);
        });
        return entries;
    }

    private Map<String, List<Map<String, Object>>> yardstick(Trial trial) throws IOException, InterruptedException {
        LabSpec empty = nextCluster().asBare().withHosts(2, 0, 0, 1);
        try (LabGuard hosts = guard(Lab.prepare(empty), trial + "-" + PostgresTrial.ASYNCHRONOUS)) {
            return new PostgresTrial(hosts.lab(), WAITING).run();
        }
    }

    private Map<String, List<Map<String, Object>>> synchronous(Trial trial)
            throws IOException, InterruptedException, TimeoutException {
        try (LabGuard without = guard(Lab.up(cluster(trial)), trial + "-" + CostTrial.ASYNCHRONOUS);
                LabGuard with = guard(
                        Lab.up(cluster(trial), lab -> replicateSynchronously(lab)),
                        trial + "-" + CostTrial.SYNCHRONOUS)) {
            without.lab().awaitHot(without.lab().besides(Contender.FIRST), START_LIMIT);
            with.lab().awaitSynchronous(START_LIMIT);
            Map<String, Lab> clusters = new LinkedHashMap<>();
            clusters.put(CostTrial.ASYNCHRONOUS, without.lab());
            clusters.put(CostTrial.SYNCHRONOUS, with.lab());
            return new CostTrial(clusters, WAITING).run();
        }
    }

    private Map<String, List<Map<String, Object>>> copies(Trial trial)
            throws IOException, InterruptedException, TimeoutException {
        LabSpec stock = cluster(trial).asBare().withHosts(1, 0, 2, 2);
        LabSpec logged = cluster(trial).asBare().withHosts(1, 0, 2, 2).withMetaloggers(1);
        // mfsha sets this mode for its own mfsmaster. With the default, 0, the baselines would not be comparable.
        Lab.Preparation install = lab -> {
            Path configuration = lab.host(Contender.FIRST).etc("mfsmaster.cfg");
            Files.writeString(configuration, "CHANGELOG_SAVE_MODE = 1\n", StandardOpenOption.APPEND);
        };
        try (LabGuard alone = guard(Lab.up(stock, install), trial + "-" + CostTrial.NOBODY);
                LabGuard metalogger = guard(Lab.up(logged, install), trial + "-" + CostTrial.METALOGGER);
                LabGuard standby = guard(Lab.up(cluster(trial), install), trial + "-" + CostTrial.MFSHA)) {
            standby.lab().awaitHot(standby.lab().besides(Contender.FIRST), START_LIMIT);
            Map<String, Lab> clusters = new LinkedHashMap<>();
            clusters.put(CostTrial.NOBODY, alone.lab());
            clusters.put(CostTrial.METALOGGER, metalogger.lab());
            clusters.put(CostTrial.MFSHA, standby.lab());
            return new CostTrial(clusters, COPYING).run();
        }
    }
}
