package org.mfsha.core.simulation;

import java.util.List;
import java.util.TreeSet;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;
import org.mfsha.core.protocol.Message;
import org.mfsha.core.simulation.SimStats.ClusterEvent;

/**
 * Checks that when two masters reach each other, the one with the later epoch keeps serving: a message from another
 * node stops a master only if a later epoch has started.
 */
final class OnlyLaterEpochDeposesMaster implements Invariant {
    private final SimStats stats;
    private final TreeSet<Long> startedEpochs = new TreeSet<>();

    OnlyLaterEpochDeposesMaster(SimStats stats) {
        this.stats = stats;
    }

    @Override
    public void onEpochStarted(long epoch) {
        startedEpochs.add(epoch);
    }

    @Override
    public void onEpochFailed(long epoch) {
        startedEpochs.remove(epoch);
    }

    @Override
    public void onEventHandled(SimNode node, Event event, List<Action> actions) {
        actions.stream()
                .filter(Action.BumpEpoch.class::isInstance)
                .map(Action.BumpEpoch.class::cast)
                .forEach(bump -> startedEpochs.add(bump.lineage().epoch()));
        if (event instanceof Event.Received && !resigns(actions)) {
            actions.stream()
                    .filter(Action.StopServing.class::isInstance)
                    .map(Action.StopServing.class::cast)
                    .forEach(stop -> checkStop(node, event, stop));
        }
    }

    /**
     * Returns whether the actions announce a resignation. A master that was demoted earlier resigns when its deadline
     * has passed, which any event can trigger.
     */
    private static boolean resigns(List<Action> actions) {
        return actions.stream().anyMatch(action -> action instanceof Action.Send(NodeId _, Message.Resign _));
    }

    private void checkStop(SimNode node, Event event, Action.StopServing stop) {
        stats.count(ClusterEvent.MASTER_DEPOSED);
        if (startedEpochs.higher(stop.epoch()) == null) {
            throw new Violation("S1: " + node.id() + " stops serving epoch " + stop.epoch()
                    + ", although no later epoch has started: " + event);
        }
    }
}
