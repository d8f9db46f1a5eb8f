package org.mfsha.core.simulation;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Action;
import org.mfsha.core.protocol.Event;

/**
 * Checks that a node which holds the virtual IP, but is neither leading nor being promoted, fails its failover
 * manager's health check, even if hooks were lost or delayed. Otherwise the virtual IP would stay on that node forever,
 * and no master would serve.
 */
final class IdleVirtualIpHolderFailsCheck implements Invariant {
    private static final long GRACE_PERIOD = 1_000 * SeededRandom.MILLI;

    private final Simulation world;
    private final Map<NodeId, Long> idleSince = new HashMap<>();

    IdleVirtualIpHolderFailsCheck(Simulation world) {
        this.world = world;
    }

    @Override
    public void onEventHandled(SimNode node, Event event, List<Action> actions) {
        boolean idle = node.service().hasVirtualIp()
                && node.view()
                        .filter(view ->
                                view.leading().isEmpty() && view.campaignStage().isEmpty())
                        .isPresent();
        if (!idle) {
            idleSince.remove(node.id());
            return;
        }
        long since = idleSince.computeIfAbsent(node.id(), _ -> world.time().now());
        boolean checkPassed = event instanceof Event.CheckRequested
                && actions.stream()
                        .anyMatch(action -> action instanceof Action.CommandResult reply && reply.accepted());
        if (checkPassed && node.isResponsiveFor(GRACE_PERIOD) && world.time().now() - since >= GRACE_PERIOD) {
            throw new Violation("L1: " + node.id()
                    + " holds the virtual IP and is not serving, but passes the failover manager's health check");
        }
    }
}
