package org.mfsha.core.simulation;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.simulation.Tally.Deed;

/**
 * S11: from the moment in which a node that does not lead knows that it is in maintenance, until it is taken out, it begins no
 * leadership, whatever happens to it and to the others. The same holds for a node whose wall clock is too far off.
 */
final class NobodyInMaintenanceBeginsToLead implements Invariant {
    private final Tally tally;
    private final Set<NodeId> kept = new HashSet<>();

    NobodyInMaintenanceBeginsToLead(Tally tally) {
        this.tally = tally;
    }

    @Override
    public void handled(SimNode node, Event event, List<Action> actions) {
        if (!node.isExcluded()) {
            kept.remove(node.id());
        } else if (event instanceof Event.SelfReported
                && leadsNobody(node)
                && kept.add(node.id())
                && node.isInMaintenance()) {
            tally.count(Deed.MAINTENANCE);
        }
        if (kept.contains(node.id()) && actions.stream().anyMatch(Action.StartServing.class::isInstance)) {
            throw new Violation("S11: " + node.id() + " begins to serve, and is in maintenance or has a wrong clock");
        }
    }

    private static boolean leadsNobody(SimNode node) {
        return node.view().filter(view -> view.leading().isEmpty()).isPresent();
    }
}
