package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.LabException;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Implements {@code make bench}; see the package documentation. The exit status is 0 unless a trial failed, the result
 * file is from another commit or machine, or the report failed. Trials that remain for lack of time are not an error.
 */
@Command(
        name = "bench",
        mixinStandardHelpOptions = true,
        description = "Runs missing benchmark trials for at most ten minutes. Needs root and an idle machine.")
public final class Bench implements Callable<Integer> {
    private static final Duration LIMIT = Duration.ofSeconds(595);

    /** The part of the limit that is reserved for removing the labs and for the report. */
    private static final Duration RESERVE = Duration.ofSeconds(50);

    /** One lock for all checkouts. The file names the working directory of the latest invocation. */
    private static final Path LOCK = Path.of("/run/mfsha-bench.lock");

    @Option(names = "--cells", defaultValue = "*", description = "suites, cell names or patterns")
    private String cells;

    @Option(names = "--new", description = "delete the results of another commit or machine")
    private boolean renew;

    @Option(names = "--spent", defaultValue = "0", description = "seconds of the ten minutes that the build has used")
    private long spentSeconds;

    private final Path root =
            Path.of(System.getProperty("mfsha.root", "")).toAbsolutePath().normalize();
    private final Path work = root.resolve("build/bench");
    private final long startNanos = System.nanoTime();

    /** Runs the benchmark and exits. */
    public static void main(String[] arguments) {
        System.exit(new CommandLine(new Bench()).execute(arguments));
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        FutureTask<Integer> task = new FutureTask<>(this::runExclusively);
        Thread.ofPlatform().daemon().name("bench").start(task);
        try {
            return task.get(timeLeft().toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException _) {
            System.err.println("make bench: stopped after ten minutes; run it again to clean up and continue");
        } catch (ExecutionException failure) {
            if (!(failure.getCause() instanceof LabException)) {
                throw new IOException("the benchmark failed", failure.getCause());
            }
            System.err.println("make bench: " + failure.getCause().getMessage());
        }
        return 1;
    }

    private Duration timeLeft() {
        return LIMIT.minusSeconds(spentSeconds).minusNanos(System.nanoTime() - startNanos);
    }

    private int runExclusively() throws IOException, InterruptedException {
        List<Cell> selected = Cells.select(cells);
        try (FileChannel lock =
                FileChannel.open(LOCK, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            if (lock.tryLock() == null) {
                throw new LabException("another benchmark is running on this machine; wait until it ends");
            }
            // Closing any other descriptor of the file would release the lock (fcntl(2)).
            ByteBuffer content = ByteBuffer.allocate((int) lock.size());
            lock.read(content, 0);
            String earlier = new String(content.array(), StandardCharsets.UTF_8);
            if (!earlier.isEmpty()) {
                TrialProcess.removeRemains(Path.of(earlier));
            }
            TrialProcess.removeRemains(work);
            lock.truncate(0).write(StandardCharsets.UTF_8.encode(work.toString()), 0);
            Optional<Path> baseline = TrialRunner.baseline();
            return baseline.isPresent() ? compare(selected, baseline.get()) : publish(selected);
        }
    }

    private int publish(List<Cell> selected) throws IOException, InterruptedException {
        Origin origin = Origin.current(root);
        ResultFile results = ResultFile.open(root.resolve("docs/reference/benchmarks/results.jsonl"), origin, renew);
        boolean passed = measure(selected, origin, results);
        return report() && passed ? 0 : 1;
    }

    /** A further cluster shares the machine in this comparison, so its results are only printed. */
    private int compare(List<Cell> selected, Path baseline) throws IOException, InterruptedException {
        List<Cell> cells =
                selected.stream().filter(Cells.WITH_BASELINE::contains).toList();
        if (cells.isEmpty()) {
            throw new LabException("with BASELINE, set CELLS to some of "
                    + Cells.WITH_BASELINE.stream().map(Cell::name).toList());
        }
        Origin origin = Origin.current(root);
        Path file = work.resolve("baseline-" + ComparedClusters.commit(baseline) + ".jsonl");
        boolean passed = measure(cells, origin, ResultFile.open(file, origin, true));
        return report("--baseline=" + file) && passed ? 0 : 1;
    }

    /** Runs the report, and returns whether it succeeded. */
    private boolean report(String... options) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(options));
        command.addFirst(root.resolve("scripts/bench-report").toString());
        return new ProcessBuilder(command).inheritIO().start().waitFor() == 0;
    }

    private Optional<Planner.Next> next(Planner planner) {
        return planner.next((double) timeLeft().minus(RESERVE).toSeconds());
    }

    /**
     * Runs trials until none fits, and returns whether all had a result. Each cell gets its own process, as does a
     * repetition.
     */
    private boolean measure(List<Cell> selected, Origin origin, ResultFile results)
            throws IOException, InterruptedException {
        Planner planner = new Planner(selected, results.trials());
        boolean passed = true;
        for (Optional<Planner.Next> next = next(planner); next.isPresent(); next = next(planner)) {
            Cell cell = next.get().cell();
            TrialProcess process = new TrialProcess(root, work);
            try {
                while (next.isPresent() && next.get().cell().equals(cell)) {
                    TrialRecord record = runTrial(process, next.get(), origin);
                    results.add(cell, record);
                    planner.add(record);
                    passed &= record.result().counts();
                    next = record.result().counts() ? next(planner) : Optional.empty();
                }
            } finally {
                process.stop();
                TrialProcess.removeRemains(work);
            }
        }
        printRemaining(planner);
        return passed;
    }

    private TrialRecord runTrial(TrialProcess process, Planner.Next next, Origin origin)
            throws IOException, InterruptedException {
        System.out.printf(Locale.ROOT, "%s: trial %d%n", next.cell().name(), next.trial());
        long trialNanos = System.nanoTime();
        Result result = process.run(next.cell(), next.trial(), timeLeft().minus(RESERVE));
        double seconds = Math.round((System.nanoTime() - trialNanos) / 1e8) / 10.0;
        TrialRecord record = new TrialRecord(
                next.cell().name(), next.trial(), next.cell().planned(), Instant.now(), origin, seconds, result);
        Object fault = result.values().get("fault");
        Object slowest = result.values().get("slowest_ms");
        System.out.printf(
                Locale.ROOT,
                "    %s after %.0f s%s %s%n",
                Trial.id(result.outcome()),
                seconds,
                (fault == null ? "" : "; " + fault) + (slowest == null ? "" : "; slowest ms " + slowest),
                result.note());
        return record;
    }

    private void printRemaining(Planner planner) {
        for (Cell cell : planner.remaining()) {
            System.out.printf(
                    Locale.ROOT,
                    "Remaining: %s, %d trials of about %.0f s%s%n",
                    cell.name(),
                    planner.missing(cell),
                    planner.estimateSeconds(cell),
                    planner.keepsFailing(cell) ? "; it keeps failing, see build/bench/logs" : "");
        }
        System.out.println(
                planner.remaining().isEmpty()
                        ? "All selected cells are complete."
                        : "To continue, repeat the command.");
    }
}
