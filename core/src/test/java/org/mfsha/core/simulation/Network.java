package org.mfsha.core.simulation;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.simulation.SimSettings.Fault;
import org.mfsha.core.simulation.SimStats.ClusterEvent;

/**
 * Models the network between agents. Messages can be delayed, lost, duplicated and reordered, and links can be cut in
 * one or both directions.
 */
final class Network {
    /** Maximum delay of a message. */
    static final int MAX_DELAY_MILLIS = 3_000;

    /** Receives the messages that the network delivers. */
    interface Receiver {
        void onMessage(NodeId from, NodeId to, Message message);
    }

    private record Link(NodeId from, NodeId to) {}

    private final VirtualTime time;
    private final SeededRandom random;
    private final Receiver receiver;
    private final SimStats stats;
    private final Map<Link, Long> latestArrived = new HashMap<>();
    private final Map<NodeId, Long> droppedBefore = new HashMap<>();
    private long sent;
    private final Set<Link> cut = new HashSet<>();
    private final Map<Link, Long> linkDisruptedAt = new HashMap<>();
    private long allDisruptedAt;
    private double loss;
    private double duplication;
    private double longDelay;

    Network(VirtualTime time, SeededRandom random, SimStats stats, Receiver receiver) {
        this.time = time;
        this.random = random;
        this.stats = stats;
        this.receiver = receiver;
    }

    void send(NodeId from, NodeId to, Message message) {
        transmit(from, to, () -> receiver.onMessage(from, to, message));
    }

    /**
     * Runs a task when a packet arrives, subject to the faults of the link. Also used for traffic other than election
     * messages.
     */
    void transmit(NodeId from, NodeId to, Runnable arrival) {
        var link = new Link(from, to);
        boolean duplicated = random.chance(duplication);
        if (duplicated) {
            stats.count(Fault.MESSAGE_DUPLICATION);
        }
        long sequence = sent++;
        for (int i = 0; i < (duplicated ? 2 : 1); i++) {
            if (cut.contains(link)) {
                continue;
            }
            if (random.chance(loss)) {
                stats.count(Fault.MESSAGE_LOSS);
                continue;
            }
            boolean late = random.chance(longDelay);
            if (late) {
                stats.count(Fault.MESSAGE_DELAY);
            }
            time.schedule(late ? random.millis(1, MAX_DELAY_MILLIS) : random.millis(0.05, 4), () -> {
                if (sequence >= droppedBefore.getOrDefault(to, 0L)) {
                    countIfReordered(link, sequence);
                    arrival.run();
                }
            });
        }
    }

    /** Drops the packets that are on their way to a node. */
    void dropPacketsTo(NodeId node) {
        droppedBefore.put(node, sent);
    }

    private void countIfReordered(Link link, long sequence) {
        if (latestArrived.merge(link, sequence, Math::max) > sequence) {
            stats.count(ClusterEvent.REORDERED_MESSAGE);
        }
    }

    void cut(NodeId from, NodeId to) {
        cut.add(new Link(from, to));
    }

    void restore(NodeId from, NodeId to) {
        if (cut.remove(new Link(from, to))) {
            linkDisruptedAt.put(new Link(from, to), time.now());
        }
    }

    /** Returns whether the link between two nodes is up in both directions. */
    boolean isConnected(NodeId one, NodeId other) {
        return !cut.contains(new Link(one, other)) && !cut.contains(new Link(other, one));
    }

    /**
     * Returns whether the link between two nodes has been free of cuts, losses and long delays for the given duration.
     */
    boolean isHealthyFor(NodeId one, NodeId other, long nanos) {
        return isConnected(one, other)
                && loss == 0
                && longDelay == 0
                && time.now() - allDisruptedAt >= nanos
                && time.now() - linkDisruptedAt.getOrDefault(new Link(one, other), 0L) >= nanos
                && time.now() - linkDisruptedAt.getOrDefault(new Link(other, one), 0L) >= nanos;
    }

    void setLoss(double probability) {
        loss = probability;
        allDisruptedAt = time.now();
    }

    void setDuplication(double probability) {
        duplication = probability;
    }

    void setLongDelay(double probability) {
        longDelay = probability;
        allDisruptedAt = time.now();
    }

    void heal() {
        cut.clear();
        allDisruptedAt = time.now();
        loss = 0;
        duplication = 0;
        longDelay = 0;
    }
}
