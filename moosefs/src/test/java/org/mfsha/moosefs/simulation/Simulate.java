package org.mfsha.moosefs.simulation;

import java.time.Duration;
import java.util.EnumSet;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.LongStream;

/**
 * Implements {@code make simulate MODEL=recovery}: runs new seeds for a given time, or replays one seed with its trace.
 * Exits with status 1 if an invariant is violated.
 */
final class Simulate {
    private static final int BATCH = 2_000;

    /** The events of all runs so far. */
    final Map<String, Long> counters = new TreeMap<>();

    /**
     * Runs the simulation and prints the result.
     *
     * @param args the kind of election, which is ignored, then {@code seconds N} or {@code seed N}
     */
    public static void main(String[] args) {
        long number = Long.parseLong(args[2]);
        var simulate = new Simulate();
        Optional<String> failure = args[1].equals("seed") ? simulate.run(number, 1) : simulate.search(number);
        System.out.println(simulate.counters);
        failure.ifPresent(System.out::println);
        System.exit(failure.isPresent() ? 1 : 0);
    }

    private Optional<String> search(long seconds) {
        long deadline = System.nanoTime() + Duration.ofSeconds(seconds).toNanos();
        Optional<String> failure = Optional.empty();
        long first = ThreadLocalRandom.current().nextLong(1L << 48);
        for (long seed = first; failure.isEmpty() && System.nanoTime() - deadline < 0; seed += BATCH) {
            failure = run(seed, BATCH);
            System.out.println("seeds " + first + " to " + (seed + BATCH - 1));
        }
        return failure;
    }

    /** Runs consecutive seeds on all processors, and returns the report of a failure. */
    Optional<String> run(long firstSeed, int count) {
        return LongStream.range(firstSeed, firstSeed + count)
                .parallel()
                .filter(this::fails)
                .mapToObj(Simulate::report)
                .findAny();
    }

    private boolean fails(long seed) {
        var simulation = new Simulation(seed, true, EnumSet.allOf(Invariant.class), false);
        try {
            return simulation.findViolation().isPresent();
        } catch (RuntimeException e) {
            throw new IllegalStateException(replayCommand(seed), e);
        } finally {
            synchronized (counters) {
                simulation.counters.forEach((event, count) -> counters.merge(event, count, Long::sum));
            }
        }
    }

    private static String report(long seed) {
        var simulation = new Simulation(seed, true, EnumSet.allOf(Invariant.class), true);
        Invariant.Violation violation = simulation.findViolation().orElseThrow();
        return String.join("\n", simulation.events.traceOf(violation.inode, Integer.getInteger("mfsha.trace", 30)))
                + "\nVIOLATION: " + violation.getMessage() + "\n" + replayCommand(seed);
    }

    private static String replayCommand(long seed) {
        return "replay with: make simulate MODEL=recovery SEED=" + seed;
    }
}
