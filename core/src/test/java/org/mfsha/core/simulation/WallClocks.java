package org.mfsha.core.simulation;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.core.NodeId;

/**
 * Models the hosts' wall clocks, and the agent's rule that a node is not hot while its clock is far from the last
 * leader's.
 *
 * <p>The core never reads a wall clock. It only sees nodes that keep replicating and voting but stop being hot at
 * arbitrary times. This happens to all standbys together when the leader's clock is stepped.
 */
final class WallClocks {
    /** The default of MAX_CLOCK_OFFSET_SECONDS. */
    private static final long MAX_OFFSET_SECONDS = 30;

    private static final List<Long> OFFSETS_SECONDS = List.of(0L, 0L, 0L, -20L, 20L, -40L, -86_400L, 86_400L);

    private final Simulation world;
    private final Map<NodeId, Long> offsets = new HashMap<>();
    private Optional<NodeId> lastLeader = Optional.empty();
    /** The clock offset that the last leader had while it was serving. */
    private long reference;

    WallClocks(Simulation world) {
        this.world = world;
    }

    /** Steps the clock of a host to a random offset. Returns false for a witness, whose clock does not matter. */
    boolean step(SimNode node) {
        change(() -> {
            offsets.put(node.id(), world.random().oneOf(OFFSETS_SECONDS));
            if (lastLeader.equals(Optional.of(node.id())) && node.isUp()) {
                reference = offset(node);
            }
        });
        return node.isCandidate();
    }

    void onServiceStarted(SimNode leader) {
        change(() -> {
            lastLeader = Optional.of(leader.id());
            reference = offset(leader);
        });
    }

    /**
     * Models an operator who corrects all clocks, and raises the maximum offset if the last leader's clock was wrong.
     */
    void heal() {
        change(() -> {
            offsets.clear();
            reference = 0;
        });
    }

    /** Returns whether the node's clock offset prevents it from taking over. */
    boolean excludes(SimNode node) {
        return lastLeader.filter(leader -> !leader.equals(node.id())).isPresent()
                && Math.abs(offset(node) - reference) > MAX_OFFSET_SECONDS;
    }

    private long offset(SimNode node) {
        return offsets.getOrDefault(node.id(), 0L);
    }

    private void change(Runnable change) {
        List<SimNode> before = world.nodes().stream().filter(this::excludes).toList();
        change.run();
        world.nodes().stream()
                .filter(node -> excludes(node) != before.contains(node))
                .toList()
                .forEach(node -> node.runtime().reportStatus());
    }
}
