package org.mfsha.agent.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class HeapTrimmerTest {
    private static final long MIB = 1 << 20;

    private final FakeHeap heap = new FakeHeap();
    private final HeapTrimmer trimmer = new HeapTrimmer(heap);

    /** A fake heap with a fixed amount of live data. */
    private static final class FakeHeap implements HeapTrimmer.Heap {
        private long used;
        private long live;
        private int collections;

        @Override
        public long usedBytes() {
            return used;
        }

        @Override
        public void collect() {
            used = live;
            collections++;
        }
    }

    @Test
    void doesNotCollectSmallHeap() {
        heap.used = 7 * MIB;

        trimmer.collectIfNeeded();

        assertThat(heap.collections).isZero();
    }

    @Test
    void collectsWhenHeapIsMostlyGarbage() {
        heap.live = 5 * MIB;
        heap.used = 30 * MIB;

        trimmer.collectIfNeeded();

        assertThat(heap.used).isEqualTo(5 * MIB);
    }

    @Test
    void doesNotRepeatedlyCollectHeapOfLiveObjects() {
        heap.live = 100 * MIB;
        heap.used = 110 * MIB;

        trimmer.collectIfNeeded();
        heap.used = 150 * MIB;
        trimmer.collectIfNeeded();

        assertThat(heap.collections).isOne();
    }
}
