package org.mfsha.core.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Injects temporary network faults, each of which heals after a random duration. */
final class SimNetworkFaults {
    static final int MAX_DURATION_MILLIS = 4_000;

    private final Simulation world;
    private final SeededRandom random;

    SimNetworkFaults(Simulation world) {
        this.world = world;
        this.random = world.random();
    }

    boolean cut(SimNode one, SimNode other, boolean bothDirections) {
        return one != other && cut(one, other, bothDirections, random.millis(50, MAX_DURATION_MILLIS));
    }

    private boolean cut(SimNode one, SimNode other, boolean bothDirections, long nanos) {
        world.trace()
                .log(
                        one.id(),
                        "is disconnected from " + other.id()
                                + (bothDirections ? " in both directions" : " in one direction"));
        world.faultHistory().recordFaultStart(one.id());
        world.faultHistory().recordFaultStart(other.id());
        world.network().cut(one.id(), other.id());
        if (bothDirections) {
            world.network().cut(other.id(), one.id());
        }
        world.time().schedule(nanos, () -> {
            world.network().restore(one.id(), other.id());
            world.network().restore(other.id(), one.id());
            world.trace().log(one.id(), "is reconnected to " + other.id());
            world.faultHistory().recordFaultEnd(one.id());
            world.faultHistory().recordFaultEnd(other.id());
        });
        return true;
    }

    /** Partitions the nodes into two random groups that cannot reach each other. */
    void partition() {
        Map<Boolean, List<SimNode>> sides =
                world.nodes().stream().collect(Collectors.partitioningBy(_ -> random.chance(0.5)));
        long nanos = random.millis(500, MAX_DURATION_MILLIS);
        sides.get(true).forEach(one -> sides.get(false).forEach(other -> cut(one, other, true, nanos)));
    }

    boolean isolate(SimNode node) {
        var others = new ArrayList<>(world.nodes());
        others.remove(node);
        others.forEach(other -> cut(node, other, true));
        return true;
    }

    /** Enables a fault that affects all links, and disables it after a random duration. */
    void disruptAllLinks(Runnable enable, Runnable disable) {
        var affected = world.nodes().stream().map(SimNode::id).toList();
        affected.forEach(world.faultHistory()::recordFaultStart);
        enable.run();
        world.time().schedule(random.millis(100, 3000), () -> {
            disable.run();
            affected.forEach(world.faultHistory()::recordFaultEnd);
        });
    }
}
