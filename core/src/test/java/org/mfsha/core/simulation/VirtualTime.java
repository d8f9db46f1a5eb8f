package org.mfsha.core.simulation;

import java.util.PriorityQueue;

/**
 * The simulation's reference clock and task scheduler. Tasks that are due at the same time run in the order in which
 * they were scheduled.
 */
final class VirtualTime {
    private record Task(long at, long sequence, Runnable work) implements Comparable<Task> {
        @Override
        public int compareTo(Task other) {
            int byTime = Long.compare(at, other.at);
            return byTime != 0 ? byTime : Long.compare(sequence, other.sequence);
        }
    }

    private final PriorityQueue<Task> tasks = new PriorityQueue<>();
    private long now;
    private long sequence;
    private long executed;

    long now() {
        return now;
    }

    /** Returns the number of tasks executed so far. */
    long executed() {
        return executed;
    }

    void scheduleAt(long when, Runnable work) {
        tasks.add(new Task(Math.max(when, now), sequence++, work));
    }

    void schedule(long delayNanos, Runnable work) {
        scheduleAt(now + delayNanos, work);
    }

    /**
     * Runs the next task that is due at or before the given time. If there is none, advances the clock to that time and
     * returns false.
     */
    boolean step(long until) {
        Task next = tasks.peek();
        if (next == null || next.at() > until) {
            now = Math.max(now, until);
            return false;
        }
        tasks.remove();
        now = next.at();
        executed++;
        next.work().run();
        return true;
    }
}
