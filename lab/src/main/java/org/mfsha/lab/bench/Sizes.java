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
import org.mfsha.lab.control.TakeoverInfo;
import org.mfsha.lab.experiment.Experiment;
import org.mfsha.lab.experiment.Footprint;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code make sizes}: measures memory, disk space and durations for several metadata sizes, and extrapolates
 * them to 100 million files.
 */
@Command(
        name = "sizes",
        mixinStandardHelpOptions = true,
        description =
                "Measures the memory, disk space and time needed for several metadata sizes. Needs root, and enough memory for three mfsmasters and four chunkservers at the largest size.")
public final class Sizes extends Experiment {
    private static final Duration TIMEOUT = Duration.ofMinutes(15);
    private static final double MILLION = 1e6;
    private static final double EXTRAPOLATED_MILLIONS = 100;
    private static final double KIB = 1024;

    @Option(
            names = "--files",
            split = ",",
            defaultValue = "2000000,5000000,10000000",
            description =
                    "numbers of files; each file has one chunk with two registered copies (default: ${DEFAULT-VALUE})")
    private List<Long> sizes;

    /** The measured values by name, one value per size. */
    private final Map<String, List<Double>> measured = new LinkedHashMap<>();

    /** Runs the measurement and exits. */
    public static void main(String[] arguments) {
        run(new CommandLine(new Sizes()), arguments);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        for (long size : sizes) {
            print("Measuring a cluster with %,d files.", size);
            Optional<String> failure = withCluster(
                    nextCluster().withHosts(2, 1, 4, 2).withFiles(size),
                    _ -> {},
                    output().resolve("logs").resolve(Long.toString(size)),
                    this::measure);
            if (failure.isPresent()) {
                return 1;
            }
            writeJson(output().resolve("results.json"), Map.of("files", sizes, "measured", measured));
        }
        printTable();
        return 0;
    }

    private void addMeasurement(String name, double value) {
        measured.computeIfAbsent(name, _ -> new ArrayList<>()).add(value);
    }

    private void measure(Lab lab) throws IOException, InterruptedException, TimeoutException {
        String leader = lab.awaitLeader(0, TIMEOUT).node();
        String standby = lab.otherCandidate(leader);
        lab.awaitHot(standby, TIMEOUT);
        addMeasurement("metadata.mfs, MiB", Files.size(lab.generatedMetadata()) / KIB / KIB);
        measureStandbyRestart(lab, standby);
        Footprint footprint = Footprint.of(lab);
        addMeasurement("mfsmaster of the leader, MiB", footprint.residentKib().get(leader + " mfsmaster") / KIB);
        addMeasurement("mfsmaster of a standby, MiB", footprint.residentKib().get(standby + " mfsmaster") / KIB);
        addMeasurement("agent of the leader, MiB", footprint.residentKib().get(leader + " agent") / KIB);
        addMeasurement("agent of a standby, MiB", footprint.residentKib().get(standby + " agent") / KIB);
        long startNanos = System.nanoTime();
        try (Workload workload = new Workload(lab.mount("client1"), lab.mount("client2"), "sizes", 1)) {
            workload.awaitProgress(startNanos, 500, TIMEOUT);
            measureVerification(lab, standby, workload);
            addMeasurement("disk of the leader, MiB", diskUsageMebibytes(lab.host(leader)));
            addMeasurement("disk of a standby, MiB", diskUsageMebibytes(lab.host(standby)));
            measureTakeover(lab, leader, standby, workload);
        }
    }

    private void measureStandbyRestart(Lab lab, String standby)
            throws IOException, InterruptedException, TimeoutException {
        lab.kill(standby, ProcessSelector.AGENT);
        Await.until(
                "shutdown of the standby",
                TIMEOUT,
                () -> lab.processes(standby, ProcessSelector.ALL).isEmpty()
                        && lab.leader()
                                .flatMap(status -> status.node(standby))
                                .filter(node -> node.hot())
                                .isEmpty());
        long startNanos = System.nanoTime();
        lab.start(standby);
        lab.awaitHot(standby, TIMEOUT);
        addMeasurement("until a restarted standby is hot, s", secondsSince(startNanos));
    }

