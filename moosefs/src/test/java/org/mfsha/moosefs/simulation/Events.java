package org.mfsha.moosefs.simulation;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.mfsha.moosefs.wire.Packet;

/** The virtual time, the random choices and the trace of one run. All times are in nanoseconds. */
final class Events {
    static final long MILLI = 1_000_000;
    static final long SECOND = 1_000 * MILLI;

    private record Event(long at, long order, Runnable action) {}

    private record Line(long at, int inode, String text) {}

    private final PriorityQueue<Event> queue =
            new PriorityQueue<>(Comparator.comparingLong(Event::at).thenComparingLong(Event::order));
    private final SplittableRandom random;
    private final boolean tracing;
    private final List<Line> trace = new ArrayList<>();
    private final CRC32C digest = new CRC32C();
    private long now;
    private long scheduled;

    Events(long seed, boolean tracing) {
        this.random = new SplittableRandom(seed);
        this.tracing = tracing;
    }

    long now() {
        return now;
    }

    void after(long delay, Runnable action) {
        queue.add(new Event(now + Math.max(0, delay), scheduled++, action));
    }

    /** Runs events until the condition holds, and returns false if it does not hold by the deadline. */
    boolean runUntil(BooleanSupplier condition, long deadline) {
        while (!condition.getAsBoolean()) {
            Event next = queue.poll();
            if (next == null || next.at > deadline) {
                return false;
            }
            now = next.at;
            next.action.run();
        }
        return true;
    }

    /** Returns a number from 0 to {@code bound - 1}. */
    int below(int bound) {
        return random.nextInt(bound);
    }

    long between(long min, long max) {
        return random.nextLong(min, max + 1);
    }

    boolean percent(int probability) {
        return random.nextInt(100) < probability;
    }

    long oneOf(long... values) {
        return values[below(values.length)];
    }

    <T> List<T> shuffled(List<T> values) {
        List<T> result = new ArrayList<>(values);
        Collections.shuffle(result, random);
        return result;
    }

    /** @param inode the file that the line concerns; 0 for all files */
    void trace(int inode, Supplier<String> text) {
        if (tracing) {
            trace.add(new Line(now, inode, text.get()));
            addToDigest(trace.getLast().text);
        }
    }

    /** Adds a message to the {@link #digest}. The lines of the trace would be unreadable with all messages. */
    void sent(Object mount, String direction, Packet packet) {
        if (tracing) {
            addToDigest(mount + direction + packet.type());
            digest.update(packet.payload());
        }
    }

    void addToDigest(String text) {
        digest.update((now + " " + text).getBytes(StandardCharsets.UTF_8));
    }

    /** Returns a checksum of the trace and of all messages between the mounts and the master, with their times. */
    long digest() {
        return digest.getValue();
    }

    /** Returns the faults, and the last lines that concern the file; any file for inode 0. */
    List<String> traceOf(int inode, int lines) {
        List<String> result = new ArrayList<>();
        int remaining = lines;
        for (Line line : trace.reversed()) {
            if (line.inode == 0 || ((inode == 0 || line.inode == inode) && remaining-- > 0)) {
                result.add("%9.4f %s".formatted((double) line.at / SECOND, line.text));
            }
        }
        return result.reversed();
    }

    /** One direction of a TCP connection: it keeps the order of its messages. */
    final class Channel {
        private final LongSupplier latency;
        private long lastArrival;

        Channel(LongSupplier latency) {
            this.latency = latency;
        }

        /** Delivers nothing for the given time. */
        void hold(long duration) {
            lastArrival = Math.max(lastArrival, now + duration);
        }

        void send(Runnable delivery) {
            lastArrival = Math.max(lastArrival, now + latency.getAsLong());
            after(lastArrival - now, delivery);
        }
    }
}
