package org.mfsha.lab.load;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import org.mfsha.lab.Installation;

/**
 * Hands out each sample file of an installation once, in a fixed pseudo-random order, so that no cache can serve an
 * operation on it. Use one instance for the whole life of a lab. Thread-safe.
 */
public final class ColdFiles {
    private final Deque<Long> unused;

    /** Starts with all sample files unused. */
    public ColdFiles(Installation installation) {
        List<Long> samples = new ArrayList<>(installation.samples());
        Collections.shuffle(samples, new Random(1));
        this.unused = new ArrayDeque<>(samples);
    }

    /** Returns the number of unused files. */
    public synchronized int remaining() {
        return unused.size();
    }

    /** Takes this many file numbers; returns an empty list if fewer remain. */
    synchronized List<Long> take(int count) {
        List<Long> taken = new ArrayList<>();
        while (taken.size() < count && unused.size() >= count - taken.size()) {
            taken.add(unused.remove());
        }
        return taken;
    }
}
