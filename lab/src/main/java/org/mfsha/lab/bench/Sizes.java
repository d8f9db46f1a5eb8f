package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.control.Takeover;
import org.mfsha.lab.experiment.Experiment;
import org.mfsha.lab.experiment.Footprint;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code make sizes}: what metadata of several sizes takes, and by that what a hundred million files would. */
@Command(
        name = "sizes",
        mixinStandardHelpOptions = true,
        description =
                "Measures memory, disk and time that metadata of several sizes takes. Needs root, and memory for three"
                        + " mfsmasters and four chunkservers with the largest size.")
public final class Sizes extends Experiment {
    private static final Duration LIMIT = Duration.ofMinutes(15);
    private static final double MILLION = 1e6;
    private static final double PREDICTED = 100;
    private static final double KIB = 1024;

    @Option(
            names = "--files",
            split = ",",
            defaultValue = "2000000,5000000,10000000",
            description = "how many, each with one chunk in two registered copies (default: ${DEFAULT-VALUE})")
    private List<Long> sizes;

    /** Figures of each size, by what they mean. */
    private final Map<String, List<Double>> measured = new LinkedHashMap<>();

    /** Runs the measurement and ends the process. */
    public static void main(String[] arguments) {
        run(new CommandLine(new Sizes()), arguments);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        for (long size : sizes) {
            say("%,d files ...", size);
            Optional<String> broken = withCluster(
                    nextCluster().withHosts(2, 1, 4, 2).withFiles(size),
                    _ -> {},
                    output().resolve("logs").resolve(Long.toString(size)),
                    this::measure);
            if (broken.isPresent()) {
                return 1;
            }
            write(output().resolve("results.json"), Map.of("files", sizes, "measured", measured));
        }
        tell();
        return 0;
    }

    private void note(String what, double figure) {
        measured.computeIfAbsent(what, _ -> new ArrayList<>()).add(figure);
    }

    private void measure(Lab lab) throws IOException, InterruptedException, TimeoutException {
        String leader = lab.awaitLeader(0, LIMIT).node();
        String standby = lab.besides(leader);
        lab.awaitHot(standby, LIMIT);
        note("metadata.mfs, MiB", Files.size(lab.generatedMetadata()) / KIB / KIB);
        noteSecondsUntilHotAgain(lab, standby);
        Footprint footprint = Footprint.of(lab);
        note("mfsmaster of the leader, MiB", footprint.residentKib().get(leader + " mfsmaster") / KIB);
        note("mfsmaster of a standby, MiB", footprint.residentKib().get(standby + " mfsmaster") / KIB);
        note("agent of the leader, MiB", footprint.residentKib().get(leader + " agent") / KIB);
        note("agent of a standby, MiB", footprint.residentKib().get(standby + " agent") / KIB);
        long begun = System.nanoTime();
        try (Workload workload = new Workload(lab.mount("client1"), lab.mount("client2"), "sizes", 1)) {
            workload.awaitProgress(begun, 500, LIMIT);
            noteVerification(lab, standby, workload);
            note("disk of the leader, MiB", mebibytes(lab.host(leader)));
            note("disk of a standby, MiB", mebibytes(lab.host(standby)));
            noteTakeover(lab, leader, standby, workload);
        }
    }

    private void noteSecondsUntilHotAgain(Lab lab, String standby)
            throws IOException, InterruptedException, TimeoutException {
        lab.kill(standby, ProcessSelector.AGENT);
        Await.until(
                "the end of the standby",
                LIMIT,
                () -> lab.processes(standby, ProcessSelector.ALL).isEmpty()
                        && lab.leader()
                                .flatMap(status -> status.node(standby))
                                .filter(node -> node.hot())
                                .isEmpty());
        long begun = System.nanoTime();
        lab.start(standby);
        lab.awaitHot(standby, LIMIT);
        note("until a restarted standby is hot, s", seconds(begun));
    }

