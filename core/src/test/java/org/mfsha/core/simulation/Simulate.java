package org.mfsha.core.simulation;

import java.util.Locale;
import java.util.Optional;

/**
 * Implements {@code make simulate}: runs new seeds for a given time, or replays one seed with its trace. Exits with
 * status 1 if an invariant is violated.
 */
final class Simulate {
    private static final long BATCH_SECONDS = 30;

    private Simulate() {}

    /**
     * Runs the simulation and prints the result.
     *
     * @param args {@code internal}, {@code external}, {@code changing} or {@code synchronous}, then {@code seconds N}
     *     or {@code seed N}
     */
    public static void main(String[] args) throws InterruptedException {
        if (args.length != 3 || !(args[1].equals("seconds") || args[1].equals("seed"))) {
            System.err.println("usage: make simulate [ELECTION=internal | external | "
                    + "changing | synchronous] [SECONDS=N | SEED=N]");
            System.exit(2);
        }
        var kind = ElectionModel.Kind.valueOf(args[0].toUpperCase(Locale.ROOT));
        long number = Long.parseLong(args[2]);
        boolean passed = args[1].equals("seed") ? replay(kind, number) : search(kind, number);
        System.exit(passed ? 0 : 1);
    }

    private static boolean replay(ElectionModel.Kind kind, long seed) {
        var simulation = new Simulation(kind, seed, ProtocolMutation.NONE, true);
        Optional<String> violation = SeedRunner.findViolation(simulation);
        System.out.println(simulation.settings());
        System.out.println(simulation.trace());
        System.out.println(violation
                .map(message -> "VIOLATION: " + message)
                .orElse(simulation.stats().report()));
        return violation.isEmpty();
    }

    private static boolean search(ElectionModel.Kind kind, long seconds) throws InterruptedException {
        var total = new SimStats();
        for (long remaining = seconds; remaining > 0; remaining -= BATCH_SECONDS) {
            SeedRunner batch = SeedRunner.runFreshSeeds(kind, Math.min(remaining, BATCH_SECONDS));
            total.add(batch.total());
            if (batch.failure().isPresent()) {
                System.out.println(total.summary());
                System.out.println("VIOLATION: " + batch.failure().get().format());
                return false;
            }
            System.out.println(total.summary());
        }
        System.out.println(total.report());
        return true;
    }
}
