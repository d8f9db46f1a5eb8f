package org.mfsha.core.history;

/**
 * Divides the epochs into generations. A cluster starts in generation 0, and each forced new cluster starts the next
 * one. Elections never leave a generation: at one epoch per second, that would take 31 years.
 */
public final class Generation {
    private static final long EPOCHS = 1_000_000_000L;

    private Generation() {}

    /** Returns the generation of an epoch. */
    public static long of(long epoch) {
        return epoch / EPOCHS;
    }

    /** Returns the first epoch of the generation that follows the given epoch's. */
    public static long firstEpochAfter(long epoch) {
        return (of(epoch) + 1) * EPOCHS + 1;
    }
}
