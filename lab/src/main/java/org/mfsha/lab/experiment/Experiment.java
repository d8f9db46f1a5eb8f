package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabCleanup;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Json;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/**
 * Base class for programs that create clusters, inject faults while a workload runs, and record the results; see the
 * package documentation. The exit status is 0 only if no guarantee was violated.
 */
public abstract class Experiment implements Callable<Integer> {
    /** The system property that replaces the first letter of the names of all labs. */
    public static final String LAB_PREFIX_PROPERTY = "mfsha.lab.prefix";

    private static final int LOG_TAIL_LINES = 15;
    private static final AtomicInteger CLUSTER_COUNT = new AtomicInteger();

    @Option(
            names = "--output",
            defaultValue = "build/${COMMAND-NAME}",
            description = "directory for the results and logs (default: ${DEFAULT-VALUE})")
    private Path output;

    /** Runs the command and exits. If an option is given twice, the later value applies. */
    protected static void run(CommandLine command, String... arguments) {
        int status = command.setOverwrittenOptionsAllowed(true).execute(arguments);
        System.out.flush();
        System.err.flush();
        System.exit(status);
    }

    /** Returns the directory for the results and logs. */
    protected final Path output() {
        return output;
    }

    /** Prints a formatted line to standard output. */
    protected final void print(String format, Object... values) {
        System.out.printf(Locale.ROOT, format + "%n", values);
        System.out.flush();
    }

    /** Formats a duration in seconds or minutes. */
    protected static String formatDuration(double seconds) {
        return seconds < 100 ? Math.round(seconds) + " s" : Math.round(seconds / 60) + " min";
    }

    /** Returns a cluster specification with a name that no other experiment uses. */
    protected final LabSpec nextCluster() {
        return LabSpec.named(System.getProperty(LAB_PREFIX_PROPERTY, "x")
                + ProcessHandle.current().pid() + "n" + CLUSTER_COUNT.incrementAndGet());
    }

    /** A task that uses a running cluster. */
    protected interface ClusterTask {
        /** Runs the task on the cluster. */
        void run(Lab lab) throws IOException, InterruptedException, TimeoutException;
    }

    /**
     * Creates a cluster, runs a task on it, saves its logs and removes it. The cluster is also removed if this process
     * is asked to terminate.
     *
     * @param spec see {@link #nextCluster}
     * @param preparation runs before any process in the cluster is started
     * @param logs the directory for the logs; after a failure it also receives the candidates' data
     * @return the reason why the task failed, or empty if it completed
     */
    protected final Optional<String> withCluster(LabSpec spec, Lab.Preparation preparation, Path logs, ClusterTask task)
            throws InterruptedException {
        try {
            Lab lab = Lab.up(spec, preparation);
            try (var _ = LabCleanup.register(lab, logs)) {
                boolean done = false;
                try {
                    task.run(lab);
                    done = true;
                } finally {
                    if (!done) {
                        saveDiagnostics(lab, logs);
                    }
                }
            }
            return Optional.empty();
        } catch (IOException | TimeoutException failure) {
            print("%nFAILED: %s%nThe logs are in %s.", failure.getMessage(), logs);
            return Optional.of(String.valueOf(failure.getMessage()));
        }
    }

    /** Turns synchronous replication off on all nodes. Must be called before the cluster is started. */
    protected static void disableSynchronousReplication(Lab lab) throws IOException {
        setSynchronousMode(lab, "off");
    }

    /** Sets {@code SYNCHRONOUS} on all nodes. Must be called before the cluster is started. */
    protected static void setSynchronousMode(Lab lab, String mode) throws IOException {
        for (Host host : lab.hosts()) {
            if (host.hasAgent()) {
                Files.writeString(host.etc("mfsha.cfg"), "SYNCHRONOUS = " + mode + "\n", StandardOpenOption.APPEND);
            }
        }
    }

    private void saveDiagnostics(Lab lab, Path directory) throws IOException, InterruptedException {
        for (Host host : lab.hosts()) {
            if (host.hasAgent()) {
                print("---- %s", host.name());
                lab.logTail(host.name(), LOG_TAIL_LINES).forEach(line -> print("%s", line));
            }
        }
        copyData(lab, directory);
    }

    /**
     * Copies the files written by the candidates' agents and masters to {@code directory/HOST/mfsha}, for debugging.
     */
    static void copyData(Lab lab, Path directory) throws IOException, InterruptedException {
        for (Host host : lab.hosts()) {
            if (host.kind() == HostKind.CANDIDATE) {
                Path target = Files.createDirectories(directory.resolve(host.name()));
                Commands.tryRun(List.of("cp", "-a", host.var("mfsha").toString(), target.toString()));
            }
        }
    }

    /** Prints one line for the result of a round and one line for each violation. */
    final void printResult(String prefix, RoundResult result) {
        print("%s  %s", prefix, result);
        result.violations().forEach(violation -> print("        %s", violation));
    }

    /** Writes {@code summary.json}, prints whether the experiment passed, and returns the exit status. */
    final int finish(Summary summary) throws IOException {
        writeJson(output.resolve("summary.json"), summary.toJson());
        summary.failures().forEach(reason -> print("ERROR: %s", reason));
        print(
                "%n%s The results are in %s.",
                summary.passed()
                        ? "PASSED: no guarantee was violated."
                        : "FAILED: a guarantee was violated or the run did not complete.",
                output.resolve("summary.json"));
        return summary.passed() ? 0 : 1;
    }

    /** Writes a JSON file atomically: readers see either the old or the new content. */
    public static void writeJson(Path file, Object json) throws IOException {
        Files.createDirectories(file.toAbsolutePath().getParent());
        Path temporary = file.resolveSibling(file.getFileName() + ".new");
        Files.writeString(temporary, Json.pretty(json) + "\n");
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }
}
