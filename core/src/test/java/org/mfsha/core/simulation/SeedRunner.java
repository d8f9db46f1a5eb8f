package org.mfsha.core.simulation;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;

/** Runs simulations for many seeds in parallel. The runs share no state, and each depends only on its seed. */
final class SeedRunner {
    private static final long GRACE_SECONDS = 600;

    private final ElectionModel.Kind kind;
    private final AtomicLong next;
    private final long endSeed;
    private final long endNanos;
    private final AtomicReference<Optional<Failure>> failure = new AtomicReference<>(Optional.empty());
    private final SimStats total = new SimStats();

    /**
     * A seed whose run violated an invariant.
     *
     * @param kind the election mode
     * @param seed the seed that reproduces the run
     * @param message a description of the violation
     * @param trace the last steps before the violation
     */
    record Failure(ElectionModel.Kind kind, long seed, String message, String trace) {
        /** Formats the violation, the replay command and the trace. */
        String format() {
            return "seed " + seed + ": " + message + "\nreplay: " + replayCommand() + "\n" + trace;
        }

        /** Returns the command that replays the run from the root of the repository. */
        String replayCommand() {
            return "make simulate "
                    + (kind == ElectionModel.Kind.INTERNAL
                            ? ""
                            : "ELECTION=" + kind.name().toLowerCase(Locale.ROOT) + " ")
                    + "SEED=" + seed;
        }
    }

    private SeedRunner(ElectionModel.Kind kind, long firstSeed, long seeds, long seconds) {
        this.kind = kind;
        this.next = new AtomicLong(firstSeed);
        this.endSeed = firstSeed + seeds;
        this.endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    }

    /** Runs new seeds, derived from the current time, for the given duration or until one fails. */
    static SeedRunner runFreshSeeds(ElectionModel.Kind kind, long seconds) throws InterruptedException {
        return new SeedRunner(kind, System.currentTimeMillis() * 1000, Integer.MAX_VALUE, seconds)
                .runToCompletion(seconds);
    }

    /**
     * Runs the given number of consecutive seeds, or until one fails. No seed is started after {@link #GRACE_SECONDS}.
     */
    static SeedRunner runSeeds(ElectionModel.Kind kind, long first, int seeds) throws InterruptedException {
        return new SeedRunner(kind, first, seeds, GRACE_SECONDS).runToCompletion(GRACE_SECONDS);
    }

    /** Runs one worker per CPU and waits until all have finished. */
    private SeedRunner runToCompletion(long seconds) throws InterruptedException {
        int workers = Runtime.getRuntime().availableProcessors();
        try (ExecutorService pool = Executors.newFixedThreadPool(workers)) {
            for (int i = 0; i < workers; i++) {
                var _ = pool.submit(this::work);
            }
            pool.shutdown();
            if (!pool.awaitTermination(seconds + GRACE_SECONDS, TimeUnit.SECONDS)) {
                throw new IllegalStateException("a simulation run did not finish within the timeout");
            }
        }
        return this;
    }

    private void work() {
        for (long seed = next.getAndIncrement();
                seed < endSeed && System.nanoTime() < endNanos && failure.get().isEmpty();
                seed = next.getAndIncrement()) {
            var simulation = new Simulation(kind, seed, ProtocolMutation.NONE, false);
            Optional<Failure> failed = run(kind, seed, simulation);
            if (failed.isPresent()) {
                failure.compareAndSet(Optional.empty(), failed);
            } else {
                add(simulation.stats());
            }
        }
    }

    private synchronized void add(SimStats stats) {
        total.add(stats);
    }

    /** Runs one seed. If it fails, runs it again to record a trace. */
    static Optional<Failure> run(ElectionModel.Kind kind, long seed) {
        return run(kind, seed, new Simulation(kind, seed, ProtocolMutation.NONE, false));
    }

    private static Optional<Failure> run(ElectionModel.Kind kind, long seed, Simulation simulation) {
        if (findViolation(simulation).isEmpty()) {
            return Optional.empty();
        }
        var replay = new Simulation(kind, seed, ProtocolMutation.NONE, true);
        String message = findViolation(replay)
                .orElse("the failure did not recur on replay; the simulation is not deterministic");
        return Optional.of(new Failure(kind, seed, message, replay.settings() + "\n" + replay.trace()));
    }

    /**
     * Runs the simulation and returns the violation, if any. Any other runtime exception, such as a failed assertion in
     * the core, also counts as a violation.
     */
    static Optional<String> findViolation(Simulation simulation) {
        try {
            simulation.run();
            return Optional.empty();
        } catch (Violation violation) {
            return Optional.of(violation.getMessage());
        } catch (RuntimeException exception) {
            return Optional.of("unexpected exception: " + exception + " at " + location(exception));
        }
    }

    private static String location(RuntimeException exception) {
        return Arrays.stream(exception.getStackTrace())
                .filter(frame -> frame.getClassName().startsWith("org.mfsha"))
                .findFirst()
                .map(StackTraceElement::toString)
                .orElse("an unknown location");
    }

    Optional<Failure> failure() {
        return failure.get();
    }

    SimStats total() {
        return total;
    }
}
