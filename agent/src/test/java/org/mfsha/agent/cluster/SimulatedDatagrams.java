package org.mfsha.agent.cluster;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.mfsha.agent.network.messages.PeerMessage.Deletions;
import org.mfsha.moosefs.recovery.deletions.Deletion;

/** The network of {@link DeletionSimulation}. It loses, duplicates, delays and reorders datagrams. */
final class SimulatedDatagrams {
    /** The longest delay without a fault. */
    static final long LATENCY = Duration.ofMillis(15).toNanos();

    static final long MAX_DELAY = Duration.ofMillis(1500).toNanos();

    record Datagram(String from, String to, Deletions message, long due) {}

    private final RandomGenerator random;
    private final Queue<Datagram> inFlight = new PriorityQueue<>(Comparator.comparingLong(Datagram::due));
    private final Set<List<String>> cutLinks = new HashSet<>();
    private int lossPercent;
    private int delayPercent;

    SimulatedDatagrams(RandomGenerator random) {
        this.random = random;
    }

    /** Replaces the faults with random ones: a partition, links that fail in one direction, losses and delays. */
    void disturb(List<String> nodes) {
        heal();
        lossPercent = random.nextBoolean() ? 0 : random.nextInt(50);
        delayPercent = random.nextBoolean() ? 0 : random.nextInt(50);
        List<String> side = new ArrayList<>(nodes);
        Collections.shuffle(side, random);
        side.subList(random.nextInt(nodes.size()), nodes.size()).clear();
        for (String from : nodes) {
            for (String to : nodes) {
                if (side.contains(from) != side.contains(to) || random.nextInt(20) == 0) {
                    cutLinks.add(List.of(from, to));
                }
            }
        }
    }

    /** Ends all faults. Delayed datagrams still arrive. */
    void heal() {
        cutLinks.clear();
        lossPercent = 0;
        delayPercent = 0;
    }

    /** Decides whether one datagram gets through. */
    boolean passes(String from, String to) {
        return !cutLinks.contains(List.of(from, to)) && random.nextInt(100) >= lossPercent;
    }

    void send(String from, String to, Deletions message, long now) {
        if (passes(from, to)) {
            do {
                long delay = random.nextLong(random.nextInt(100) < delayPercent ? MAX_DELAY : LATENCY);
                inFlight.add(new Datagram(from, to, message, now + delay));
            } while (random.nextInt(200) < delayPercent);
        }
    }

    void deliver(long now, Consumer<Datagram> receiver) {
        while (!inFlight.isEmpty() && inFlight.element().due() <= now) {
            receiver.accept(inFlight.remove());
        }
    }

    /** Returns the deletions that a datagram in flight reports as finished. */
    Set<Deletion> finishedInFlight() {
        Set<Deletion> finished = new HashSet<>();
        inFlight.forEach(datagram -> finished.addAll(datagram.message().finished()));
        return finished;
    }
}