    /**
     * Measures a verification. The leader saves its metadata, as it does every hour, and the standby rebuilds the same
     * state from its own replica.
     */
    private void measureVerification(Lab lab, String standby, Workload workload)
            throws IOException, InterruptedException, TimeoutException {
        long startNanos = System.nanoTime();
        long requestedAtMillis = System.currentTimeMillis();
        Host host = lab.host(standby);
        Path outputFile = Files.createDirectories(output()).resolve("verification.log");
        long pid = Commands.start(
                host.namespace()
                        .inside(List.of(
                                lab.spec().agentProgram().toString(),
                                "verify",
                                standby,
                                "-c",
                                host.etc("mfsha.cfg").toString())),
                outputFile);
        Await.until("the verification", TIMEOUT, () -> HostProcess.read(pid).isEmpty());
        print("  %s", Files.readString(outputFile).strip());
        addMeasurement("a verification, s", secondsSince(startNanos));
        addMeasurement(
                "slowest operation meanwhile, ms",
                workload.metadataStats(startNanos, System.nanoTime()).slowestMillis());
        addMeasurement(
                "saving the metadata, s", secondsUntilSaved(lab.host(lab.otherCandidate(standby)), requestedAtMillis));
    }

    /** Returns the seconds from the given time until mfsmaster finished saving its latest checkpoint on the host. */
    private static double secondsUntilSaved(Host host, long sinceEpochMillis) throws IOException {
        try (Stream<Path> files = Files.walk(host.var("mfsha").resolve("replicas"))) {
            return files.filter(file -> file.getFileName().toString().equals("metadata.mfs.back"))
                            .mapToLong(file -> file.toFile().lastModified())
                            .map(millis -> millis - sinceEpochMillis)
                            .max()
                            .orElseThrow(
                                    () -> new IOException("mfsmaster has not saved a checkpoint on " + host.name()))
                    / 1e3;
        }
    }

    private void measureTakeover(Lab lab, String leader, String standby, Workload workload)
            throws IOException, InterruptedException, TimeoutException {
        long epoch = lab.awaitLeader(0, TIMEOUT).epoch();
        long fault = System.nanoTime();
        lab.powerOff(leader);
        lab.awaitLeader(epoch, TIMEOUT);
        long registered = RecoveryWait.awaitRegistration(lab, TIMEOUT).getLast().nanos();
        addMeasurement("until all chunks are registered when the host is lost, s", (registered - fault) / 1e9);
        workload.awaitProgress(System.nanoTime(), 50, TIMEOUT);
        addMeasurement(
                "clients without metadata when the host is lost, ms",
                workload.metadataStats(fault, System.nanoTime()).stallMillis());
        TakeoverInfo takeover = Await.value(
                "the takeover record", TIMEOUT, () -> lab.agent(standby).takeoverSince(epoch));
        addMeasurement(
                "from the open gate to listening, ms", takeover.phaseMicros().get("open-gate-to-listening") / 1e3);
    }

    private static double secondsSince(long sinceNanos) {
        return (System.nanoTime() - sinceNanos) / 1e9;
    }

    private static double diskUsageMebibytes(Host host) throws IOException, InterruptedException {
        String used = Commands.run("du", "-sk", host.var("mfsha").toString());
        return Long.parseLong(used.replaceAll("\\s.*", "").strip()) / KIB;
    }

    /** Prints a table of the measurements and their linear extrapolation (least squares) to 100 million files. */
    private void printTable() {
        String headers =
                sizes.stream().map(size -> formatMillions(size / MILLION)).collect(Collectors.joining(" | "));
        print("%n| files (one chunk each) | %s | extrapolated: %s |", headers, formatMillions(EXTRAPOLATED_MILLIONS));
        print("|---|%s", "---|".repeat(sizes.size() + 1));
        measured.forEach((name, values) -> print(
                "| %s | %s |",
                name,
                Stream.concat(values.stream(), Stream.of(extrapolate(values)))
                        .map(value -> String.format(Locale.ROOT, value < 10 ? "%,.1f" : "%,.0f", value))
                        .collect(Collectors.joining(" | "))));
    }

    private static String formatMillions(double count) {
        return String.format(Locale.ROOT, "%.0f million", count);
    }

    private double extrapolate(List<Double> values) {
        double meanSize =
                sizes.stream().mapToDouble(size -> size / MILLION).average().orElseThrow();
        double mean = values.stream().mapToDouble(Double::doubleValue).average().orElseThrow();
        double numerator = 0;
        double denominator = 0;
        for (int i = 0; i < values.size(); i++) {
            double distance = sizes.get(i) / MILLION - meanSize;
            numerator += distance * (values.get(i) - mean);
            denominator += distance * distance;
        }
        return mean + (denominator == 0 ? 0 : numerator / denominator * (EXTRAPOLATED_MILLIONS - meanSize));
    }
}
