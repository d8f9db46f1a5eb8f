package org.mfsha.core.simulation;

/** Checks S1 for external election: no node starts serving while a node that it can reach is serving. */
final class NoTakeoverWhilePeerServes implements Invariant {
    private static final long MIN_CONNECTED_TIME = 300 * SeededRandom.MILLI;

    private final Simulation world;

    NoTakeoverWhilePeerServes(Simulation world) {
        this.world = world;
    }

    @Override
    public void onServiceStarted(SimNode node) {
        for (SimNode other : world.nodes()) {
            if (other != node
                    && other.service().isReachable()
                    && world.areConnectedFor(node, other, MIN_CONNECTED_TIME)) {
                throw new Violation("S1: " + node.id() + " starts serving epoch "
                        + node.service().epoch() + " while " + other.id() + " serves epoch "
                        + other.service().epoch());
            }
        }
    }
}
