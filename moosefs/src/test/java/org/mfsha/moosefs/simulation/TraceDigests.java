package org.mfsha.moosefs.simulation;

import java.security.Provider;
import java.security.SecureRandomSpi;
import java.security.Security;
import java.util.EnumSet;
import java.util.SplittableRandom;
import java.util.stream.LongStream;

/**
 * Prints a checksum of the complete trace of each seed. A change that keeps the behaviour of the recovery must not
 * change this output.
 */
final class TraceDigests {
    private TraceDigests() {}

    /** Takes two arguments: the number of random seeds, and the number of seeds of each {@link Script}. */
    public static void main(String[] args) {
        Security.insertProviderAt(new FixedSeeds(), 1);
        LongStream.range(0, Long.parseLong(args[0])).forEach(TraceDigests::print);
        for (long script = 1; script <= Script.values().length; script++) {
            long first = -script * Script.SEEDS;
            LongStream.range(first, first + Long.parseLong(args[1])).forEach(TraceDigests::print);
        }
    }

    /** The table of open files has a random hash function, which determines the order of a mount's invalidations. */
    private static final class FixedSeeds extends Provider {
        FixedSeeds() {
            super("FixedSeeds", "1", "Returns the same numbers in each run");
            putService(new Service(this, "SecureRandom", "Fixed", Numbers.class.getName(), null, null) {
                @Override
                public Object newInstance(Object parameter) {
                    return new Numbers();
                }
            });
        }
    }

    private static final class Numbers extends SecureRandomSpi {
        private final SplittableRandom random = new SplittableRandom(1);

        @Override
        protected void engineSetSeed(byte[] seed) {}

        @Override
        protected void engineNextBytes(byte[] bytes) {
            random.nextBytes(bytes);
        }

        @Override
        protected byte[] engineGenerateSeed(int length) {
            return new byte[length];
        }
    }

    private static void print(long seed) {
        var simulation = new Simulation(seed, true, EnumSet.allOf(Invariant.class), true);
        String violation = simulation.findViolation().map(Throwable::getMessage).orElse("");
        System.out.printf("%d %08x %s%n", seed, simulation.events.digest(), violation);
    }
}
