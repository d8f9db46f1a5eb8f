package org.mfsha.core.simulation;

import java.util.List;

/** Checks S1 for external election: shortly after two masters can reach each other, at most one of them is serving. */
final class OneMasterAmongConnectedNodes implements Invariant {
    private static final long SLACK = 20 * SeededRandom.MILLI;

    private final Simulation world;
    private final long graceNanos;

    OneMasterAmongConnectedNodes(Simulation world) {
        this.world = world;
        this.graceNanos = 2 * world.settings().timing().renewNanos() + SLACK;
    }

    @Override
    public void onServiceChanged(List<SimNode> nodes) {
        List<SimNode> masters =
                nodes.stream().filter(node -> node.service().isReachable()).toList();
        for (SimNode one : masters) {
            for (SimNode other : masters) {
                if (one != other && world.areConnectedFor(one, other, graceNanos)) {
                    throw new Violation("S1: " + one.id() + " in epoch "
                            + one.service().epoch() + " and " + other.id() + " in epoch "
                            + other.service().epoch() + " serve at the same time although they can reach each other");
                }
            }
        }
    }
}