    /** The leader saves for it as it does every hour, and the standby rebuilds that from its own copy. */
    private void noteVerification(Lab lab, String standby, Workload workload)
            throws IOException, InterruptedException, TimeoutException {
        long begun = System.nanoTime();
        long asked = System.currentTimeMillis();
        Host host = lab.host(standby);
        Path answer = Files.createDirectories(output()).resolve("verification.log");
        long pid = Commands.start(
                host.namespace()
                        .inside(List.of(
                                lab.spec().agentProgram().toString(),
                                "verify",
                                standby,
                                "-c",
                                host.etc("mfsha.cfg").toString())),
                answer);
        Await.until("the verification", LIMIT, () -> HostProcess.look(pid).isEmpty());
        say("  %s", Files.readString(answer).strip());
        note("a verification, s", seconds(begun));
        note(
                "slowest operation meanwhile, ms",
                workload.metadataFigures(begun, System.nanoTime()).worstMillis());
        note("saving the metadata, s", saved(lab.host(lab.besides(standby)), asked));
    }

    /** Seconds from a moment until the latest file with metadata that mfsmaster saved there was complete. */
    private static double saved(Host host, long sinceEpochMillis) throws IOException {
        try (Stream<Path> files = Files.walk(host.var("mfsha").resolve("images"))) {
            return files.filter(file -> file.getFileName().toString().equals("metadata.mfs.back"))
                            .mapToLong(file -> file.toFile().lastModified())
                            .map(millis -> millis - sinceEpochMillis)
                            .max()
                            .orElseThrow(() -> new IOException("nothing was saved on " + host.name()))
                    / 1e3;
        }
    }

    private void noteTakeover(Lab lab, String leader, String standby, Workload workload)
            throws IOException, InterruptedException, TimeoutException {
        long epoch = lab.awaitLeader(0, LIMIT).epoch();
        long fault = System.nanoTime();
        lab.powerOff(leader);
        lab.awaitLeader(epoch, LIMIT);
        long registered = RecoveryWait.awaitRegistration(lab, LIMIT).getLast().nanos();
        note("until all chunks are registered when the host is lost, s", (registered - fault) / 1e9);
        workload.awaitProgress(System.nanoTime(), 50, LIMIT);
        note(
                "clients without metadata when the host is lost, ms",
                workload.metadataFigures(fault, System.nanoTime()).stallMillis());
        Takeover takeover = Await.value(
                "the record of the takeover", LIMIT, () -> lab.agent(standby).takeoverSince(epoch));
        note("from the open gate to listening, ms", takeover.phaseMicros().get("open-gate-to-listening") / 1e3);
    }

    private static double seconds(long sinceNanos) {
        return (System.nanoTime() - sinceNanos) / 1e9;
    }

    private static double mebibytes(Host host) throws IOException, InterruptedException {
        String used = Commands.run("du", "-sk", host.var("mfsha").toString());
        return Long.parseLong(used.replaceAll("\\s.*", "").strip()) / KIB;
    }

    /** A table, and the line through its figures (least squares) at a hundred million files. */
    private void tell() {
        String heads = sizes.stream().map(size -> million(size / MILLION)).collect(Collectors.joining(" | "));
        say("%n| files, each with a chunk | %s | by that: %s |", heads, million(PREDICTED));
        say("|---|%s", "---|".repeat(sizes.size() + 1));
        measured.forEach((what, figures) -> say(
                "| %s | %s |",
                what,
                Stream.concat(figures.stream(), Stream.of(predicted(figures)))
                        .map(figure -> String.format(Locale.ROOT, figure < 10 ? "%,.1f" : "%,.0f", figure))
                        .collect(Collectors.joining(" | "))));
    }

    private static String million(double count) {
        return String.format(Locale.ROOT, "%.0f million", count);
    }

    private double predicted(List<Double> figures) {
        double meanSize =
                sizes.stream().mapToDouble(size -> size / MILLION).average().orElseThrow();
        double mean =
                figures.stream().mapToDouble(Double::doubleValue).average().orElseThrow();
        double above = 0;
        double below = 0;
        for (int i = 0; i < figures.size(); i++) {
            double distance = sizes.get(i) / MILLION - meanSize;
            above += distance * (figures.get(i) - mean);
            below += distance * distance;
        }
        return mean + (below == 0 ? 0 : above / below * (PREDICTED - meanSize));
    }
}
