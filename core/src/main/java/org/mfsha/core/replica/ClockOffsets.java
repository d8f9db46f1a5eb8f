package org.mfsha.core.replica;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.core.NodeId;

/**
 * Judges a node's wall clock by those of the other nodes. An offset is positive if the node's clock is ahead.
 * Offsets and limits are in milliseconds. Immutable.
 *
 * @param voters the offsets from the other voters whose clocks are known, including voters that have failed since
 * @param leader the offset from the clock that wrote the latest metadata; empty if the agent never saw that leader
 */
public record ClockOffsets(Map<NodeId, Long> voters, Optional<Long> leader) {
    /** Copies the map. */
    public ClockOffsets {
        voters = Map.copyOf(voters);
    }

    /** Returns the voters whose clocks differ from this node's by more than the limit, sorted by name. */
    public List<NodeId> differing(long limit) {
        return voters.entrySet().stream()
                .filter(voter -> Math.abs(voter.getValue()) > limit)
                .map(Map.Entry::getKey)
                .sorted(Comparator.comparing(NodeId::name))
                .toList();
    }

    /** Returns whether the operator should correct this node's clock. The leader's clock decides a tie. */
    public boolean isWrong(long limit) {
        return margin(limit) < 0 || isUnsafe(limit);
    }

    /**
     * Returns whether a takeover could expire the trash or locks wrongly. It cannot if the node continues the leader's
     * time, or has the time of the majority, to which the leader would be corrected anyway.
     */
    public boolean isUnsafe(long limit) {
        return leader.filter(offset -> Math.abs(offset) <= limit).isEmpty() && margin(limit) <= 0;
    }

    /** Returns the number of agreeing nodes, including this one, minus that of the others. */
    private int margin(long limit) {
        return 1 + voters.size() - 2 * differing(limit).size();
    }
}
