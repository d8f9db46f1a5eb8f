package org.mfsha.core.simulation;

import java.util.List;

/** Checks S1: at any instant, at most one master is reachable at the virtual IP. */
final class OneReachableMaster implements Invariant {
    @Override
    public void onServiceChanged(List<SimNode> nodes) {
        int reachable = 0;
        for (SimNode node : nodes) {
            reachable += node.service().isReachable() ? 1 : 0;
        }
        if (reachable > 1) {
            throw new Violation("S1: several masters are reachable at the same time: "
                    + nodes.stream()
                            .filter(node -> node.service().isReachable())
                            .map(node ->
                                    node.id() + " in epoch " + node.service().epoch())
                            .toList());
        }
    }
}
