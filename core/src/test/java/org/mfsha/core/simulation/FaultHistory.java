package org.mfsha.core.simulation;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.mfsha.core.NodeId;

/**
 * Tracks which nodes were recently affected by a fault. A campaigning node is allowed to miss only the entries of these
 * nodes.
 */
final class FaultHistory {
    private static final long RECENT_WINDOW = 12_000 * SeededRandom.MILLI;

    private final VirtualTime time;
    private final Map<NodeId, Long> lastFaultAt = new HashMap<>();
    private final Map<NodeId, Long> lastReplicationFaultAt = new HashMap<>();
    private final Map<NodeId, Integer> ongoingFaults = new HashMap<>();

    FaultHistory(VirtualTime time) {
        this.time = time;
    }

    void recordFault(NodeId node) {
        lastFaultAt.put(node, time.now());
    }

    /** Records a fault that affects only the node's replication. The node still replies to requests for its data. */
    void recordReplicationFault(NodeId node) {
        lastReplicationFaultAt.put(node, time.now());
    }

    void recordFaultStart(NodeId node) {
        ongoingFaults.merge(node, 1, Integer::sum);
    }

    void recordFaultEnd(NodeId node) {
        ongoingFaults.merge(node, -1, Integer::sum);
        recordFault(node);
    }

    /** Returns whether the node is unresponsive, or has an ongoing or recent fault other than a replication fault. */
    boolean isImpaired(SimNode node) {
        return !node.isResponsive() || isRecent(lastFaultAt, node) || ongoingFaults.getOrDefault(node.id(), 0) > 0;
    }

    /** Returns whether the node is affected by any ongoing or recent fault, including a replication fault. */
    boolean isAffected(SimNode node) {
        return isImpaired(node) || isRecent(lastReplicationFaultAt, node);
    }

    private boolean isRecent(Map<NodeId, Long> faultTimes, SimNode node) {
        return Optional.ofNullable(faultTimes.get(node.id()))
                .filter(when -> time.now() - when < RECENT_WINDOW)
                .isPresent();
    }
}
