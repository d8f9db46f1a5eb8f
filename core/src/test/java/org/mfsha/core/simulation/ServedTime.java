package org.mfsha.core.simulation;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Records the periods in which clients were served, to measure the age of entries in serving time. Standbys replicate,
 * and a leader learns their lag, only while the leader serves, so other time does not count.
 */
final class ServedTime {
    private record Span(long start, long end) {}

    private final Deque<Span> spans = new ArrayDeque<>();
    private boolean serving;

    /** Records whether any master is serving at this time. Must be called periodically. */
    void sample(long now, boolean serves) {
        if (serves) {
            long start = serving ? spans.removeLast().start() : now;
            spans.addLast(new Span(start, now));
        }
        serving = serves;
    }

    /**
     * Returns the time that lies the given amount of serving time before {@code moment}, or {@code Long.MIN_VALUE} if
     * clients were served for less than that.
     */
    long before(long moment, long servedNanos) {
        long remaining = servedNanos;
        for (Span span : (Iterable<Span>) spans::descendingIterator) {
            long length = Math.min(span.end(), moment) - span.start();
            if (length >= remaining) {
                return span.start() + length - remaining;
            }
            remaining -= Math.max(0, length);
        }
        return Long.MIN_VALUE;
    }
}
