package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Keepalived;
import org.mfsha.lab.Lab;
import org.mfsha.lab.experiment.Schedule.Round;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code make chaos}: faults drawn from a seed, and a judge who saw everything. */
@Command(
        name = "chaos",
        mixinStandardHelpOptions = true,
        description = "Lets faults drawn from a seed happen to a lab under load and checks what must hold. Needs root.")
public final class Chaos extends Experiment {
    private static final int ROUNDS_PER_MINUTE = 20;

    @Option(names = "--minutes", defaultValue = "5", description = "how long (default: ${DEFAULT-VALUE})")
    private double minutes;

    @Option(names = "--seed", description = "repeats a schedule (default: a new one)")
    private Optional<Long> seed = Optional.empty();

    @Option(names = "--only", split = ",", description = "kinds of faults: ${COMPLETION-CANDIDATES}")
    private Set<Kind> only = EnumSet.allOf(Kind.class);

    @Option(names = "--without", split = ",", description = "kinds of faults to leave out")
    private Set<Kind> without = EnumSet.noneOf(Kind.class);

    @Option(names = "--synchronous", description = "clients wait for the standby")
    private boolean synchronous;

    @Option(names = "--external", description = "keepalived elects the leader; excludes faults that it cannot handle")
    private boolean external;

    @Option(
            names = "--files",
            defaultValue = "0",
            description = "start with this many generated files, so that takeovers include chunk registration")
    private long files;

    /** Runs it and ends the process. */
    public static void main(String[] arguments) {
        run(new CommandLine(new Chaos()), arguments);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        long chosen = seed.orElseGet(() -> ThreadLocalRandom.current().nextLong(1_000_000_000));
        List<Kind> kinds = DiskFaults.possible(only.stream()
                .filter(kind -> !without.contains(kind) && (!external || kind.suitsExternalElection()))
                .toList());
        if (kinds.isEmpty()) {
            say("No kind of fault is left: look at --only, --without and --external.");
            return CommandLine.ExitCode.USAGE;
        }
        Schedule schedule = Schedule.draw(chosen, (int) Math.ceil(minutes * ROUNDS_PER_MINUTE), kinds);
        Files.createDirectories(output());
        Files.write(
                output().resolve("schedule.txt"),
                schedule.rounds().stream().map(Round::toString).toList());
        say("Seed %d; what will happen is in %s.", chosen, output().resolve("schedule.txt"));
        say(
                "Making a cluster: two candidates, %s, two chunkservers, two clients, a metalogger.",
                external ? "keepalived" : "a witness");
        List<Result> results = new ArrayList<>();
        Duration length = Duration.ofMillis((long) (minutes * 60_000));
        Optional<String> broken = withCluster(
                nextCluster()
                        .withHosts(2, external ? 0 : 1, 2, 2)
                        .withMetaloggers(1)
                        .withFiles(files),
                lab -> prepare(lab, synchronous, external),
                output().resolve("logs"),
                lab -> {
                    long begun = System.nanoTime();
                    try (ChaosRun run = new ChaosRun(lab, output(), chosen, external)) {
                        run.run(schedule, length, result -> {
                            results.add(result);
                            tell(since(begun), result);
                        });
                    }
                });
        Summary summary = new Summary(
                Map.of("seed", chosen, "minutes", minutes),
                results,
                broken.stream().toList());
        say("%n%s", summary.table());
        int status = conclude(summary);
        say("%s", again(chosen, minutes, kinds, synchronous, external, files));
        return status;
    }

    /** Before anything runs. */
    static void prepare(Lab lab, boolean synchronous, boolean external) throws IOException, InterruptedException {
        DiskFaults.mount(lab);
        lab.restrictExports("chaos");
        if (synchronous) {
            replicateSynchronously(lab);
        }
        if (external) {
            for (Host candidate : lab.hosts(HostKind.CANDIDATE)) {
                Files.writeString(candidate.etc("mfsha.cfg"), "ELECTION = external\n", StandardOpenOption.APPEND);
            }
            Keepalived.start(lab);
        }
    }

    private static String since(long nanos) {
        Duration time = Duration.ofNanos(System.nanoTime() - nanos);
        return time.toMinutes() + ":" + (time.toSecondsPart() < 10 ? "0" : "") + time.toSecondsPart();
    }

    /** How to repeat a run: its schedule follows from the seed and the kinds. */
    static String again(
            long seed, double minutes, Collection<Kind> kinds, boolean synchronous, boolean external, long files) {
        String left = EnumSet.allOf(Kind.class).stream()
                .filter(kind -> !kinds.contains(kind) && (!external || kind.suitsExternalElection()))
                .map(Kind::name)
                .collect(Collectors.joining(","));
        String arguments = (synchronous ? " --synchronous" : "")
                + (external ? " --external" : "")
                + (files == 0 ? "" : " --files " + files)
                + (left.isEmpty() ? "" : " --without " + left);
        return "Again: make chaos SEED=" + seed + " MINUTES=" + minutes
                + (arguments.isEmpty() ? "" : " CHAOS_ARGS='" + arguments.strip() + "'");
    }
}
