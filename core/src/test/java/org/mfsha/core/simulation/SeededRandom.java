package org.mfsha.core.simulation;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Random;

/** Generates the random choices of a run deterministically from one seed. */
final class SeededRandom {
    static final long MILLI = 1_000_000L;
    private final Random random;

    SeededRandom(long seed) {
        this.random = new Random(seed);
    }

    boolean chance(double probability) {
        return random.nextDouble() < probability;
    }

    /** Returns each element with the given probability, in the order of the collection. */
    <T> List<T> subset(Collection<T> elements, double probability) {
        List<T> chosen = new ArrayList<>();
        for (T element : elements) {
            if (chance(probability)) {
                chosen.add(element);
            }
        }
        return chosen;
    }

    /** Returns a random duration in nanoseconds between two bounds given in milliseconds. */
    long millis(double low, double high) {
        return (long) ((low + random.nextDouble() * (high - low)) * MILLI);
    }

    int between(int low, int high) {
        return low + random.nextInt(high - low + 1);
    }

    <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
