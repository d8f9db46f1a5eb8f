package org.mfsha.agent.runtime;

/**
 * Triggers garbage collections early to keep the agent's memory usage low. The serial collector does not collect the
 * old generation until the heap limit is reached, so a busy agent would use hundreds of megabytes for 5 MB of live
 * objects. Collecting such a small heap takes on the order of 10 ms. Not thread-safe.
 */
final class HeapTrimmer {
    private static final long MIB = 1 << 20;
    private static final long SLACK_BYTES = 8 * MIB;

    private final Heap heap;
    private long liveBytes;

    /** A garbage-collected heap. */
    interface Heap {
        /** Returns the bytes used by all objects, including garbage. */
        long usedBytes();

        /** Runs a garbage collection. */
        void collect();
    }

    HeapTrimmer(Heap heap) {
        this.heap = heap;
    }

    static HeapTrimmer ofThisProcess() {
        return new HeapTrimmer(new Heap() {
            @Override
            public long usedBytes() {
                return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
            }

            @Override
            public void collect() {
                System.gc();
            }
        });
    }

    /** Runs a collection if the garbage exceeds the size of the live objects by more than {@link #SLACK_BYTES}. */
    void collectIfNeeded() {
        if (heap.usedBytes() > 2 * liveBytes + SLACK_BYTES) {
            heap.collect();
            liveBytes = heap.usedBytes();
        }
    }
}
