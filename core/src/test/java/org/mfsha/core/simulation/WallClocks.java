package org.mfsha.core.simulation;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.core.NodeId;

/**
 * Models the hosts' wall clocks, and the agent's rule that a node is not hot while its clock is far from the last leader's.
 *
 * <p>The core never reads a wall clock. It sees nodes that keep replicating and voting, but stop being hot at any moment, also all
 * standbys together when the leader's clock is stepped.
 */
final class WallClocks {
    /** The default of MAX_CLOCK_OFFSET_SECONDS. */
    private static final long LIMIT_SECONDS = 30;

    private static final List<Long> OFFSETS_SECONDS = List.of(0L, 0L, 0L, -20L, 20L, -40L, -86_400L, 86_400L);

    private final Simulation world;
    private final Map<NodeId, Long> offsets = new HashMap<>();
    private Optional<NodeId> lastLeader = Optional.empty();
    /** The offset with which the last leader has served. */
    private long reference;

    WallClocks(Simulation world) {
        this.world = world;
    }

    /** Sets the clock of a host; false for a witness, whose clock does not matter. */
    boolean step(SimNode node) {
        change(() -> {
            offsets.put(node.id(), world.dice().oneOf(OFFSETS_SECONDS));
            if (lastLeader.equals(Optional.of(node.id())) && node.isUp()) {
                reference = offset(node);
            }
        });
        return node.isCandidate();
    }

    void serviceBegan(SimNode leader) {
        change(() -> {
            lastLeader = Optional.of(leader.id());
            reference = offset(leader);
        });
    }

    /** The operator corrects all clocks, and raises the limit if the last leader's clock was wrong. */
    void heal() {
        change(() -> {
            offsets.clear();
            reference = 0;
        });
    }

    /** Whether the node must not take over. */
    boolean excludes(SimNode node) {
        return lastLeader.filter(leader -> !leader.equals(node.id())).isPresent()
                && Math.abs(offset(node) - reference) > LIMIT_SECONDS;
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
                .forEach(node -> node.shell().tell());
    }
}
