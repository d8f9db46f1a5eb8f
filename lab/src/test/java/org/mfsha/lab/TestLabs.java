package org.mfsha.lab;

import java.util.concurrent.ThreadLocalRandom;

/** Generates lab names that do not collide with those of other test runs. */
public final class TestLabs {
    private TestLabs() {}

    /** Returns a random lab name that is almost certainly unused. */
    public static String uniqueName() {
        return "t" + Long.toString(ThreadLocalRandom.current().nextLong(1L << 40), Character.MAX_RADIX);
    }
}
