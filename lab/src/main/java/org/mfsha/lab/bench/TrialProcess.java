package org.mfsha.lab.bench;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.lab.Lab;
import org.mfsha.lab.control.JsonFields;
import org.mfsha.lab.experiment.Experiment;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Json;
import org.mfsha.lab.system.NetworkNamespace;

/**
 * Runs trials in a {@link TrialRunner} process. A thread that hangs in a FUSE mount cannot be interrupted, but its
 * process can be killed. Not thread-safe.
 *
 * <p>The labs, metadata and logs are in a directory that only the benchmark uses, so its remains can be identified.
 */
final class TrialProcess {
    private static final String LAB_PREFIX = "bench";
    private static final Pattern NAMESPACE = Pattern.compile("mfsha-(" + LAB_PREFIX + "\\d+n\\d+)-.*");
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(20);

    private final Process process;
    private final Writer requests;
    private final BufferedReader replies;

    TrialProcess(Path root, Path work) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-Dmfsha.root=" + root,
                "-D" + Experiment.LAB_PREFIX_PROPERTY + "=" + LAB_PREFIX,
                "-cp",
                System.getProperty("java.class.path"),
                TrialRunner.class.getName(),
                outputOption(work));
        builder.environment().put("MFSHA_LAB_HOME", work.resolve("lab").toString());
        builder.environment()
                .put("MFSHA_METADATA_CACHE", work.resolve("metadata").toString());
        process = builder.redirectError(ProcessBuilder.Redirect.INHERIT).start();
        requests = process.outputWriter(StandardCharsets.UTF_8);
        replies = process.inputReader(StandardCharsets.UTF_8);
    }

    private static String outputOption(Path work) {
        return "--output=" + work.resolve("logs");
    }

    /** Runs a trial. After a failed result, the process must be stopped. */
    Result run(Cell cell, int trial, Duration timeout) throws InterruptedException {
        FutureTask<Result> reply = new FutureTask<>(() -> {
            requests.write(cell.name() + " " + trial + "\n");
            requests.flush();
            for (String line = replies.readLine(); line != null; line = replies.readLine()) {
                if (line.startsWith("{")) {
                    return Result.of(JsonFields.of(Json.parseObject(line)));
                }
                System.out.println(line); // The JVM prints its warnings to standard output.
            }
            return Result.failed("the trial's process exited without a result");
        });
        Thread.ofPlatform().daemon().name("trial").start(reply);
        try {
            return reply.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException _) {
            return Result.failed("stopped after " + timeout.toSeconds() + " s, because the invocation ran out of time");
        } catch (ExecutionException broken) {
            return Result.failed("could not communicate with the trial's process: " + broken.getCause());
        }
    }

    /** Lets the process save its logs and remove its labs, and kills it if that takes too long. */
    void stop() throws InterruptedException {
        process.destroy();
        if (!process.waitFor(EXIT_TIMEOUT)) {
            process.destroyForcibly();
        }
    }

    /**
     * Removes the processes, labs and incomplete metadata of earlier trials. The caller must hold the benchmark's lock.
     */
    static void removeRemains(Path work) throws IOException, InterruptedException {
        String generating = work.resolve("metadata").resolve("generating-").toString();
        ProcessHandle.allProcesses()
                .filter(each -> each.info().arguments().stream()
                        .flatMap(Arrays::stream)
                        .anyMatch(word -> word.equals(outputOption(work)) || word.startsWith(generating)))
                .forEach(ProcessHandle::destroyForcibly);
        Set<String> labs = new TreeSet<>();
        for (NetworkNamespace namespace : NetworkNamespace.startingWith("mfsha-" + LAB_PREFIX)) {
            NAMESPACE.matcher(namespace.name()).results().forEach(match -> labs.add(match.group(1)));
        }
        Path home = work.resolve("lab");
        if (Files.isDirectory(home)) {
            try (Stream<Path> directories = Files.list(home)) {
                directories.forEach(
                        directory -> labs.add(directory.getFileName().toString()));
            }
        }
        for (String lab : labs) {
            System.out.println("Removing the lab " + lab + " of an interrupted trial.");
            Lab.down(home, lab);
        }
        Commands.run("sh", "-c", "rm -rf \"$0\"*", generating);
    }
}
