package org.mfsha.core.simulation;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.simulation.SimStats.ClusterEvent;

/**
 * Checks S11: once the core of a non-leader has been notified that the node is in maintenance mode, the node does not
 * take over until maintenance mode ends, regardless of faults on any node. The same applies to a node whose wall clock
 * offset is too large.
 */
final class NoTakeoverInMaintenance implements Invariant {
    private final SimStats stats;
    private final Set<NodeId> excluded = new HashSet<>();

    NoTakeoverInMaintenance(SimStats stats) {
        this.stats = stats;
    }

    @Override
    public void onEventHandled(SimNode node, Event event, List<Action> actions) {
        if (!node.isExcluded()) {
            excluded.remove(node.id());
        } else if (event instanceof Event.LocalStatusChanged
                && isNotLeader(node)
                && excluded.add(node.id())
                && node.isInMaintenance()) {
            stats.count(ClusterEvent.MAINTENANCE);
        }
        if (excluded.contains(node.id()) && actions.stream().anyMatch(Action.StartServing.class::isInstance)) {
            throw new Violation("S11: " + node.id()
                    + " starts serving although it is in maintenance mode or its wall clock is wrong");
        }
    }

    private static boolean isNotLeader(SimNode node) {
        return node.view().filter(view -> view.leading().isEmpty()).isPresent();
    }
}
